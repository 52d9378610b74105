/*
 * transition.h
 *	  What changes in the acceptor (acceptor/transition.c).
 */
#ifndef PAXOS_ACCEPTOR_TRANSITION_H
#define PAXOS_ACCEPTOR_TRANSITION_H

#include "core/px_acceptor.h"
#include "core/px_message.h"

/*
 * px_acceptor_config_due(): record what is known chosen now, in a transaction of
 * its own, flushed, and publish it.  Outside a transaction.
 */
extern void paxos_acceptor_settle_configuration(void);

/*
 * Slots up to 'to' leave the log (truncation), or were never in it and are known
 * chosen by a snapshot.  Inside a transaction that holds the acceptor lock, under
 * a snapshot taken after it; published when that commits.
 */
extern void paxos_acceptor_stage_cut(px_slot to);

/*
 * Store fetched entries, known chosen, first .. first + n - 1, in a transaction of
 * its own, flushed, and publish px_acceptor_fetched().  Called by the learner
 * outside a transaction.  Every value has been checked with px_value_open.
 */
extern void paxos_log_store_fetched(const px_entry *entries, int n);

/* PX_DO_PUBLISH: this node's leader knows every slot up to 'chosen' chosen.
 * Wakes the learner when the node's watermark moved. */
extern void paxos_acceptor_learn(px_ballot ballot, px_slot chosen);

/* PX_DO_HANDOVER_USED: clear px_acceptor.handover. */
extern void paxos_acceptor_handover_used(void);

/* ------------------------------------------------------------------
 * For acceptor/procedures.c
 * ------------------------------------------------------------------
 */

/* A durable transition from its copy to its publication. */
typedef enum PaxosTransitionKind
{
	PAXOS_NO_TRANSITION,
	PAXOS_TO_PREPARE,
	PAXOS_TO_ACCEPT,
	PAXOS_TO_FETCHED,
	PAXOS_TO_CUT,
	PAXOS_TO_SETTLED
} PaxosTransitionKind;

typedef struct PaxosTransition
{
	PaxosTransitionKind kind;
	px_usec now; /* receipt */
	uint64 owner;
	union
	{
		px_prepare prepare;
		px_accept accept; /* values not looked at again */
		struct
		{
			px_slot first;
			px_slot last;
			px_slot config_at; /* lowest that holds a configuration; 0: none */
		} fetched;
		struct
		{
			px_slot to;
			px_config config; /* came with a snapshot; no members: none */
			px_slot next;
		} cut;
		struct
		{
			px_config config; /* newly recorded; no members: none */
			px_slot next;
		} settled;
	} m;
	px_slot applied;
	px_slot durable;
	px_acceptor_todo todo; /* what was made durable */
	union
	{
		px_promise promise;
		px_accepted accepted;
	} reply;
	px_usec busy; /* what this backend set accept_busy_since_us to; 0: nothing */
} PaxosTransition;

extern PaxosTransition
	paxos_staged; /* at most one per backend; its kind says whether there is one */

/*
 * Stage a transition: the caller has filled kind, message, owner and now, and
 * holds the acceptor lock.  Runs it on a copy; the changed copy tells what to
 * write.  From here on the transaction's end publishes it or drops it.
 */
extern px_acceptor paxos_transition_stage(void);

/* The staged transition is durable without a commit: publish it now. */
extern void paxos_transition_publish(void);

/* Write the acceptor's row if the transition asks for it. */
extern void paxos_transition_write_row(const px_acceptor *copy);

/*
 * A snapshot that sees what the lock's former holder committed.  Under a
 * transaction-wide snapshot there is none.
 */
extern void paxos_push_fresh_snapshot(void);

/* This backend's number as a connection; 0: it has none yet. */
extern uint64 paxos_my_owner;
extern void paxos_number_this_connection(void);

/*
 * An Accept that needs nothing durable, on the shared value itself.  False: it
 * must go the long way.
 */
extern bool paxos_acceptor_accept_lightly(const px_accept *m, px_usec now, px_accepted *reply);

/* What an Accept says is chosen, before its values are durable. */
extern void paxos_acceptor_hear_news(const px_accept *m);

/* The vote of another acceptor. */
extern void paxos_acceptor_hear_vote(const px_vote *m);

/* For the proposer: the leader is being heard, although the disk takes its time. */
extern void paxos_acceptor_mark_busy(const px_accept *m, px_usec now);

extern void paxos_transition_at_outcome(bool committed);

#endif /* PAXOS_ACCEPTOR_TRANSITION_H */
