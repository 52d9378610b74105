/*
 * locking_clause.c
 *	  SELECT ... FOR UPDATE, NO KEY UPDATE, SHARE and KEY SHARE on consensus tables: which
 *	  rows a statement has locked becomes part of the transaction's write set
 *	  (writeset/changed_rows.c, replicated/window.c; protocol.md § 6).
 *
 * PostgreSQL locks the row on this node.  What the others must hear is which rows: so
 * the plan's LockRows nodes are watched.  What such a node hands on it has
 * locked, in its latest version, and says where it is (ExecRowMark.curCtid); the row
 * is looked at there.  So NOWAIT, SKIP LOCKED, cursors, LIMIT, sub-selects and
 * a row that moved while it was waited for need nothing of their own; and nor do foreign
 * keys, whose checks are statements with FOR KEY SHARE.  Rows that were locked
 * but not handed on (they no longer met the condition) are locked here only:
 * the client knows nothing of them.
 *
 * A row that was changed by this transaction is in its set, with a lock that all but FOR
 * UPDATE are included in.
 *
 * A correlated sub-select with FOR UPDATE is run once more, in nodes of its own that
 * cannot be found, when the row around it has changed meanwhile (EvalPlanQual).  So for its table,
 * the access method reports every lock until the transaction ends.  It does not for all tables, because
 * it cannot tell these locks from those that precede a change, which the write set does not need.
 *
 * State: a slot for each mark, in the memory of the statement.
 */
#include "postgres.h"

#include "access/tableam.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "command/command.h"
#include "row_locks/access_method.h"
#include "row_locks/locking_clause.h"
#include "row_locks/queue.h"
#include "tables/table.h"
#include "writeset/capture.h"

static ExecProcNodeMtd lock_rows = NULL; /* ExecLockRows(), which is static there */

static PaxosHold
hold_of(const ExecRowMark *mark)
{
	switch (mark->markType)
	{
		case ROW_MARK_KEYSHARE:
			return PAXOS_HOLD_KEY_SHARE;
		case ROW_MARK_SHARE:
			return PAXOS_HOLD_SHARE;
		case ROW_MARK_NOKEYEXCLUSIVE:
			return PAXOS_HOLD_NO_KEY_UPDATE;
		default:
			return PAXOS_HOLD_UPDATE;
	}
}

/* LockRows has no per-tuple memory, and a statement can lock any number of rows. */
static void
capture_lock(Oid relid, TupleTableSlot *row, PaxosHold hold)
{
	static MemoryContext per_row = NULL;
	MemoryContext old;

	if (per_row == NULL)
		per_row = AllocSetContextCreate(TopMemoryContext, "paxos locked row", ALLOCSET_SMALL_SIZES);
	old = MemoryContextSwitchTo(per_row);
	paxos_writeset_row_lock(relid, row, hold);
	MemoryContextSwitchTo(old);
	MemoryContextReset(per_row);
}

static void
capture_reported_lock(Relation rel, TupleTableSlot *row, LockTupleMode mode)
{
	static const PaxosHold holds[] = {[LockTupleKeyShare] = PAXOS_HOLD_KEY_SHARE,
									  [LockTupleShare] = PAXOS_HOLD_SHARE,
									  [LockTupleNoKeyExclusive] = PAXOS_HOLD_NO_KEY_UPDATE,
									  [LockTupleExclusive] = PAXOS_HOLD_UPDATE};

	if (!paxos_writeset_wants_all_locks(RelationGetRelid(rel)))
		return;

	/* This can be a later statement, after DDL has changed the table's keys. */
	paxos_writeset_locks(RelationGetRelid(rel));
	capture_lock(RelationGetRelid(rel), row, holds[mode]);
}

/* The slots that watch() has prepared: of consensus tables, and no others. */
static TupleTableSlot *
lock_and_tell(PlanState *state)
{
	LockRowsState *node = castNode(LockRowsState, state);
	TupleTableSlot *result = lock_rows(state);
	ListCell *lc;

	if (TupIsNull(result))
		return result;
	foreach (lc, node->lr_arowMarks)
	{
		ExecRowMark *mark = ((ExecAuxRowMark *) lfirst(lc))->rowmark;
		TupleTableSlot *row = mark->ermExtra;

		if (!mark->ermActive || mark->relation == NULL || !paxos_is_consensus_table(mark->relid))
			continue;
		if (!table_tuple_fetch_row_version(mark->relation, &mark->curCtid, SnapshotAny, row))
			elog(ERROR, "a locked row of table \"%s\" vanished",
				 RelationGetRelationName(mark->relation));
		capture_lock(mark->relid, row, hold_of(mark));
		ExecClearTuple(row);
	}
	return result;
}

/* One table, whose rows are to be changed perhaps; and who finds one taken is to wait for it. */
static bool
waits_alone(const LockRowsState *node)
{
	const ExecRowMark *mark = ((ExecAuxRowMark *) linitial(node->lr_arowMarks))->rowmark;

	return list_length(node->lr_arowMarks) == 1 && mark->waitPolicy == LockWaitBlock &&
		   hold_of(mark) >= PAXOS_HOLD_NO_KEY_UPDATE;
}

static void
watch_node(LockRowsState *node, bool again)
{
	ListCell *lc;
	bool ours = false;

	if (node->ps.ExecProcNodeReal == lock_and_tell)
		return;
	foreach (lc, node->lr_arowMarks)
	{
		ExecRowMark *mark = ((ExecAuxRowMark *) lfirst(lc))->rowmark;

		if (mark->relation == NULL || !paxos_is_consensus_table(mark->relid))
			continue;
		ours = true;
		if (mark->ermExtra == NULL)
			mark->ermExtra =
				ExecInitExtraTupleSlot(node->ps.state, RelationGetDescr(mark->relation),
									   table_slot_callbacks(mark->relation));
		if (again)
		{
			paxos_row_lock_hook = capture_reported_lock;
			paxos_writeset_want_all_locks(mark->relid);
		}
	}
	if (!ours)
		return;
	if (waits_alone(node))
		paxos_row_queue_watch_scan(outerPlanState(node));
	lock_rows = node->ps.ExecProcNodeReal;
	ExecSetExecProcNode(&node->ps, lock_and_tell);
}

/* 'again': in a sub-select that may be run again elsewhere. */
static bool
watch(PlanState *state, void *again)
{
	static bool yes = true;
	ListCell *lc;

	if (state == NULL)
		return false;
	CHECK_FOR_INTERRUPTS();
	if (IsA(state, LockRowsState))
		watch_node((LockRowsState *) state, again != NULL);
	/* The walker visits them, too.  To do both at every level would take exponential time. */
	foreach (lc, again == NULL ? state->subPlan : NIL)
		(void) watch(lfirst_node(SubPlanState, lc)->planstate, &yes);
	return planstate_tree_walker(state, watch, again);
}

bool
paxos_plan_locks_rows_of(const PlannedStmt *stmt, Index scanrelid)
{
	ListCell *lc;

	foreach (lc, stmt->rowMarks)
	{
		const PlanRowMark *mark = lfirst_node(PlanRowMark, lc);

		if (mark->rti == scanrelid && RowMarkRequiresRowShareLock(mark->markType))
			return true;
	}
	return list_member_int(stmt->resultRelations, (int) scanrelid);
}

bool
paxos_rowlock_announce(PlannedStmt *stmt)
{
	bool any = false;
	ListCell *lc;

	foreach (lc, stmt->rowMarks)
	{
		PlanRowMark *mark = lfirst_node(PlanRowMark, lc);
		RangeTblEntry *rte = rt_fetch(mark->rti, stmt->rtable);

		if (mark->isParent || !RowMarkRequiresRowShareLock(mark->markType) ||
			rte->rtekind != RTE_RELATION || !paxos_is_consensus_table(rte->relid))
			continue;
		if (paxos_table_id(rte->relid) == PAXOS_KV_VERSION_TABLE_ID)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot lock rows of %s", "paxos.kv_version"),
							errhint("Lock the rows of paxos.kv or paxos.kv_versions.")));
		paxos_writeset_locks(rte->relid);
		any = true;
	}
	return any;
}

void
paxos_rowlock_watch(QueryDesc *query)
{
	ListCell *lc;

	(void) watch(query->planstate, NULL);

	/* sub-plans that hang on no node */
	foreach (lc, query->estate->es_subplanstates)
		(void) watch(lfirst(lc), NULL);
}
