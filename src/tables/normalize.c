/*
 * normalize.c
 *	  A row is stored as other nodes will read it from its text (command/normal_value.c).
 *
 * Only the access method sees every row, and by then the executor has checked it.  So if a value changes, the generated
 * columns and constraints are evaluated again.  Policies cannot be, because only the executor knows which ones apply.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "executor/executor.h"
#include "executor/nodeModifyTable.h"
#include "optimizer/optimizer.h"
#include "rewrite/rowsecurity.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/stand_aside.h"
#include "command/normal_value.h"
#include "tables/inheritance.h"
#include "tables/normalize.h"

static void
replace_value(TupleTableSlot *row, int attnum, Datum value)
{
	ItemPointerData place = row->tts_tid;
	bool isnull = false;
	HeapTuple tuple = heap_modify_tuple_by_cols(
		ExecCopySlotHeapTuple(row), row->tts_tupleDescriptor, 1, &attnum, &value, &isnull);

	ExecForceStoreHeapTuple(tuple, row, false);
	ExecMaterializeSlot(row);
	row->tts_tid = place;
}

static bool
normalize_column(TupleTableSlot *row, int attnum)
{
	bool isnull;
	Datum value = slot_getattr(row, attnum, &isnull);
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext scratch;
	bool changes;

	if (isnull)
		return false;
	scratch = AllocSetContextCreate(caller, "paxos normalization", ALLOCSET_DEFAULT_SIZES);
	MemoryContextSwitchTo(scratch);
	changes = paxos_normalize_value(TupleDescAttr(row->tts_tupleDescriptor, attnum - 1), &value);
	if (changes)
		replace_value(row, attnum, value);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	return changes;
}

List *
paxos_normalize_values(TupleTableSlot *row, bool generated)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	List *changed = NIL;

	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);

		if (!att->attisdropped && (att->attgenerated != '\0') == generated &&
			!paxos_text_preserves(att->atttypid) && normalize_column(row, i + 1))
			changed = lappend_int(changed, i + 1);
	}
	return changed;
}

/* The whole row and generated columns can depend on it, too. */
static bool
policies_use_column(Oid relid, const char *column)
{
	Relation rel = table_open(relid, AccessShareLock);
	AttrNumber attnum = get_attnum(relid, column);
	bool uses = false;
	ListCell *lp;
	ListCell *lv;

	foreach (lp, rel->rd_rsdesc != NULL ? rel->rd_rsdesc->policies : NIL)
	{
		const RowSecurityPolicy *policy = lfirst(lp);

		foreach (lv,
				 pull_vars_of_level((Node *) list_make2(policy->qual, policy->with_check_qual), 0))
		{
			AttrNumber used = lfirst_node(Var, lv)->varattno;

			uses |=
				used == attnum || used == 0 ||
				(used > 0 && TupleDescAttr(RelationGetDescr(rel), used - 1)->attgenerated != '\0');
		}
	}
	table_close(rel, AccessShareLock);
	return uses;
}

static void
check_policies(Relation rel, const FormData_pg_attribute *att)
{
	ListCell *lc;

	if (paxos_text_loss(att->atttypid) <= PAXOS_LOSES_LAYOUT)
		return;
	foreach (lc, lcons_oid(RelationGetRelid(rel), paxos_ancestors(RelationGetRelid(rel))))
	{
		if (policies_use_column(lfirst_oid(lc), NameStr(att->attname)))
			ereport(ERROR,
					(errcode(ERRCODE_DATA_EXCEPTION),
					 errmsg("value of column \"%s\" cannot be stored in a consensus table",
							NameStr(att->attname)),
					 errdetail("Values are replicated as text, which changes this one, and a "
							   "row-level security policy depends on it."),
					 errhint("Write the value as it is displayed.")));
	}
}

static void
evaluate_again(Relation rel, TupleTableSlot *row, List *changed)
{
	TupleDesc desc = RelationGetDescr(rel);
	EState *estate = CreateExecutorState();
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	ResultRelInfo *result = makeNode(ResultRelInfo);
	ItemPointerData place = row->tts_tid;
	ListCell *lc;

	InitResultRelInfo(result, rel, 0, NULL, 0);
	if (desc->constr != NULL && desc->constr->has_generated_stored)
	{
		ExecComputeStoredGenerated(result, estate, row, CMD_INSERT);
		(void) paxos_normalize_values(row, true);
		row->tts_tid = place;
	}
	foreach (lc, changed)
		check_policies(rel, TupleDescAttr(desc, lfirst_int(lc) - 1));
	if (desc->constr != NULL)
		ExecConstraints(result, row, estate);
	if (rel->rd_rel->relispartition)
		(void) ExecPartitionCheck(result, row, estate, true);
	MemoryContextSwitchTo(caller);
	FreeExecutorState(estate);
}

/* A learner has read its rows from text.  Each node computes the same rows when it rewrites a table, but only one refreshes a view. */
void
paxos_normalize_row(Relation rel, TupleTableSlot *row)
{
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	List *changed;

	if (paxos_applying || (OidIsValid(rel->rd_rel->relrewrite) &&
						   get_rel_relkind(rel->rd_rel->relrewrite) != RELKIND_MATVIEW))
		return;
	changed = paxos_normalize_values(row, false);
	if (constr != NULL && constr->has_generated_stored)
		changed = list_concat(changed, paxos_normalize_values(row, true));
	if (changed != NIL)
		evaluate_again(rel, row, changed);
	list_free(changed);
}
