/*
 * outcome.h
 *	  What a transaction of the learner reports after its commit.
 */
#ifndef PAXOS_APPLY_OUTCOME_H
#define PAXOS_APPLY_OUTCOME_H

#include "nodes/pg_list.h"

#include "core/px_value.h"
#include "feed/change_wait.h"
#include "leases/lock_wait.h"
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
	 * label of an enum cannot be used in the one that adds it.  Or pins go with the commit. */
	bool ends_transaction;

	bool notifies; /* something is there for the notifier to say */

	/* Of a set that was judged: what it changes, NULL if it was not certified; and the
	 * number of its parts. */
	uint64 *certified_keys;
	int n_certified_keys;
	uint64 certified_parts;
} PaxosOutcome;

#endif /* PAXOS_APPLY_OUTCOME_H */
