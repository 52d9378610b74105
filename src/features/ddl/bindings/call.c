/*
 * call.c
 *	  Operators and support functions that a definition looks up by the types of their arguments.
 *
 * An overload can capture each of them, as it can a function call.  Nothing here locks a user's table.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_aggregate.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_index.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/array.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/address_list.h"
#include "ddl/bindings/call.h"
#include "ddl/bindings/common_type.h"
#include "tables/object.h"
#include "tables/stored_tree.h"

/* PostgreSQL prints the implicit casts of an argument, except that of a ROW(). */
static Oid
type_as_written(Node *arg)
{
	ListCell *lc;

	if (IsA(arg, NamedArgExpr))
		return type_as_written((Node *) ((NamedArgExpr *) arg)->arg);
	if (IsA(arg, TargetEntry))
		return type_as_written((Node *) ((TargetEntry *) arg)->expr);
	if (IsA(arg, RowExpr) && ((RowExpr *) arg)->row_format != COERCE_EXPLICIT_CAST)
		return RECORDOID;
	if (!IsA(arg, ArrayExpr) || ((ArrayExpr *) arg)->elements == NIL)
		return exprType(arg);
	foreach (lc, ((ArrayExpr *) arg)->elements)
	{
		if (type_as_written(lfirst(lc)) != RECORDOID)
			return exprType(arg);
	}
	return RECORDARRAYOID;
}

List *
paxos_argument_types(const List *args)
{
	List *types = NIL;
	ListCell *lc;

	foreach (lc, args)
		types = lappend_oid(types, type_as_written(lfirst(lc)));
	return types;
}

static List *
append_call(List *calls, Oid class_id, Oid callee, List *types)
{
	PaxosCall *call;

	if (!OidIsValid(callee))
		return calls;
	call = palloc(sizeof(PaxosCall));
	*call = (PaxosCall){{class_id, callee, 0}, types};
	return lappend(calls, call);
}

static List *
append_operator(List *calls, Oid opno, Oid left, Oid right)
{
	return append_call(calls, OperatorRelationId, opno, list_make2_oid(left, right));
}

/* ---- expressions and queries ---- */

/* With the types that the operands have before their implicit casts. */
static List *
append_uncast(List *calls, const OpExpr *comparison)
{
	return append_operator(calls, comparison->opno,
						   type_as_written(strip_implicit_coercions(linitial(comparison->args))),
						   type_as_written(strip_implicit_coercions(lsecond(comparison->args))));
}

/* The text has no cast on the column of a subquery. */
static List *
append_binary(List *calls, Oid opno, Node *left, Node *right)
{
	Node *uncast = strip_implicit_coercions(right);
	bool is_column = IsA(uncast, Param) && ((Param *) uncast)->paramkind == PARAM_SUBLINK;

	return append_operator(calls, opno, type_as_written(left),
						   type_as_written(is_column ? uncast : right));
}

static List *
calls_of_operator(const OpExpr *op)
{
	if (list_length(op->args) == 1)
		return append_call(NIL, OperatorRelationId, op->opno, paxos_argument_types(op->args));
	if (IsA(strip_implicit_coercions(linitial(op->args)), CaseTestExpr))
		return append_uncast(NIL, op);
	return append_binary(NIL, op->opno, linitial(op->args), lsecond(op->args));
}

static List *
calls_of_join(Node *join)
{
	List *calls = NIL;
	ListCell *lc;

	foreach (lc, paxos_using_comparisons(join))
		calls = append_uncast(calls, lfirst_node(OpExpr, lc));
	return calls;
}

/* ORDER BY ... USING.  The default operators of a type are written as ASC and DESC. */
static List *
append_sorts(List *calls, const List *clauses, List *targets)
{
	ListCell *lc;

	foreach (lc, clauses)
	{
		SortGroupClause *clause = lfirst(lc);
		Oid type = exprType(get_sortgroupclause_expr(clause, targets));
		const TypeCacheEntry *defaults;

		if (clause->sortop < FirstNormalObjectId)
			continue;
		defaults = lookup_type_cache(type, TYPECACHE_LT_OPR | TYPECACHE_GT_OPR);
		if (clause->sortop != defaults->lt_opr && clause->sortop != defaults->gt_opr)
			calls = append_operator(calls, clause->sortop, type, type);
	}
	return calls;
}

static List *
calls_of_query(const Query *query)
{
	List *calls = append_sorts(NIL, query->sortClause, query->targetList);
	ListCell *lc;

	foreach (lc, query->windowClause)
		calls = append_sorts(calls, lfirst_node(WindowClause, lc)->orderClause, query->targetList);
	return calls;
}

static List *
calls_of_row_comparison(const RowCompareExpr *comparison)
{
	List *calls = NIL;
	ListCell *opno;
	ListCell *left;
	ListCell *right;

	forthree(opno, comparison->opnos, left, comparison->largs, right, comparison->rargs) calls =
		append_binary(calls, lfirst_oid(opno), lfirst(left), lfirst(right));
	return calls;
}

List *
paxos_operator_calls(Node *node)
{
	switch (nodeTag(node))
	{
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
			return calls_of_operator((OpExpr *) node);
		case T_JoinExpr:
			return calls_of_join(node);
		case T_ScalarArrayOpExpr:
		{
			const ScalarArrayOpExpr *any = (ScalarArrayOpExpr *) node;

			return append_operator(NIL, any->opno, type_as_written(linitial(any->args)),
								   get_base_element_type(type_as_written(lsecond(any->args))));
		}
		case T_RowCompareExpr:
			return calls_of_row_comparison((RowCompareExpr *) node);
		case T_Aggref:
			return append_sorts(NIL, ((Aggref *) node)->aggorder, ((Aggref *) node)->args);
		case T_Query:
			return calls_of_query((Query *) node);
		default:
			return NIL;
	}
}

/* ---- aggregates ---- */

static List *
append_support(List *calls, Oid function, Oid state, const List *arguments)
{
	return append_call(calls, ProcedureRelationId, function,
					   list_concat(list_make1_oid(state), arguments));
}

/* With the arguments that AggregateCreate() assumes. */
static List *
calls_of_aggregate(const FormData_pg_aggregate *form)
{
	Oid state = form->aggtranstype;
	Oid moving = form->aggmtranstype;
	List *all = NIL;
	List *calls = NIL;
	List *direct;
	List *aggregated;
	Oid *arguments;
	int n;

	(void) get_func_signature(form->aggfnoid, &arguments, &n);
	for (int i = 0; i < n; i++)
		all = lappend_oid(all, arguments[i]);
	direct = list_truncate(list_copy(all), form->aggnumdirectargs);

	/* A last VARIADIC argument can be both direct and aggregated. */
	aggregated = list_copy_tail(all, Min(form->aggnumdirectargs, n - 1));

	calls = append_support(calls, form->aggtransfn, state, aggregated);
	calls = append_support(calls, form->aggfinalfn, state, form->aggfinalextra ? all : direct);
	calls = append_support(calls, form->aggmtransfn, moving, aggregated);
	calls = append_support(calls, form->aggminvtransfn, moving, aggregated);
	calls = append_support(calls, form->aggmfinalfn, moving, form->aggmfinalextra ? all : direct);
	calls = append_support(calls, form->aggcombinefn, state, list_make1_oid(state));
	calls = append_support(calls, form->aggserialfn, INTERNALOID, NIL);
	return append_support(calls, form->aggdeserialfn, BYTEAOID, list_make1_oid(INTERNALOID));
}

/* ---- exclusion constraints ---- */

/* NIL for another kind of constraint. */
static List *
operators_of(HeapTuple constraint)
{
	bool isnull;
	Datum value = SysCacheGetAttr(CONSTROID, constraint, Anum_pg_constraint_conexclop, &isnull);
	List *operators = NIL;
	ArrayType *array;

	if (isnull || ((Form_pg_constraint) GETSTRUCT(constraint))->contype != CONSTRAINT_EXCLUSION)
		return NIL;
	array = DatumGetArrayTypeP(value);
	for (int i = 0; i < ARR_DIMS(array)[0]; i++)
		operators = lappend_oid(operators, ((Oid *) ARR_DATA_PTR(array))[i]);
	return operators;
}

static List *
calls_of_constraint(HeapTuple constraint)
{
	Oid index = ((Form_pg_constraint) GETSTRUCT(constraint))->conindid;
	List *operators = operators_of(constraint);
	List *calls = NIL;
	List *expressions;
	const FormData_pg_index *form;
	HeapTuple row;
	int next = 0;
	ListCell *lc;

	if (operators == NIL)
		return NIL;
	expressions = (List *) paxos_index_expressions(index);
	row = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(index));
	if (row == NULL)
		paxos_object_is_gone();
	form = (Form_pg_index) GETSTRUCT(row);
	foreach (lc, operators)
	{
		AttrNumber column = form->indkey.values[foreach_current_index(lc)];
		Oid type = column != InvalidAttrNumber ? get_atttype(form->indrelid, column)
											   : exprType(list_nth(expressions, next++));

		calls = append_operator(calls, lfirst_oid(lc), type, type);
	}
	return calls;
}

static bool
is_in_family(Oid op)
{
	CatCList *members = SearchSysCacheList1(AMOPOPID, ObjectIdGetDatum(op));
	bool found = members->n_members > 0;

	ReleaseSysCacheList(members);
	return found;
}

List *
paxos_exclusions_with(const ObjectAddress *callee)
{
	List *constraints = NIL;
	Relation catalog;
	SysScanDesc scan;
	HeapTuple row;

	if (callee->classId != OperatorRelationId || !is_in_family(callee->objectId))
		return NIL;
	catalog = table_open(ConstraintRelationId, AccessShareLock);
	scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		if (list_member_oid(operators_of(row), callee->objectId))
			constraints = paxos_append_address(constraints, ConstraintRelationId,
											   ((Form_pg_constraint) GETSTRUCT(row))->oid);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return constraints;
}

List *
paxos_support_calls(const ObjectAddress *part)
{
	bool is_function = part->classId == ProcedureRelationId;
	HeapTuple row;

	if (!is_function && part->classId != ConstraintRelationId)
		return NIL;
	row = SearchSysCacheCopy1(is_function ? AGGFNOID : CONSTROID, ObjectIdGetDatum(part->objectId));
	if (row == NULL)
		return NIL;
	return is_function ? calls_of_aggregate((Form_pg_aggregate) GETSTRUCT(row))
					   : calls_of_constraint(row);
}
