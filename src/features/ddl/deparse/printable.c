/*
 * printable.c
 *	  Expressions that PostgreSQL prints as text with another meaning.
 *
 * A new definition gets an equivalent form where there is one (ddl/bindings/explicit_operators.c).  That form must survive being printed,
 * parsed and rewritten again.  A converted definition keeps its tree, and can only be rejected.  For meanings that depend on the
 * catalogs, see ddl/bindings/reparse.c.
 *
 * No state.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/transam.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/tlist.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"

#include "base/compat.h"
#include "ddl/deparse/printable.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/stored_tree.h"

/* ---- rows ---- */

static bool
is_bare_row(const Node *node)
{
	return IsA(node, RowExpr) && ((const RowExpr *) node)->row_format != COERCE_EXPLICIT_CAST;
}

/* Does it compare a ROW() as one value?  The parser would compare its fields, and treat nulls differently. */
static bool
compares_bare_row(const Node *node)
{
	const List *args =
		IsA(node, OpExpr) || IsA(node, DistinctExpr) ? ((const OpExpr *) node)->args : NIL;
	const Node *right;

	if (list_length(args) != 2 || !is_bare_row(linitial(args)))
		return false;
	right = lsecond(args);
	return is_bare_row(right) ||
		   (IsA(node, OpExpr) && IsA(right, SubLink) &&
			((const SubLink *) right)->subLinkType == EXPR_SUBLINK) ||
		   (IsA(right, Param) && ((const Param *) right)->paramkind == PARAM_SUBLINK);
}

static Node *
as_one_value(RowExpr *row)
{
	CoalesceExpr *value;

	if (row->row_typeid != RECORDOID)
	{
		row->row_format = COERCE_EXPLICIT_CAST;
		return (Node *) row;
	}
	value = makeNode(CoalesceExpr);
	value->coalescetype = RECORDOID;
	value->args = list_make1(row);
	return (Node *) value;
}

/* ---- casts ---- */

/* The operands that are printed without their implicit casts, although the parser has a choice of types for them. */
static List *
uncast_operands(const Node *node)
{
	List *offsets = NIL;
	ListCell *lc;

	if (IsA(node, FuncExpr) && ((const FuncExpr *) node)->funcformat == COERCE_SQL_SYNTAX)
		return ((const FuncExpr *) node)->args;
	if (IsA(node, SubscriptingRef) &&
		((const SubscriptingRef *) node)->refcontainertype == JSONBOID)
		return ((const SubscriptingRef *) node)->refupperindexpr;
	foreach (lc, IsA(node, Query) ? ((const Query *) node)->windowClause : NIL)
	{
		const WindowClause *window = lfirst(lc);

		if ((window->frameOptions & FRAMEOPTION_RANGE) != 0)
			offsets = lappend(lappend(offsets, window->startOffset), window->endOffset);
	}
	return offsets;
}

/* The format of an implicit cast from a type whose owner can add another one, or NULL. */
static CoercionForm *
hidden_cast(Node *node)
{
	Node *operand = node != NULL ? paxos_cast_operand(node) : NULL;
	Oid source = operand != NULL ? getBaseType(exprType(operand)) : InvalidOid;
	CoercionForm *format;

	if (source < FirstNormalObjectId || !(IsA(node, FuncExpr) || IsA(node, CoerceViaIO)) ||
		paxos_extension_trusted(TypeRelationId, source))
		return NULL;
	format = IsA(node, FuncExpr) ? &((FuncExpr *) node)->funcformat
								 : &((CoerceViaIO *) node)->coerceformat;
	return *format == COERCE_IMPLICIT_CAST ? format : NULL;
}

/* The operands that can have a length, and whose implicit casts are printed as explicit ones. */
static List *
cast_operands(const Node *node)
{
	switch (nodeTag(node))
	{
		case T_FuncExpr:
			return paxos_cast_operand(node) == NULL ? ((const FuncExpr *) node)->args : NIL;
		case T_NamedArgExpr:
			return list_make1(((const NamedArgExpr *) node)->arg);
		case T_OpExpr:
			return ((const OpExpr *) node)->args;
		case T_ScalarArrayOpExpr:
			return ((const ScalarArrayOpExpr *) node)->args;
		case T_Aggref:
			return get_tlist_exprs(((const Aggref *) node)->args, false);
		case T_WindowFunc:
			return ((const WindowFunc *) node)->args;
		case T_RowExpr:
			return ((const RowExpr *) node)->args;
		case T_ArrayExpr:
			return ((const ArrayExpr *) node)->elements;
		default:
			return NIL;
	}
}

/* The third argument says whether the cast is explicit, and so may truncate. */
static bool
is_length_check(const Node *node)
{
	const FuncExpr *call = (const FuncExpr *) node;

	return IsA(node, FuncExpr) &&
		   (call->funcid == F_VARCHAR_VARCHAR_INT4_BOOL ||
			call->funcid == F_BPCHAR_BPCHAR_INT4_BOOL || call->funcid == F_BIT_BIT_INT4_BOOL ||
			call->funcid == F_VARBIT) &&
		   IsA(lsecond(call->args), Const) && IsA(lthird(call->args), Const) &&
		   !DatumGetBool(lthird_node(Const, call->args)->constvalue);
}

/* A string can count as too long because of multibyte characters. */
static bool
always_fits(const FuncExpr *check)
{
	const Node *value = linitial(check->args);
	int32 limit = DatumGetInt32(lsecond_node(Const, check->args)->constvalue);

	if (is_length_check(value))
		return equal(lsecond(((const FuncExpr *) value)->args), lsecond(check->args));
	if (check->funcresulttype == BITOID || check->funcresulttype == VARBITOID)
		return false;
	if (IsA(value, Const))
		return ((const Const *) value)->constisnull ||
			   toast_raw_datum_size(((const Const *) value)->constvalue) <= (Size) limit;
	return exprTypmod(value) >= 0 && exprTypmod(value) <= limit;
}

static bool
find_length_checks(Node *node, void *context)
{
	List **checks = context;
	ListCell *lc;

	if (node == NULL)
		return false;
	foreach (lc, cast_operands(node))
	{
		Node *operand = lfirst(lc);

		if (IsA(operand, CollateExpr))
			operand = (Node *) ((CollateExpr *) operand)->arg;
		if (IsA(operand, CoerceToDomain))
			operand = (Node *) ((CoerceToDomain *) operand)->arg;
		if (is_length_check(operand) && paxos_cast_operand(operand) != NULL &&
			!always_fits((FuncExpr *) operand))
			*checks = lappend(*checks, operand);
	}
	return IsA(node, Query) ? query_tree_walker((Query *) node, find_length_checks, checks, 0)
							: expression_tree_walker(node, find_length_checks, checks);
}

static List *
length_checks(Node *tree)
{
	List *checks = NIL;

	(void) find_length_checks(tree, &checks);
	return checks;
}

void
paxos_keep_length_checks(Node *tree)
{
	ListCell *lc;

	foreach (lc, length_checks(tree))
		lfirst_node(FuncExpr, lc)->funcformat = COERCE_EXPLICIT_CALL;
}

void
paxos_refuse_length_checks(const ObjectAddress *part)
{
	if (length_checks((Node *) paxos_stored_trees(part)) != NIL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("an implicit cast to a limited length in %s cannot be replicated",
							   getObjectDescription(part, false)),
						errdetail("Its text would truncate a value that is too long."),
						errhint("Give the argument the type of the parameter, or make the cast "
								"explicit and check the length with a constraint.")));
}

/* ---- literals ---- */

/* Below the fields, subscripts, domain and length of its target. */
static Expr **
assigned_value(Expr **place)
{
	for (;;)
	{
		if (IsA(*place, FieldStore))
			place = (Expr **) &linitial(((FieldStore *) *place)->newvals);
		else if (IsA(*place, SubscriptingRef) && ((SubscriptingRef *) *place)->refassgnexpr != NULL)
			place = &((SubscriptingRef *) *place)->refassgnexpr;
		else if (IsA(*place, CoerceToDomain))
			place = &((CoerceToDomain *) *place)->arg;
		else if (IsA(*place, ArrayCoerceExpr))
			place = &((ArrayCoerceExpr *) *place)->arg;
		else if (IsA(*place, FuncExpr) && paxos_cast_operand((Node *) *place) != NULL)
			place = (Expr **) &linitial(((FuncExpr *) *place)->args);
		else
			return place;
	}
}

/* The range table index of the SELECT of an INSERT, or 0. */
static int
select_of(const Query *query)
{
	const List *from = query->commandType == CMD_INSERT ? query->jointree->fromlist : NIL;
	int index = from != NIL ? linitial_node(RangeTblRef, from)->rtindex : 0;

	return index != 0 && rt_fetch(index, query->rtable)->rtekind == RTE_SUBQUERY ? index : 0;
}

static bool
has_varying_input(const Const *value)
{
	Oid input;
	Oid parameter;

	getTypeInputInfo(value->consttype, &input, &parameter);
	return !value->constisnull && func_volatile(input) != PROVOLATILE_IMMUTABLE;
}

List *
paxos_inserted_literals(const Query *query)
{
	List *literals = NIL;
	ListCell *ls;
	ListCell *li;

	if (select_of(query) == 0)
		return NIL;
	forboth (ls, rt_fetch(select_of(query), query->rtable)->subquery->targetList, li,
			 query->targetList)
	{
		PaxosLiteral literal = {lfirst(ls),
								(Const **) assigned_value(&lfirst_node(TargetEntry, li)->expr)};

		if (IsA(literal.text->expr, Const) && exprType((Node *) literal.text->expr) == UNKNOWNOID &&
			IsA(*literal.value, Const) && has_varying_input(*literal.value))
			literals =
				lappend(literals, memcpy(palloc(sizeof(literal)), &literal, sizeof(literal)));
	}
	return literals;
}

/* The result is the tree of a SELECT that casts them. */
static void
select_values(Query *insert)
{
	ListCell *lc;

	foreach (lc, paxos_inserted_literals(insert))
	{
		const PaxosLiteral *literal = lfirst(lc);

		literal->text->expr = (Expr *) *literal->value;
		*(Expr **) literal->value =
			(Expr *) makeVarFromTargetEntry(select_of(insert), literal->text);
	}
}

/* ---- arrays ---- */

/* The parser would apply the cast in the text to each element instead. */
static bool
casts_array_constructor(const Node *node)
{
	const Node *operand = paxos_cast_operand(node);

	return operand != NULL && IsA(operand, ArrayExpr) && type_is_array_domain(exprType(node)) &&
		   OidIsValid(get_cast_oid(exprType(operand), getBaseType(exprType(node)), true));
}

/* Its text has no cast, so the parser goes by the types of the elements. */
static bool
loses_array_type(const ArrayExpr *array)
{
	ListCell *lc;

	if (array->elements == NIL)
		return false;
	foreach (lc, array->array_typeid == RECORDARRAYOID ? array->elements : NIL)
	{
		if (exprType(lfirst(lc)) == RECORDOID || exprType(lfirst(lc)) == RECORDARRAYOID)
			return false;
	}
	return array->array_typeid == RECORDARRAYOID || array->array_typeid == OIDVECTOROID ||
		   array->array_typeid == INT2VECTOROID;
}

/* ---- operators ---- */

/* The operators of a comparison of two values, or of two rows. */
static List *
comparing_operators(Node *node)
{
	List *operators = NIL;
	ListCell *lc;

	node = strip_implicit_coercions(node);
	if (node == NULL)
		return NIL;
	if (IsA(node, OpExpr) || IsA(node, DistinctExpr) || IsA(node, NullIfExpr))
		return list_make1_oid(((OpExpr *) node)->opno);
	if (IsA(node, RowCompareExpr))
		return ((RowCompareExpr *) node)->opnos;
	foreach (lc, IsA(node, BoolExpr) ? ((BoolExpr *) node)->args : NIL)
		operators = list_concat(operators, comparing_operators(lfirst(lc)));
	return operators;
}

static Oid
schema_of_operator(Oid opno)
{
	return paxos_object_schema(&(ObjectAddress){OperatorRelationId, opno, 0});
}

static void
require_schema(const List *operators, Oid nsp, const char *construct, const char *hint)
{
	ListCell *lc;

	foreach (lc, operators)
	{
		if (schema_of_operator(lfirst_oid(lc)) != nsp)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("%s with operator %s cannot be part of a replicated definition",
							construct, format_operator_qualified(lfirst_oid(lc))),
					 errdetail("Its text cannot name the operator's schema, so it would mean "
							   "another operator."),
					 errhint("%s", hint)));
	}
}

/* A comparison of rows is written with the operator of its first column. */
static void
require_one_schema(const List *operators)
{
	if (operators != NIL)
		require_schema(operators, schema_of_operator(linitial_oid(operators)), "a row comparison",
					   "Compare the columns one by one.");
}

/* Some constructs take their operator from the search path, and definitions are read with only pg_catalog in that. */
static void
refuse_unnamed_operators(Node *node)
{
	ListCell *lc;

	if (IsA(node, DistinctExpr))
		require_schema(comparing_operators(node), PG_CATALOG_NAMESPACE, "IS DISTINCT FROM",
					   "Use the operator itself, and IS NULL.");
	else if (IsA(node, NullIfExpr))
		require_schema(
			comparing_operators(node), PG_CATALOG_NAMESPACE, "NULLIF",
			"Use CASE WHEN a = b THEN NULL ELSE a END, or compute the operands in a subquery.");
	else if (IsA(node, CaseExpr) && ((CaseExpr *) node)->arg != NULL)
	{
		foreach (lc, ((CaseExpr *) node)->args)
			require_schema(comparing_operators((Node *) lfirst_node(CaseWhen, lc)->expr),
						   PG_CATALOG_NAMESPACE, "a simple CASE", "Use CASE WHEN a = b.");
	}
	else if (IsA(node, JoinExpr) && ((JoinExpr *) node)->usingClause != NIL)
		require_schema(comparing_operators(((JoinExpr *) node)->quals), PG_CATALOG_NAMESPACE,
					   "JOIN ... USING", "Use JOIN ... ON.");
	else if (IsA(node, RowCompareExpr))
		require_one_schema(comparing_operators(node));
	else if (IsA(node, SubLink))
		require_one_schema(comparing_operators(((SubLink *) node)->testexpr));
}

/* ---- trees ---- */

static bool
rewrite(Node *node, void *context)
{
	ListCell *lc;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
		select_values((Query *) node);
	if (compares_bare_row(node))
		linitial(((OpExpr *) node)->args) = as_one_value(linitial(((OpExpr *) node)->args));
	foreach (lc, uncast_operands(node))
	{
		CoercionForm *format = hidden_cast(lfirst(lc));

		if (format != NULL)
			*format = COERCE_EXPLICIT_CAST;
	}
	return IsA(node, Query) ? query_tree_walker((Query *) node, rewrite, context, 0)
							: expression_tree_walker(node, rewrite, context);
}

void
paxos_make_printable(Node *tree)
{
	(void) rewrite(tree, NULL);
}

static void
refuse(const char *what, const char *meaning, const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("%s cannot be part of a replicated definition", what),
					errdetail("Its text would mean %s.", meaning), errhint("%s", hint)));
}

static bool
check(Node *node, void *context)
{
	ListCell *lc;

	if (node == NULL)
		return false;
	refuse_unnamed_operators(node);
	if (casts_array_constructor(node))
		refuse("a user-defined cast of ARRAY[] to an array type", "a cast of each element",
			   "Call the function of the cast instead.");
	if (IsA(node, ArrayExpr) && loses_array_type((ArrayExpr *) node))
		refuse(psprintf("a cast of ARRAY[] to %s", format_type_be(exprType(node))),
			   "an array of the elements' type", "Omit the cast, or cast from text.");
	if (compares_bare_row(node))
		refuse("a comparison of a ROW() as one value", "a comparison of its fields",
			   "Write COALESCE(ROW(...)) on the left side.");
	foreach (lc, uncast_operands(node))
	{
		if (hidden_cast(lfirst(lc)) != NULL)
			refuse(psprintf("this implicit cast from type %s",
							format_type_be(exprType(paxos_cast_operand(lfirst(lc))))),
				   "whichever cast that type has later", "Make the cast explicit.");
	}
	return IsA(node, Query) ? query_tree_walker((Query *) node, check, context, 0)
							: expression_tree_walker(node, check, context);
}

void
paxos_require_printable(Node *tree)
{
	(void) check(tree, NULL);
}
