/*
 * execute.h
 *	  Carrying out the value of a slot (apply/execute.c).  Learner only.
 */
#ifndef PAXOS_APPLY_EXECUTE_H
#define PAXOS_APPLY_EXECUTE_H

#include "apply/outcome.h"
#include "core/px_value.h"
#include "replicated/watermark.h"

/*
 * In the transaction of the learner: its state, which moves on with each slot, and what is
 * to be told, in memory that outlives the commit ('results').  Both are the caller's, and
 * in use up to the end or, after an error, until all is given up.
 */
extern void paxos_execute_begin(PaxosReplicated *state, PaxosOutcome *to_tell,
								MemoryContext results);
extern void paxos_execute_end(void);
extern void paxos_execute_abort(void);

/* The next slot.  Carefully: with a subtransaction for each command. */
extern void paxos_execute_value(px_slot slot, const px_value_view *view, bool careful);

/* The same of one that holds a write set alone, which is judged and not applied. */
extern void paxos_execute_judge(px_slot slot, const px_value_view *view);

/* A command that is being executed. */
typedef struct PaxosAttempt
{
	px_slot slot; /* 0: none */
	uint32 command;
	int version;        /* of its format */
	px_node set_origin; /* for a write set; 0: any other command */
	uint64 incarnation; /* of its origin */
} PaxosAttempt;

/* After an error in a slot that ran carefully: the command that raised it. */
extern PaxosAttempt paxos_execute_attempt(void);

/* Which command of the slot is being carried out, from 0, for errors. */
extern uint32 paxos_execute_at_command(void);

#endif /* PAXOS_APPLY_EXECUTE_H */
