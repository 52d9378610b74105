/*
 * command.h
 *	  Carrying out one command of a slot (apply/command.c).  Learner only.
 */
#ifndef PAXOS_APPLY_COMMAND_H
#define PAXOS_APPLY_COMMAND_H

#include "command/command.h"
#include "command/result.h"
#include "core/px_value.h"

/* A command at its place in the log. */
typedef struct PaxosCommandCall
{
	PaxosCommand *command;
	px_bytes bytes; /* from which it was decoded */
	px_slot slot;
	uint32 index;
	px_node origin;
	bool want_previous; /* the result is to have the row as it was before */
} PaxosCommandCall;

typedef struct PaxosCommandHandler
{
	/* Fills in the result, or throws an error. */
	void (*execute)(const PaxosCommandCall *call, PaxosCommandResult *result);

	/* Optional.  An error is about to become the result: throws another if this node alone may have caused it. */
	void (*check_failure)(const PaxosCommandCall *call);

	/* Optional.  The members have decided not to apply the command: notes the keys that only this handler knows. */
	void (*skip)(const PaxosCommand *command, px_slot slot);
} PaxosCommandHandler;

/* Each PaxosCommandKind has a row (hooks/commands.c). */
extern const PaxosCommandHandler paxos_command_handlers[];

/* There too.  Before a command that is ordered with the log of another database. */
extern void (*const paxos_command_await_other_logs)(const PaxosCommand *command, px_slot slot);

/*
 * One command of an origin batch that is executed.  Its result, encoded and in memory that outlives
 * the commit, is made only when somebody here waits for it ('wanted').  *remembered: something is
 * kept under its request id.
 */
extern char *paxos_execute_command(px_bytes bytes, px_slot slot, uint32 index, px_node origin,
								   bool careful, bool wanted, bool *remembered, Size *len);

/*
 * Is what was thrown the result of the command, on every node alike?  Otherwise it is of
 * the surroundings.  May be asked after paxos_execute_abort().
 */
extern bool paxos_execute_error_is_result(const ErrorData *edata);

#endif /* PAXOS_APPLY_COMMAND_H */
