/*
 * access_method.c
 *	  The table access method of consensus tables: PostgreSQL's heap, with row locks across nodes.
 *
 * The access method is the only place that sees every row just before PostgreSQL locks or changes it: for joins,
 * MERGE, ON CONFLICT, COPY, foreign keys and triggers alike.  The cluster-wide lock must come first, because the
 * learner may need the row to apply what its former holder has committed.  The heap then finds the row updated,
 * and the executor follows it to its newest version, as on one server.
 *
 * A row is locked in the mode that the learners of other nodes will need.  That is PostgreSQL's own, except that
 * a change of any column of a unique index takes FOR UPDATE, even if the index is partial or on an expression.
 *
 * Between that lock and the heap, a session waits for prepared transactions (prepared/row_wait.c).
 *
 * After the heap has changed a row, the change is reported for the write set (writeset/changed_rows.c).  An AFTER trigger
 * would need memory for each row until the statement ends.
 *
 * State: the relation whose index is being built, and whether the transaction has used ON CONFLICT DO NOTHING.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/relscan.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "prepared/row_wait.h"
#include "row_locks/access_method.h"
#include "row_locks/child_key.h"
#include "row_locks/lock_key.h"
#include "row_locks/manager.h"
#include "row_locks/read_ahead.h"
#include "row_locks/table_ahead.h"
#include "row_locks/transaction.h"
#include "schedulers/cron.h"
#include "session/row_priority.h"
#include "tables/fixed_rows.h"
#include "tables/normalize.h"
#include "tables/setting_use.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_table_handler);

static const TableAmRoutine *heap = NULL;
static TableAmRoutine routine;
bool paxos_rows_are_hidden = false;

PaxosRowChangeHook paxos_row_change_hook = NULL;
PaxosRowLockHook paxos_row_lock_hook = NULL;
IndexBuildCallback paxos_index_build_hook = NULL;
PaxosIndexScanHook paxos_index_build_scan_hook = NULL;

bool
paxos_reports_row_changes(Relation rel)
{
	return rel->rd_tableam == &routine;
}

static void
report_change(Relation rel, CommandId cid, ItemPointer before, TupleTableSlot *after)
{
	if (paxos_row_change_hook != NULL)
		paxos_row_change_hook(rel, cid, before, after);
}

/* ---- which locks ---- */

static PaxosLockKeys *
begin_locks(Relation rel, PaxosRowLocks *wanted)
{
	PaxosLockKeys *keys = paxos_row_locks_wanted() ? paxos_lock_keys(rel) : NULL;

	if (keys == NULL)
		return NULL;
	*wanted = (PaxosRowLocks){paxos_lock_keys_table_id(keys), RelationGetRelationName(rel)};
	return keys;
}

/* No other transaction can see a row that this one has inserted. */
static void
want_row(PaxosRowLocks *wanted, PaxosLockKeys *keys, TupleTableSlot *row, uint8 mode)
{
	HeapTupleHeader header = ExecFetchSlotHeapTuple(row, false, NULL)->t_data;

	if (!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(header)) ||
		((header->t_infomask & HEAP_UPDATED) != 0 && !paxos_lock_key_is_content(keys, row)))
		paxos_row_locks_add(wanted, paxos_lock_key_of_row(keys, row), mode);
}

/*
 * The unique values that a change adds or removes.  Either row may be NULL.  A transaction that has emptied or rewritten the
 * table keeps out all other writers.
 */
static void
want_values(PaxosRowLocks *wanted, PaxosLockKeys *keys, Relation rel, TupleTableSlot *before,
			TupleTableSlot *after)
{
	if (PaxosNewFileSubid(rel) != InvalidSubTransactionId)
		return;
	for (int i = 0; i < paxos_lock_keys_count(keys); i++)
	{
		uint64 old_key;
		uint64 new_key;

		if (before != NULL && after != NULL && !paxos_lock_key_is_affected(keys, i, before, after))
			continue;
		old_key = before != NULL ? paxos_lock_key(keys, i, before) : 0;
		new_key = after != NULL ? paxos_lock_key(keys, i, after) : 0;
		if (old_key == new_key && paxos_lock_key_is_exact(keys, i))
			continue;
		if (old_key != 0)
			paxos_row_locks_add(wanted, old_key, PX_LOCK_UNIQUE);
		if (new_key != 0)
			paxos_row_locks_add(wanted, new_key,
								before == NULL && (paxos_lock_key_is_drawn(keys, i, rel, after) ||
												   (paxos_readers_ahead != NULL &&
													paxos_read_ahead_has_drawn(new_key)))
									? PX_LOCK_DRAWN
									: PX_LOCK_UNIQUE);
	}
}

typedef enum Operation
{
	OPERATION_LOCK,
	OPERATION_UPDATE,
	OPERATION_DELETE
} Operation;

static inline void
want_stored_row(PaxosRowLocks *wanted, PaxosLockKeys *keys, Relation rel, TupleTableSlot *row,
				Operation operation, LockTupleMode mode, TupleTableSlot *after)
{
	if (operation == OPERATION_UPDATE &&
		(paxos_lock_key_is_content(keys, row) || paxos_lock_keys_change(keys, row, after)))
		mode = LockTupleExclusive;
	want_row(wanted, keys, row, (uint8) (PX_LOCK_KEY_SHARE << mode));
	if (operation != OPERATION_LOCK && mode == LockTupleExclusive)
		want_values(wanted, keys, rel, row, after);
}

void
paxos_row_locks_of_change(PaxosRowLocks *wanted, Relation rel, TupleTableSlot *before,
						  TupleTableSlot *after)
{
	PaxosLockKeys *keys = paxos_lock_keys(rel);

	if (before == NULL)
		want_values(wanted, keys, rel, NULL, after);
	else if (after == NULL)
		want_stored_row(wanted, keys, rel, before, OPERATION_DELETE, LockTupleExclusive, NULL);
	else
		want_stored_row(wanted, keys, rel, before, OPERATION_UPDATE, LockTupleNoKeyExclusive,
						after);
}

/* If this row costs a round trip, the next rows can share it. */
static inline bool
acquire(PaxosRowLocks *wanted, Relation rel, LockWaitPolicy policy)
{
	bool has_waited = paxos_row_locks_waits() >= PAXOS_TABLE_AHEAD_AFTER;

	if ((paxos_readers_ahead != NULL || has_waited) && paxos_row_locks_need_message(wanted) &&
		!paxos_read_ahead_before_message(rel) && has_waited)
		paxos_table_ahead_before_message(rel, wanted);
	return paxos_row_locks_acquire(wanted, policy);
}

/*
 * Was the last row locked by its content?  If it turns out to have been updated, that lock must be released.  The row
 * can return to the same content while this transaction waits for a later version, which would be a deadlock.
 */
static bool locked_content = false;

/* Returns false if the row is to be skipped. */
static bool
lock_stored_row(Relation rel, ItemPointer tid, Operation operation, LockTupleMode mode,
				TupleTableSlot *after, LockWaitPolicy policy)
{
	PaxosRowLocks wanted;
	PaxosLockKeys *keys = begin_locks(rel, &wanted);
	TupleTableSlot *row;

	locked_content = false;
	if (keys == NULL || !ItemPointerIsValid(tid) || ItemPointerIndicatesMovedPartitions(tid))
		return true;
	row = paxos_lock_keys_slot(keys);
	if (!heap->tuple_fetch_row_version(rel, tid, SnapshotAny, row))
		return true;

	/* The slot outlives a subtransaction, and its buffer pin would not. */
	PG_TRY();
	{
		locked_content = paxos_lock_key_is_content(keys, row);
		want_stored_row(&wanted, keys, rel, row, operation, mode, after);
	}
	PG_FINALLY();
	{
		ExecClearTuple(row);
	}
	PG_END_TRY();
	return acquire(&wanted, rel, policy);
}

static inline void
lock_new_values(Relation rel, TupleTableSlot **rows, int n)
{
	PaxosRowLocks wanted;
	PaxosLockKeys *keys = begin_locks(rel, &wanted);

	if (keys == NULL)
		return;
	for (int i = 0; i < n; i++)
		want_values(&wanted, keys, rel, NULL, rows[i]);
	if (n == 1 && wanted.n > 0 && !paxos_lock_manager_is_here() &&
		paxos_has_new_parent(rel, rows[0]) && paxos_row_locks_request_unawaited(&wanted))
		return;
	(void) acquire(&wanted, rel, LockWaitBlock);
}

static void
lock_new_rows(Relation rel, TupleTableSlot **rows, int n)
{
	lock_new_values(rel, rows, n);
	if (paxos_pins_exist())
		paxos_prepared_await_new_rows(rel, rows, n);
}

/* ---- the heap's functions, where rows may be prepared ---- */

static TM_Result
delete_unless_prepared(Relation rel, ItemPointer tid, CommandId cid, Snapshot snapshot,
					   Snapshot crosscheck, bool wait, TM_FailureData *failure,
					   bool changing_partition)
{
	PaxosRowRequest request = {rel, *tid, LockTupleExclusive, XLTW_Delete, NULL, LockWaitBlock};
	TM_Result result;

	(void) paxos_prepared_await_row(&request);
	result =
		heap->tuple_delete(rel, tid, cid, snapshot, crosscheck, wait, failure, changing_partition);
	paxos_prepared_leave_queue(&request);
	return result;
}

static TM_Result
update_unless_prepared(Relation rel, ItemPointer tid, TupleTableSlot *row, CommandId cid,
					   Snapshot snapshot, Snapshot crosscheck, bool wait, TM_FailureData *failure,
					   LockTupleMode *mode, PaxosUpdateIndexes *indexes)
{
	PaxosRowRequest request = {rel, *tid, LockTupleNoKeyExclusive, XLTW_Update, row, LockWaitBlock};
	TM_Result result;

	(void) paxos_prepared_await_row(&request);
	result =
		heap->tuple_update(rel, tid, row, cid, snapshot, crosscheck, wait, failure, mode, indexes);
	paxos_prepared_leave_queue(&request);
	return result;
}

static TM_Result
lock_unless_prepared(Relation rel, ItemPointer tid, Snapshot snapshot, TupleTableSlot *row,
					 CommandId cid, LockTupleMode mode, LockWaitPolicy policy, uint8 flags,
					 TM_FailureData *failure)
{
	PaxosRowRequest request = {rel, *tid, mode, XLTW_Lock, NULL, policy};
	TM_Result result;

	if (!paxos_prepared_await_row(&request))
		return TM_WouldBlock;
	result = heap->tuple_lock(rel, tid, snapshot, row, cid, mode, policy, flags, failure);
	paxos_prepared_leave_queue(&request);
	return result;
}

#define BEHIND_PREPARED(waiting, plain) (paxos_rows_may_be_prepared() ? (waiting) : heap->plain)

/* ---- the callbacks ---- */

static void
tuple_insert(Relation rel, TupleTableSlot *row, CommandId cid, int options, BulkInsertState bulk)
{
	paxos_normalize_row(rel, row, NULL);
	lock_new_rows(rel, &row, 1);
	paxos_fixed_rows_check(rel, &row, 1, NULL);
	paxos_row_prepare(rel);
	heap->tuple_insert(rel, row, cid, options, bulk);
	report_change(rel, cid, NULL, row);
}

static void
multi_insert(Relation rel, TupleTableSlot **rows, int n, CommandId cid, int options,
			 BulkInsertState bulk)
{
	for (int i = 0; i < n; i++)
		paxos_normalize_row(rel, rows[i], NULL);
	lock_new_rows(rel, rows, n);
	paxos_fixed_rows_check(rel, rows, n, NULL);
	paxos_row_prepare(rel);
	heap->multi_insert(rel, rows, n, cid, options, bulk);
	for (int i = 0; i < n; i++)
		report_change(rel, cid, NULL, rows[i]);
}

/* If another node inserts the key meanwhile, the insertion into the index fails, and ON CONFLICT starts over. */
static int speculation_mark = 0;
static CommandId speculation_cid = InvalidCommandId;

static void
tuple_insert_speculative(Relation rel, TupleTableSlot *row, CommandId cid, int options,
						 BulkInsertState bulk, uint32 token)
{
	speculation_mark = paxos_row_locks_mark();
	paxos_normalize_row(rel, row, NULL);
	lock_new_rows(rel, &row, 1);
	paxos_fixed_rows_check(rel, &row, 1, NULL);
	paxos_row_prepare(rel);
	heap->tuple_insert_speculative(rel, row, cid, options, bulk, token);
	speculation_cid = cid;
}

static void
tuple_complete_speculative(Relation rel, TupleTableSlot *row, uint32 token, bool succeeded)
{
	heap->tuple_complete_speculative(rel, row, token, succeeded);
	if (succeeded)
		report_change(rel, speculation_cid, NULL, row);
	else
		paxos_row_locks_release_since(speculation_mark);
}

/* The last transaction of this session that has used ON CONFLICT DO NOTHING. */
static LocalTransactionId skips_duplicates = InvalidLocalTransactionId;

static void
note_plan(const Plan *plan)
{
	if (plan != NULL && IsA(plan, ModifyTable) &&
		((const ModifyTable *) plan)->onConflictAction == ONCONFLICT_NOTHING)
		skips_duplicates = PaxosMyTransaction();
}

void
paxos_row_locks_note_statement(const PlannedStmt *stmt)
{
	ListCell *lc;

	note_plan(stmt->planTree);
	foreach (lc, stmt->subplans)
		note_plan(lfirst(lc));
}

/*
 * Waits for transactions on other nodes that are removing the proposed value.  The row that has it must not be used for
 * that: the user may not be allowed to read its other values, and a wait would confirm a guess.
 *
 * The access method is not told which index is searched.  But index_fetch_heap() passes the address of a field of that scan.
 */
static void
await_value(IndexFetchTableData *fetch, ItemPointer tid)
{
	IndexScanDesc search = (IndexScanDesc) ((char *) tid - offsetof(IndexScanDescData, xs_heaptid));
	int mark = paxos_row_locks_mark();
	PaxosRowLocks wanted;
	PaxosLockKeys *keys = begin_locks(fetch->rel, &wanted);
	uint64 key;

	if (keys == NULL || search->xs_heapfetch != fetch)
		return;
	key = paxos_lock_key_of_search(keys, search);
	if (key != 0)
		paxos_row_locks_add(&wanted, key, PX_LOCK_UNIQUE);
	(void) acquire(&wanted, fetch->rel, LockWaitBlock);
	paxos_row_locks_release_since(mark);
}

/*
 * ON CONFLICT looks for a duplicate with a dirty snapshot.  DO NOTHING takes no lock on what it finds, so it has to
 * wait here.  If the row is gone afterwards, it inserts.  A B-tree looks for duplicates in the same way, but it
 * holds a buffer lock and so cannot be interrupted; the insertion has waited before in that case.
 */
static pg_noinline bool
fetch_for_check(IndexFetchTableData *scan, ItemPointer tid, Snapshot snapshot, TupleTableSlot *row,
				bool *call_again, bool *all_dead)
{
	ItemPointerData from = *tid;
	bool continues = *call_again;
	bool found = heap->index_fetch_tuple(scan, tid, snapshot, row, call_again, all_dead);

	/* The check of a deferred constraint begins so. */
	if (snapshot == SnapshotSelf && scan->rel->trigdesc != NULL && !paxos_applying &&
		INTERRUPTS_CAN_BE_PROCESSED())
		paxos_fixed_rows_recheck(scan->rel);
	if (!found || snapshot->snapshot_type != SNAPSHOT_DIRTY || continues ||
		skips_duplicates != PaxosMyTransaction() || !INTERRUPTS_CAN_BE_PROCESSED())
		return found;
	await_value(scan, tid);
	*tid = from;
	*call_again = false;
	return heap->index_fetch_tuple(scan, tid, snapshot, row, call_again, all_dead);
}

static bool
index_fetch_tuple(IndexFetchTableData *scan, ItemPointer tid, Snapshot snapshot,
				  TupleTableSlot *row, bool *call_again, bool *all_dead)
{
	if (likely(snapshot->snapshot_type == SNAPSHOT_MVCC))
		return heap->index_fetch_tuple(scan, tid, snapshot, row, call_again, all_dead);
	return fetch_for_check(scan, tid, snapshot, row, call_again, all_dead);
}

/*
 * After TM_Updated the executor locks the newest version next, so the transaction keeps its place at the row.
 */
static TM_Result
finish_change(TM_Result result, int mark, Relation rel, CommandId cid, ItemPointer before,
			  TupleTableSlot *after)
{
	if (result == TM_Ok)
		report_change(rel, cid, before, after);
	else if (result == TM_Deleted || (result == TM_Updated && locked_content))
		paxos_row_locks_release_since(mark);
	return result;
}

static TM_Result
tuple_delete(Relation rel, ItemPointer tid, CommandId cid, Snapshot snapshot, Snapshot crosscheck,
			 bool wait, TM_FailureData *failure, bool changing_partition)
{
	int mark = paxos_row_locks_mark();

	paxos_row_priority_wait(RelationGetRelid(rel));
	(void) lock_stored_row(rel, tid, OPERATION_DELETE, LockTupleExclusive, NULL, LockWaitBlock);
	return finish_change(
		BEHIND_PREPARED(delete_unless_prepared, tuple_delete)(rel, tid, cid, snapshot, crosscheck,
															  wait, failure, changing_partition),
		mark, rel, cid, tid, NULL);
}

static TM_Result
tuple_update(Relation rel, ItemPointer tid, TupleTableSlot *row, CommandId cid, Snapshot snapshot,
			 Snapshot crosscheck, bool wait, TM_FailureData *failure, LockTupleMode *mode,
			 PaxosUpdateIndexes *indexes)
{
	int mark = paxos_row_locks_mark();
	ItemPointerData before = *tid; /* 'tid' can point into 'row', which gets the new place */

	paxos_row_priority_wait(RelationGetRelid(rel));
	paxos_normalize_row(rel, row, &before);
	(void) lock_stored_row(rel, tid, OPERATION_UPDATE, LockTupleNoKeyExclusive, row, LockWaitBlock);
	paxos_fixed_rows_check(rel, &row, 1, &before);
	paxos_row_prepare(rel);
	return finish_change(BEHIND_PREPARED(update_unless_prepared,
										 tuple_update)(rel, tid, row, cid, snapshot, crosscheck,
													   wait, failure, mode, indexes),
						 mark, rel, cid, &before, row);
}

/*
 * A newer version of the row may have another primary key.  If the heap followed the row, it would lock that
 * version before its key is locked across nodes.  So versions are followed here, one at a time.  The statement's
 * snapshot keeps them from being removed.
 */
static TM_Result
lock_versions(Relation rel, ItemPointer tid, Snapshot snapshot, TupleTableSlot *row, CommandId cid,
			  LockTupleMode mode, LockWaitPolicy policy, uint8 flags, TM_FailureData *failure)
{
	int mark = paxos_row_locks_mark();
	ItemPointerData previous = *tid;
	bool traversed = false;
	TM_Result result;

	/* A stronger mode waits for an update in progress, and so has no use for this flag. */
	uint8 of_version =
		mode == LockTupleKeyShare ? flags & TUPLE_LOCK_FLAG_LOCK_UPDATE_IN_PROGRESS : 0;

	paxos_row_priority_wait(RelationGetRelid(rel));
	if (!paxos_row_locks_wanted() && (!paxos_rows_may_be_prepared() || paxos_runs_replicated_ddl()))
		return heap->tuple_lock(rel, tid, snapshot, row, cid, mode, policy, flags, failure);
	for (;;)
	{
		result = lock_stored_row(rel, tid, OPERATION_LOCK, mode, NULL, policy)
					 ? BEHIND_PREPARED(lock_unless_prepared, tuple_lock)(
						   rel, tid, snapshot, row, cid, mode, policy, of_version, failure)
					 : TM_WouldBlock;

		/* All further versions are this transaction's.  The executor asks which command made the last. */
		if (result == TM_SelfModified && traversed)
		{
			*tid = previous;
			return heap->tuple_lock(rel, tid, snapshot, row, cid, mode, policy, flags, failure);
		}
		if (result != TM_Updated || (flags & TUPLE_LOCK_FLAG_FIND_LAST_VERSION) == 0)
			break;

		/* The heap raises the error. */
		if (ItemPointerIndicatesMovedPartitions(&failure->ctid))
			return heap->tuple_lock(rel, tid, snapshot, row, cid, mode, policy, flags, failure);
		if (locked_content)
			paxos_row_locks_release_since(mark);
		previous = *tid;
		*tid = failure->ctid;
		traversed = true;
		CHECK_FOR_INTERRUPTS();
	}
	failure->traversed = traversed;
	if (result == TM_WouldBlock || result == TM_Deleted)
		paxos_row_locks_release_since(mark);
	return result;
}

static TM_Result
tuple_lock(Relation rel, ItemPointer tid, Snapshot snapshot, TupleTableSlot *row, CommandId cid,
		   LockTupleMode mode, LockWaitPolicy policy, uint8 flags, TM_FailureData *failure)
{
	TM_Result result = lock_versions(rel, tid, snapshot, row, cid, mode, policy, flags, failure);

	if (result == TM_Ok && paxos_row_lock_hook != NULL)
		paxos_row_lock_hook(rel, row, mode);
	return result;
}

/*
 * The heap builds indexes with heap_getnext(), which accepts only a relation with its own routine.  So the
 * relation gets that for the time of the scan, also when its cache entry is rebuilt meanwhile.
 */
static Relation scanned = NULL;

static void
keep_heap_routine(Datum arg, Oid relid)
{
	if (scanned != NULL && !proc_exit_inprogress)
		scanned->rd_tableam = heap;
}

/* Returns the relation of an enclosing scan. */
static Relation
begin_heap_scan(Relation rel)
{
	static bool registered = false;
	Relation outer = scanned;

	if (!registered)
		paxos_register_relcache_callback(keep_heap_routine);
	registered = true;
	scanned = rel;
	rel->rd_tableam = heap;
	return outer;
}

static void
end_heap_scan(Relation outer)
{
	scanned->rd_tableam = &routine;
	scanned = outer;
	keep_heap_routine((Datum) 0, InvalidOid);
}

/* Queries must not use the empty index.  PostgreSQL would write a count of 0 to pg_class in place, which no rollback undoes. */
double
paxos_hidden_build(IndexInfo *info)
{
	info->ii_BrokenHotChain = true;
	return -1;
}

static double
index_build_range_scan(Relation rel, Relation index, IndexInfo *info, bool allow_sync,
					   bool any_visible, bool progress, BlockNumber start, BlockNumber n_blocks,
					   IndexBuildCallback callback, void *state, TableScanDesc scan)
{
	PaxosIndexBuild build = {rel, callback, state, info->ii_Expressions};
	bool hooked = paxos_index_build_hook != NULL;
	int nest_level = paxos_fixed_rows_build(rel, index, info);
	Relation outer = begin_heap_scan(rel);
	volatile double n_rows = 0;

	PG_TRY();
	{
		if (hooked)
			paxos_index_build_scan_hook(index, false);
		n_rows = heap->index_build_range_scan(
			rel, index, info, allow_sync && !paxos_rows_are_hidden, any_visible, progress, start,
			paxos_rows_are_hidden ? 0 : n_blocks, hooked ? paxos_index_build_hook : callback,
			hooked ? &build : state, scan);
		if (hooked)
			paxos_index_build_scan_hook(index, true);
	}
	PG_FINALLY();
	{
		end_heap_scan(outer);
	}
	PG_END_TRY();
	paxos_settings_restore(nest_level);
	return paxos_rows_are_hidden ? paxos_hidden_build(info) : n_rows;
}

static void
index_validate_scan(Relation rel, Relation index, IndexInfo *info, Snapshot snapshot,
					struct ValidateIndexState *state)
{
	int nest_level = paxos_fixed_rows_build(rel, index, info);
	Relation outer = begin_heap_scan(rel);

	PG_TRY();
	{
		heap->index_validate_scan(rel, index, info, snapshot, state);
	}
	PG_FINALLY();
	{
		end_heap_scan(outer);
	}
	PG_END_TRY();
	paxos_settings_restore(nest_level);
}

bool paxos_without_toast = false;

static bool
relation_needs_toast_table(Relation rel)
{
	return !paxos_without_toast && heap->relation_needs_toast_table(rel);
}

/*
 * Without shared_preload_libraries, a member's tables are out of date.  They cannot be read or created; triggers reject changes.
 * They can be vacuumed and dropped.  After paxos_detach_database(), the extension's own tables must not fail a dump.
 */
static void
refuse_on_member(void)
{
	Oid relid = paxos_internal_relid("node");
	Relation rel;
	SysScanDesc scan;

	if (!OidIsValid(relid))
		return;
	rel = table_open(relid, AccessShareLock);
	scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	if (HeapTupleIsValid(systable_getnext(scan)))
		paxos_require_preload();
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
}

static TableScanDesc
scan_begin_not_preloaded(Relation rel, Snapshot snapshot, int n_keys, struct ScanKeyData *keys,
						 ParallelTableScanDesc parallel, uint32 flags)
{
	if ((flags & SO_TYPE_ANALYZE) == 0)
		refuse_on_member();
	return heap->scan_begin(rel, snapshot, n_keys, keys, parallel, flags);
}

static IndexFetchTableData *
fetch_begin_not_preloaded(Relation rel)
{
	refuse_on_member();
	return heap->index_fetch_begin(rel);
}

static bool
needs_toast_not_preloaded(Relation rel)
{
	refuse_on_member();
	return heap->relation_needs_toast_table(rel);
}

/* paxos.table_handler(internal) */
Datum
paxos_table_handler(PG_FUNCTION_ARGS)
{
	if (heap == NULL)
	{
		heap = GetHeapamTableAmRoutine();
		routine = *heap;
		routine.index_fetch_tuple = index_fetch_tuple;
		routine.tuple_insert = tuple_insert;
		routine.multi_insert = multi_insert;
		routine.tuple_insert_speculative = tuple_insert_speculative;
		routine.tuple_complete_speculative = tuple_complete_speculative;
		routine.tuple_delete = tuple_delete;
		routine.tuple_update = tuple_update;
		routine.tuple_lock = tuple_lock;
		routine.index_build_range_scan = index_build_range_scan;
		routine.index_validate_scan = index_validate_scan;
		routine.relation_needs_toast_table = relation_needs_toast_table;
		paxos_cron_wrap_scans(&routine);
		if (paxos_shared == NULL && !IsBinaryUpgrade)
		{
			routine.scan_begin = scan_begin_not_preloaded;
			routine.index_fetch_begin = fetch_begin_not_preloaded;
			routine.relation_needs_toast_table = needs_toast_not_preloaded;
		}
	}
	PG_RETURN_POINTER(&routine);
}

static bool (*sees_hidden_rows)(void) = NULL;

static bool
next_row_unless_hidden(TableScanDesc scan, ScanDirection direction, TupleTableSlot *row)
{
	if (sees_hidden_rows())
		return heap->scan_getnextslot(scan, direction, row);
	ExecClearTuple(row);
	return false;
}

void
paxos_hide_rows(bool (*unless)(void))
{
	if (heap == NULL)
		(void) DirectFunctionCall1(paxos_table_handler, (Datum) 0);
	sees_hidden_rows = unless;
	paxos_rows_are_hidden = unless != NULL;
	routine.scan_getnextslot = unless != NULL ? next_row_unless_hidden : heap->scan_getnextslot;
}
