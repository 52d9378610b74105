/*
 * lone_call.c
 *	  Does a SELECT consist of one call of paxos_cas() or a related function?
 *
 * Only such a call may take effect at once (keyed/call.c).  So the plan must make it at most once, and nothing that can
 * fail may follow it: an error would tell the client that the statement has had no effect.  The arguments do not matter,
 * because they are evaluated first, unless they read a table: the call would keep its lock while it waits.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "writeset/lone_call.h"

typedef struct Search
{
	Oid function;
	int location;
	int n_calls;
} Search;

bool
paxos_is_keyed_function(const FormData_pg_proc *function)
{
	static const char *const names[] = {
		"paxos_cas",    "paxos_update_if", "paxos_insert_if_not_exists",
		"paxos_upsert", "paxos_delete_if", "paxos_txn",
		"paxos_kv_put", "paxos_kv_cas",    "paxos_kv_delete"};

	for (int i = 0; function->prolang == ClanguageId && i < lengthof(names); i++)
	{
		if (strcmp(NameStr(function->proname), names[i]) == 0)
			return true;
	}
	return false;
}

/* A leakproof function raises no error that depends on its arguments. */
static bool
function_can_fail(Oid function, void *context)
{
	switch (function)
	{
		case F_JSONB_OBJECT_FIELD:
		case F_JSONB_OBJECT_FIELD_TEXT:
		case F_JSONB_ARRAY_ELEMENT:
		case F_JSONB_ARRAY_ELEMENT_TEXT:
		case F_JSONB_EXTRACT_PATH:
		case F_JSONB_EXTRACT_PATH_TEXT:
		case F_JSONB_EQ:
		case F_JSONB_NE:
		case F_JSONB_PRETTY:
		case F_TEXT_BOOL:
		case F_INT4_BOOL:
			return false;
		default:
			return function >= FirstNormalObjectId || !get_func_leakproof(function);
	}
}

static bool
can_fail(Node *node, void *context)
{
	Search *search = context;

	if (node == NULL)
		return false;
	if (IsA(node, FuncExpr) && ((FuncExpr *) node)->funcid == search->function)
	{
		search->location = ((FuncExpr *) node)->location;
		search->n_calls++;
		return false;
	}
	switch (nodeTag(node))
	{
		case T_Var:
		case T_Const:
		case T_CaseTestExpr:
			return false;
		case T_Param:
			return ((Param *) node)->paramkind !=
				   PARAM_EXTERN; /* a subquery runs when it is needed */
		case T_FuncExpr:
		case T_OpExpr:
		case T_DistinctExpr:
			if (check_functions_in_node(node, function_can_fail, NULL))
				return true;
			break;
		case T_CoerceViaIO:
			if (((CoerceViaIO *) node)->resulttype != TEXTOID)
				return true;
			break;
		case T_List:
		case T_TargetEntry:
		case T_RangeTblFunction:
		case T_FieldSelect:
		case T_RelabelType:
		case T_BoolExpr:
		case T_BooleanTest:
		case T_NullTest:
		case T_CaseExpr:
		case T_CoalesceExpr:
			break;
		default:
			return true;
	}
	return expression_tree_walker(node, can_fail, search);
}

static bool
does_more(const Plan *plan, Search *search)
{
	if (plan->lefttree != NULL || can_fail((Node *) plan->targetlist, search) ||
		can_fail((Node *) plan->qual, search))
		return true;
	if (IsA(plan, SubqueryScan))
		return does_more(((const SubqueryScan *) plan)->subplan, search);
	if (IsA(plan, FunctionScan))
		return can_fail((Node *) ((const FunctionScan *) plan)->functions, search);
	return !IsA(plan, Result);
}

bool
paxos_plan_names_table(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->rtable)
	{
		if (lfirst_node(RangeTblEntry, lc)->rtekind == RTE_RELATION)
			return true;
	}
	return false;
}

int
paxos_lone_call_location(const PlannedStmt *stmt, Oid function)
{
	Search search = {function, -1, 0};

	return paxos_plan_names_table(stmt) || does_more(stmt->planTree, &search) || search.n_calls != 1
			   ? -1
			   : search.location;
}
