/*
 * round_trip.c
 *	  Does the text of a stored query mean the same columns?
 *
 * PostgreSQL cannot write every query so that its names are unambiguous.  It does not qualify a merged column of
 * JOIN ... USING, for example, and it names the columns of a function in FROM by position.  Replicated DDL and snapshots
 * execute that text.  So it is parsed and analyzed here, and the result is compared with the stored tree (ddl/bindings/references.c).
 * Calls, casts and constants are checked without parsing (ddl/bindings/reparse.c).
 *
 * The parser has the privileges and settings of a learner, and the same limits on users' functions (gate/user_code.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_type.h"
#include "executor/functions.h"
#include "funcapi.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/analyze.h"
#include "parser/parse_expr.h"
#include "parser/parse_relation.h"
#include "parser/parser.h"
#include "rewrite/rewriteManip.h"
#include "rewrite/rewriteSupport.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "ddl/bindings/references.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/round_trip.h"
#include "tables/object.h"
#include "tables/stored_tree.h"

/* ---- parsing ---- */

static char *
deparse_with(Oid deparser, Oid object)
{
	return TextDatumGetCString(OidFunctionCall1(deparser, ObjectIdGetDatum(object)));
}

static Node *
parse(const char *sql)
{
	return linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt;
}

static void
add_relation(ParseState *pstate, Relation rel, const char *name, bool has_name, bool has_columns)
{
	ParseNamespaceItem *item = addRangeTableEntryForRelation(pstate, rel, AccessShareLock,
															 makeAlias(name, NIL), false, false);

	addNSItemToQuery(pstate, item, false, has_name, has_columns);
}

/* transformRuleStmt() would lock the relation exclusively. */
static List *
reparse_rule(Oid rule, Relation rel)
{
	RuleStmt *stmt = castNode(RuleStmt, parse(deparse_with(F_PG_GET_RULEDEF_OID, rule)));
	ParseState *pstate = make_parsestate(NULL);
	List *trees;
	ListCell *lc;

	add_relation(pstate, rel, "old", stmt->event != CMD_INSERT, stmt->event != CMD_INSERT);
	add_relation(pstate, rel, "new", stmt->event != CMD_DELETE, stmt->event != CMD_DELETE);
	trees = list_make1(transformExpr(pstate, stmt->whereClause, EXPR_KIND_WHERE));
	foreach (lc, stmt->actions)
	{
		pstate = make_parsestate(NULL);
		add_relation(pstate, rel, "old", true, false);
		add_relation(pstate, rel, "new", true, false);
		trees = lappend(trees, transformStmt(pstate, lfirst(lc)));
		free_parsestate(pstate);
	}
	return trees;
}

static List *
reparse_view(Oid view)
{
	Node *stmt = parse(deparse_with(F_PG_GET_VIEWDEF_OID, view));

	return list_make1(transformStmt(make_parsestate(NULL), stmt));
}

static List *
reparse_policy(const ObjectAddress *policy, Relation rel)
{
	List *trees = NIL;
	ListCell *lc;

	foreach (lc, paxos_stored_trees(policy))
	{
		Datum sql = DirectFunctionCall2(pg_get_expr, CStringGetTextDatum(nodeToString(lfirst(lc))),
										ObjectIdGetDatum(RelationGetRelid(rel)));
		SelectStmt *stmt =
			castNode(SelectStmt, parse(psprintf("SELECT WHERE %s", TextDatumGetCString(sql))));
		ParseState *pstate = make_parsestate(NULL);

		add_relation(pstate, rel, RelationGetRelationName(rel), true, true);
		trees = lappend(trees, transformExpr(pstate, stmt->whereClause, EXPR_KIND_POLICY));
	}
	return trees;
}

static List *
reparse_body(Oid routine)
{
	char *sql =
		psprintf("CREATE FUNCTION f() %s", deparse_with(F_PG_GET_FUNCTION_SQLBODY, routine));
	Node *body = castNode(CreateFunctionStmt, parse(sql))->sql_body;
	HeapTuple row = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(routine));
	SQLFunctionParseInfoPtr info;
	Oid *types;
	char *modes;
	List *trees = NIL;
	ListCell *lc;

	if (row == NULL)
		paxos_object_is_gone();
	info = prepare_sql_fn_parse_info(row, NULL, InvalidOid);

	/* For such a body, CREATE FUNCTION does not skip the names of output parameters. */
	(void) get_func_arg_info(row, &types, &info->argnames, &modes);
	foreach (lc, IsA(body, List) ? (List *) linitial((List *) body) : list_make1(body))
	{
		ParseState *pstate = make_parsestate(NULL);

		sql_fn_parser_setup(pstate, info);
		trees = lappend(trees, transformStmt(pstate, lfirst(lc)));
		free_parsestate(pstate);
	}
	return trees;
}

static List *
reparse(const ObjectAddress *part)
{
	Relation rel;
	List *trees;

	if (part->classId == ProcedureRelationId)
		return reparse_body(part->objectId);
	rel = relation_open(paxos_object_relation(part), AccessShareLock);

	/* Rules are read by SPI. */
	PushActiveSnapshot(GetLatestSnapshot());
	if (part->classId == PolicyRelationId)
		trees = reparse_policy(part, rel);
	else if (part->objectId == get_rewrite_oid(RelationGetRelid(rel), ViewSelectRuleName, true))
		trees = reparse_view(RelationGetRelid(rel));
	else
		trees = reparse_rule(part->objectId, rel);
	PopActiveSnapshot();
	relation_close(rel, NoLock);
	return trees;
}

/* ---- comparing ---- */

/* NULL if the part has no query, or is gone. */
static Node *
stored_queries(const ObjectAddress *part)
{
	Node *trees;

	if (part->classId == ProcedureRelationId)
		return paxos_cached_tree(PROCOID, part->objectId, Anum_pg_proc_prosqlbody);
	if (part->classId != RewriteRelationId && part->classId != PolicyRelationId)
		return NULL;
	trees = (Node *) paxos_stored_trees(part);
	return part->classId == RewriteRelationId || checkExprHasSubLink(trees) ? trees : NULL;
}

typedef struct Comparison
{
	const ObjectAddress *part;
	bool is_same;
} Comparison;

/* The end of the trial releases the parser's locks. */
static void
compare(void *arg)
{
	Comparison *comparison = arg;

	PAXOS_TRIAL();
	{
		PaxosPowers before = paxos_take_powers();
		int nest_level = paxos_deparse_begin();
		Node *parsed;

		MemoryContextSwitchTo(CurTransactionContext);
		parsed = (Node *) reparse(comparison->part);
		comparison->is_same = paxos_same_references(stored_queries(comparison->part), parsed);
		AtEOXact_GUC(true, nest_level);
		paxos_give_back(before);
	}
	PAXOS_END_TRIAL();
}

static char *
problem_of(const ObjectAddress *part)
{
	Comparison comparison = {part};
	ErrorData *error;

	if (stored_queries(part) == NULL)
		return NULL;
	error = paxos_catch_error(compare, &comparison);
	if (error != NULL && paxos_error_is_transient(error))
		ReThrowError(error);
	if (error != NULL)
		return psprintf("The text that PostgreSQL generates for it would fail: %s.",
						error->message);
	if (comparison.is_same)
		return NULL;
	return pstrdup(
		"The text that PostgreSQL generates for it would refer to other columns, or rename some.");
}

/* No lock keeps a routine from being replaced meanwhile, or a schema from being renamed, so a problem is confirmed. */
char *
paxos_round_trip_problem(const ObjectAddress *part)
{
	if (problem_of(part) == NULL)
		return NULL;
	AcceptInvalidationMessages();
	return problem_of(part);
}

/* ---- which queries a change can affect ---- */

/* The name of a routine qualifies its parameters.  PostgreSQL appends a number to a name that several relations have. */
static bool
can_hide_routine(const char *name, const char *routine)
{
	size_t length = strlen(name);

	return routine != NULL && strncmp(routine, name, length) == 0 &&
		   strspn(routine + length, "_0123456789") == strlen(routine + length);
}

static bool
is_reserved(const char *name, const char *routine)
{
	return strcmp(name, "old") == 0 || strcmp(name, "new") == 0 || strcmp(name, "excluded") == 0 ||
		   paxos_can_begin_keyword(name) || can_hide_routine(name, routine);
}

/* An alias can be one that PostgreSQL has generated for this node's text, and that other nodes lack. */
static bool
has_reserved_name(const RangeTblEntry *rte, const char *routine)
{
	const char *name = rte->rtekind == RTE_RELATION ? get_rel_name(rte->relid) : NULL;

	return can_hide_routine(rte->eref->aliasname, routine) ||
		   (name != NULL && is_reserved(name, routine));
}

/* Otherwise the text refers to the columns of its inputs. */
static bool
join_has_own_names(const RangeTblEntry *join)
{
	for (int i = 0; i < join->joinmergedcols; i++)
	{
		if (!IsA(list_nth(join->joinaliasvars, i), Var))
			return true;
	}
	return join->alias != NULL || join->join_using_alias != NULL;
}

/* The sort keys of VALUES are qualified with a name that its text cannot declare. */
static bool
sorts_values(const Query *query)
{
	ListCell *lc;

	foreach (lc, query->sortClause != NIL ? query->rtable : NIL)
	{
		if (lfirst_node(RangeTblEntry, lc)->rtekind == RTE_VALUES)
			return true;
	}
	return false;
}

/* In all other queries, PostgreSQL qualifies each column with a unique alias. */
static bool
find_fragile(Node *node, void *routine)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return sorts_values((Query *) node) ||
			   query_tree_walker((Query *) node, find_fragile, routine, QTW_EXAMINE_RTES_BEFORE);
	if (IsA(node, RangeTblEntry))
	{
		const RangeTblEntry *rte = (RangeTblEntry *) node;

		return has_reserved_name(rte, routine) || rte->rtekind == RTE_TABLEFUNC ||
			   (rte->rtekind == RTE_JOIN && join_has_own_names(rte));
	}
	if (IsA(node, RangeTblFunction))
	{
		Oid type = exprType(((RangeTblFunction *) node)->funcexpr);

		if (type != RECORDOID && type_is_rowtype(type))
			return true;
	}
	if (IsA(node, FieldSelect) && exprType((Node *) ((FieldSelect *) node)->arg) == RECORDOID)
		return true;
	return expression_tree_walker(node, find_fragile, routine);
}

static char *
routine_name(const ObjectAddress *part)
{
	return part->classId == ProcedureRelationId ? get_func_name(part->objectId) : NULL;
}

bool
paxos_round_trip_is_fragile(const ObjectAddress *part)
{
	return find_fragile(stored_queries(part), routine_name(part));
}

bool
paxos_round_trip_reserves_name(const ObjectAddress *part, const char *name)
{
	return is_reserved(name, routine_name(part)) && stored_queries(part) != NULL;
}
