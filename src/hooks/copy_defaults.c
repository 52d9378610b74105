/*
 * copy_defaults.c
 *	  COPY FROM into a table whose defaults draw from sequences, in a database that has ordered ones.
 *
 * COPY prepares its defaults without the planner hook, and has no hook of its own.  So we load the rows
 * ourselves, and exchange the defaults between BeginCopyFrom() and CopyFrom().
 *
 * The statement must still pass the utility hooks of other extensions, and the checks of DoCopy().  We
 * therefore take over in the last hook on that way, which checks the privileges on the table.  DoCopy()
 * cannot be stopped there, so it is left to copy from an empty file, without statement triggers.
 *
 * State: the innermost COPY FROM that is running.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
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
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/rls.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "base/invalidation.h"
#include "hooks/call_rewrite.h"
#include "hooks/copy_defaults.h"
#include "hooks/sequence_calls.h"
#include "tables/ordered_sequence.h"

typedef struct Copy
{
	CopyStmt *stmt;  /* what DoCopy() reads */
	Node *condition; /* the raw WHERE clause */
	const char *query_string;
	QueryEnvironment *query_env;
	Oid user;
	struct Copy *outer;

	bool checked; /* DoCopy() has checked the privileges */
	Relation rel; /* if we have loaded the rows */
	uint64 rows;
	bool before_statement; /* the table's triggers */
	bool after_statement;
} Copy;

static ProcessUtility_hook_type previous_utility = NULL;
static ExecutorCheckPerms_hook_type previous_check = NULL;

static Copy *running = NULL;

/* ---- which statements ---- */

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
has_default_option(const CopyStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "default") == 0)
			return true;
	}
	return false;
}

static bool
needs_sequence_default(const CopyStmt *stmt, Relation rel, const List *supplied)
{
	TupleDesc desc = RelationGetDescr(rel);

	for (int i = 0; i < desc->natts; i++)
	{
		if (!TupleDescAttr(desc, i)->attisdropped &&
			(!list_member_int(supplied, i + 1) || has_default_option(stmt)) &&
			uses_sequence(build_column_default(rel, i + 1), NULL))
			return true;
	}
	return false;
}

/* ---- loading the rows ---- */

/* DoCopy() has validated the condition. */
static Node *
plan_condition(ParseState *pstate, ParseNamespaceItem *item, Node *raw)
{
	Node *condition;

	addNSItemToQuery(pstate, item, false, true, true);
	condition = transformWhereClause(pstate, raw, EXPR_KIND_COPY_WHERE, "WHERE");
	assign_expr_collations(pstate, condition);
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
load_rows(const Copy *copy, Relation rel, const PaxosPermission *checked)
{
	const CopyStmt *stmt = copy->stmt;
	ParseState *pstate = make_parsestate(NULL);
	ParseNamespaceItem *item;
	Node *condition = NULL;
	CopyFromState state;
	uint64 rows;

	pstate->p_sourcetext = copy->query_string;
	pstate->p_queryEnv = copy->query_env;
	item = addRangeTableEntryForRelation(pstate, rel, RowExclusiveLock, NULL, false, false);
	PaxosPermissionOf(item)->requiredPerms = checked->requiredPerms;
	PaxosPermissionOf(item)->insertedCols = checked->insertedCols;
	if (copy->condition != NULL)
		condition = plan_condition(pstate, item, copy->condition);

	/* The calls that this prepares will not run. */
	paxos_builtin_is_replaced = true;
	state = BeginCopyFrom(pstate, rel, condition, stmt->filename, stmt->is_program, NULL,
						  stmt->attlist, stmt->options);
	paxos_builtin_is_replaced = false;
	replace_defaults(state);
	rows = CopyFrom(state);
	EndCopyFrom(state);
	free_parsestate(pstate);
	return rows;
}

/* ---- the rest of DoCopy() ---- */

static void
set_statement_triggers(Relation rel, bool before, bool after)
{
	if (rel->trigdesc == NULL)
		return;
	rel->trigdesc->trig_insert_before_statement = before;
	rel->trigdesc->trig_insert_after_statement = after;
}

/* Also runs whenever the table's cache entry has been rebuilt. */
static void
hide_statement_triggers(Datum arg, Oid relid)
{
	if (running != NULL && running->rel != NULL)
		set_statement_triggers(running->rel, false, false);
}

static void
leave_nothing_to_copy(Copy *copy, Relation rel)
{
	static bool registered = false;

	if (!registered)
		paxos_register_relcache_callback(hide_statement_triggers);
	registered = true;
	copy->stmt->filename = pstrdup(DEVNULL);
	copy->stmt->is_program = false;
	copy->stmt->options = NIL;
	copy->before_statement = rel->trigdesc != NULL && rel->trigdesc->trig_insert_before_statement;
	copy->after_statement = rel->trigdesc != NULL && rel->trigdesc->trig_insert_after_statement;
	copy->rel = rel;
	set_statement_triggers(rel, false, false);
	paxos_builtin_is_replaced = true;
}

/* The rest of DoCopy() prepares expressions again, which can call users' functions. */
static void
refuse_insert_without_triggers(const List *permissions)
{
	ListCell *lc;

	for (const Copy *copy = running; copy != NULL; copy = copy->outer)
	{
		if (copy->rel == NULL)
			continue;
		foreach (lc, permissions)
		{
			const PaxosPermission *p = lfirst(lc);

			if ((p->requiredPerms & ACL_INSERT) != 0 && p->relid == RelationGetRelid(copy->rel))
				ereport(ERROR,
						(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						 errmsg("cannot insert into table \"%s\" while COPY into it is ending",
								RelationGetRelationName(copy->rel)),
						 errdetail("The table's statement triggers would not fire."),
						 errhint("Do not change tables in a function that is marked IMMUTABLE.")));
		}
	}
}

/* ---- hooks ---- */

/* DoCopy() has locked the table, so the sequence of a column keeps its mode. */
static void
take_over(Copy *copy, const PaxosPermission *checked)
{
	Relation rel = table_open(checked->relid, NoLock);
	List *supplied = CopyGetAttnums(RelationGetDescr(rel), rel, copy->stmt->attlist);

	copy->checked = true;

	/* DoCopy() is about to reject row-level security. */
	if (!paxos_ordered_any() || !needs_sequence_default(copy->stmt, rel, supplied) ||
		check_enable_rls(checked->relid, InvalidOid, false) == RLS_ENABLED)
	{
		table_close(rel, NoLock);
		return;
	}
	copy->rows = load_rows(copy, rel, checked);
	leave_nothing_to_copy(copy, rel);
}

/*
 * DoCopy() first evaluates constant parts of the condition, which can run an INSERT, even as another user.  The
 * range table of a plan tells that apart: it also has the source of the rows.
 */
static bool
is_check_of_copy(const List *range_table)
{
	return running != NULL && !running->checked && list_length(range_table) == 1 &&
		   GetUserId() == running->user;
}

static bool
check_permissions(PAXOS_PERMISSIONS_ARGUMENTS)
{
	const PaxosPermission *first;

	if (previous_check != NULL && !previous_check(PAXOS_PERMISSIONS_PASSED))
		return false;
	refuse_insert_without_triggers(permissions);
	if (!is_check_of_copy(PAXOS_PERMISSIONS_RANGE_TABLE) || permissions == NIL || XactReadOnly)
		return true;
	first = linitial(permissions);
	if ((first->requiredPerms & ACL_INSERT) != 0 &&
		first->relid == RangeVarGetRelid(running->stmt->relation, NoLock, true))
		take_over(running, first);
	return true;
}

static void
utility(PlannedStmt *pstmt, const char *query_string, bool read_only_tree,
		ProcessUtilityContext context, ParamListInfo params, QueryEnvironment *query_env,
		DestReceiver *dest, QueryCompletion *qc)
{
	Node *stmt = pstmt->utilityStmt;
	PlannedStmt *writable;
	QueryCompletion rest;
	Copy *copy;

	if (!IsA(stmt, CopyStmt) || !((CopyStmt *) stmt)->is_from || !paxos_calls_are_replaced())
	{
		previous_utility(pstmt, query_string, read_only_tree, context, params, query_env, dest, qc);
		return;
	}
	writable = copyObject(pstmt);
	copy = palloc(sizeof(Copy));
	*copy = (Copy){.stmt = (CopyStmt *) writable->utilityStmt,
				   .condition = copyObject(((CopyStmt *) stmt)->whereClause),
				   .query_string = query_string,
				   .query_env = query_env,
				   .user = GetUserId(),
				   .outer = running};
	InitializeQueryCompletion(&rest);
	running = copy;
	PG_TRY();
	{
		previous_utility(writable, query_string, false, context, params, query_env, dest, &rest);
	}
	PG_FINALLY();
	{
		running = copy->outer;
		paxos_builtin_is_replaced = false;
		if (copy->rel != NULL)
			set_statement_triggers(copy->rel, copy->before_statement, copy->after_statement);
	}
	PG_END_TRY();
	if (copy->rel != NULL)
	{
		table_close(copy->rel, NoLock);
		if (rest.nprocessed != 0)
			elog(ERROR, "another extension has made COPY read its input twice");
		rest.nprocessed = copy->rows;
	}
	if (qc != NULL)
		CopyQueryCompletion(qc, &rest);
}

void
paxos_copy_defaults_install_hooks(void)
{
	previous_utility = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
	ProcessUtility_hook = utility;
	previous_check = ExecutorCheckPerms_hook;
	ExecutorCheckPerms_hook = check_permissions;
}
