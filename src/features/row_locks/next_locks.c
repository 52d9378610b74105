/*
 * next_locks.c
 *	  The locks that the next rows of a statement will need, guessed from the rows of its source.
 *
 * The guess ignores generated columns and BEFORE triggers.  If these change a key, its row costs a round trip.
 *
 * The rows have not passed the table's constraints, so an index expression or a partition key can fail on one.  The guess
 * therefore runs in a subtransaction, and ends at such a row.
 *
 * No state.
 */
#include "postgres.h"

#include "access/tableam.h"
#include "catalog/partition.h"
#include "executor/executor.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/subtransaction.h"
#include "row_locks/access_method.h"
#include "row_locks/lock_key.h"
#include "row_locks/next_locks.h"
#include "row_locks/transaction.h"

typedef struct Guess
{
	const ModifyTableState *modify;
	Relation rel;
	HeapTuple *rows;
	int n;
	EState *estate;         /* owns the memory and the slots */
	TupleTableSlot *source; /* one of 'rows' */
	TupleTableSlot *after;
	AttrNumber *from; /* for each column of 'after', that of 'source', or 0 */
	PaxosRowLocks wanted;
} Guess;

/* Returns -1 if the table is none of them. */
static int
result_relation_number(const ModifyTableState *modify, Relation rel)
{
	for (int i = 0; i < modify->mt_nrels; i++)
	{
		if (modify->resultRelInfo[i].ri_RelationDesc == rel)
			return i;
	}
	return -1;
}

bool
paxos_statement_stores_in(const ModifyTableState *modify, Relation rel)
{
	List *ancestors;
	bool is_below;

	if (result_relation_number(modify, rel) >= 0)
		return true;
	if (modify->operation != CMD_INSERT || modify->mt_partition_tuple_routing == NULL ||
		!rel->rd_rel->relispartition)
		return false;
	ancestors = get_partition_ancestors(RelationGetRelid(rel));
	is_below = list_member_oid(ancestors, RelationGetRelid(modify->resultRelInfo->ri_RelationDesc));
	list_free(ancestors);
	return is_below;
}

/* Columns that the source does not give have the values of 'before', or are null. */
static TupleTableSlot *
new_row(const Guess *g, TupleTableSlot *before)
{
	TupleTableSlot *after = ExecClearTuple(g->after);

	for (int i = 0; i < after->tts_tupleDescriptor->natts; i++)
	{
		after->tts_isnull[i] = true;
		if (g->from[i] != 0)
			after->tts_values[i] = slot_getattr(g->source, g->from[i], &after->tts_isnull[i]);
		else if (before != NULL)
			after->tts_values[i] = slot_getattr(before, i + 1, &after->tts_isnull[i]);
	}
	return ExecStoreVirtualTuple(after);
}

/* ON CONFLICT and BEFORE triggers lock the row first, in a mode that depends only on which columns are set. */
static uint8
mode_before_update(const Guess *g, ResultRelInfo *target)
{
	return (uint8) (PX_LOCK_KEY_SHARE << ExecUpdateLockMode(g->modify->ps.state, target));
}

static void
guess_inserts(Guess *g)
{
	Relation root = g->modify->resultRelInfo->ri_RelationDesc;
	TupleDesc desc = RelationGetDescr(g->rel);
	ExprContext *econtext = GetPerTupleExprContext(g->estate);
	ExprState *bounds =
		ExecPrepareCheck(g->rel != root ? RelationGetPartitionQual(g->rel) : NIL, g->estate);
	PaxosLockKeys *keys = paxos_lock_keys(g->rel);
	bool may_update = ((ModifyTable *) g->modify->ps.plan)->onConflictAction == ONCONFLICT_UPDATE &&
					  paxos_lock_keys_have_primary(keys);
	uint8 update_mode = may_update ? mode_before_update(g, g->modify->resultRelInfo) : 0;

	for (int i = 0; i < desc->natts; i++)
		g->from[i] = get_attnum(RelationGetRelid(root), NameStr(TupleDescAttr(desc, i)->attname));
	for (int i = 0; i < g->n; i++)
	{
		ExecStoreHeapTuple(g->rows[i], g->source, false);
		econtext->ecxt_scantuple = new_row(g, NULL);
		if (!ExecCheck(bounds, econtext))
			continue;
		if (may_update)
			paxos_row_locks_add(&g->wanted, paxos_lock_key(keys, 0, g->after), update_mode);
		paxos_row_locks_of_change(&g->wanted, g->rel, NULL, g->after);
	}
}

static bool
fetch_old_row(const Guess *g, const ResultRelInfo *target, TupleTableSlot *before)
{
	int table_column = g->modify->mt_resultOidAttno;
	bool isnull;
	Datum tid;

	if (table_column != 0 && DatumGetObjectId(slot_getattr(g->source, table_column, &isnull)) !=
								 RelationGetRelid(g->rel))
		return false;
	tid = slot_getattr(g->source, target->ri_RowIdAttNo, &isnull);
	return !isnull && table_tuple_fetch_row_version(g->rel, (ItemPointer) DatumGetPointer(tid),
													SnapshotAny, before);
}

static void
guess_changes(Guess *g)
{
	int number = result_relation_number(g->modify, g->rel);
	ResultRelInfo *target = &g->modify->resultRelInfo[number];
	bool updates = g->modify->operation == CMD_UPDATE;
	bool has_trigger =
		updates && target->ri_TrigDesc != NULL && target->ri_TrigDesc->trig_update_before_row;
	uint8 trigger_mode = has_trigger ? mode_before_update(g, target) : 0;
	TupleTableSlot *before = table_slot_create(g->rel, &g->estate->es_tupleTable);
	List *columns = updates ? list_nth(PaxosUpdatedColumns(g->modify), number) : NIL;
	ListCell *lc;

	foreach (lc, columns)
		g->from[lfirst_int(lc) - 1] = (AttrNumber) (foreach_current_index(lc) + 1);
	for (int i = 0; i < g->n; i++)
	{
		ExecStoreHeapTuple(g->rows[i], g->source, false);
		if (!fetch_old_row(g, target, before))
			continue;
		if (has_trigger)
			paxos_row_locks_add(&g->wanted, paxos_lock_key_of_row(paxos_lock_keys(g->rel), before),
								trigger_mode);
		paxos_row_locks_of_change(&g->wanted, g->rel, before, updates ? new_row(g, before) : NULL);
	}
}

/* After an error, the subtransaction releases what the slots have pinned. */
static void
guess(void *arg)
{
	Guess *g = arg;
	TupleDesc desc = RelationGetDescr(g->rel);

	g->source = ExecInitExtraTupleSlot(g->estate, ExecGetResultType(outerPlanState(g->modify)),
									   &TTSOpsHeapTuple);
	g->after = ExecInitExtraTupleSlot(g->estate, desc, &TTSOpsVirtual);
	g->from = palloc0(sizeof(AttrNumber) * desc->natts);
	if (g->modify->operation == CMD_INSERT)
		guess_inserts(g);
	else
		guess_changes(g);
	ExecResetTupleTable(g->estate->es_tupleTable, false);
}

void
paxos_keep_next_locks(const ModifyTableState *modify, Relation rel, HeapTuple *rows, int n)
{
	Guess g = {modify,
			   rel,
			   rows,
			   n,
			   CreateExecutorState(),
			   .wanted = {.table_id = paxos_lock_keys_table_id(paxos_lock_keys(rel))}};
	MemoryContext old = MemoryContextSwitchTo(g.estate->es_query_cxt);
	ErrorData *error = paxos_catch_error(guess, &g);

	MemoryContextSwitchTo(old);
	if (error != NULL && paxos_error_is_transient(error))
		ReThrowError(error);
	paxos_row_locks_keep_ahead(&g.wanted);

	/* Not FreeExecutorState(), whose callbacks must not run after an error. */
	MemoryContextDelete(g.estate->es_query_cxt);
}
