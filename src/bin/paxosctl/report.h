/*
 * report.h
 *	  Messages, the JSON result, and exit codes.
 */
#ifndef PAXOSCTL_REPORT_H
#define PAXOSCTL_REPORT_H

#include "text.h"

/* Scripts rely on these numbers; docs/paxosctl.md lists them. */
typedef enum ExitCode
{
	EXIT_OK = 0,
	EXIT_ERROR = 1,
	EXIT_USAGE = 2,
	EXIT_RESTART_NEEDED = 3,
	EXIT_DEGRADED = 4,
	EXIT_NO_QUORUM = 5,
	EXIT_NO_CONNECTION = 6,
	EXIT_BAD_TOKEN = 7
} ExitCode;

/* A line for the user, on standard error. */
extern void note(const char *fmt, ...) PRINTF_LIKE(1, 2);

/* Adds a key to the object that --json prints at the end.  The value is JSON. */
extern void result_add(const char *key, const char *value);

extern _Noreturn void finish(ExitCode code);

/* Reports an error in the style of PostgreSQL's programs.  Detail and hint may be NULL. */
extern _Noreturn void fail(ExitCode code, const char *detail, const char *hint, const char *fmt,
						   ...) PRINTF_LIKE(4, 5);

/* The same, with errno as the reason. */
extern _Noreturn void fail_system(const char *fmt, ...) PRINTF_LIKE(1, 2);

#endif /* PAXOSCTL_REPORT_H */
