/*
 * execute.h
 *	  Carrying out the value of a slot (apply/execute.c).  Learner only.
 */
#ifndef PAXOS_APPLY_EXECUTE_H
#define PAXOS_APPLY_EXECUTE_H

#include "nodes/pg_list.h"

#include "core/px_value.h"
#include "replicated/watermark.h"
#include "session/change_wait.h"
#include "session/lock_wait.h"
#include "session/queue.h"

#define PAXOS_OUTCOME_SLOTS 256 /* one transaction carries out no more */

typedef struct PaxosSettlement
{
	uint64 old_incarnation;
	uint64 old_last;
	uint64 new_incarnation;
} PaxosSettlement;

/* What a transaction has to tell after its commit; zeroes before it. */
typedef struct PaxosOutcome
{
	List *deliveries;  /* of PaxosDelivery *, oldest first */
	List *settlements; /* of PaxosSettlement * */
	uint64 gaps;
	uint64 slots;
	uint64 digests[PAXOS_OUTCOME_SLOTS]; /* after each of them */
	PaxosRinging changed;                /* tables */
	PaxosFreed freed;                    /* locks */
	uint64 commands;
	uint64 not_met;
	uint64 errors;
	px_usec waited_us; /* for the slot to be chosen: no time of applying */

	/* A statement was carried out: what comes behind it has another transaction, because a
	 * label of an enum cannot be used in the one that adds it. */
	bool new_definitions;

	bool notifies; /* something is there for the notifier to say */

	/* Of a set that was judged: what it changes, NULL if it was not certified; and the
	 * number of its parts. */
	uint64 *certified_keys;
	int n_certified_keys;
	uint64 certified_parts;
} PaxosOutcome;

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
