/*
 * row_digest.c
 *	  paxos.row_version(): the number that stands for xmin of a consensus table (row_version/row_version.c).
 *
 * It is a digest of the row, and so the same on every node.  It has 32 bits, like xmin: one change in four
 * billion goes unnoticed.  So does a change that leaves the row as it was, or was reverted.  Columns count
 * by name, because a partition can have them in another order than its parent.  Null values do not
 * count, so that adding a column changes no version.
 *
 * PostgreSQL lets a role read xmin without the other columns, by a privilege on that column or through a view.  A
 * digest would tell it when those return to earlier values, and confirm a guess that it writes.  So it is refused.
 * In case a version is passed on to such a role, the digest also has a key (admin/cluster_key.c).  Nor can the role
 * have the server compute the digest of a row of its choice:
 *
 * - Each table has a key of its own, so a table with the same columns does not help.
 * - Only calls that the planner has made use the key.  They are marked as SQL syntax, which the parser does
 *	 for functions of pg_catalog only.  A marked call needs no function of its own, so this works before
 *	 ALTER EXTENSION UPDATE.
 *
 * Other calls return the plain digest of version 1.1.
 *
 * The refusal must not depend on the rows.  The planner pushes a condition on a view's column into the view, even
 * through a security barrier, where the call meets rows that the view hides.  So the calls that remain in a plan are
 * checked when the executor starts.  Each call site checks again at its first row, because a cursor can be read by another user.
 *
 * State: per call site, for the duration of the query; the function that this process has put into plans.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/partition.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "port/pg_bswap.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "admin/cluster_key.h"
#include "base/compat.h"
#include "base/digest.h"
#include "row_version/row_digest.h"
#include "tables/readable.h"
#include "tables/table.h"
#include "values/value_text.h"

PG_FUNCTION_INFO_V1(paxos_row_version);

typedef struct RowType
{
	TupleDesc desc;
	FmgrInfo *outputs;
	int *by_name; /* indexes of the columns, in the order of their names */
	bool keyed;
	PaxosClusterKey key;
} RowType;

/*
 * equal() ignores the mark.  The collation keeps the planner from merging this call with a user's, and says whether
 * the row is read with another role's privileges.
 */
#define AS_CURRENT_USER C_COLLATION_OID
#define AS_OTHER_ROLE POSIX_COLLATION_OID

static Oid planned_function = InvalidOid;
static uint32 planned_hash = 0; /* as in the dependencies of a plan */

FuncExpr *
paxos_row_digest_call(Oid function, Var *row, bool as_other_role)
{
	planned_hash = GetSysCacheHashValue1(PROCOID, ObjectIdGetDatum(function));
	planned_function = function;
	return makeFuncExpr(function, XIDOID, list_make1(row), InvalidOid,
						as_other_role ? AS_OTHER_ROLE : AS_CURRENT_USER, COERCE_SQL_SYNTAX);
}

bool
paxos_is_row_digest_call(const Node *node, Oid function)
{
	return node != NULL && IsA(node, FuncExpr) && ((const FuncExpr *) node)->funcid == function &&
		   ((const FuncExpr *) node)->funcformat == COERCE_SQL_SYNTAX;
}

static int
compare_names(const void *a, const void *b, void *desc)
{
	return strcmp(NameStr(TupleDescAttr((TupleDesc) desc, *(const int *) a)->attname),
				  NameStr(TupleDescAttr((TupleDesc) desc, *(const int *) b)->attname));
}

/* A row has the same version in its partition and in the partitioned table. */
static int64
root_table_id(Oid relid)
{
	List *ancestors = get_rel_relispartition(relid) ? get_partition_ancestors(relid) : NIL;

	return paxos_table_id(ancestors != NIL ? llast_oid(ancestors) : relid);
}

static RowType *
describe_type(HeapTupleHeader row, bool from_planner)
{
	RowType *type = palloc0(sizeof(RowType));
	Oid relid = get_typ_typrelid(HeapTupleHeaderGetTypeId(row));

	type->desc =
		lookup_rowtype_tupdesc_copy(HeapTupleHeaderGetTypeId(row), HeapTupleHeaderGetTypMod(row));
	type->outputs = paxos_outputs(type->desc);
	type->by_name = palloc(sizeof(int) * Max(type->desc->natts, 1));
	for (int i = 0; i < type->desc->natts; i++)
		type->by_name[i] = i;
	qsort_arg(type->by_name, type->desc->natts, sizeof(int), compare_names, type->desc);
	type->keyed = from_planner && OidIsValid(relid);
	if (type->keyed)
		paxos_cluster_key(psprintf("xmin of table " INT64_FORMAT, root_table_id(relid)),
						  &type->key);
	return type;
}

/* A row that the current user reads with its own privileges has passed its policies. */
static void
check_privileges(Oid relid, bool as_other_role)
{
	Oid user = GetUserId();

	if (as_other_role ? paxos_role_reads_table(relid, user) : paxos_role_reads_columns(relid, user))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg("permission denied for row versions of table %s", get_rel_name(relid)),
			 errdetail("xmin of a consensus table is a digest of the whole row, so the current "
					   "user must be able to read that row from the table itself."),
			 errhint("Use a version column, or set paxos.xmin to \"transaction\".")));
}

static bool
check_calls(Node *node, void *context)
{
	if (paxos_is_row_digest_call(node, planned_function))
	{
		const FuncExpr *call = (FuncExpr *) node;

		check_privileges(get_typ_typrelid(exprType(linitial(call->args))),
						 call->inputcollid == AS_OTHER_ROLE);
	}
	return expression_tree_walker(node, check_calls, context);
}

static List *
expressions_of_modify(const ModifyTable *plan)
{
	List *all = list_make5(plan->withCheckOptionLists, plan->returningLists, plan->onConflictSet,
						   plan->onConflictWhere, plan->mergeActionLists);

#if PG_VERSION_NUM >= 170000
	all = lappend(all, plan->mergeJoinConditions);
#endif
	return all;
}

/* The expressions that a node has besides its target list and qual.  Copies of these, such as hash keys, are left out. */
static List *
expressions_of(const Plan *plan)
{
	switch (nodeTag(plan))
	{
		case T_Result:
			return list_make1(((const Result *) plan)->resconstantqual);
		case T_ModifyTable:
			return expressions_of_modify((const ModifyTable *) plan);
		case T_SampleScan:
			return list_make1(((const SampleScan *) plan)->tablesample);
		case T_IndexScan:
			return list_make2(((const IndexScan *) plan)->indexqualorig,
							  ((const IndexScan *) plan)->indexorderbyorig);
		case T_IndexOnlyScan:
			return list_make2(((const IndexOnlyScan *) plan)->indexqual,
							  ((const IndexOnlyScan *) plan)->indexorderby);
		case T_BitmapHeapScan:
			return ((const BitmapHeapScan *) plan)->bitmapqualorig;
		case T_TidScan:
			return ((const TidScan *) plan)->tidquals;
		case T_TidRangeScan:
			return ((const TidRangeScan *) plan)->tidrangequals;
		case T_FunctionScan:
			return ((const FunctionScan *) plan)->functions;
		case T_TableFuncScan:
			return list_make1(((const TableFuncScan *) plan)->tablefunc);
		case T_ValuesScan:
			return ((const ValuesScan *) plan)->values_lists;
		case T_ForeignScan:
			return list_make2(((const ForeignScan *) plan)->fdw_exprs,
							  ((const ForeignScan *) plan)->fdw_recheck_quals);
		case T_CustomScan:
			return ((const CustomScan *) plan)->custom_exprs;
		case T_NestLoop:
			return ((const Join *) plan)->joinqual;
		case T_MergeJoin:
			return list_make2(((const Join *) plan)->joinqual,
							  ((const MergeJoin *) plan)->mergeclauses);
		case T_HashJoin:
			return list_make2(((const Join *) plan)->joinqual,
							  ((const HashJoin *) plan)->hashclauses);
		case T_WindowAgg:
			return list_make3(((const WindowAgg *) plan)->startOffset,
							  ((const WindowAgg *) plan)->endOffset,
							  ((const WindowAgg *) plan)->runCondition);
		case T_Limit:
			return list_make2(((const Limit *) plan)->limitOffset,
							  ((const Limit *) plan)->limitCount);
		default:
			return NIL;
	}
}

/* The inputs that a node has besides its left and right one. */
static List *
inputs_of(const Plan *plan)
{
	switch (nodeTag(plan))
	{
		case T_Append:
			return ((const Append *) plan)->appendplans;
		case T_MergeAppend:
			return ((const MergeAppend *) plan)->mergeplans;
		case T_SubqueryScan:
			return list_make1(((const SubqueryScan *) plan)->subplan);
		case T_CustomScan:
			return ((const CustomScan *) plan)->custom_plans;
		default:
			return NIL;
	}
}

static void
check_plan(const Plan *plan)
{
	ListCell *lc;

	if (plan == NULL)
		return;
	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	(void) check_calls((Node *) plan->targetlist, NULL);
	(void) check_calls((Node *) plan->qual, NULL);
	(void) check_calls((Node *) expressions_of(plan), NULL);
	check_plan(plan->lefttree);
	check_plan(plan->righttree);
	foreach (lc, inputs_of(plan))
		check_plan(lfirst(lc));
}

static bool
may_have_calls(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->invalItems)
	{
		const PlanInvalItem *item = lfirst_node(PlanInvalItem, lc);

		if (item->cacheId == PROCOID && item->hashValue == planned_hash)
			return true;
	}
	return false;
}

void
paxos_row_digest_check_plan(const PlannedStmt *stmt)
{
	ListCell *lc;

	if (!OidIsValid(planned_function) || !may_have_calls(stmt))
		return;
	check_plan(stmt->planTree);
	foreach (lc, stmt->subplans)
		check_plan(lfirst(lc));
}

/* The planner's calls always get rows of one table.  Those of users can get any. */
static const RowType *
type_of(FunctionCallInfo fcinfo, HeapTupleHeader row)
{
	if (!paxos_is_row_digest_call(fcinfo->flinfo->fn_expr, fcinfo->flinfo->fn_oid))
		return describe_type(row, false);
	if (fcinfo->flinfo->fn_extra == NULL)
	{
		MemoryContext old = MemoryContextSwitchTo(fcinfo->flinfo->fn_mcxt);

		check_privileges(get_typ_typrelid(HeapTupleHeaderGetTypeId(row)),
						 PG_GET_COLLATION() == AS_OTHER_ROLE);
		fcinfo->flinfo->fn_extra = describe_type(row, true);
		MemoryContextSwitchTo(old);
	}
	return fcinfo->flinfo->fn_extra;
}

/* paxos.row_version(record) */
Datum
paxos_row_version(PG_FUNCTION_ARGS)
{
	HeapTupleHeader row = PG_GETARG_HEAPTUPLEHEADER(0);
	const RowType *type = type_of(fcinfo, row);
	int n = type->desc->natts;
	Datum *values = palloc(sizeof(Datum) * Max(n, 1));
	bool *nulls = palloc(sizeof(bool) * Max(n, 1));
	HeapTupleData tuple = {.t_len = HeapTupleHeaderGetDatumLength(row), .t_data = row};
	StringInfoData text;
	uint64 sum = 0;
	uint32 version;

	ItemPointerSetInvalid(&tuple.t_self);
	heap_deform_tuple(&tuple, type->desc, values, nulls);
	initStringInfo(&text);
	for (int at = 0; at < n; at++)
	{
		int i = type->by_name[at];
		const char *name = NameStr(TupleDescAttr(type->desc, i)->attname);
		const char *value;

		if (nulls[i] || TupleDescAttr(type->desc, i)->attisdropped)
			continue;
		value = paxos_fixed_output(&type->outputs[i], values[i]);
		if (type->keyed)
		{
			appendBinaryStringInfo(&text, name, (int) strlen(name) + 1);
			appendBinaryStringInfo(&text, value, (int) strlen(value) + 1);
		}
		else
			sum += paxos_digest_text(paxos_digest_text(0, name), value);
	}
	if (type->keyed)
	{
		paxos_keyed_digest(&type->key, text.data, text.len, &version, sizeof(version));
		version = pg_ntoh32(version);
	}
	else
		version = (uint32) (sum ^ sum >> 32);
	PG_RETURN_TRANSACTIONID(version < FirstNormalTransactionId ? version + FirstNormalTransactionId
															   : version);
}
