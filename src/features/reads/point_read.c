/*
 * point_read.c
 *	  Statements for which a row lock replaces the read index.
 *
 * With paxos.row_locks = cluster, a node has applied all changes of a row when it is granted the row's
 * lock.  So a statement that reads nothing but one row, and holds its lock, reads what it would read after
 * a wait for the read index.  That covers UPDATE, DELETE and SELECT with a locking clause whose whole
 * WHERE clause is a primary key, which includes the checks of foreign keys.  It also covers a plain SELECT
 * of a row version that the transaction has written itself.  Most statements of short read-write
 * transactions are of these kinds, and a node that writes alone locks rows without any message.
 *
 * The row is locked before the plan runs, in the mode that the statement needs anyway.  Left to itself,
 * the executor would compute the new row from the old version before locking it, and could fail on a value
 * that is long gone, for example in CHECK (balance >= 0).  Finding no row proves nothing, because another
 * node may have inserted it; the statement then waits like any other.  Either way it scans with a new
 * snapshot.
 *
 * A node that has been cut off may still take itself for the lock manager, or use the locks that it has kept.  So a
 * lock counts only on a node that has just been up to date, and has no reason to doubt that it is fit.  If it is wrong about
 * that, the transaction cannot commit.  A statement that would show the row to the client before then waits like any other read.
 *
 * State: the scans of such statements; each entry lives in its query's memory.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "executor/executor.h"
#include "lib/ilist.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/require.h"
#include "base/settings.h"
#include "reads/availability.h"
#include "reads/definitions.h"
#include "reads/point_read.h"
#include "reads/read_snapshot.h"
#include "reads/transparent_read.h"
#include "row_locks/access_method.h"
#include "row_locks/locking_clause.h"
#include "session/fitness.h"
#include "tables/table.h"
#include "writeset/calls.h"

/* ---- which statements ---- */

bool
paxos_row_locks_replace_read_index(void)
{
	return paxos_row_locks_wanted() && paxos_looks_available() && paxos_fitness_is_certain();
}

/* Does the clause compare this column of the index with a value that is the same for all rows? */
static bool
fixes_column(const OpExpr *clause, Relation index, int column)
{
	const Var *var;

	if (!IsA(clause, OpExpr) || list_length(clause->args) != 2)
		return false;
	var = linitial(clause->args);
	if (IsA(var, RelabelType))
		var = (const Var *) ((const RelabelType *) var)->arg;
	return IsA(var, Var) && var->varattno == index->rd_index->indkey.values[column] &&
		   clause->inputcollid == index->rd_indcollation[column] &&
		   get_op_opfamily_strategy(clause->opno, index->rd_opfamily[column]) ==
			   BTEqualStrategyNumber &&
		   !contain_var_clause(lsecond(clause->args)) &&
		   !contain_volatile_functions(lsecond(clause->args));
}

/* The scan's conditions in the order of the index's columns; NIL unless there is exactly one for each. */
static List *
key_conditions(const Plan *scan, Relation index)
{
	int n_columns = IndexRelationGetNumberOfKeyAttributes(index);
	List *clauses = list_concat_copy(
		scan->qual, IsA(scan, IndexScan) ? ((const IndexScan *) scan)->indexqualorig : NIL);
	List *ordered = NIL;

	if (list_length(clauses) != n_columns)
		return NIL;
	for (int column = 0; column < n_columns; column++)
	{
		ListCell *lc;

		foreach (lc, clauses)
		{
			if (fixes_column(lfirst(lc), index, column))
				ordered = lappend(ordered, lfirst(lc));
		}
		if (list_length(ordered) != column + 1)
			return NIL;
	}
	return ordered;
}

static bool
scans_by_primary_key(const PlannedStmt *stmt, const Plan *scan)
{
	Oid relid = rt_fetch(((const Scan *) scan)->scanrelid, stmt->rtable)->relid;
	Relation rel;
	Relation index;
	Oid key;
	bool result;

	if (!paxos_is_consensus_table(relid))
		return false;
	rel = table_open(relid, NoLock);
	key = PaxosPrimaryKeyIndex(rel);
	table_close(rel, NoLock);
	if (!OidIsValid(key))
		return false;
	index = index_open(key, AccessShareLock);
	result = key_conditions(scan, index) != NIL;
	index_close(index, NoLock);
	return result;
}

/* The result of an autocommit statement is sent when it has committed. */
static bool
shows_row_before_commit(const PlannedStmt *stmt)
{
	return (stmt->hasReturning || (stmt->commandType == CMD_SELECT && stmt->rowMarks != NIL)) &&
		   IsTransactionBlock() && !InNoForceRLSOperation();
}

bool
paxos_is_point_read(const PlannedStmt *stmt)
{
	const Plan *plan = stmt->planTree;
	bool locks = true;

	if (!paxos_row_locks_replace_read_index() || stmt->subplans != NIL ||
		paxos_calls_reader(stmt) || shows_row_before_commit(stmt))
		return false;
	if (stmt->commandType == CMD_SELECT)
	{
		if (IsA(plan, Limit))
			plan = outerPlan(plan);
		if (IsA(plan, LockRows))
			plan = outerPlan(plan);
		else if (TransactionIdIsValid(GetTopTransactionIdIfAny()))
			locks = false;
		else
			return false;
	}
	else if ((stmt->commandType == CMD_UPDATE || stmt->commandType == CMD_DELETE) &&
			 IsA(plan, ModifyTable) && ((const ModifyTable *) plan)->rootRelation == 0)
		plan = outerPlan(plan);
	else
		return false;
	return (IsA(plan, SeqScan) || IsA(plan, IndexScan)) && !plan->parallel_aware &&
		   (!locks || paxos_plan_locks_rows_of(stmt, ((const Scan *) plan)->scanrelid)) &&
		   scans_by_primary_key(stmt, plan);
}

/* ---- finding and locking the row ---- */

typedef struct PointRead
{
	dlist_node link;
	ScanState *scan;
	ExecProcNodeMtd fetch; /* the scan's own function */
	PlanState *parent;     /* the node above it, or NULL */
	bool begun;
	MemoryContextCallback at_end;
} PointRead;

static dlist_head point_reads = DLIST_STATIC_INIT(point_reads);

/* The mode in which the statement will lock its row; false if that lock cannot stand for a read index. */
static bool
lock_mode(const PointRead *read, LockTupleMode *mode)
{
	if (read->parent != NULL && IsA(read->parent, ModifyTableState))
	{
		ModifyTableState *modify = (ModifyTableState *) read->parent;

		*mode = modify->operation == CMD_DELETE ? LockTupleExclusive : LockTupleNoKeyExclusive;

		/* If it assigns to a key column, the mode depends on whether the value changes. */
		return modify->operation == CMD_DELETE ||
			   ExecUpdateLockMode(modify->ps.state, modify->resultRelInfo) == *mode;
	}
	if (read->parent != NULL && IsA(read->parent, LockRowsState))
	{
		const PlanRowMark *mark = linitial(((LockRows *) read->parent->plan)->rowMarks);

		*mode = mark->markType == ROW_MARK_EXCLUSIVE        ? LockTupleExclusive
				: mark->markType == ROW_MARK_NOKEYEXCLUSIVE ? LockTupleNoKeyExclusive
				: mark->markType == ROW_MARK_SHARE          ? LockTupleShare
															: LockTupleKeyShare;

		/* FOR KEY SHARE lets others change the rest of the row; only a foreign key does not care. */
		return mark->waitPolicy == LockWaitBlock &&
			   (*mode != LockTupleKeyShare || InNoForceRLSOperation());
	}
	return false;
}

static ScanKey
evaluate_key(ScanState *scan, Relation index)
{
	List *conditions = key_conditions(scan->ps.plan, index);
	ScanKey keys = palloc_array(ScanKeyData, list_length(conditions));
	ListCell *lc;

	foreach (lc, conditions)
	{
		const OpExpr *clause = lfirst(lc);
		int column = foreach_current_index(lc);
		bool isnull;
		Datum value = ExecEvalExpr(ExecInitExpr(lsecond(clause->args), &scan->ps),
								   scan->ps.ps_ExprContext, &isnull);
		Oid left;
		Oid right;

		op_input_types(clause->opno, &left, &right);
		ScanKeyEntryInitialize(&keys[column], isnull ? SK_ISNULL : 0, (AttrNumber) (column + 1),
							   BTEqualStrategyNumber, right, clause->inputcollid,
							   get_opcode(clause->opno), value);
	}
	return keys;
}

static bool
find_row(ScanState *scan, Relation index, ScanKey keys, TupleTableSlot *row)
{
	int n_keys = IndexRelationGetNumberOfKeyAttributes(index);
	IndexScanDesc search =
		PaxosIndexBeginScan(scan->ss_currentRelation, index, scan->ps.state->es_snapshot, n_keys);
	bool found;

	index_rescan(search, keys, n_keys, NULL, 0);
	found = index_getnext_slot(search, ForwardScanDirection, row);
	index_endscan(search);
	return found;
}

static bool
is_own_version(TupleTableSlot *row)
{
	bool isnull;
	Datum xmin = slot_getsysattr(row, MinTransactionIdAttributeNumber, &isnull);

	return TransactionIdIsCurrentTransactionId(DatumGetTransactionId(xmin));
}

/* Scans take the snapshot from the EState when they begin, which they have not yet. */
static void
renew_snapshot(EState *estate)
{
	Snapshot fresh = GetLatestSnapshot();

	fresh->curcid = estate->es_snapshot->curcid;
	fresh = RegisterSnapshot(fresh);
	UnregisterSnapshot(estate->es_snapshot);
	estate->es_snapshot = fresh;
}

/* Lock the newest version of the row.  True if it still has the key, and the snapshot shows it. */
static bool
lock_row(const PointRead *read, Relation index, ScanKey keys, TupleTableSlot *row)
{
	EState *estate = read->scan->ps.state;
	ItemPointerData tid = row->tts_tid;
	TM_FailureData failure;
	LockTupleMode mode;

	if (!lock_mode(read, &mode) ||
		table_tuple_lock(read->scan->ss_currentRelation, &tid, estate->es_snapshot, row,
						 estate->es_output_cid, mode, LockWaitBlock,
						 TUPLE_LOCK_FLAG_FIND_LAST_VERSION |
							 TUPLE_LOCK_FLAG_LOCK_UPDATE_IN_PROGRESS,
						 &failure) != TM_Ok)
		return false;

	if (!failure.traversed)
		return true;
	tid = row->tts_tid;
	renew_snapshot(estate);
	return find_row(read->scan, index, keys, row) && ItemPointerEquals(&row->tts_tid, &tid);
}

/* Does the snapshot show the row, in a version that no other node can have changed? */
static bool
row_is_current(const PointRead *read)
{
	Relation rel = read->scan->ss_currentRelation;
	Relation index = index_open(PaxosPrimaryKeyIndex(rel), AccessShareLock);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	ScanKey keys = evaluate_key(read->scan, index);
	bool current = find_row(read->scan, index, keys, row) &&
				   (is_own_version(row) || lock_row(read, index, keys, row));

	ExecDropSingleTupleTableSlot(row);
	index_close(index, NoLock);
	return current;
}

/* ---- in front of the scan ---- */

static PointRead *
point_read_of(const PlanState *scan)
{
	dlist_iter iter;

	dlist_foreach (iter, &point_reads)
	{
		PointRead *read = dlist_container(PointRead, link, iter.cur);

		if (&read->scan->ps == scan)
			return read;
	}
	elog(ERROR, "scan is not that of a point read");
}

static TupleTableSlot *
fetch_row(PlanState *scan)
{
	PointRead *read = point_read_of(scan);

	if (!read->begun && !row_is_current(read))
	{
		static const PaxosWaited waited = {.level = PAXOS_READ_LINEARIZABLE};
		EState *estate = scan->state;

		/* Another query with this snapshot can have waited since this one has started. */
		(void) paxos_statement_read_index();
		paxos_definitions_confirm(NULL);
		if (paxos_snapshot_waited(estate->es_snapshot) == NULL)
			paxos_snapshot_note_wait(estate->es_snapshot, &waited, true);
		estate->es_snapshot = paxos_snapshot_use(estate->es_snapshot, true);
	}
	read->begun = true;
	return read->fetch(scan);
}

static void
forget(void *arg)
{
	dlist_delete(&((PointRead *) arg)->link);
}

void
paxos_point_read_watch(QueryDesc *query)
{
	MemoryContext context = query->estate->es_query_cxt;
	PointRead *read = MemoryContextAllocZero(context, sizeof(PointRead));
	PlanState *node = query->planstate;

	while (outerPlanState(node) != NULL)
	{
		read->parent = node;
		node = outerPlanState(node);
	}
	read->scan = (ScanState *) node;
	read->fetch = node->ExecProcNodeReal;
	read->at_end.func = forget;
	read->at_end.arg = read;
	MemoryContextRegisterResetCallback(context, &read->at_end);
	dlist_push_head(&point_reads, &read->link);
	ExecSetExecProcNode(node, fetch_row);
}
