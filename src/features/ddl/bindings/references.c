/*
 * references.c
 *	  What the names in a query refer to.
 *
 * A tree that is parsed from the text of a stored one is seldom equal() to it.  Implicit casts have become explicit,
 * aliases differ, repeated sort keys are merged, and new columns have shifted those of joins.  So each tree is reduced to
 * a string of its references, in a form that none of this changes.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"

#include "base/compat.h"
#include "ddl/bindings/references.h"

typedef struct Scope
{
	struct Scope *outer;
	Query *query; /* empty at depth 0, which has the relation of a policy or rule */
	int depth;
	List *mentioned; /* range table indexes, in the order of their first use */
} Scope;

typedef struct Writer
{
	StringInfo out;
	Scope *scope;
	bool shows_names; /* within a call whose result can contain the names of a row's fields */
	const Node
		*nameless; /* the operand of the nearest test or cast to text, whose names nobody sees */
} Writer;

static bool write_node(Node *node, void *context);

/* ---- relations and columns ---- */

/* OLD, NEW or EXCLUDED. */
static bool
is_pseudo_relation(const Query *query, int index)
{
	const RangeTblEntry *rte = rt_fetch(index, query->rtable);

	return rte->rtekind == RTE_RELATION && !rte->inFromCl && index != query->resultRelation;
}

static void
write_entry(const Writer *w, int index)
{
	Scope *scope = w->scope;
	const RangeTblEntry *rte = rt_fetch(index, scope->query->rtable);
	int number = 0;

	if (is_pseudo_relation(scope->query, index))
	{
		appendStringInfo(w->out, " %d:%s", scope->depth, rte->eref->aliasname);
		return;
	}
	scope->mentioned = list_append_unique_int(scope->mentioned, index);
	while (list_nth_int(scope->mentioned, number) != index)
		number++;
	appendStringInfo(w->out, " %d:%d:%u", scope->depth, number, rte->relid);
}

/* Each function keeps the number of columns that it had when it was parsed.  The ordinality follows the last. */
static void
write_function_column(StringInfo out, const RangeTblEntry *rte, int column)
{
	int function = 0;

	if (column == InvalidAttrNumber && (rte->funcordinality || list_length(rte->functions) > 1))
		appendStringInfo(out, "*%d", list_length(rte->eref->colnames));
	for (; function < list_length(rte->functions); function++)
	{
		int width = list_nth_node(RangeTblFunction, rte->functions, function)->funccolcount;

		if (column <= width)
			break;
		column -= width;
	}
	appendStringInfo(out, ".%d.%d", function, column);
}

static bool
has_duplicates(const List *names)
{
	List *seen = NIL;
	ListCell *lc;

	foreach (lc, names)
	{
		if (*strVal(lfirst(lc)) != '\0' && list_member(seen, lfirst(lc)))
			return true;
		seen = lappend(seen, lfirst(lc));
	}
	return false;
}

/* A column of a join or grouping stands for the columns from which it is computed. */
static void
write_var(Writer w, const Var *var)
{
	RangeTblEntry *rte;
	List *sources;

	for (Index i = 0; i < var->varlevelsup && w.scope->outer != NULL; i++)
		w.scope = w.scope->outer;
	if (w.scope->outer == NULL)
	{
		appendStringInfo(w.out, " row%d.%d", var->varno, var->varattno);
		return;
	}
	rte = rt_fetch(var->varno, w.scope->query->rtable);

	/* The text gives a number to a name that is not unique, and any function can see the names of a whole row. */
	if (var->varattno == InvalidAttrNumber && (Node *) var != w.nameless &&
		has_duplicates(rte->eref->colnames))
		appendStringInfoString(w.out, " duplicates");
	sources = rte->rtekind == RTE_JOIN ? rte->joinaliasvars : PaxosGroupExpressions(rte);
	if (sources != NIL)
	{
		(void) write_node(var->varattno > 0 ? list_nth(sources, var->varattno - 1) : sources, &w);
		return;
	}
	if (rte->rtekind == RTE_RELATION && var->varattno > 0 &&
		get_rte_attribute_is_dropped(rte, var->varattno))
		return; /* within the whole row of a join */
	write_entry(&w, var->varno);
	if (rte->rtekind == RTE_FUNCTION)
		write_function_column(w.out, rte, var->varattno);
	else
		appendStringInfo(w.out, ".%d%s", var->varattno, PaxosVarIsOfRow(var) ? "" : "'");

	if (w.shows_names && var->varattno == InvalidAttrNumber &&
		(rte->rtekind == RTE_SUBQUERY || rte->rtekind == RTE_CTE))
		appendStringInfoString(w.out, nodeToString(rte->eref->colnames));
}

/* The only item in FROM, if the query does nothing but select its columns in their order; otherwise NULL. */
static RangeTblEntry *
wrapped_entry(const Query *query)
{
	const List *from = query->jointree->fromlist;
	ListCell *lc;

	if (list_length(from) != 1 || !IsA(linitial(from), RangeTblRef) ||
		query->jointree->quals != NULL || query->cteList != NIL || query->groupClause != NIL ||
		query->havingQual != NULL || query->distinctClause != NIL || query->sortClause != NIL ||
		query->limitCount != NULL || query->limitOffset != NULL)
		return NULL;
	foreach (lc, query->targetList)
	{
		const TargetEntry *target = lfirst(lc);
		const Var *var = (Var *) target->expr;

		if (!IsA(var, Var) || var->varlevelsup != 0 || var->varattno != target->resno)
			return NULL;
	}
	return rt_fetch(linitial_node(RangeTblRef, from)->rtindex, query->rtable);
}

/* To name the columns of VALUES, the text wraps it in a subquery.  Returns false if the entry is something else. */
static bool
write_values(Writer w, const RangeTblEntry *rte)
{
	Scope scope = {w.scope, rte->subquery, w.scope->depth};
	const RangeTblEntry *inner = rte->rtekind == RTE_SUBQUERY ? wrapped_entry(rte->subquery) : NULL;

	check_stack_depth();
	if (rte->rtekind != RTE_VALUES)
		return inner != NULL && write_values((Writer){w.out, &scope}, inner);
	(void) write_node((Node *) rte->values_lists, &w);
	return true;
}

static void
write_from_item(Writer *w, int index)
{
	RangeTblEntry *rte = rt_fetch(index, w->scope->query->rtable);

	if (is_pseudo_relation(w->scope->query, index))
		return;
	write_entry(w, index);
	if (rte->rtekind == RTE_CTE)
		appendStringInfo(w->out, "(%s)", rte->ctename);
	else if (!write_values(*w, rte))
		(void) range_table_entry_walker(rte, write_node, w, 0);
}

/* ---- sorting and grouping ---- */

/* Where 'sees_output' is set, a bare name can be taken for an output column that is computed from the same column. */
static void
write_keys(const Writer *w, const List *clauses, List *targets, bool sees_output)
{
	List *keys = NIL;
	ListCell *lc;

	foreach (lc, clauses)
	{
		Node *expr = get_sortgroupclause_expr(lfirst(lc), targets);
		Writer key = {makeStringInfo(), w->scope};

		(void) write_node(expr, &key);
		if (sees_output && IsA(PaxosFlattenGroups(w->scope->query, expr), Var))
			appendStringInfoString(key.out, " bare");
		keys = list_append_unique(keys, makeString(key.out->data));
	}
	foreach (lc, keys)
		appendStringInfo(w->out, " key(%s)", strVal(lfirst(lc)));
}

/* Windows that were spelled differently can have the same text, so each is written where it is used. */
static void
write_window(Writer *w, Index winref)
{
	const Query *query = w->scope->query;
	ListCell *lc;

	foreach (lc, query->windowClause)
	{
		const WindowClause *window = lfirst(lc);

		if (window->winref != winref)
			continue;
		write_keys(w, window->partitionClause, query->targetList, false);
		write_keys(w, window->orderClause, query->targetList, false);
		(void) write_node(window->startOffset, w);
		(void) write_node(window->endOffset, w);
	}
}

/* ---- trees ---- */

static void
write_query(const Writer *outer, Query *query)
{
	Scope scope = {outer->scope, query, outer->scope->depth + 1};
	Writer w = {outer->out, &scope, outer->shows_names};
	Query rest = *query;

	if (query->resultRelation != 0)
		write_entry(&w, query->resultRelation);
	rest.windowClause = NIL;
	(void) query_tree_walker(&rest, write_node, &w, QTW_IGNORE_RANGE_TABLE);
	write_keys(&w, query->groupClause, query->targetList, false);
	write_keys(&w, query->hasDistinctOn ? query->distinctClause : NIL, query->targetList, true);
	write_keys(&w, query->sortClause, query->targetList, true);
}

/* Junk entries are keys, except for the source of SET (a, b) = (SELECT ...). */
static void
write_target(Writer *w, const TargetEntry *target)
{
	if (!target->resjunk)
		appendStringInfo(w->out, " %d=", target->resno);
	if (!target->resjunk || (IsA(target->expr, SubLink) &&
							 ((SubLink *) target->expr)->subLinkType == MULTIEXPR_SUBLINK))
		(void) write_node((Node *) target->expr, w);
}

static bool
only_tests(const Node *node)
{
	return IsA(node, NullTest) ||
		   (IsA(node, Aggref) && ((const Aggref *) node)->aggfnoid == F_COUNT_ANY);
}

static const Node *
nameless_operand(const Node *node)
{
	if (IsA(node, NullTest))
		return (Node *) ((const NullTest *) node)->arg;
	if (IsA(node, CoerceViaIO))
		return (Node *) ((const CoerceViaIO *) node)->arg;
	return only_tests(node)
			   ? (Node *) linitial_node(TargetEntry, ((const Aggref *) node)->args)->expr
			   : NULL;
}

static bool
makes_json(const Node *node)
{
	return (IsA(node, FuncExpr) || IsA(node, Aggref) || IsA(node, WindowFunc)) &&
		   (exprType(node) == JSONOID || exprType(node) == JSONBOID);
}

static bool
write_node(Node *node, void *context)
{
	Writer *w = context;

	if (node == NULL)
		return false;
	CHECK_FOR_INTERRUPTS();
	if (w->shows_names ? only_tests(node) : makes_json(node))
		return write_node(node, &(Writer){w->out, w->scope, !w->shows_names});
	if (nameless_operand(node) != NULL)
		w->nameless = nameless_operand(node);
	switch (nodeTag(node))
	{
		case T_Query:
			write_query(w, (Query *) node);
			return false;
		case T_TargetEntry:
			write_target(w, (TargetEntry *) node);
			return false;
		case T_OnConflictExpr:
		{
			OnConflictExpr rest = *(OnConflictExpr *) node;

			rest.exclRelTlist = NIL; /* all columns that the table had */
			return expression_tree_walker((Node *) &rest, write_node, w);
		}
		case T_RangeTblRef:
			write_from_item(w, ((RangeTblRef *) node)->rtindex);
			break;
		case T_Var:
			write_var(*w, (Var *) node);
			break;
		case T_Param:
			if (((Param *) node)->paramkind == PARAM_EXTERN)
				appendStringInfo(w->out, " $%d", ((Param *) node)->paramid);
			break;
		case T_FieldSelect:
			appendStringInfo(w->out, " field%d", ((FieldSelect *) node)->fieldnum);
			break;
		case T_Aggref:
			write_keys(w, ((Aggref *) node)->aggorder, ((Aggref *) node)->args, false);
			break;
		case T_WindowFunc:
			write_window(w, ((WindowFunc *) node)->winref);
			break;
		default:
			break;
	}
	return expression_tree_walker(node, write_node, w);
}

static char *
references_of(Node *tree)
{
	Scope scope = {.query = makeNode(Query)};
	Writer w = {makeStringInfo(), &scope};

	(void) write_node(tree, &w);
	return w.out->data;
}

bool
paxos_same_references(Node *a, Node *b)
{
	return strcmp(references_of(a), references_of(b)) == 0;
}
