/*
 * row.c
 *	  The learner takes a row: to lock it, to replace it, to delete it, without waiting in the heap
 *	  for a session of this node.
 *
 * Who has the row is ended first (session/yield.c).  But between that and the change somebody may
 * take it anew, and the heap would wait for him as long as his client likes: for ever, if he
 * waits himself for a slot behind ours.  heap_lock_tuple() and heap_delete() can be told not to
 * wait; heap_update() cannot (it has an argument for that, and asserts that nobody uses it).
 * So where anybody is about, a row is locked before it is replaced.
 *
 * Not its business: which row, and by what (keyed/keyed_row.c, apply/write_set.c); entries in
 * unique indexes.
 *
 * Invariant: a row that is found is the newest that is committed, or this transaction's.  A
 * session commits changes in its turn alone, when nothing is applied; so that the row has been
 * replaced by somebody else is an error, and the slot is tried again.
 *
 * No state.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_publication.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/datum.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "apply/open_table.h"
#include "apply/row.h"
#include "base/compat.h"
#include "base/log_rate.h"
#include "session/doomed.h"
#include "session/row_handover.h"
#include "session/row_priority.h"
#include "session/yield.h"

/*
 * So often a row is asked for without waiting.  Where many want it there is always one who was
 * woken before us; then we stand in the queue, as long as lock_timeout allows.
 */
#define TRIES 10

/* Those that the learner makes before it keeps new lockers out. */
#define FIRST_TRIES 2

static void
changed_meanwhile(PaxosApplyTable *t, TM_Result result)
{
	elog(ERROR, "a row of consensus table \"%s\" changed while it was being applied (%d)",
		 RelationGetRelationName(t->rel), (int) result);
}

/*
 * KEY SHARE lets a transaction be that has updated the row, but not what that has done to
 * the row since: its newer versions may be deleted, or locked FOR UPDATE.  (A session updates a
 * parent and deletes it; a child comes from the log in between.)
 */
static void
clear_newer_versions(PaxosApplyTable *t, LockTupleMode mode)
{
	TupleTableSlot *row = t->found;

	for (;;)
	{
		HeapTuple tuple = ExecFetchSlotHeapTuple(row, false, NULL);
		HeapTupleHeader header = tuple->t_data;
		ItemPointerData next = header->t_ctid;
		TransactionId updater;

		if ((header->t_infomask & HEAP_XMAX_INVALID) != 0 ||
			HEAP_XMAX_IS_LOCKED_ONLY(header->t_infomask) ||
			HeapTupleHeaderIndicatesMovedPartitions(header) ||
			ItemPointerEquals(&tuple->t_self, &next))
			break;
		updater = HeapTupleHeaderGetUpdateXid(header);
		if (!table_tuple_fetch_row_version(t->rel, &next, SnapshotAny, t->other))
			break;
		tuple = ExecFetchSlotHeapTuple(t->other, false, NULL);
		if (!TransactionIdEquals(HeapTupleHeaderGetXmin(tuple->t_data), updater))
			break;
		paxos_clear_row_locks(t->other, mode);
		row = t->other;
	}
	ExecClearTuple(t->other);
}

static bool
try_to_lock(PaxosApplyTable *t, LockTupleMode mode, LockWaitPolicy policy, int tries)
{
	for (int i = 0; i < tries; i++)
	{
		ItemPointerData tid = t->found->tts_tid;
		TM_FailureData failure;
		TM_Result result;

		paxos_clear_row_locks(t->found, mode);
		if (mode == LockTupleKeyShare)
			clear_newer_versions(t, mode);
		result =
			table_tuple_lock(t->rel, &tid, GetActiveSnapshot(), t->other, GetCurrentCommandId(true),
							 mode, policy, TUPLE_LOCK_FLAG_LOCK_UPDATE_IN_PROGRESS, &failure);
		ExecClearTuple(t->other);
		if (result == TM_Ok)
		{
			paxos_hand_over_done();
			return true;
		}
		if (result != TM_WouldBlock)
			changed_meanwhile(t, result);
		CHECK_FOR_INTERRUPTS();
	}
	return false;
}

/*
 * A parallel apply worker waits for some sessions, so it must not make them wait.  It gives up instead, and leaves its set to
 * the learner.  With the heap's handler no session would wait.
 */
void
paxos_apply_lock(PaxosApplyTable *t, LockTupleMode mode)
{
	bool is_worker = paxos_yield_spares != NULL;
	bool has_priority = !is_worker && t->rel->rd_tableam != GetHeapamTableAmRoutine();
	bool locked = try_to_lock(t, mode, LockWaitSkip, has_priority ? FIRST_TRIES : TRIES);

	if (!locked && is_worker)
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("sessions keep locking a row of table \"%s\"",
							   RelationGetRelationName(t->rel))));
	if (!locked && has_priority)
	{
		/* Each session that is in the row's queue can still get it once. */
		paxos_row_priority_begin(RelationGetRelid(t->rel));
		locked = try_to_lock(t, mode, LockWaitSkip, MaxBackends);
		paxos_row_priority_end(RelationGetRelid(t->rel));
	}
	while (!locked)
		locked = try_to_lock(t, mode, LockWaitBlock, 1);
}

/*
 * PostgreSQL refuses a change that its subscribers could not apply.  But a publication can belong to one node, and any
 * owner of a table may be able to create one, so it must not hold up a change that has been decided.
 */
static void
warn_if_unpublishable(Relation rel, CmdType command)
{
	static PaxosLogRate said;
	PublicationDesc published;

	if (rel->rd_rel->relreplident == REPLICA_IDENTITY_FULL ||
		OidIsValid(RelationGetReplicaIndex(rel)))
		return;
	RelationBuildPublicationDesc(rel, &published);
	if ((command == CMD_UPDATE ? published.pubactions.pubupdate : published.pubactions.pubdelete) &&
		paxos_may_log(&said, RelationGetRelationName(rel)))
		ereport(WARNING,
				(errmsg("published table \"%s\" was changed without a replica identity",
						RelationGetRelationName(rel)),
				 errdetail("Subscribers cannot apply its updates and deletes."),
				 errhint("Set REPLICA IDENTITY using ALTER TABLE, and copy the table to the "
						 "subscribers again.")));
}

void
paxos_apply_delete(PaxosApplyTable *t, bool moved)
{
	TM_FailureData failure;
	TM_Result result;

	warn_if_unpublishable(t->rel, CMD_DELETE);
	paxos_clear_row_locks(t->found, LockTupleExclusive);
	result = table_tuple_delete(t->rel, &t->found->tts_tid, GetCurrentCommandId(true),
								GetActiveSnapshot(), InvalidSnapshot, false, &failure, moved);

	/* Somebody has come; or it is ours, locked at an earlier slot of this transaction: the heap
	 * only looks whose it is when it may wait. */
	if (result == TM_BeingModified)
	{
		paxos_apply_lock(t, LockTupleExclusive);
		result = table_tuple_delete(t->rel, &t->found->tts_tid, GetCurrentCommandId(true),
									GetActiveSnapshot(), InvalidSnapshot, true, &failure, moved);
	}
	if (result != TM_Ok)
		changed_meanwhile(t, result);
	paxos_hand_over_done();
}

/*
 * In the heap, an update of a key differs from a delete and an insert only by this link.  Statements
 * follow it after this transaction has committed.  Only those that are running by then can see the
 * old version, and none of them survives a crash.  So the link is a hint, and needs no WAL record.
 */
void
paxos_apply_link(PaxosApplyTable *t, ItemPointerData deleted)
{
	TransactionId inserter =
		HeapTupleHeaderGetXmin(ExecFetchSlotHeapTuple(t->found, false, NULL)->t_data);
	Buffer buffer = ReadBuffer(t->rel, ItemPointerGetBlockNumber(&deleted));
	Page page = BufferGetPage(buffer);
	HeapTupleHeader header;

	LockBuffer(buffer, BUFFER_LOCK_EXCLUSIVE);
	header = (HeapTupleHeader) PageGetItem(
		page, PageGetItemId(page, ItemPointerGetOffsetNumber(&deleted)));
	if (TransactionIdEquals(HeapTupleHeaderGetUpdateXid(header), inserter))
	{
		header->t_ctid = t->found->tts_tid;
		MarkBufferDirtyHint(buffer, true);
	}
	UnlockReleaseBuffer(buffer);
}

/*
 * The lock that the heap will take for the update.  It compares bytes, so a value
 * that is equal, but written otherwise or stored otherwise, is another one: if we took it
 * for the same, and let somebody's FOR KEY SHARE be, the heap would wait for him.
 */
static LockTupleMode
lock_of_update(PaxosApplyTable *t)
{
	int i = -1;

	while ((i = bms_next_member(t->info->key_columns, i)) >= 0)
	{
		int at = i + FirstLowInvalidHeapAttributeNumber - 1;
		Form_pg_attribute att;
		Datum before;
		bool isnull;

		if (at < 0)
			return LockTupleExclusive;
		att = TupleDescAttr(RelationGetDescr(t->rel), at);
		before = slot_getattr(t->found, at + 1, &isnull);
		if (isnull != t->fresh->tts_isnull[at])
			return LockTupleExclusive;
		if (isnull)
			continue;
		if (att->attlen == -1 && VARATT_IS_EXTENDED(DatumGetPointer(before)) &&
			!VARATT_IS_SHORT(DatumGetPointer(before)))
			return LockTupleExclusive;
		if (!datum_image_eq(before, t->fresh->tts_values[at], att->attbyval, att->attlen))
			return LockTupleExclusive;
	}
	return LockTupleNoKeyExclusive;
}

void
paxos_apply_replace(PaxosApplyTable *t, PaxosUpdateIndexes *indexes)
{
	LockTupleMode needed = lock_of_update(t);
	TM_FailureData failure;
	LockTupleMode mode;
	TM_Result result;

	warn_if_unpublishable(t->rel, CMD_UPDATE);
	if (paxos_doomed_anyone())
		paxos_apply_lock(t, needed);
	else
		paxos_clear_row_locks(t->found, needed);
	result =
		table_tuple_update(t->rel, &t->found->tts_tid, t->fresh, GetCurrentCommandId(true),
						   GetActiveSnapshot(), InvalidSnapshot, true, &failure, &mode, indexes);
	if (result != TM_Ok)
		changed_meanwhile(t, result);
	paxos_hand_over_done();
}
