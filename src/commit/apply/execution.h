/*
 * execution.h
 *	  What the learner is carrying out (apply/execution.c).  Learner only.
 */
#ifndef PAXOS_APPLY_EXECUTION_H
#define PAXOS_APPLY_EXECUTION_H

#include "apply/open_table.h"
#include "apply/outcome.h"
#include "command/command.h"
#include "core/px_value.h"
#include "replicated/watermark.h"

typedef struct PaxosExecution
{
	/* The learner's transaction; between paxos_execute_begin() and its end. */
	PaxosReplicated *working;
	PaxosOutcome *outcome;
	MemoryContext result_cxt; /* results on their way out */
	PaxosApply *apply;        /* open in it, or NULL */
	bool only_judging;        /* what is certified is not applied */

	/* The command at hand. */
	MemoryContext command_cxt;
	const uint8 *value;                 /* of its slot */
	uint32 at_command;                  /* for errors */
	uint32 at_operation;                /* so many operations of the slot come before it */
	const px_command_view *own_command; /* of this node */
	bool set_alone;                     /* a write set may stand where the command stands */
	PaxosCommandKind inside; /* the kind that is carried out, or was thrown out of; or 0 */
	int version;             /* of its format */

	/* One of its expressions: an internal error is then that of a built-in function about its values, on every node. */
	bool evaluating;

	px_slot blocker; /* the prepared transaction for which a keyed operation has been thrown out */
} PaxosExecution;

extern PaxosExecution paxos_execution;

/* Tables can be open over several commands; a definition finds none of them open. */
extern void paxos_execution_open(void);
extern void paxos_execution_close(void);

/* Of an operation, by its place in the slot (values/position.h). */
extern int64 paxos_execution_position(px_slot slot, uint32 place);

#endif /* PAXOS_APPLY_EXECUTION_H */
