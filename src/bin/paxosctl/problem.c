/*
 * problem.c
 *	  The output of "doctor": problems, each followed by commands.
 *
 * A command is the rest of its line, so that it can be copied to a shell.
 */
#include <assert.h>
#include <stdio.h>

#include "options.h"
#include "problem.h"
#include "report.h"

static int n_problems;
static Buffer problems; /* as JSON, without the commands of the last one */
static Buffer commands; /* those of the last problem, as JSON */

static void
end_problem(void)
{
	if (n_problems == 0)
		return;
	assert(commands.length > 0);
	append(&problems, "\"commands\": [%s]}", commands.data);
	commands = (Buffer){0};
}

void
problem(const Member *member, const char *check, const char *fmt, ...)
{
	va_list args;
	const char *text;

	va_start(args, fmt);
	text = one_line(vformat(fmt, args));
	va_end(args);

	end_problem();
	n_problems++;
	append_item(&problems, ", ",
				format("{\"member\": %s, \"check\": %s, \"problem\": %s, ",
					   quote_json(member != NULL ? member->name : NULL), quote_json(check),
					   quote_json(text)));
	if (!options.json)
		printf("%s: %s\n", member != NULL ? one_line(member->name) : "cluster", text);
}

void
suggest(CommandKind kind, const char *when, ShellCommand command)
{
	const char *label = kind == FIX ? "fix" : "check";
	const char *name = command.member != NULL ? command.member->name : NULL;
	Buffer line = {0};

	append_item(
		&commands, ", ",
		format("{\"kind\": \"%s\", \"when\": %s, \"member\": %s, \"root\": %s, \"command\": %s}",
			   label, quote_json(when), quote_json(name), json_bool(command.as_root),
			   quote_json(command.text)));
	if (options.json)
		return;
	if (when != NULL)
		append(&line, "%s, ", when);
	append(&line, "%s %s%s, run: %s", command.outside ? "outside the container of" : "on",
		   name != NULL ? name : "this server", command.as_root ? ", as root" : "", command.text);
	printf("  %s: %s\n", label, one_line(line.data));
}

int
finish_problems(void)
{
	end_problem();
	result_add("problems", format("[%s]", contents(&problems)));
	return n_problems;
}
