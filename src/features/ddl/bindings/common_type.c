/*
 * common_type.c
 *	  Conversions to a common type that the text of a query does not show.
 *
 * The columns of a set operation, of VALUES and of JOIN ... USING get their types by the implicit casts that exist when
 * the query is parsed.  For other hidden casts, see ddl/deparse/printable.c.
 *
 * No state.
 */
#include "postgres.h"

#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "miscadmin.h"
#include "parser/parse_coerce.h"
#include "parser/parsetree.h"

#include "base/compat.h"
#include "ddl/bindings/common_type.h"

typedef struct Search
{
	const Query *query;
	List *found;
} Search;

static void
add(Search *search, List *inputs, Oid result)
{
	PaxosCommonType *common;

	if (inputs == NIL || list_difference_oid(inputs, list_make1_oid(linitial_oid(inputs))) == NIL)
		return;
	common = palloc(sizeof(PaxosCommonType));
	*common = (PaxosCommonType){inputs, result};
	search->found = lappend(search->found, common);
}

static Oid
written_type(Node *expr)
{
	return exprType(strip_implicit_coercions(expr));
}

/* Returns the types of its columns. */
static List *
search_set_operation(Search *search, Node *node)
{
	const SetOperationStmt *operation = (SetOperationStmt *) node;
	List *left = NIL;
	List *right;
	ListCell *lc;

	check_stack_depth();
	if (IsA(node, RangeTblRef))
	{
		foreach (
			lc,
			rt_fetch(((RangeTblRef *) node)->rtindex, search->query->rtable)->subquery->targetList)
			left = lappend_oid(left, exprType((Node *) lfirst_node(TargetEntry, lc)->expr));
		return left;
	}
	left = search_set_operation(search, operation->larg);
	right = search_set_operation(search, operation->rarg);
	for (int i = 0; i < list_length(operation->colTypes); i++)
		add(search, list_make2_oid(list_nth_oid(left, i), list_nth_oid(right, i)),
			list_nth_oid(operation->colTypes, i));
	return operation->colTypes;
}

static void
search_values(Search *search, const RangeTblEntry *values)
{
	for (int i = 0; i < list_length(values->coltypes); i++)
	{
		List *inputs = NIL;
		ListCell *row;

		foreach (row, values->values_lists)
			inputs = lappend_oid(inputs, written_type(list_nth(lfirst(row), i)));
		add(search, inputs, list_nth_oid(values->coltypes, i));
	}
}

List *
paxos_using_comparisons(Node *node)
{
	List *comparisons = NIL;
	ListCell *lc;

	if (!IsA(node, JoinExpr) || ((JoinExpr *) node)->usingClause == NIL)
		return NIL;
	foreach (lc, make_ands_implicit((Expr *) ((JoinExpr *) node)->quals))
		comparisons = lappend(comparisons, strip_implicit_coercions(lfirst(lc)));
	return comparisons;
}

static bool
search_joins(Node *node, void *context)
{
	Search *search = context;
	ListCell *lc;

	if (node == NULL)
		return false;
	foreach (lc, paxos_using_comparisons(node))
	{
		const List *operands = lfirst_node(OpExpr, lc)->args;
		const List *columns =
			rt_fetch(((JoinExpr *) node)->rtindex, search->query->rtable)->joinaliasvars;

		add(search,
			list_make2_oid(written_type(linitial(operands)), written_type(lsecond(operands))),
			exprType(list_nth(columns, foreach_current_index(lc))));
	}
	return expression_tree_walker(node, search_joins, search);
}

List *
paxos_common_types(Node *node)
{
	Search search = {(Query *) node, NIL};
	ListCell *lc;

	if (!IsA(node, Query))
		return NIL;
	if (search.query->setOperations != NULL)
		(void) search_set_operation(&search, search.query->setOperations);
	(void) search_joins((Node *) search.query->jointree, &search);

	/* The VALUES of an INSERT have the types of the target columns. */
	foreach (lc, search.query->commandType == CMD_SELECT ? search.query->rtable : NIL)
	{
		if (lfirst_node(RangeTblEntry, lc)->rtekind == RTE_VALUES)
			search_values(&search, lfirst(lc));
	}
	return search.found;
}

bool
paxos_common_type_holds(const PaxosCommonType *common)
{
	List *values = NIL;
	ListCell *lc;

	foreach (lc, common->inputs)
		values = lappend(values, makeNullConst(lfirst_oid(lc), -1, InvalidOid));
	return select_common_type(NULL, values, NULL, NULL) == common->result &&
		   verify_common_type(common->result, values);
}
