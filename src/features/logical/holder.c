/*
 * holder.c
 *	  The workers of a replicated subscription: one node applies, and the others stand by.
 *
 * The subscription is enabled on all nodes, so PostgreSQL starts an apply worker on each.  Only that of the *holder* gets as
 * far as the publisher.  Any other waits until the holder is unfit, removed or draining, makes its own node the holder, and
 * exits.  PostgreSQL then starts it again.
 *
 * Each set of a worker has its position and the states that it has changed, so the next holder finds them in the log.  The
 * *fence* keeps a former holder from adding to that: a worker checks its term under a lock, and its set shares the key of the
 * term (logical/subscription_send.c).  If the set precedes a takeover in the log, the new holder reads its position.  Otherwise
 * it fails.  The publisher's rule of one connection for each slot is no fence, because a set can outlive its connection.
 *
 * A worker confirms a position to the publisher only after its commit, so the slot never passes a change that is not in the log.
 *
 * State: of this process.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "replication/logicalworker.h"
#include "replication/origin.h"
#include "replication/walreceiver.h"
#include "replication/worker_internal.h"
#include "storage/ipc.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"

#include "acceptor/configuration.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/worker.h"
#include "logical/copy_slots.h"
#include "logical/holder.h"
#include "logical/subscription_catalog.h"
#include "logical/subscription_send.h"
#include "logical/workers.h"
#include "schedulers/leader.h"
#include "session/draining.h"
#include "session/fitness.h"
#include "tables/table.h"
#include "writeset/propose.h"

#define STANDBY_POLL_MS 200

/* The timer sets the latch.  PostgreSQL pings the publisher only if that has not happened for a second. */
#define WATCH_MS 1500

/* In election timeouts: how long the other nodes leave a takeover to the leader, and a worker waits for a leader. */
#define LEADER_ADVANTAGE 2
#define LEADERLESS_LIMIT 3

static int64 subscription_id = 0;
static int64 term = 0; /* 0: this process stands by */
static bool has_own_slot = false;
static bool failed_in_cluster = false;

static px_usec
election_timeouts(int n)
{
	return (px_usec) n * paxos_election_timeout_ms * 1000;
}

static void
begin_transaction(void)
{
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
}

static void
commit_transaction(void)
{
	PopActiveSnapshot();
	CommitTransactionCommand();
}

/* ---- standing by ---- */

static bool
is_member(px_node node)
{
	ListCell *lc;

	foreach (lc, paxos_node_members())
	{
		if (((PaxosMember *) lfirst(lc))->node == node)
			return true;
	}
	return false;
}

/* A holder that is merely slow keeps the subscription, or a large initial copy might never end. */
static bool
should_take_over(px_node holder)
{
	static px_usec vacant_since = 0;
	px_node self = paxos_shared->node_id;
	bool has_left = !is_member(holder);

	if (!paxos_is_judged_fit(self))
		paxos_fitness_want();
	if (!paxos_is_judged_fit(self) || paxos_is_draining() || !is_member(self) ||
		(!has_left && paxos_is_fit(holder)))
	{
		vacant_since = 0;
		return false;
	}
	if (vacant_since == 0)
		vacant_since = paxos_now_us();
	return paxos_now_us() - vacant_since >=
		   election_timeouts((has_left ? 0 : 1) + (paxos_node_runs_jobs() ? 0 : LEADER_ADVANTAGE));
}

static void
hand_to(const PaxosSubscription *seen, px_node holder)
{
	const PaxosSubscription *s;

	paxos_subscription_lock(MySubscription->oid, AccessExclusiveLock);
	s = paxos_subscription_by_id(subscription_id);
	if (s == NULL || s->term != seen->term)
		return;
	ereport(LOG, (holder != 0 ? errmsg("paxos: taking over subscription \"%s\"", s->name)
							  : errmsg("paxos: giving up subscription \"%s\"", s->name)));
	paxos_subscription_hand_to(MySubscription->oid, s, holder);
}

/* Returns false if the worker is to exit. */
static bool
look_at_holder(void)
{
	const PaxosSubscription *s = paxos_subscription_by_id(subscription_id);
	const Subscription *local = GetSubscription(MySubscription->oid, true);
	px_node self = paxos_shared->node_id;

	if (s == NULL || local == NULL || !local->enabled)
		return false;
	if (s->holder == self && !paxos_is_draining())
		return false;
	if (s->holder == self)
		hand_to(s, 0);
	else if (should_take_over(s->holder))
		hand_to(s, self);
	return true;
}

/* PostgreSQL's transaction is given up as after an error, and its caller never sees this process again. */
static void
stand_by(void)
{
	AbortOutOfAnyTransaction();
	if (OidIsValid(MyLogicalRepWorker->relid) || PaxosIsParallelSubscriber())
		proc_exit(0);
	pgstat_report_activity(STATE_IDLE, "standing by for another node");
	for (bool is_first = true;; is_first = false)
	{
		bool goes_on;

		paxos_worker_heed();
		begin_transaction();
		goes_on = look_at_holder();
		if (is_first && goes_on)
			paxos_origins_drop(MySubscription->oid, list_make1_oid(InvalidOid));
		commit_transaction();
		if (!goes_on)
			proc_exit(0);
		paxos_sleep(STANDBY_POLL_MS, WAIT_EVENT_LOGICAL_APPLY_MAIN);
	}
}

/* ---- the start of the holder's workers ---- */

/* In a signal handler.  An idle worker would keep the publisher's slot from the next holder. */
static void
watch_node(void)
{
	static px_usec leaderless_us = 0;

	if (*(volatile bool *) &paxos_shared->reaches_leader)
		leaderless_us = 0;
	else
		leaderless_us += WATCH_MS * 1000;
	if (paxos_is_draining() ||
		leaderless_us > WATCH_MS * 1000 + election_timeouts(LEADERLESS_LIMIT))
		(void) kill(MyProcPid, SIGTERM);
}

static bool
is_held_here(const PaxosSubscription *s)
{
	return s != NULL && s->holder == paxos_shared->node_id;
}

static void
start_apply_worker(void)
{
	List *in_use = list_make1_oid(InvalidOid);
	List *left_slots = NIL;
	ListCell *lc;

	foreach (lc, paxos_subscription_table_states(subscription_id))
	{
		const PaxosSubscriptionState *s = lfirst(lc);

		if (s->state != SUBREL_STATE_READY)
			in_use = lappend_oid(in_use, paxos_table_relid(s->table_id));

		/* The end of a copy can be committed without the worker that would drop its slot. */
		if (s->state == SUBREL_STATE_SYNCDONE)
			left_slots = lappend(left_slots, s->slot_name);
	}
	if (left_slots != NIL)
		paxos_copy_slots_drop(MySubscription, left_slots);
	paxos_origins_drop(MySubscription->oid, in_use);
	(void) paxos_origin_advance(MySubscription->oid, InvalidOid,
								paxos_subscription_state(subscription_id, 0)->lsn);
	enable_timeout_every(RegisterTimeout(USER_TIMEOUT, watch_node),
						 TimestampTzPlusMilliseconds(GetCurrentTimestamp(), WATCH_MS), WATCH_MS);
}

/* Of the table that this worker copies. */
static PaxosSubscriptionState *
copy_state(void)
{
	int64 table_id = paxos_table_id(MyLogicalRepWorker->relid);
	PaxosSubscriptionState *state =
		table_id != 0 ? paxos_subscription_state(subscription_id, table_id) : NULL;

	if (state == NULL)
		ereport(FATAL, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the table is no longer part of replicated subscription \"%s\"",
							   MySubscription->name)));
	return state;
}

bool
paxos_holder_start(void)
{
	const PaxosSubscription *before = paxos_subscription_by_name(MySubscription->name);
	const PaxosSubscription *s;

	if (before == NULL)
		return false;
	subscription_id = before->id;
	paxos_require_started();
	if (!is_held_here(before) || paxos_is_draining())
		stand_by();

	/* A node's commands are applied in their order or never, so this decides the last set of the worker's predecessor. */
	if (!PaxosIsParallelSubscriber())
		(void) paxos_part_send(paxos_part_new_set(), PAXOS_PARTS_FORGET, &(PaxosWriteSet){0});
	paxos_subscription_lock_term(MySubscription->oid, AccessShareLock);
	s = paxos_subscription_by_id(subscription_id);
	if (!is_held_here(s))
		stand_by();

	/* PostgreSQL would connect with the options that it has read. */
	if (strcmp(s->options, before->options) != 0)
		proc_exit(0);
	term = s->term;
	if (OidIsValid(MyLogicalRepWorker->relid) && copy_state()->state == SUBREL_STATE_FINISHEDCOPY)
		(void) paxos_origin_advance(MySubscription->oid, MyLogicalRepWorker->relid,
									copy_state()->lsn);
	else if (!OidIsValid(MyLogicalRepWorker->relid) && !PaxosIsParallelSubscriber())
		start_apply_worker();
	return true;
}

bool
paxos_holder_has_started(void)
{
	return subscription_id != 0;
}

/* ---- their transactions ---- */

/* Returns the subscription. */
static const PaxosSubscription *
fence(void)
{
	const PaxosSubscription *s;

	paxos_subscription_lock_term(MySubscription->oid, AccessShareLock);
	s = paxos_subscription_by_id(subscription_id);
	if (s == NULL || s->term != term)
		ereport(FATAL, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("subscription \"%s\" is no longer applied by this node",
							   MySubscription->name)));
	paxos_subscription_fence(subscription_id);
	return s;
}

/* What this worker has reached with the current transaction.  That of an initial copy has no LSN of its own. */
static XLogRecPtr
own_position(void)
{
	if (replorigin_session_origin == InvalidRepOriginId)
		return InvalidXLogRecPtr;
	return Max(replorigin_session_origin_lsn, replorigin_session_get_progress(false));
}

/* A worker's first commit after it has connected precedes both the creation of its slot and its use. */
static void
send_copy_state(void)
{
	const PaxosSubscriptionState *old = copy_state();
	PaxosSubscriptionState new = *old;

	if (!has_own_slot)
		paxos_copy_slot_take(old);
	has_own_slot = true;
	new.state =
		GetSubscriptionRelState(MySubscription->oid, MyLogicalRepWorker->relid, &new.state_lsn);
	new.lsn = Max(old->lsn, own_position());
	new.slot_name = paxos_copy_slot_name(MySubscription->oid, MyLogicalRepWorker->relid);

	/* From then on the state belongs to the apply worker. */
	if (old->state != SUBREL_STATE_SYNCDONE && old->state != SUBREL_STATE_READY)
		paxos_subscription_send_state(PAXOS_PUT_STATE, &new);
}

/*
 * Returns the position at which the last of them has become ready.  The worker must never start before that again, because
 * it would apply the changes that came with the initial copy.
 */
static XLogRecPtr
send_ready_tables(void)
{
	XLogRecPtr position = InvalidXLogRecPtr;
	ListCell *lc;

	foreach (lc, paxos_subscription_table_states(subscription_id))
	{
		PaxosSubscriptionState *s = lfirst(lc);

		if (s->state != SUBREL_STATE_SYNCDONE)
			continue;
		s->state = GetSubscriptionRelState(MySubscription->oid, paxos_table_relid(s->table_id),
										   &s->state_lsn);
		if (s->state != SUBREL_STATE_READY)
			continue;
		s->slot_name = "";
		paxos_subscription_send_state(PAXOS_PUT_STATE, s);
		position = Max(position, s->state_lsn);
	}
	return position;
}

static void
send_position(void)
{
	XLogRecPtr ready_at = paxos_writeset_pending() ? InvalidXLogRecPtr : send_ready_tables();
	PaxosSubscriptionState *s = paxos_subscription_state(subscription_id, 0);

	s->lsn = Max(s->lsn, Max(ready_at, own_position()));
	paxos_subscription_send_state(PAXOS_PUT_STATE, s);
}

void
paxos_holder_before_commit(void)
{
	bool copies = OidIsValid(MyLogicalRepWorker->relid);
	bool has_connected = copies && !has_own_slot && LogRepWorkerWalRcvConn != NULL;
	const PaxosSubscription *s;

	if (term == 0 || (!TransactionIdIsValid(GetTopTransactionIdIfAny()) && !has_connected))
		return;

	/* This commit is that of disable_on_error, and one server would not have had the error. */
	if (failed_in_cluster)
		proc_exit(1);
	CommandCounterIncrement();
	s = fence();

	/* By disable_on_error, or at the end of SKIP. */
	if (paxos_subscription_is_changed(MySubscription->oid))
	{
		PaxosSubscription new = *s;

		paxos_subscription_describe(MySubscription->oid, &new);
		new.owner = s->owner;
		paxos_subscription_send(s, &new);

		/* After an error, the connection to the publisher can be in any state. */
		if (!GetSubscription(MySubscription->oid, false)->enabled)
			return;
	}
	if (copies)
		send_copy_state();
	else
		send_position();
}

void
paxos_holder_note_error(const ErrorData *error)
{
	if (term != 0 && error->elevel == ERROR)
		failed_in_cluster = error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE ||
							error->sqlerrcode == ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN ||
							error->sqlerrcode == ERRCODE_CANNOT_CONNECT_NOW;
}
