/*
 * problem.h
 *	  The output of "doctor": problems, each followed by commands.
 */
#ifndef PAXOSCTL_PROBLEM_H
#define PAXOSCTL_PROBLEM_H

#include "cluster.h"

typedef struct ShellCommand
{
	const Member *member; /* on whose machine to run it; NULL for this one */
	const char *text;     /* for the shell */
	bool as_root;         /* otherwise as the user that runs the server */
	bool outside;         /* of the member's container */
} ShellCommand;

typedef enum CommandKind
{
	FIX,
	CHECK /* changes nothing, and shows a cause that no command can remove */
} CommandKind;

/* 'member' is NULL for a problem of the whole cluster.  'check' names the kind, for scripts. */
extern void problem(const Member *member, const char *check, const char *fmt, ...)
	PRINTF_LIKE(3, 4);

/*
 * Adds a command to the last problem.  Every problem needs at least one.  'when' is its condition or
 * purpose, as in "if it is lost", or NULL.
 */
extern void suggest(CommandKind kind, const char *when, ShellCommand command);

/* Adds the problems to the JSON result, and returns their number. */
extern int finish_problems(void);

#endif /* PAXOSCTL_PROBLEM_H */
