/*
 * normalize.c
 *	  A row is stored as other nodes will read it from its text (values/normal_value.c).
 *
 * Only the access method sees every row, and by then the executor has checked it.  So if a value changes, the generated
 * columns that use it and the table's constraints are evaluated again.  Only the executor knows which policies and domain constraints it
 * has evaluated, and others must not run as the current role.  So a value that one of them can depend on must not change.
 *
 * The slot of a new row can be that of the table from which it was read, so its descriptor says nothing about the columns.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/tableam.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "rewrite/rowsecurity.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "tables/inheritance.h"
#include "tables/normalize.h"
#include "tables/origin_only.h"
#include "tables/readable.h"
#include "values/normal_value.h"
#include "values/value_check.h"

static void
replace_value(TupleTableSlot *row, int attnum, Datum value, bool isnull)
{
	ItemPointerData place = row->tts_tid;
	HeapTuple tuple = heap_modify_tuple_by_cols(
		ExecCopySlotHeapTuple(row), row->tts_tupleDescriptor, 1, &attnum, &value, &isnull);

	ExecForceStoreHeapTuple(tuple, row, false);
	ExecMaterializeSlot(row);
	row->tts_tid = place;
}

/* A value that an update keeps can have been stored before it was replicated. */
static bool
is_kept(Relation rel, ItemPointer old, const FormData_pg_attribute *att, Datum value)
{
	TupleTableSlot *row = table_slot_create(rel, NULL);
	bool kept = table_tuple_fetch_row_version(rel, old, SnapshotAny, row) &&
				!slot_attisnull(row, att->attnum) &&
				datum_image_eq(row->tts_values[att->attnum - 1], value, att->attbyval, att->attlen);

	ExecDropSingleTupleTableSlot(row);
	return kept;
}

typedef enum Change
{
	UNCHANGED,
	OF_LAYOUT,
	OF_CONTENT
} Change;

static Change
normalize_column(Relation rel, TupleTableSlot *row, const FormData_pg_attribute *att,
				 ItemPointer old)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext scratch;
	bool is_preserved = paxos_text_preserves(att->atttypid);
	Change change = UNCHANGED;
	Datum given;
	Datum value;

	if (att->attisdropped || (is_preserved && att->atttypmod < 0) ||
		slot_attisnull(row, att->attnum))
		return UNCHANGED;
	value = given = row->tts_values[att->attnum - 1];
	if (paxos_value_round_time(att, &value) && (old == NULL || !is_kept(rel, old, att, given)))
	{
		replace_value(row, att->attnum, value, false);
		return OF_CONTENT;
	}
	if (is_preserved)
		return UNCHANGED;
	scratch = AllocSetContextCreate(caller, "paxos normalization", ALLOCSET_DEFAULT_SIZES);
	MemoryContextSwitchTo(scratch);
	if (paxos_normalize_value(att, &value) && (old == NULL || !is_kept(rel, old, att, given)))
	{
		change =
			paxos_text_can_change_content(att->atttypid, given, value) ? OF_CONTENT : OF_LAYOUT;
		replace_value(row, att->attnum, value, false);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	return change;
}

void
paxos_normalize_generated(Relation rel, TupleTableSlot *row)
{
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		if (TupleDescAttr(RelationGetDescr(rel), i)->attgenerated != '\0')
			(void) normalize_column(rel, row, TupleDescAttr(RelationGetDescr(rel), i), NULL);
	}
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
refuse_change(const FormData_pg_attribute *att, const char *detail)
{
	ereport(ERROR, (errcode(ERRCODE_DATA_EXCEPTION),
					errmsg("value of column \"%s\" cannot be stored in a consensus table",
						   NameStr(att->attname)),
					errdetail("Values are replicated as text, which changes this one.  %s", detail),
					errhint("Write the value as it is displayed.")));
}

/* Other domains are checked when the value is sent. */
static void
check_domain(const FormData_pg_attribute *att)
{
	if (paxos_type_is_origin_only(att->atttypid))
		refuse_change(att, "A constraint of its domain depends on it.");
}

void
paxos_normalize_computed(const FormData_pg_attribute *att, Datum *value)
{
	Datum given = *value;

	if (paxos_value_round_time(att, value) ||
		(paxos_normalize_value(att, value) &&
		 paxos_text_can_change_content(att->atttypid, given, *value)))
		check_domain(att);
}

static void
check_may_change(Relation rel, const FormData_pg_attribute *att)
{
	ListCell *lc;

	check_domain(att);
	foreach (lc, lcons_oid(RelationGetRelid(rel), paxos_ancestors(RelationGetRelid(rel))))
	{
		if (policies_use_column(lfirst_oid(lc), NameStr(att->attname)))
			refuse_change(att, "A row-level security policy depends on it.");
	}
}

/* No others may be computed (hooks/generated_columns.c).  'changed' is numbered as by pull_varattnos(). */
static void
compute_dependents(Relation rel, TupleTableSlot *row, const Bitmapset *changed, EState *estate)
{
	ExprContext *econtext = GetPerTupleExprContext(estate);

	econtext->ecxt_scantuple = row;
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(RelationGetDescr(rel), i);
		Bitmapset *used = NULL;
		Node *expr;
		Datum value;
		bool isnull;

		if (att->attgenerated != ATTRIBUTE_GENERATED_STORED)
			continue;
		expr = build_column_default(rel, att->attnum);
		pull_varattnos(expr, 1, &used);
		if (!bms_overlap(used, changed))
			continue;
		value = ExecEvalExpr(ExecPrepareExpr((Expr *) expr, estate), econtext, &isnull);
		replace_value(row, att->attnum, value, isnull);
		(void) normalize_column(rel, row, att, NULL);
	}
}

typedef struct ChangedRow
{
	Relation rel;
	TupleTableSlot *row;
	const Bitmapset *columns;
} ChangedRow;

static void
evaluate(void *arg)
{
	const ChangedRow *changed = arg;
	Relation rel = changed->rel;
	TupleTableSlot *row = changed->row;
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	EState *estate = CreateExecutorState();
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	ResultRelInfo *result = makeNode(ResultRelInfo);

	InitResultRelInfo(result, rel, 0, NULL, 0);
	compute_dependents(rel, row, changed->columns, estate);
	if (constr != NULL)
		ExecConstraints(result, row, estate);
	if (rel->rd_rel->relispartition)
		(void) ExecPartitionCheck(result, row, estate, true);
	MemoryContextSwitchTo(caller);
	FreeExecutorState(estate);
}

/* The DETAIL goes by the privileges on this table, although the statement can have named only its parent. */
static void
evaluate_again(Relation rel, TupleTableSlot *row, const Bitmapset *changed)
{
	bool may_read = paxos_role_reads_table(RelationGetRelid(rel), GetUserId());
	ErrorData *error = paxos_intercept_error(evaluate, &(ChangedRow){rel, row, changed});

	if (error == NULL)
		return;
	if (!may_read)
		error->detail = NULL;
	ReThrowError(error);
}

/* A learner has read its rows from text.  Each node computes the same rows when it rewrites a table, but only one refreshes a view. */
void
paxos_normalize_row(Relation rel, TupleTableSlot *row, ItemPointer old)
{
	Oid rewritten = rel->rd_rel->relrewrite;
	Bitmapset *changed = NULL;

	if (paxos_applying || (OidIsValid(rewritten) && get_rel_relkind(rewritten) != RELKIND_MATVIEW))
		return;
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(RelationGetDescr(rel), i);
		Change change = normalize_column(rel, row, att, old);

		if (change == OF_CONTENT)
			check_may_change(rel, att);
		if (change != UNCHANGED)
			changed = bms_add_member(changed, att->attnum - FirstLowInvalidHeapAttributeNumber);
	}
	if (changed == NULL)
		return;
	evaluate_again(rel, row, changed);
	bms_free(changed);
}
