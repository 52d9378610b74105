/*
 * copy_defaults.c
 *	  COPY FROM into a table whose defaults draw from sequences, in a database that has ordered ones.
 *
 * COPY prepares its defaults without the planner hook, and has no hook of its own.  So such a statement is
 * started here, and its defaults are exchanged between BeginCopyFrom() and CopyFrom().  A statement that
 * fails one of the checks of DoCopy() is left to it, for the error.
 *
 * Utility hooks that were installed before ours do not see such a statement.  Taking over inside DoCopy(), in
 * the permission hook, is no alternative: users' functions run there before and afterwards, and could abuse it.
 *
 * No state.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "commands/copy.h"
#include "commands/copyfrom_internal.h"
#include "commands/defrem.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_clause.h"
#include "parser/parse_collate.h"
#include "parser/parse_relation.h"
#include "rewrite/rewriteHandler.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/rls.h"

#include "base/builtin_call.h"
#include "base/command_text.h"
#include "base/compat.h"
#include "hooks/call_rewrite.h"
#include "sequences/calls.h"
#include "sequences/copy_defaults.h"
#include "sequences/ordered_catalog.h"

/* Any sequence counts, as in plans: lastval() has to know which one was used last. */
static bool
uses_sequence(Node *node, void *context)
{
	Oid function;

	if (node == NULL)
		return false;
	function = IsA(node, FuncExpr) ? ((FuncExpr *) node)->funcid : InvalidOid;
	return IsA(node, NextValueExpr) || function == F_NEXTVAL || function == F_CURRVAL ||
		   function == F_LASTVAL || expression_tree_walker(node, uses_sequence, context);
}

/* From PostgreSQL 16 on, the input can ask for the default of a column that it supplies. */
static bool
needs_sequence_default(const CopyStmt *stmt, Relation rel, const List *supplied)
{
	TupleDesc desc = RelationGetDescr(rel);

	for (int i = 0; i < desc->natts; i++)
	{
		if (!TupleDescAttr(desc, i)->attisdropped &&
			(!list_member_int(supplied, i + 1) ||
			 paxos_find_option(stmt->options, "default") != NULL) &&
			uses_sequence(build_column_default(rel, i + 1), NULL))
			return true;
	}
	return false;
}

static bool
may_read_source(const CopyStmt *stmt)
{
	return stmt->filename == NULL ||
		   has_privs_of_role(GetUserId(), stmt->is_program ? ROLE_PG_EXECUTE_SERVER_PROGRAM
														   : ROLE_PG_READ_SERVER_FILES);
}

/* Generated and system columns have no values yet when the condition is evaluated. */
static bool
is_valid_condition(Node *condition, Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);
	Bitmapset *columns = NULL;
	bool whole_row;
	int first;

	pull_varattnos(condition, 1, &columns);
	columns = bms_del_member(columns, TableOidAttributeNumber - FirstLowInvalidHeapAttributeNumber);
	whole_row = bms_is_member(-FirstLowInvalidHeapAttributeNumber, columns);
	first = bms_next_member(columns, -1);
	if (first >= 0 && first + FirstLowInvalidHeapAttributeNumber < 0)
		return false;
	for (int i = 0; i < desc->natts; i++)
	{
		if (TupleDescAttr(desc, i)->attgenerated != '\0' &&
			(whole_row || bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, columns)))
			return false;
	}
	return true;
}

static Node *
plan_condition(ParseState *pstate, ParseNamespaceItem *item, Node *raw, Relation rel)
{
	Node *condition;

	addNSItemToQuery(pstate, item, false, true, true);
	condition = transformWhereClause(pstate, copyObject(raw), EXPR_KIND_COPY_WHERE, "WHERE");
	assign_expr_collations(pstate, condition);
	if (!is_valid_condition(condition, rel))
		ereport(ERROR, (errcode(ERRCODE_INVALID_COLUMN_REFERENCE),
						errmsg("generated and system columns are not supported in COPY FROM WHERE "
							   "conditions")));
	paxos_replace_calls(condition);
	return (Node *) make_ands_implicit(expression_planner((Expr *) condition));
}

static void
replace_defaults(CopyFromState state)
{
	MemoryContext old = MemoryContextSwitchTo(state->copycontext);

	for (int i = 0; i < PaxosCopyDefaults(state); i++)
	{
		Node *expression;

		if (!PaxosCopyHasDefault(state, i))
			continue;
		expression = paxos_sequence_replace_identities((Node *) state->defexprs[i]->expr);
		paxos_replace_calls(expression);
		state->defexprs[i] = ExecInitExpr((Expr *) expression, NULL);
	}
	MemoryContextSwitchTo(old);
}

static uint64
copy_from(const CopyStmt *stmt, ParseState *pstate, Relation rel, const List *supplied)
{
	ParseNamespaceItem *item =
		addRangeTableEntryForRelation(pstate, rel, RowExclusiveLock, NULL, false, false);
	PaxosPermission *permission = PaxosPermissionOf(item);
	Node *volatile condition = NULL;
	CopyFromState volatile state;
	PaxosReplacing outer;
	uint64 rows;
	ListCell *lc;

	permission->requiredPerms = ACL_INSERT;
	foreach (lc, supplied)
		permission->insertedCols = bms_add_member(
			permission->insertedCols, lfirst_int(lc) - FirstLowInvalidHeapAttributeNumber);
	if (stmt->whereClause != NULL)
		condition = plan_condition(pstate, item, stmt->whereClause, rel);
	PaxosCheckPermissions(pstate);

	/* Simplifying the condition can have changed the role, or made the transaction read-only. */
	if (check_enable_rls(RelationGetRelid(rel), InvalidOid, false) == RLS_ENABLED)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("COPY FROM not supported with row-level security"),
						errhint("Use INSERT statements instead.")));
	if (!rel->rd_islocaltemp)
		PreventCommandIfReadOnly("COPY FROM");

	/* The calls that this prepares will not run. */
	outer = paxos_builtin_begin_replacing();
	PG_TRY();
	{
		state = BeginCopyFrom(pstate, rel, condition, stmt->filename, stmt->is_program, NULL,
							  stmt->attlist, stmt->options);
	}
	PG_FINALLY();
	{
		paxos_builtin_end_replacing(outer);
	}
	PG_END_TRY();
	replace_defaults(state);
	rows = CopyFrom(state);
	EndCopyFrom(state);
	return rows;
}

bool
paxos_copy_with_sequences(const CopyStmt *stmt, const char *query_string,
						  QueryEnvironment *query_env, QueryCompletion *qc)
{
	ParseState *pstate;
	Relation rel;
	List *supplied;
	uint64 rows;

	if (!stmt->is_from || XactReadOnly || IsInParallelMode() || !paxos_calls_are_replaced() ||
		!may_read_source(stmt))
		return false;

	/* Lock first, so that the sequence of a column keeps its mode. */
	rel = table_openrv_extended(stmt->relation, RowExclusiveLock, true);
	if (rel == NULL)
		return false; /* the next hook may give the name a meaning, as Citus does */
	supplied = CopyGetAttnums(RelationGetDescr(rel), rel, stmt->attlist);
	if (!paxos_ordered_any() || !needs_sequence_default(stmt, rel, supplied) ||
		check_enable_rls(RelationGetRelid(rel), InvalidOid, false) == RLS_ENABLED)
	{
		table_close(rel, NoLock);
		return false;
	}
	pstate = make_parsestate(NULL);
	pstate->p_sourcetext = query_string;
	pstate->p_queryEnv = query_env;
	rows = copy_from(stmt, pstate, rel, supplied);
	table_close(rel, NoLock);
	free_parsestate(pstate);
	if (qc != NULL)
		SetQueryCompletion(qc, CMDTAG_COPY, rows);
	CommandCounterIncrement();
	return true;
}
