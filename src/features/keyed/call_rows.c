/*
 * call_rows.c
 *	  Does a statement use the rows that its call returns?
 *
 * "SELECT applied FROM paxos_cas(...)" does not, and neither does "SELECT paxos_txn(...) -> 'succeeded'".  No node then has to read the
 * large values that the call leaves alone (apply/row_image.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "nodes/parsenodes.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "keyed/call_rows.h"

static bool
is_call(const Node *node, Oid function)
{
	return IsA(node, FuncExpr) && ((const FuncExpr *) node)->funcid == function;
}

/* Does it take a key other than "results" from the jsonb of paxos_txn()? */
static bool
takes_other_key(const OpExpr *op, Oid function)
{
	const Const *key = llast(op->args);

	return (op->opfuncid == F_JSONB_OBJECT_FIELD || op->opfuncid == F_JSONB_OBJECT_FIELD_TEXT) &&
		   (is_call(linitial(op->args), function) || IsA(linitial(op->args), Var)) &&
		   exprType(linitial(op->args)) == get_func_rettype(function) && IsA(key, Const) &&
		   !key->constisnull && strcmp(TextDatumGetCString(key->constvalue), "results") != 0;
}

/* A Var is a column of the call's result.  Those of type jsonb have the rows. */
static bool
uses_rows(Node *node, void *context)
{
	Oid function = *(const Oid *) context;

	if (node == NULL || (IsA(node, OpExpr) && takes_other_key((OpExpr *) node, function)))
		return false;
	if (IsA(node, FieldSelect) && is_call((Node *) ((FieldSelect *) node)->arg, function))
		return ((FieldSelect *) node)->resulttype == JSONBOID;
	if (IsA(node, Var))
		return ((Var *) node)->varattno == 0 || ((Var *) node)->vartype == JSONBOID;
	return is_call(node, function) || expression_tree_walker(node, uses_rows, context);
}

bool
paxos_plan_uses_rows(const Plan *plan, Oid function)
{
	if (IsA(plan, FunctionScan))
	{
		const List *functions = ((const FunctionScan *) plan)->functions;

		if (list_length(functions) != 1 ||
			!is_call(linitial_node(RangeTblFunction, functions)->funcexpr, function))
			return true;
	}
	else if (!IsA(plan, Result))
		return true;
	return uses_rows((Node *) plan->targetlist, &function) ||
		   uses_rows((Node *) plan->qual, &function);
}
