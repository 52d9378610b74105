/*
 * subscriber.c
 *	  The workers of a subscription write consensus tables.
 *
 * They run no statements, so the backstop announces their changes (hooks/backstop.c).  From there on a worker is like a session: each
 * transaction of the publisher, and the initial copy of each table, is one write set.  Several transactions can share one (logical/group_commit.c).
 *
 * The workers of a replicated subscription go on in logical/holder.c.  The rest of this comment is about a local one.
 *
 * A set can be committed without its worker, so it has the publisher's LSN (logical/progress.c).  Any error ends a worker.  The next
 * one takes three steps before PostgreSQL reads its state:
 *
 *	1. It sends a command through the log.  A node's commands are applied in their order or never, so afterwards the fate of
 *	   its predecessor's last set is known.
 *	2. It advances the replication origin to the stored LSN.
 *	3. If the initial copy has arrived, it marks that as finished.
 *
 * This skips all earlier transactions of the publisher.  So whatever the subscription has committed on this node alone is flushed
 * before its next set is proposed.  For the same reason, one transaction cannot change both consensus tables and local ones.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/dependency.h"
#include "catalog/partition.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "replication/logicalworker.h"
#include "replication/origin.h"
#include "replication/worker_internal.h"
#include "utils/fmgrprotos.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/require.h"
#include "base/stand_aside.h"
#include "hooks/database_defaults.h"
#include "logical/group_commit.h"
#include "logical/holder.h"
#include "logical/progress.h"
#include "logical/subscribed.h"
#include "logical/subscriber.h"
#include "logical/subscription_send.h"
#include "logical/workers.h"
#include "sequences/ordered_catalog.h"
#include "sequences/subscriber_defaults.h"
#include "session/send_parts.h"
#include "tables/table.h"
#include "writeset/capture.h"
#include "writeset/commit.h"
#include "writeset/extra_rows.h"
#include "writeset/propose.h"

/* For paxos_writeset_will_truncate(); statements count from 1. */
#define TRUNCATE_DEPTH 0

static bool has_started = false;
static bool needs_flush =
	true; /* the WAL has commits of the subscription that are not in the log */

/* The tables of the publisher's last TRUNCATE, until it is known to have ended.  In memory of the transaction. */
static List *truncated = NIL;

static void
choose_cluster(void)
{
	if (PaxosAllClusters() > 1)
		paxos_cluster_choose();
	paxos_database_defaults_update();
}

/* 0 in the apply worker, and for a local table. */
static int64
copied_table_id(void)
{
	return OidIsValid(MyLogicalRepWorker->relid) ? paxos_table_id(MyLogicalRepWorker->relid) : 0;
}

static void
send_progress(const PaxosLogicalProgress *progress)
{
	PaxosSetRow row = paxos_logical_progress_row(progress, MySubscription->name);

	paxos_logical_progress_apply(&row);
	paxos_extra_row_add(&row, PAXOS_EXTRA_ALWAYS);
}

/* ---- the start of a worker ---- */

static void
advance_origin(XLogRecPtr lsn)
{
	if (paxos_origin_advance(MySubscription->oid, MyLogicalRepWorker->relid, lsn))
		ereport(
			LOG,
			(errmsg(
				"subscription \"%s\" continues at %X/%X, because the cluster has committed its earlier changes",
				MySubscription->name, LSN_FORMAT_ARGS(lsn))));
}

static char
state_of(Oid subscription, Oid relid)
{
	XLogRecPtr lsn;

	return GetSubscriptionRelState(subscription, relid, &lsn);
}

static bool
is_being_copied(char state)
{
	return state == SUBREL_STATE_DATASYNC || state == SUBREL_STATE_FINISHEDCOPY;
}

static void
forget_progress(PaxosLogicalProgress entry)
{
	entry.lsn = InvalidXLogRecPtr;
	send_progress(&entry);
}

/* Before a new copy, an entry is left from an earlier time in which the table was subscribed. */
static void
resume_copy(const PaxosLogicalProgress *entry)
{
	Oid relid = MyLogicalRepWorker->relid;
	char state = state_of(MySubscription->oid, relid);

	if (!is_being_copied(state))
	{
		forget_progress(*entry);
		return;
	}

	/* The name of its slot on the publisher has the former OID. */
	if (entry->relid != relid)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg(
				 "cannot finish the initial copy of table \"%s\" after this node has loaded a snapshot",
				 get_rel_name(relid)),
			 errhint(
				 "Remove the table from the publication and refresh the subscription.  Then empty the table, add it, and refresh again.")));
	advance_origin(entry->lsn);
	if (state == SUBREL_STATE_DATASYNC)
		PaxosSetSubscribedState(MySubscription->oid, relid, SUBREL_STATE_FINISHEDCOPY,
								InvalidXLogRecPtr);
}

/* Nothing tells when a subscription is dropped, or a copy has caught up.  The next apply worker deletes their entries. */
static bool
is_obsolete(const PaxosLogicalProgress *entry)
{
	return get_subscription_name(entry->subscription, true) == NULL ||
		   (entry->subscription == MySubscription->oid && entry->table_id != 0 &&
			state_of(entry->subscription, paxos_table_relid(entry->table_id)) ==
				SUBREL_STATE_READY);
}

static bool
fills_consensus_tables(void)
{
	ListCell *lc;

	if (OidIsValid(MyLogicalRepWorker->relid))
		return copied_table_id() != 0;
	foreach (lc, paxos_subscribed_tables())
	{
		if (((PaxosSubscribed *) lfirst(lc))->subscription == MySubscription->oid)
			return true;
	}
	return false;
}

/* In the transaction in which a worker has read its subscription. */
static void
start_worker(void)
{
	int64 table_id;
	ListCell *lc;

	if (PaxosIsParallelSubscriber() || !fills_consensus_tables())
		return;
	paxos_require_tables();
	(void) paxos_part_send(paxos_part_new_set(), PAXOS_PARTS_FORGET, &(PaxosWriteSet){0});
	table_id = copied_table_id();
	foreach (lc, paxos_logical_progress_of_node())
	{
		const PaxosLogicalProgress *entry = lfirst(lc);
		bool is_mine = entry->subscription == MySubscription->oid && entry->table_id == table_id;

		if (is_mine && table_id != 0)
			resume_copy(entry);
		else if (is_mine)
			advance_origin(entry->lsn);
		else if (table_id == 0 && is_obsolete(entry))
			forget_progress(*entry);
	}
}

/* ---- TRUNCATE ---- */

/* Returns false if none of the table's sequences has been restarted. */
static bool
note_sequences(Oid relid)
{
	bool restarted = false;
	ListCell *lc;

	foreach (lc, getOwnedSequences(relid))
	{
		Relation sequence = RelationIdGetRelation(lfirst_oid(lc));
		bool is_new = PaxosNewFileSubid(sequence) != InvalidSubTransactionId;

		RelationClose(sequence);
		if (is_new && paxos_ordered_any())
			paxos_ordered_repositioned(lfirst_oid(lc));
		restarted |= is_new;
	}
	return restarted;
}

/* A trigger is not told of RESTART IDENTITY, and none fires for a partitioned table. */
static void
note_restart(Oid relid)
{
	PaxosCapture *set = paxos_capture_current();
	bool before = paxos_writeset_restarts(true);
	ListCell *lc;

	for (int i = 0; i < set->n_truncations; i++)
	{
		if (set->tables[set->truncations[i].table].relid == relid)
			set->truncations[i].restarts |= note_sequences(relid);
	}
	foreach (lc, get_rel_relispartition(relid) ? get_partition_ancestors(relid) : NIL)
	{
		if (note_sequences(lfirst_oid(lc)))
			paxos_writeset_truncates(lfirst_oid(lc));
	}
	(void) paxos_writeset_restarts(before);
}

static void
end_truncate(void)
{
	ListCell *lc;

	if (truncated == NIL)
		return;
	paxos_writeset_truncate_done(TRUNCATE_DEPTH);
	foreach (lc, truncated)
		note_restart(lfirst_oid(lc));
	truncated = NIL;
}

/* ---- a transaction ---- */

/* The statements of a user's trigger announce their changes themselves. */
bool
paxos_subscriber_announce(const TriggerData *trigger)
{
	Oid relid = RelationGetRelid(trigger->tg_relation);
	MemoryContext caller;

	if (MySubscription == NULL ||
		DatumGetInt32(DirectFunctionCall1(pg_trigger_depth, (Datum) 0)) > 1)
		return false;
	choose_cluster();
	if (TRIGGER_FIRED_FOR_ROW(trigger->tg_event))
	{
		end_truncate();
		paxos_writeset_changes(relid);
		return true;
	}
	paxos_writeset_will_truncate(relid, TRUNCATE_DEPTH);
	caller = MemoryContextSwitchTo(TopTransactionContext);
	truncated = list_append_unique_oid(truncated, relid);
	MemoryContextSwitchTo(caller);
	return true;
}

HeapTuple
paxos_subscriber_new_row(const TriggerData *trigger)
{
	return paxos_subscriber_defaults(MySubscription->oid, trigger);
}

static void
refuse_local_changes(void)
{
	if (paxos_commit_changed_outside(paxos_own_schema()))
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg(
				 "a subscription cannot change consensus tables and local tables in one transaction"),
			 errdetail(
				 "If this node crashed during the commit, the changes to local tables could be lost."),
			 errhint("Use a separate subscription for the local tables.")));
}

/* The transaction of an initial copy has no LSN of its own.  Its origin stands at the beginning of its slot. */
static void
add_progress(void)
{
	bool is_copy = XLogRecPtrIsInvalid(replorigin_session_origin_lsn);

	refuse_local_changes();
	send_progress(&(PaxosLogicalProgress){
		MySubscription->oid, copied_table_id(), MyLogicalRepWorker->relid,
		is_copy ? replorigin_session_get_progress(false) : replorigin_session_origin_lsn});
	if (needs_flush)
		XLogFlush(XactLastRecEnd);
	needs_flush = PaxosIsParallelSubscriber(); /* which does not see the commits of its leader */
}

/* The next set may be another process's: the apply worker goes on as soon as it sees the last commit of a copy. */
static void
note_local_commit(void)
{
	needs_flush = true;
	if (copied_table_id() != 0 || PaxosIsParallelSubscriber())
		ForceSyncCommit();
}

static void
before_commit(void)
{
	bool is_first = !has_started;

	has_started = true;
	if (!paxos_extension_here())
		return;
	paxos_group_before_commit();
	choose_cluster();
	PushActiveSnapshot(GetTransactionSnapshot());
	end_truncate();
	if (is_first)
	{
		if (!paxos_holder_start())
			start_worker();
	}
	else if (paxos_holder_has_started())
	{
		refuse_local_changes();
		paxos_holder_before_commit();
	}
	else if (paxos_writeset_pending())
		add_progress();
	else if (TransactionIdIsValid(GetTopTransactionIdIfAny()))
		note_local_commit();
	PopActiveSnapshot();
}

void
paxos_subscriber_before_commit(void)
{
	if (MySubscription != NULL)
		before_commit();
	paxos_subscription_check_sent();
}

void
paxos_subscriber_at_end(bool aborted)
{
	truncated = NIL;
	paxos_subscription_forget_keys();
	paxos_group_at_end(aborted);

	/* With disable_on_error, PostgreSQL 15 goes on to another commit, which would advance the origin past the failed one. */
	if (aborted && MySubscription != NULL)
		replorigin_session_origin_lsn = InvalidXLogRecPtr;
}
