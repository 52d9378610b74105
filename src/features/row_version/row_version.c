/*
 * row_version.c
 *	  xmin of a consensus table: a version of the row, or the ID of the transaction that wrote it.
 *
 * Object-relational mappers read xmin with a row, and save with WHERE id = $1 AND xmin = $2.  Transaction
 * IDs are local to each node: a row that was read on one node could not be saved on another, or, if the IDs
 * happened to be equal, a newer version would be overwritten.  So the planner replaces xmin by a digest of
 * the row (row_version/row_digest.c).
 *
 * Tools that copy tables use xmin in another way: they keep the highest value seen, and ask for the rows above
 * it.  That needs transaction IDs, which paxos.xmin = transaction gives them.  Without it:
 *
 * - Expressions that make sense for transaction IDs only still get those: age(xmin) and other functions
 *	 of an xid, comparisons by order or with the current transaction, min(), max(), DISTINCT aggregates, and
 *	 grouping by xmin.  A condition within them, such as xmin = $1, is judged by itself.
 * - A user's function of an xid, and a condition in a query that groups by xmin, may expect either.  They get
 *	 transaction IDs, with a warning.
 * - The bound of a comparison by order may have been read as a version.  That draws a warning, or an error if
 *	 it is certain because no transaction has had that ID yet.
 * - Using a version as a transaction ID within one query, as through a view, is an error.
 *
 * State: the functions that are not to be inlined, for the life of the process.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/transam.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/plancache.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "row_version/row_digest.h"
#include "row_version/row_version.h"
#include "tables/function_catalog.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

#define XMIN_HINT                                                                                   \
	"To copy changed rows by xmin, set paxos.xmin to \"transaction\" and read from one node only, " \
	"or use paxos_changes()."

int paxos_xmin = PAXOS_XMIN_VERSION;

static List *not_inlined = NIL; /* in TopMemoryContext */

/* Cached plans have the one meaning or the other. */
void
paxos_xmin_assign(int value, void *extra)
{
	if (value != paxos_xmin)
		ResetPlanCache();
}

/* ------------------------------------------------------------------
 * Finding xmin
 * ------------------------------------------------------------------
 */

static const PaxosQueryLevel *
level_up(const PaxosQueryLevel *level, Index levels_up)
{
	for (; levels_up > 0 && level != NULL; levels_up--)
		level = level->above;
	if (level == NULL)
		elog(ERROR, "a column belongs to no query");
	return level;
}

static RangeTblEntry *
relation_of(const Var *var, const PaxosQueryLevel *level)
{
	const List *rtable = level_up(level, var->varlevelsup)->query->rtable;

	if (var->varno < 1 || var->varno > list_length(rtable))
		elog(ERROR, "a column belongs to no relation");
	return rt_fetch(var->varno, rtable);
}

Oid
paxos_row_version_table(const Var *var, const PaxosQueryLevel *level)
{
	const RangeTblEntry *table;

	if (var->varattno != MinTransactionIdAttributeNumber || paxos_xmin == PAXOS_XMIN_TRANSACTION)
		return InvalidOid;
	table = relation_of(var, level);
	return table->rtekind == RTE_RELATION && paxos_is_consensus_table(table->relid) ? table->relid
																					: InvalidOid;
}

static bool
has_xmin(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return OidIsValid(paxos_row_version_table((Var *) node, context));
	if (IsA(node, Query))
	{
		PaxosQueryLevel level = {(Query *) node, context};

		return query_tree_walker((Query *) node, has_xmin, &level, 0);
	}
	return expression_tree_walker(node, has_xmin, context);
}

/* ------------------------------------------------------------------
 * What an expression asks for
 * ------------------------------------------------------------------
 */

static bool
names_transaction(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, names_transaction, context, 0);
	if (IsA(node, FuncExpr))
	{
		Oid f = ((FuncExpr *) node)->funcid;

		if (f == F_PG_CURRENT_XACT_ID || f == F_PG_CURRENT_XACT_ID_IF_ASSIGNED ||
			f == F_TXID_CURRENT || f == F_TXID_CURRENT_IF_ASSIGNED || f == F_PG_CURRENT_SNAPSHOT ||
			f == F_TXID_CURRENT_SNAPSHOT)
			return true;
	}
	return expression_tree_walker(node, names_transaction, context);
}

static bool
is_greater(const Node *node)
{
	Oid estimator = IsA(node, OpExpr) ? get_oprrest(((const OpExpr *) node)->opno) : InvalidOid;

	return estimator == F_SCALARGTSEL || estimator == F_SCALARGESEL;
}

static bool
is_less(const Node *node)
{
	Oid estimator = IsA(node, OpExpr) ? get_oprrest(((const OpExpr *) node)->opno) : InvalidOid;

	return estimator == F_SCALARLTSEL || estimator == F_SCALARLESEL;
}

/* Is it a call of a function with a parameter of type xid or xid8, as age() is? */
static bool
takes_transaction(const Node *node)
{
	Oid *types;
	int n;

	if (!IsA(node, FuncExpr) || ((const FuncExpr *) node)->funcformat != COERCE_EXPLICIT_CALL)
		return false;
	(void) get_func_signature(((const FuncExpr *) node)->funcid, &types, &n);
	for (int i = 0; i < n; i++)
	{
		if (types[i] == XIDOID || types[i] == XID8OID)
			return true;
	}
	return false;
}

static bool
is_min_or_max(Oid function)
{
	const char *name = function < FirstNormalObjectId ? get_func_name(function) : "";

	return strcmp(name, "min") == 0 || strcmp(name, "max") == 0;
}

static bool
is_operator(const Node *node)
{
	return IsA(node, OpExpr) || IsA(node, DistinctExpr) || IsA(node, ScalarArrayOpExpr);
}

/* The expression around a condition gets only a truth value, and so has no say in what xmin means there. */
static bool
is_condition(const Node *node)
{
	return (is_operator(node) || IsA(node, FuncExpr)) && exprType(node) == BOOLOID;
}

/* Does the result depend on the order of its arguments' values, or on their being transaction IDs? */
static bool
needs_transaction(Node *node)
{
	if (IsA(node, Aggref))
		return is_min_or_max(((Aggref *) node)->aggfnoid);
	if (IsA(node, WindowFunc))
		return is_min_or_max(((WindowFunc *) node)->winfnoid);
	if (IsA(node, RowCompareExpr) || IsA(node, MinMaxExpr) || is_greater(node) || is_less(node))
		return true;
	if (is_operator(node))
		return names_transaction(node, NULL);
	return takes_transaction(node) && ((FuncExpr *) node)->funcid < FirstNormalObjectId;
}

static bool
gets_transaction(Node *node)
{
	return needs_transaction(node) || takes_transaction(node) ||
		   (IsA(node, Aggref) && ((Aggref *) node)->aggdistinct != NIL);
}

/*
 * Are the groups those of transactions?  Mappers group by all columns that they read, xmin among them, but
 * then also by the primary key.
 */
static bool
groups_by_transaction(Query *query, PaxosQueryLevel *level)
{
	Node *groups = (Node *) get_sortgrouplist_exprs(query->groupClause, query->targetList);
	ListCell *lc;

	groups = PaxosFlattenGroups(query, groups);
	foreach (lc, pull_vars_of_level(groups, 0))
	{
		Var *var = copyObject(lfirst(lc));
		List *constraints = NIL;
		Oid table;

		if (!IsA(var, Var))
			continue;
		var->varlevelsup = 0; /* it can stand in a subquery */
		table = paxos_row_version_table(var, level);
		if (OidIsValid(table) &&
			(query->groupingSets != NIL ||
			 !check_functional_grouping(table, var->varno, 0, (List *) groups, &constraints)))
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------
 * Replacing
 * ------------------------------------------------------------------
 */

/* What the enclosing expressions do with a value. */
typedef enum Use
{
	USE_VALUE,
	USE_CONDITION,
	USE_TRANSACTION,
	USE_UNKNOWN /* a user's function takes it as an xid */
} Use;

typedef struct Replacing
{
	Oid function;
	const PaxosQueryLevel *level;
	Use use;
	const Expr *tested; /* x, within CASE x WHEN ... */
	List *grouped;      /* the enclosing queries that group by transaction */
	List *
		followed; /* the columns of functions that are being followed, as lists of OID and number */
} Replacing;

static Node *
without_casts(Node *node)
{
	while (paxos_cast_operand(node) != NULL)
		node = paxos_cast_operand(node);
	return node;
}

/* Is it a constant of 32 bits that is higher than every transaction ID so far? */
static bool
is_future_xid(Node *bound)
{
	const Const *value = (Const *) without_casts(bound);
	Oid output;
	bool is_varlena;
	char *end;
	uint64 number;

	if (!IsA(value, Const) || value->constisnull)
		return false;
	getTypeOutputInfo(value->consttype, &output, &is_varlena);
	number = strtou64(OidOutputFunctionCall(output, value->constvalue), &end, 10);
	return *end == '\0' && number <= PG_UINT32_MAX &&
		   number > U64FromFullTransactionId(ReadNextFullTransactionId());
}

/* Is a value other than xmin treated as a transaction ID, as in age($1)? */
static bool
has_given_xid(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (takes_transaction(node) && !has_xmin(node, context))
		return true;
	return expression_tree_walker(node, has_given_xid, context);
}

/* Is there an xmin that is neither in a condition nor the argument of age() or the like? */
static bool
has_bare_xmin(Node *node, void *context)
{
	if (node == NULL || takes_transaction(node) || is_condition(node))
		return false;
	if (IsA(node, Var))
		return has_xmin(node, context);
	return expression_tree_walker(node, has_bare_xmin, context);
}

/* A comparison by order gets transaction IDs.  The other side may have been read as a version. */
static void
check_comparison(Node *node, const PaxosQueryLevel *level)
{
	void *context = unconstify(PaxosQueryLevel *, level);
	Node *greater;
	Node *less;

	if (IsA(node, RowCompareExpr))
	{
		greater = (Node *) ((RowCompareExpr *) node)->largs;
		less = (Node *) ((RowCompareExpr *) node)->rargs;
	}
	else if ((is_greater(node) || is_less(node)) && list_length(((OpExpr *) node)->args) == 2)
	{
		greater = list_nth(((OpExpr *) node)->args, is_greater(node) ? 0 : 1);
		less = list_nth(((OpExpr *) node)->args, is_greater(node) ? 1 : 0);
	}
	else
		return;
	if (has_xmin(greater, context) == has_xmin(less, context) || names_transaction(node, NULL) ||
		!(has_bare_xmin(greater, context) || has_bare_xmin(less, context) ||
		  has_given_xid(node, context)))
		return;
	if (IsA(without_casts(greater), Var) && is_future_xid(less))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("xmin is compared with a number that is not a transaction ID of this node"),
				 errdetail("While paxos.xmin is \"version\", selecting xmin of a consensus table "
						   "returns a digest of the row, which has no order."),
				 errhint(XMIN_HINT)));
	ereport(WARNING,
			(errmsg("comparing xmin by order can miss rows while paxos.xmin is \"version\""),
			 errdetail("The comparison uses this node's transaction IDs, but selecting xmin of a "
					   "consensus table returns a digest of the row."),
			 errhint(XMIN_HINT)));
}

/* This matters for tables with row-level security, whose plans are made anew for each user. */
static bool
is_read_as_other_role(const Var *var, const PaxosQueryLevel *level)
{
	const Query *query = level_up(level, var->varlevelsup)->query;
	Oid role = PaxosCheckAsUser(query, rt_fetch(var->varno, query->rtable));

	return OidIsValid(role) && role != GetUserId();
}

static Use
use_within(Node *node, Use outside)
{
	if (takes_transaction(node) && ((FuncExpr *) node)->funcid >= FirstNormalObjectId &&
		!paxos_function_is_compiled(((FuncExpr *) node)->funcid) && !names_transaction(node, NULL))
		return USE_UNKNOWN;

	/* A junk column is there for ORDER BY. */
	if (gets_transaction(node) || (IsA(node, TargetEntry) && ((TargetEntry *) node)->resjunk))
		return USE_TRANSACTION;
	return is_condition(node) ? USE_CONDITION : outside;
}

static void
warn_of_transaction(void)
{
	ereport(WARNING,
			(errmsg("xmin is a transaction ID here although paxos.xmin is \"version\""),
			 errdetail("It is passed to a function as an xid, or the query groups by it.  It will "
					   "not match a row version that was selected earlier."),
			 errhint("For row versions, select xmin in a subquery.  For transaction IDs, set "
					 "paxos.xmin to \"transaction\".")));
}

/* Since PostgreSQL 18, a column of the range table stands for each grouping expression. */
static bool
is_grouped_xmin(const Var *var, const Replacing *r)
{
	const PaxosQueryLevel *level = level_up(r->level, var->varlevelsup);
	const List *groups = PaxosGroupExpressions(relation_of(var, r->level));

	return groups != NIL && list_member_ptr(r->grouped, level->query) &&
		   has_bare_xmin(list_nth(groups, var->varattno - 1), (void *) level);
}

static Node *
replace_xmin(Var *xmin, Oid table, const Replacing *r)
{
	bool is_grouped = list_member_ptr(r->grouped, r->level->query) ||
					  list_member_ptr(r->grouped, level_up(r->level, xmin->varlevelsup)->query);
	Var *var = copyObject(xmin);

	if (r->use == USE_UNKNOWN || (r->use == USE_CONDITION && is_grouped))
		warn_of_transaction();
	if (is_grouped || r->use == USE_TRANSACTION || r->use == USE_UNKNOWN)
		return (Node *) var;
	var->varattno = InvalidAttrNumber;
	var->vartype = get_rel_type_id(table);
	return (Node *) paxos_row_digest_call(r->function, var, is_read_as_other_role(var, r->level));
}

static Node *
replace(Node *node, void *context)
{
	Replacing r = *(Replacing *) context;
	Oid table;

	if (node == NULL)
		return NULL;
	if (IsA(node, Query))
	{
		Query *query = (Query *) node;
		PaxosQueryLevel level = {query, r.level};

		r.level = &level;
		r.use = USE_VALUE;
		if (groups_by_transaction(query, &level))
			r.grouped = lappend(list_copy(r.grouped), query);
		return (Node *) query_tree_mutator(query, replace, &r, 0);
	}
	if (node == (const Node *) r.tested)
		r.use = USE_CONDITION;
	if (IsA(node, Var) && OidIsValid(table = paxos_row_version_table((Var *) node, r.level)))
		return replace_xmin((Var *) node, table, &r);
	if (IsA(node, Var) && r.use == USE_CONDITION && r.grouped != NIL &&
		is_grouped_xmin((Var *) node, &r))
		warn_of_transaction();
	check_comparison(node, r.level);
	r.use = use_within(node, r.use);
	if (IsA(node, CaseExpr) && !names_transaction(node, NULL))
		r.tested = ((CaseExpr *) node)->arg;
	return expression_tree_mutator(node, replace, &r);
}

/* ------------------------------------------------------------------
 * Functions in FROM
 * ------------------------------------------------------------------
 */

/* One for each parameter.  The real arguments refer to the outer query, and may lack defaults. */
static void
make_arguments_null(FuncExpr *call)
{
	HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(call->funcid));
	ListCell *lc;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", call->funcid);
	call->args = expand_function_arguments(call->args, false, call->funcresulttype, tuple);
	ReleaseSysCache(tuple);
	foreach (lc, call->args)
		lfirst(lc) =
			makeNullConst(exprType(lfirst(lc)), exprTypmod(lfirst(lc)), exprCollation(lfirst(lc)));
}

/* The query that the planner would inline for the call, or NULL. */
static Query *
inlined_body(const RangeTblFunction *function)
{
	PlannerGlobal glob = {.type = T_PlannerGlobal};
	PlannerInfo root = {.type = T_PlannerInfo, .glob = &glob};
	RangeTblEntry rte = {.type = T_RangeTblEntry, .rtekind = RTE_FUNCTION};
	const FuncExpr *call = (FuncExpr *) function->funcexpr;
	List *saved = not_inlined;
	RangeTblFunction *copy;
	Query *body;

	if (!IsA(call, FuncExpr) || !call->funcretset || call->funcid < FirstNormalObjectId ||
		func_volatile(call->funcid) == PROVOLATILE_VOLATILE)
		return NULL;
	copy = copyObject(unconstify(RangeTblFunction *, function));
	make_arguments_null((FuncExpr *) copy->funcexpr);
	rte.functions = list_make1(copy);

	/* An error loses the list, which is harmless: every planning adds what it needs. */
	not_inlined = NIL;
	body = inline_set_returning_function(&root, &rte);
	not_inlined = saved;
	return body;
}

static bool check_function(const RangeTblFunction *function, List *callers);

static bool
calls_reader_of_xmin(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblFunction) && check_function((RangeTblFunction *) node, context))
		return true;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, calls_reader_of_xmin, context, 0);
	return expression_tree_walker(node, calls_reader_of_xmin, context);
}

/*
 * The planner inlines a set-returning SQL function after our hook has seen the query.  The text of the body
 * does not tell whether it reads xmin, which may come from a view.  So inline it on trial, and look.
 * 'callers' are the functions whose bodies are being searched already.
 */
static bool
check_function(const RangeTblFunction *function, List *callers)
{
	const FuncExpr *call = (FuncExpr *) function->funcexpr;
	MemoryContext old;
	Node *body;

	CHECK_FOR_INTERRUPTS();
	if (!IsA(call, FuncExpr) || list_member_oid(callers, call->funcid))
		return false;
	body = (Node *) inlined_body(function);
	if (body == NULL ||
		(!has_xmin(body, NULL) &&
		 !calls_reader_of_xmin(body, lappend_oid(list_copy(callers), call->funcid))))
		return false;
	old = MemoryContextSwitchTo(TopMemoryContext);
	not_inlined = list_append_unique_oid(not_inlined, call->funcid);
	MemoryContextSwitchTo(old);
	return true;
}

bool
paxos_row_version_check_function(const RangeTblFunction *function)
{
	return paxos_xmin != PAXOS_XMIN_TRANSACTION && paxos_extension_here() &&
		   check_function(function, NIL);
}

bool
paxos_row_version_is_read_by(Oid function)
{
	return list_member_oid(not_inlined, function);
}

/* ------------------------------------------------------------------
 * Versions that are used as transaction IDs
 * ------------------------------------------------------------------
 */

static bool is_version(Node *node, const Replacing *at);

static bool
column_is_version(Query *query, AttrNumber column, const Replacing *outside)
{
	PaxosQueryLevel level = {query, outside->level};
	Replacing inside = {outside->function, &level, .followed = outside->followed};
	TargetEntry *entry = get_tle_by_resno(
		query->commandType == CMD_SELECT ? query->targetList : query->returningList, column);
	ListCell *lc;

	check_stack_depth();
	CHECK_FOR_INTERRUPTS(); /* a column is visited once for each path that leads to it */
	if (query->setOperations == NULL)
		return entry != NULL && is_version((Node *) entry->expr, &inside);
	foreach (lc, query->rtable)
	{
		RangeTblEntry *branch = lfirst(lc);

		if (branch->rtekind == RTE_SUBQUERY && column_is_version(branch->subquery, column, &inside))
			return true;
	}
	return false;
}

/* The function can be recursive. */
static bool
result_is_version(const RangeTblFunction *function, AttrNumber column, const Replacing *at)
{
	Node *body = (Node *) inlined_body(function);
	Replacing alone = {at->function};
	List *result;

	if (body == NULL)
		return false;
	result = list_make2_oid(castNode(FuncExpr, function->funcexpr)->funcid, column);
	if (list_member(at->followed, result))
		return false;
	alone.followed = lappend(list_copy(at->followed), result);
	return column_is_version((Query *) replace(body, &alone), column, &alone);
}

/* Follow a column into the subquery, view, function, VALUES list, CTE or join that it comes from. */
static bool
var_is_version(const Var *var, const Replacing *at)
{
	Replacing there = {at->function, level_up(at->level, var->varlevelsup),
					   .followed = at->followed};
	const RangeTblEntry *rte;
	const List *columns;
	ListCell *lc;

	if (var->varattno <= 0)
		return false;
	rte = relation_of(var, at->level);
	if (rte->rtekind == RTE_SUBQUERY)
		return column_is_version(rte->subquery, var->varattno, &there);
	if (rte->rtekind == RTE_FUNCTION && list_length(rte->functions) == 1)
		return result_is_version(linitial(rte->functions), var->varattno, at);
	foreach (lc, rte->values_lists)
	{
		if (is_version(list_nth(lfirst(lc), var->varattno - 1), &there))
			return true;
	}
	if (rte->rtekind == RTE_CTE && !rte->self_reference)
	{
		there.level = level_up(there.level, rte->ctelevelsup);
		foreach (lc, there.level->query->cteList)
		{
			CommonTableExpr *cte = lfirst(lc);

			if (strcmp(cte->ctename, rte->ctename) == 0)
				return column_is_version((Query *) cte->ctequery, var->varattno, &there);
		}
	}
	columns = rte->rtekind == RTE_JOIN ? rte->joinaliasvars : PaxosGroupExpressions(rte);
	return columns != NIL && var->varattno <= list_length(columns) &&
		   is_version(list_nth(columns, var->varattno - 1), &there);
}

static bool
any_is_version(const List *nodes, const Replacing *at)
{
	ListCell *lc;

	foreach (lc, nodes)
	{
		if (is_version(lfirst(lc), at))
			return true;
	}
	return false;
}

/* Is the value a version, or derived from one by casts, arithmetic and conditional expressions? */
static bool
is_version(Node *node, const Replacing *at)
{
	if (node == NULL)
		return false;
	if (paxos_is_row_digest_call(node, at->function))
		return true;
	if (IsA(node, Var))
		return var_is_version((Var *) node, at);
	if (IsA(node, TargetEntry))
		return is_version((Node *) ((TargetEntry *) node)->expr, at);
	if (IsA(node, SubLink) && ((SubLink *) node)->subLinkType == EXPR_SUBLINK)
		return column_is_version((Query *) ((SubLink *) node)->subselect, 1, at);
	if (IsA(node, CaseExpr))
		return any_is_version(((CaseExpr *) node)->args, at) ||
			   is_version((Node *) ((CaseExpr *) node)->defresult, at);
	if (IsA(node, CaseWhen))
		return is_version((Node *) ((CaseWhen *) node)->result, at);
	if (IsA(node, NullIfExpr))
		return is_version(linitial(((NullIfExpr *) node)->args), at);
	if (IsA(node, CoalesceExpr))
		return any_is_version(((CoalesceExpr *) node)->args, at);
	if (IsA(node, OpExpr) && TypeCategory(exprType(node)) == TYPCATEGORY_NUMERIC)
		return any_is_version(((OpExpr *) node)->args, at);
	return is_version(paxos_cast_operand(node), at);
}

static List *
arguments_of(Node *node)
{
	switch (nodeTag(node))
	{
		case T_Aggref:
			return ((Aggref *) node)->args;
		case T_WindowFunc:
			return ((WindowFunc *) node)->args;
		case T_RowCompareExpr:
			return list_concat_copy(((RowCompareExpr *) node)->largs,
									((RowCompareExpr *) node)->rargs);
		case T_MinMaxExpr:
			return ((MinMaxExpr *) node)->args;
		case T_ScalarArrayOpExpr:
			return ((ScalarArrayOpExpr *) node)->args;
		case T_DistinctExpr:
		case T_OpExpr:
			return ((OpExpr *) node)->args;
		default:
			return castNode(FuncExpr, node)->args;
	}
}

/* Sorting by all columns is usual where the order does not matter, so only the first key counts. */
static void
check_order(Query *query, const Replacing *at)
{
	if (query->sortClause != NIL &&
		is_version(get_sortgroupclause_expr(linitial(query->sortClause), query->targetList), at))
		ereport(WARNING,
				(errmsg("sorting by xmin gives no order in time while paxos.xmin is \"version\""),
				 errdetail("Selecting xmin of a consensus table returns a digest of the row."),
				 errhint(XMIN_HINT)));
}

static bool
check_uses(Node *node, void *context)
{
	const Replacing *at = context;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
	{
		PaxosQueryLevel level = {(Query *) node, at->level};
		Replacing inside = {at->function, &level};

		check_order((Query *) node, &inside);
		return query_tree_walker((Query *) node, check_uses, &inside, 0);
	}
	if (needs_transaction(node) && any_is_version(arguments_of(node), at))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot use xmin from a view, subquery or function as a transaction ID "
						"while paxos.xmin is \"version\""),
				 errdetail("Selecting xmin of a consensus table returns a digest of the "
						   "row, which has no order."),
				 errhint(XMIN_HINT)));
	return expression_tree_walker(node, check_uses, context);
}

Query *
paxos_row_version_replace(Query *query)
{
	Oid types[1] = {RECORDOID};
	Replacing r = {paxos_internal_function("row_version", 1, types)};

	query = (Query *) replace((Node *) query, &r);
	(void) check_uses((Node *) query, &r);
	return query;
}
