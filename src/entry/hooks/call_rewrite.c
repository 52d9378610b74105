/*
 * call_rewrite.c
 *	  What a query says and is to mean something more where there are other nodes, replaced when the query
 *	  is planned: calls of setval(), pg_notify() and pg_advisory_lock() with its kin become calls of
 *	  functions of ours (sequences/setval.c, notify/capture.c, leases/advisory.c), and xmin of a consensus
 *	  table becomes the version of the row (row_version/row_version.c).  For nextval() see sequences/calls.c,
 *	  for pg_logical_emit_message() logical/message.c, for pg_prepared_xact() prepared/list.c,
 *	  and for pg_get_publication_tables() logical/unpublished.c.
 *
 * Every query is looked through once, and most have nothing of that: so nothing is copied or looked up
 * before something has been found.
 *
 * PostgreSQL has no hook at the call of a function that is built in.  In the plan nobody but EXPLAIN
 * VERBOSE sees the other name; what is stored, of views and functions, keeps the one that was written.
 *
 * A function in SQL whose body is one such call is inlined by the planner, behind our look at the
 * query.  So it is executed instead (gate/inlining.c): then its body is a query
 * that is planned.  Expressions that are never planned are the business of hooks/unplanned_calls.c.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "hooks/call_rewrite.h"
#include "keyed/columns.h"
#include "leases/advisory.h"
#include "logical/message.h"
#include "logical/unpublished.h"
#include "notify/capture.h"
#include "prepared/list.h"
#include "row_version/row_version.h"
#include "sequences/calls.h"
#include "sequences/ordered_catalog.h"
#include "sequences/setval.h"

typedef struct Looking
{
	const PaxosQueryLevel *level;
	bool only_sequences;
	bool versions; /* xmin of a consensus table has been found */
	bool identity; /* so has the default of an identity column */
} Looking;

/* In whatever letters: what SQL makes small is written in capitals by many. */
bool
paxos_text_has_word(const char *text, const char *word)
{
	int len = (int) strlen(word);

	for (; *text != '\0'; text++)
	{
		if (pg_strncasecmp(text, word, len) == 0)
			return true;
	}
	return false;
}

bool
paxos_text_names_replaced(const char *text)
{
	return paxos_text_has_word(text, "pg_notify") || paxos_text_has_word(text, "setval") ||
		   paxos_text_has_word(text, "_advisory_") ||
		   paxos_text_has_word(text, "pg_prepared_xact") ||
		   paxos_text_has_word(text, "pg_logical_emit_message") ||
		   paxos_text_names_sequence_call(text);
}

/* The same of a stored expression tree. */
static bool
tree_names_replaced(const char *tree)
{
	static const char *const signs[] = {
		":funcid 3036 ", ":funcid 1576 ", ":funcid 1765 ",
		":funcid " CppAsString2(PAXOS_EMIT_TEXT_MESSAGE) " ",
		":funcid " CppAsString2(PAXOS_EMIT_BYTEA_MESSAGE) " ",
		/* the advisory lock functions, and few others: 2880 to 2892, 3089 to 3096 */
		":funcid 288", ":funcid 289", ":funcid 3089 ", ":funcid 309"};

	StaticAssertStmt(F_PG_NOTIFY == 3036 && F_SETVAL_REGCLASS_INT8 == 1576 &&
						 F_SETVAL_REGCLASS_INT8_BOOL == 1765,
					 "numbers of functions are as they are written in trees");
	for (int i = 0; i < lengthof(signs); i++)
	{
		if (strstr(tree, signs[i]) != NULL)
			return true;
	}
	return paxos_tree_names_sequence_call(tree);
}

/* A text column of pg_proc; empty if it is null. */
static const char *
text_of(HeapTuple function, AttrNumber column)
{
	bool isnull;
	Datum value = SysCacheGetAttr(PROCOID, function, column, &isnull);

	return isnull ? "" : TextDatumGetCString(value);
}

static bool
names_replaced(HeapTuple function)
{
	return paxos_text_names_replaced(text_of(function, Anum_pg_proc_prosrc)) ||
		   tree_names_replaced(text_of(function, Anum_pg_proc_prosqlbody));
}

/* The planner inserts default arguments after our hook has run, so we do it where it matters. */
static void
expand_defaults(FuncExpr *call)
{
	HeapTuple function = SearchSysCache1(PROCOID, ObjectIdGetDatum(call->funcid));

	if (!HeapTupleIsValid(function))
		return;
	if (list_length(call->args) < ((Form_pg_proc) GETSTRUCT(function))->pronargs &&
		tree_names_replaced(text_of(function, Anum_pg_proc_proargdefaults)))
		call->args = expand_function_arguments(call->args, false, call->funcresulttype, function);
	ReleaseSysCache(function);
}

/* The planner scribbles on its query anyway. */
bool
paxos_replace_call(FuncExpr *call)
{
	Oid called = call->funcid;

	switch (call->funcid)
	{
		case F_SETVAL_REGCLASS_INT8:
		case F_SETVAL_REGCLASS_INT8_BOOL:
			paxos_setval_replace(call);
			break;
		case F_PG_NOTIFY:
			paxos_notified_replace(call);
			break;
		case PAXOS_EMIT_TEXT_MESSAGE:
		case PAXOS_EMIT_BYTEA_MESSAGE:
			paxos_message_replace(call);
			break;
		case F_PG_PREPARED_XACT:
			paxos_prepared_replace(call);
			break;
		case F_PG_GET_PUBLICATION_TABLES:
			paxos_unpublished_replace(call);
			break;
		default:
			if (call->funcid >= F_PG_ADVISORY_LOCK_INT8 &&
				call->funcid <= F_PG_TRY_ADVISORY_XACT_LOCK_SHARED_INT4_INT4)
				paxos_advisory_replace(call);
			paxos_sequence_replace_call(call);
			break;
	}
	return call->funcid != called;
}

/* Calls are replaced on the way. */
static bool
look_through(Node *node, void *context)
{
	Looking *l = context;

	if (node == NULL)
		return false;
	switch (nodeTag(node))
	{
		case T_Const: /* thousands, in some INSERTs */
		case T_Param:
			return false;
		case T_NextValueExpr:
			l->identity = true;
			return false;
		case T_Var:
			if (!l->versions && !l->only_sequences)
				l->versions = OidIsValid(paxos_row_version_table((Var *) node, l->level));
			return false;
		case T_FuncExpr:
			if (((FuncExpr *) node)->funcid >= FirstNormalObjectId)
				expand_defaults((FuncExpr *) node);
			else if (l->only_sequences)
				paxos_sequence_replace_call((FuncExpr *) node);
			else
				(void) paxos_replace_call((FuncExpr *) node);
			break;
		case T_RangeTblFunction:
			if (!l->only_sequences)
				l->versions |= paxos_row_version_check_function((RangeTblFunction *) node);
			break;
		case T_Query:
		{
			PaxosQueryLevel level = {(Query *) node, l->level};

			l->level = &level;
			(void) query_tree_walker((Query *) node, look_through, l, 0);
			l->level = level.above;
			return false;
		}
		default:
			break;
	}
	return expression_tree_walker(node, look_through, context);
}

void
paxos_replace_calls(Node *expression)
{
	Looking l = {0};

	(void) look_through(expression, &l);
}

static bool
extension_is_usable(void)
{
	return !IsBinaryUpgrade && !paxos_in_own_script() && paxos_extension_here();
}

bool
paxos_calls_are_replaced(void)
{
	return !paxos_runs_replicated_ddl() && extension_is_usable();
}

/* Functions also run while DDL is applied, and nextval() is never rolled back. */
static Node *
replace_in(Node *node)
{
	Looking l = {.only_sequences = paxos_runs_replicated_ddl()};

	if (!extension_is_usable() || (l.only_sequences && !paxos_ordered_any()))
		return node;
	(void) look_through(node, &l);
	if (l.versions)
		node = (Node *) paxos_row_version_replace(castNode(Query, node));
	return l.identity && paxos_ordered_any() ? paxos_sequence_replace_identities(node) : node;
}

PlannedStmt *
paxos_call_rewrite_plan(PaxosPlannerCall *p)
{
	p->query = (Query *) replace_in((Node *) p->query);
	return paxos_planner_pass(p);
}

bool
paxos_function_names_replaced(Oid function)
{
	HeapTuple tuple;
	bool names;

	if (!IsTransactionState() || !paxos_extension_here())
		return false;
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (!HeapTupleIsValid(tuple))
		return false;
	names = ((Form_pg_proc) GETSTRUCT(tuple))->prolang == SQLlanguageId && names_replaced(tuple);
	ReleaseSysCache(tuple);
	return names;
}

void
paxos_replaced_install(void)
{
	paxos_api_replace_calls = replace_in;
}
