/*
 * report.c
 *	  Messages, the JSON result, and exit codes.
 *
 * Standard output has only what a script would read: a token, the status, or with --json exactly
 * one object, also after an error.  Everything else goes to standard error.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "options.h"
#include "report.h"

static Buffer result;

void
note(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	fprintf(stderr, "%s\n", vformat(fmt, args));
	va_end(args);
}

void
result_add(const char *key, const char *value)
{
	append(&result, ", \"%s\": %s", key, value);
}

void
finish(ExitCode code)
{
	if (options.json)
		printf("{\"exit_code\": %d%s}\n", code, contents(&result));
	if (fflush(stdout) != 0)
	{
		note("paxosctl: error: could not write to standard output: %s", strerror(errno));
		code = EXIT_ERROR;
	}
	exit(code);
}

void
fail(ExitCode code, const char *detail, const char *hint, const char *fmt, ...)
{
	va_list args;
	char *message;

	va_start(args, fmt);
	message = vformat(fmt, args);
	va_end(args);

	note("paxosctl: error: %s", one_line(message));
	if (detail != NULL)
		note("paxosctl: detail: %s", one_line(detail));
	if (hint != NULL)
		note("paxosctl: hint: %s", one_line(hint));
	result_add("error", format("{\"message\": %s, \"detail\": %s, \"hint\": %s}",
							   quote_json(message), quote_json(detail), quote_json(hint)));
	finish(code);
}

void
fail_system(const char *fmt, ...)
{
	const char *reason = strerror(errno);
	va_list args;
	char *message;

	va_start(args, fmt);
	message = vformat(fmt, args);
	va_end(args);
	fail(EXIT_ERROR, NULL, NULL, "%s: %s", message, reason);
}
