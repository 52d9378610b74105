/*
 * explicit_operators.c
 *	  Spelling out comparisons whose text cannot name their operator.
 *
 * IS DISTINCT FROM, NULLIF and a simple CASE take "=" from the search path, and replicated DDL is parsed with only
 * pg_catalog in it.  A comparison of citext values would become one of text.  So after each statement of a trial, the
 * trees that it has stored get an equivalent CASE instead, whose text has the operator's schema.
 *
 * That evaluates an operand several times.  A construct is left alone if this could be noticed, and the definition is then
 * rejected.  ddl/deparse/printable.c does that, and has further rewrites.
 *
 * State: the objects that trials have created or altered since the last statement ended.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "base/utility.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/explicit_operators.h"
#include "ddl/deparse/printable.h"
#include "tables/object.h"
#include "tables/stored_tree.h"
#include "values/exact_text.h"
#include "values/value_text.h"

/* Nested constructs multiply their operands. */
#define MAX_COPIED_BYTES ((Size) 1024 * 1024)

static List *noted = NIL; /* of ObjectAddress *, in TopMemoryContext */

static bool
needs_schema(Oid opno)
{
	return paxos_object_schema(&(ObjectAddress){OperatorRelationId, opno, 0}) !=
		   PG_CATALOG_NAMESPACE;
}

/* contain_volatile_functions() sees neither.  A view can also become volatile later. */
static bool
reads_view_or_sample(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
		return ((RangeTblEntry *) node)->relkind == RELKIND_VIEW ||
			   ((RangeTblEntry *) node)->tablesample != NULL;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, reads_view_or_sample, context,
								 QTW_EXAMINE_RTES_BEFORE);
	return expression_tree_walker(node, reads_view_or_sample, context);
}

static bool
can_repeat(Node *operands, int times)
{
	return !contain_volatile_functions(operands) && !reads_view_or_sample(operands, NULL) &&
		   !expression_returns_set(operands) &&
		   strlen(nodeToString(operands)) * times <= MAX_COPIED_BYTES;
}

static Node *
make_case(Expr *condition, Expr *then, Expr *otherwise)
{
	CaseExpr *result = makeNode(CaseExpr);
	CaseWhen *when = makeNode(CaseWhen);

	when->expr = condition;
	when->result = then;
	result->casetype = exprType((Node *) otherwise);
	result->casecollid = exprCollation((Node *) otherwise);
	result->args = list_make1(when);
	result->defresult = otherwise;
	return (Node *) result;
}

static Expr *
either_is(NullTestType type, const List *operands)
{
	List *tests = NIL;
	ListCell *lc;

	foreach (lc, operands)
	{
		NullTest *test = makeNode(NullTest);

		test->arg = lfirst(lc);
		test->nulltesttype = type;
		tests = lappend(tests, test);
	}
	return make_orclause(tests);
}

/* DistinctExpr and NullIfExpr have the fields of an OpExpr. */
static Expr *
comparison_of(const OpExpr *op)
{
	return make_opclause(op->opno, BOOLOID, false, linitial(op->args), lsecond(op->args),
						 InvalidOid, op->inputcollid);
}

static Node *
spell_distinct(DistinctExpr *op)
{
	if (!needs_schema(op->opno) || !can_repeat((Node *) op->args, 3))
		return (Node *) op;
	return make_case(either_is(IS_NULL, op->args), either_is(IS_NOT_NULL, op->args),
					 make_notclause(comparison_of(op)));
}

/* A null of a domain would be checked against its constraints. */
static Node *
spell_nullif(NullIfExpr *op)
{
	Node *value = linitial(op->args);

	if (!needs_schema(op->opno) || !op_strict(op->opno) || !can_repeat(value, 2) ||
		expression_returns_set(lsecond(op->args)) ||
		getBaseType(op->opresulttype) != op->opresulttype)
		return (Node *) op;
	return make_case(comparison_of(op),
					 (Expr *) makeNullConst(op->opresulttype, exprTypmod(value), op->opcollid),
					 (Expr *) value);
}

/* 'pair' has the old node and the new one. */
static Node *
replace(Node *node, List *pair)
{
	return node == linitial(pair) ? lsecond(pair) : expression_tree_mutator(node, replace, pair);
}

static Node *
spell_case(CaseExpr *expr)
{
	bool needed = false;
	ListCell *lc;

	foreach (lc, expr->args)
	{
		OpExpr *op = (OpExpr *) lfirst_node(CaseWhen, lc)->expr;

		if (!IsA(op, OpExpr) || !IsA(strip_implicit_coercions(linitial(op->args)), CaseTestExpr))
			return (Node *) expr;
		needed |= needs_schema(op->opno);
	}
	if (!needed || !can_repeat((Node *) expr->arg, list_length(expr->args)))
		return (Node *) expr;
	foreach (lc, expr->args)
	{
		List *operands = ((OpExpr *) lfirst_node(CaseWhen, lc)->expr)->args;

		linitial(operands) =
			replace(linitial(operands),
					list_make2(strip_implicit_coercions(linitial(operands)), expr->arg));
	}
	expr->arg = NULL;
	return (Node *) expr;
}

/* Could it be equal to an expression that the functions above make? */
static bool
looks_spelled(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, List) || IsA(node, BoolExpr))
		return expression_tree_walker(node, looks_spelled, context);
	if (IsA(node, CaseExpr) && ((CaseExpr *) node)->arg == NULL)
		return looks_spelled((Node *) linitial_node(CaseWhen, ((CaseExpr *) node)->args)->expr,
							 context);
	if (IsA(node, OpExpr))
		return needs_schema(((OpExpr *) node)->opno) &&
			   strcmp(get_opname(((OpExpr *) node)->opno), "=") == 0;
	return IsA(node, NullTest);
}

/*
 * A subexpression that equals a grouping expression is null in the grouping sets that lack it.  Since PostgreSQL 18,
 * grouping expressions are in the range table.
 */
static bool
groups_by_comparison(Query *query)
{
	return query->groupingSets != NIL &&
		   (looks_spelled((Node *) get_sortgrouplist_exprs(query->groupClause, query->targetList),
						  NULL) ||
			range_table_walker(query->rtable, looks_spelled, NULL, QTW_IGNORE_JOINALIASES));
}

/* A constant is printed by its type's output function.  If that omits something, it becomes a cast of a string. */
static Node *
spell_constant(Const *c)
{
	char *text;
	Expr *string;
	CoerceViaIO *cast;

	if (c->constisnull || !paxos_needs_exact_text(c->consttype))
		return (Node *) c;
	text = paxos_exact_text(c->consttype, c->constvalue);
	if (strcmp(text, paxos_exact_text(
						 c->consttype,
						 paxos_fixed_input(c->consttype, c->consttypmod,
										   paxos_fixed_text(c->consttype, c->constvalue)))) == 0)
		return (Node *) c;
	string = (Expr *) makeConst(TEXTOID, -1, DEFAULT_COLLATION_OID, -1, CStringGetTextDatum(text),
								false, false);
	if (c->consttype == XMLOID)
		return (Node *) makeFuncExpr(F_XML, XMLOID, list_make1(string), InvalidOid,
									 DEFAULT_COLLATION_OID, COERCE_EXPLICIT_CAST);
	cast = makeNode(CoerceViaIO);
	cast->arg = string;
	cast->resulttype = c->consttype;
	cast->coerceformat = COERCE_EXPLICIT_CAST;
	cast->location = -1;
	return (Node *) cast;
}

/* 'query' is the one that the node belongs to, or NULL. */
static Node *
spell_out(Node *node, void *query)
{
	if (node == NULL)
		return NULL;
	if (IsA(node, Query))
		return (Node *) query_tree_mutator((Query *) node, spell_out, node, 0);
	node = expression_tree_mutator(node, spell_out, query);
	if (IsA(node, Const))
		return spell_constant((Const *) node);
	if (query != NULL && groups_by_comparison(query))
		return node;
	if (IsA(node, DistinctExpr))
		return spell_distinct((DistinctExpr *) node);
	if (IsA(node, NullIfExpr))
		return spell_nullif((NullIfExpr *) node);
	if (IsA(node, CaseExpr) && ((CaseExpr *) node)->arg != NULL)
		return spell_case((CaseExpr *) node);
	return node;
}

/* PostgreSQL compares these with those of a parent, and with expressions in queries.  So a length check in one is rejected. */
static bool
is_compared(const ObjectAddress *part)
{
	return part->classId == RelationRelationId || part->classId == ConstraintRelationId ||
		   part->classId == AttrDefaultRelationId || part->classId == StatisticExtRelationId;
}

/* A step of a transaction must store what the learners will. */
static Node *
make_explicit(Node *tree, const ObjectAddress *part)
{
	tree = spell_out(tree, NULL);
	if (paxos_binding_in_step)
		return tree;
	paxos_make_printable(tree);
	if (!is_compared(part))
		paxos_keep_length_checks(tree);
	return tree;
}

void
paxos_explicit_operators_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
								void *arg)
{
	MemoryContext caller;
	ObjectAddress *object;

	if (!paxos_trying || paxos_applying || creating_extension ||
		(access != OAT_POST_CREATE && access != OAT_POST_ALTER) || !paxos_class_has_trees(class_id))
		return;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	object = palloc(sizeof(ObjectAddress));
	ObjectAddressSubSet(*object, class_id, object_id, sub_id);
	noted = lappend(noted, object);
	MemoryContextSwitchTo(caller);
}

/* What a failed statement has noted is skipped, because this transaction has not written its rows. */
static void
after_statement(void)
{
	if (noted != NIL)
		CommandCounterIncrement();
	while (noted != NIL)
	{
		ObjectAddress part = *(ObjectAddress *) llast(noted);

		pfree(llast(noted));
		noted = list_delete_last(noted);
		if (part.classId == AttrDefaultRelationId)
			part.objectId = GetAttrDefaultOid(part.objectId, (AttrNumber) part.objectSubId);
		part.objectSubId = 0;
		paxos_mutate_new_trees(&part, make_explicit);
	}
}

void
paxos_explicit_operators_install(void)
{
	paxos_utility_tried = after_statement;
}
