/*
 * state.h
 *	  What the learner knows of itself, its way back to that after an error, and when it tries again.
 */
#ifndef PAXOS_LEARNER_STATE_H
#define PAXOS_LEARNER_STATE_H

#include "replicated/watermark.h"

/* From this attempt on, trouble with a slot is an alarm: published, logged, and
 * a reason to hand over leadership.  Before it may be a lock that was in the way. */
#define PAXOS_STUCK_AFTER 3

/* What this process knows of itself. */
typedef struct PaxosLearner
{
	PaxosReplicated committed; /* the row paxos.replicated as of the last commit */

	MemoryContext batch_cxt;    /* one transaction: results on their way out */
	MemoryContext value_cxt;    /* one slot's value */
	MemoryContext repaired_cxt; /* the value of an entry that came from another member */

	bool loaded;          /* 'committed' is what the table says */
	bool newcomer;        /* the log alone would not do: paxos_snapshot_needed() */
	bool other_kind;      /* it has become a witness, or ceased to be one */
	bool removal_applied; /* and what was executed before it was told */
	uint64 identity_seen;
	bool library_changed; /* and looked at again now and then */
	bool turn_given;      /* and not known to be over */
	int n_unflushed;      /* commit records */

	int attempts;        /* failed ones for the slot after the watermark */
	px_usec retry_at;    /* not before */
	px_usec quiet_until; /* not called stuck before: the members may be about to fail the command */
} PaxosLearner;

extern PaxosLearner paxos_learner;

/* Leave whatever transaction is open, and everything cached from inside it. */
extern void paxos_learner_clean_up(void);

/* The error that was caught, to be freed, and nothing of what it interrupted. */
extern ErrorData *paxos_learner_take_error(void);

/* Try again later: longer after each time. */
extern void paxos_learner_back_off(void);

/*
 * The slot could not be applied, for a reason of the surroundings: try again later, and from
 * PAXOS_STUCK_AFTER attempts on say so.
 */
extern void paxos_learner_trouble(px_slot slot, const char *why);

/* Say so, without counting an attempt.  True unless it is too early for that. */
extern bool paxos_learner_stuck(px_slot slot, const char *why);

/* It has been applied, which the log says if it had said that it could not be. */
extern void paxos_learner_trouble_is_over(void);

/* The same without a word: it is not to be applied any more. */
extern void paxos_learner_forget_trouble(void);

#endif /* PAXOS_LEARNER_STATE_H */
