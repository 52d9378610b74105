/*
 * unplanned_calls.c
 *	  Calls of setval(), pg_notify() and the advisory lock functions in expressions that PostgreSQL
 *	  evaluates without the planner hook (hooks/call_rewrite.c).
 *
 * Arguments of CALL and EXECUTE are part of the statement, and the calls in them are replaced here.
 *
 * Other expressions come from the catalogs, or are analyzed where no hook sees them: constraints,
 * WHEN conditions of triggers, defaults and conditions in COPY and ALTER TABLE, operators, and the
 * fast-path interface.  The executor reports each function that it is about to use, so these are
 * at least detected.  An advisory lock is refused, since two sessions could hold it.  The other
 * functions act on this node, which a session of a replicated database has to ask for.  So does pg_import_system_collations().
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/objectaccess.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_expr.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/plancache.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "guard/call_privileges.h"
#include "hooks/call_rewrite.h"
#include "hooks/unplanned_calls.h"
#include "leases/advisory.h"
#include "logical/decoding.h"
#include "logical/message.h"
#include "replicated/one_node.h"
#include "sequences/calls.h"

/* ------------------------------------------------------------------
 * CALL and EXECUTE
 * ------------------------------------------------------------------
 */

/* The EXECUTE that a statement is or contains, or NULL. */
static ExecuteStmt *
find_execute(Node *node)
{
	if (node == NULL)
		return NULL;
	switch (nodeTag(node))
	{
		case T_ExecuteStmt:
			return (ExecuteStmt *) node;
		case T_ExplainStmt:
			return find_execute(((ExplainStmt *) node)->query);
		case T_CreateTableAsStmt:
			return find_execute(((CreateTableAsStmt *) node)->query);
		case T_Query:
			return find_execute(((Query *) node)->utilityStmt);
		default:
			return NULL;
	}
}

static bool
may_be_replaced(Node *raw)
{
	return IsA(raw, FuncCall) &&
		   paxos_text_names_replaced(strVal(llast(((FuncCall *) raw)->funcname)));
}

static bool
contains_raw_call(Node *node, void *context)
{
	return node != NULL &&
		   (may_be_replaced(node) || raw_expression_tree_walker(node, contains_raw_call, context));
}

static bool
contains_call(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return IsA(node, FuncExpr) || expression_tree_walker(node, contains_call, context);
}

/* An untyped literal, which the parser coerces to the type of the parameter. */
static Node *
literal_of(const Const *value)
{
	A_Const *literal = makeNode(A_Const);
	Oid output;
	bool is_varlena;

	getTypeOutputInfo(value->consttype, &output, &is_varlena);
	literal->val.sval.type = T_String;
	literal->val.sval.sval = OidOutputFunctionCall(output, value->constvalue);
	literal->location = value->location;
	return (Node *) literal;
}

/*
 * PostgreSQL analyzes the arguments of EXECUTE itself, and accepts only raw parse trees.  So a copy
 * of the call is analyzed to learn which function it means, and the original gets the name and the
 * additional arguments of the replacement.
 */
static void
replace_raw_call(FuncCall *call, ParseState *pstate)
{
	Node *analyzed = transformExpr(pstate, (Node *) copyObject(call), EXPR_KIND_EXECUTE_PARAMETER);
	FuncExpr *function = (FuncExpr *) analyzed;
	ListCell *lc;

	if (!IsA(analyzed, FuncExpr) || !paxos_replace_call(function))
		return;
	call->funcname =
		list_make2(makeString(PAXOS_SCHEMA), makeString(get_func_name(function->funcid)));
	for_each_from(lc, function->args, list_length(call->args)) call->args =
		lappend(call->args, literal_of(lfirst_node(Const, lc)));
}

static bool
replace_raw_calls(Node *node, void *pstate)
{
	if (node == NULL)
		return false;
	(void) raw_expression_tree_walker(node, replace_raw_calls, pstate);
	if (may_be_replaced(node))
		replace_raw_call((FuncCall *) node, pstate);
	return false;
}

/* Returns the statement, or a copy in which the calls are replaced. */
static PlannedStmt *
replace_in_arguments(PlannedStmt *pstmt, const char *query_string)
{
	Node *statement = pstmt->utilityStmt;
	ExecuteStmt *execute = find_execute(statement);

	if (IsA(statement, CallStmt) &&
		contains_call((Node *) ((CallStmt *) statement)->funcexpr->args, NULL) &&
		paxos_calls_are_replaced())
	{
		pstmt = copyObject(pstmt);
		paxos_replace_calls((Node *) ((CallStmt *) pstmt->utilityStmt)->funcexpr->args);
	}
	else if (execute != NULL && contains_raw_call((Node *) execute->params, NULL) &&
			 paxos_calls_are_replaced())
	{
		ParseState *pstate = make_parsestate(NULL);

		pstate->p_sourcetext = query_string;
		pstmt = copyObject(pstmt);
		(void) replace_raw_calls((Node *) find_execute(pstmt->utilityStmt)->params, pstate);
		free_parsestate(pstate);
	}
	return pstmt;
}

void
paxos_unplanned_calls_utility(PaxosUtility *u)
{
	bool revokes = paxos_revokes_from_functions(u->pstmt->utilityStmt);

	u->pstmt = replace_in_arguments(u->pstmt, u->query_string);
	paxos_utility_pass(u);
	if (revokes)
		paxos_replaced_keep_grants();
}

/* ------------------------------------------------------------------
 * Everywhere else
 * ------------------------------------------------------------------
 */

static pg_noinline void
check_builtin(Oid function, bool locks)
{
	bool emits = function == PAXOS_EMIT_TEXT_MESSAGE || function == PAXOS_EMIT_BYTEA_MESSAGE;

	if (paxos_builtin_is_replaced() || !paxos_calls_are_replaced() ||
		(paxos_trying && !paxos_trial_is_evaluating()) ||
		!(locks ? paxos_advisory_is_cluster_wide()
				: paxos_member_here() && (function != F_PG_NOTIFY || paxos_notify)) ||
		(emits && !paxos_decoding_wanted()))
		return;

	/* The call may also be in a plan that is older than the extension's functions. */
	ResetPlanCache();
	if (!locks && paxos_expects_all_nodes())
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s() would take effect on this node only", get_func_name(function)),
			 errdetail("The call is not part of a query or of an argument of CALL or EXECUTE."),
			 errhint(
				 "Move the call into a function written in SQL or PL/pgSQL.  " PAXOS_HINT_ONE_NODE)));
	ereport(locks ? ERROR : WARNING,
			(errcode(locks ? ERRCODE_FEATURE_NOT_SUPPORTED : ERRCODE_WARNING),
			 locks ? errmsg("%s() cannot acquire a cluster-wide lock in this context",
							get_func_name(function))
				   : errmsg("%s() affects only this node in this context", get_func_name(function)),
			 errdetail("The call is not part of a query or of an argument of CALL or EXECUTE."),
			 errhint("Move the call into a function written in SQL or PL/pgSQL.")));
}

void
paxos_unplanned_calls_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
							 void *arg)
{
	if (access != OAT_FUNCTION_EXECUTE)
		return;
	switch (object_id)
	{
		case F_PG_IMPORT_SYSTEM_COLLATIONS:
			if (paxos_expects_all_nodes())
				paxos_refuse_one_node("pg_import_system_collations()",
									  "Each node has its own locales.");
			break;
		case F_SETVAL_REGCLASS_INT8:
		case F_SETVAL_REGCLASS_INT8_BOOL:
		case F_PG_NOTIFY:
		case PAXOS_EMIT_TEXT_MESSAGE:
		case PAXOS_EMIT_BYTEA_MESSAGE:
			check_builtin(object_id, false);
			break;
		default:
			if (paxos_advisory_acquires(object_id))
				check_builtin(object_id, true);
			break;
	}
}
