/*
 * nesting.c
 *	  The limit on the nesting of values.
 *
 * PostgreSQL processes json, jsonb, jsonpath, tsquery and LIKE patterns by recursion, and gives up
 * when the stack is used up.  Where that happens depends on the compiler, the processor and the
 * stack limit of the process.  One node could therefore store a value that another cannot read, or
 * complete a command at which another fails.
 *
 * This file measures nesting on the text of a value, without recursion, so every node reaches the
 * same verdict.  The limit leaves a wide margin on a stack of 2 MB.  It applies to values that are
 * stored (values/value_check.c), and to text that the constraints, generated columns and indexes
 * of a table parse (tables/parsed_text.c).  A statement that parses a column itself is executed on its
 * own node only (values/expression_write.c).
 *
 * Only JSON is measured exactly.  For the other languages the operators are counted, which is an
 * upper bound.  The measure is part of the result of commands, and cannot change without a new
 * protocol version.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/array.h"
#include "utils/fmgroids.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "values/nesting.h"
#include "values/value_parts.h"
#include "values/value_text.h"

static int
json_depth(const char *text, Size len)
{
	int depth = 0;
	int deepest = 0;
	bool in_string = false;

	for (Size i = 0; i < len; i++)
	{
		char c = text[i];

		if (c == '"')
			in_string = !in_string;
		else if (in_string)
			i += c == '\\';
		else if (c == '[' || c == '{')
		{
			depth++;
			deepest = Max(deepest, depth);
		}
		else if (c == ']' || c == '}')
			depth--;
	}
	return deepest;
}

/* That of its text, which takes much longer to make.  A scalar counts as an array. */
static int
jsonb_depth(Jsonb *json)
{
	JsonbIterator *iterator = JsonbIteratorInit(&json->root);
	JsonbIteratorToken token;
	JsonbValue item;
	int depth = 0;
	int deepest = 0;

	while ((token = JsonbIteratorNext(&iterator, &item, false)) != WJB_DONE)
	{
		depth += (token == WJB_BEGIN_ARRAY || token == WJB_BEGIN_OBJECT) -
				 (token == WJB_END_ARRAY || token == WJB_END_OBJECT);
		deepest = Max(deepest, depth);
	}
	return deepest;
}

static int
count_characters(const char *text, Size len, const char *characters)
{
	int count = 0;

	for (Size i = 0; i < len; i++)
		count += text[i] != '\0' && strchr(characters, text[i]) != NULL;
	return count;
}

/* The ASCII characters that can end a word or be an operator. */
#define SEPARATORS " \t\n\r\f\v!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"

static const struct
{
	const char *subject;
	const char *unit;
	const char *counted; /* NULL: brackets are matched */
} syntaxes[] = {
	[PAXOS_SYNTAX_JSON] = {"JSON value", "levels", NULL},
	[PAXOS_SYNTAX_JSONPATH] = {"JSON path", "operators", ".[(?!&|+-*/%"},
	[PAXOS_SYNTAX_TSQUERY] = {"text search query", "operators", "&|!<("},
	[PAXOS_SYNTAX_SEARCH_WORDS] = {"text search query", "spaces and punctuation marks", SEPARATORS},
	[PAXOS_SYNTAX_LIKE] = {"LIKE pattern", "percent signs", "%"},
};

static int
measure(PaxosSyntax syntax, Oid type, Datum value)
{
	const char *text;
	Size len;

	if (type == JSONBOID && syntax == PAXOS_SYNTAX_JSON)
		return jsonb_depth(DatumGetJsonbP(value));
	if (type == TEXTOID || type == BYTEAOID || type == JSONOID)
	{
		struct varlena *bytes = PG_DETOAST_DATUM_PACKED(value);

		text = VARDATA_ANY(bytes);
		len = VARSIZE_ANY_EXHDR(bytes);
	}
	else
	{
		text = paxos_fixed_text(type, value);
		len = strlen(text);
	}
	return syntaxes[syntax].counted == NULL ? json_depth(text, len)
											: count_characters(text, len, syntaxes[syntax].counted);
}

static void
check(PaxosSyntax syntax, Oid type, Datum value)
{
	int nesting = measure(syntax, type, value);

	if (nesting > PAXOS_MAX_NESTING)
		ereport(ERROR,
				(errcode(ERRCODE_STATEMENT_TOO_COMPLEX),
				 errmsg("%s is nested too deeply for a consensus table", syntaxes[syntax].subject),
				 errdetail("It has %d %s; the limit is %d.", nesting, syntaxes[syntax].unit,
						   PAXOS_MAX_NESTING),
				 errhint("Store it as text, and parse it in queries."), paxos_err_decided()));
}

static PaxosSyntax
syntax_of_type(Oid type)
{
	switch (type)
	{
		case JSONOID:
		case JSONBOID:
			return PAXOS_SYNTAX_JSON;
		case JSONPATHOID:
			return PAXOS_SYNTAX_JSONPATH;
		case TSQUERYOID:
			return PAXOS_SYNTAX_TSQUERY;
		default:
			return PAXOS_SYNTAX_FLAT;
	}
}

/* ---- values ---- */

static bool
check_part(Oid type, int32 typmod, Datum value, void *context)
{
	if (syntax_of_type(type) != PAXOS_SYNTAX_FLAT)
		check(syntax_of_type(type), type, value);
	return true;
}

void
paxos_nesting_check_value(Oid type, Datum value)
{
	paxos_value_visit(type, -1, value, check_part, NULL);
}

/* ---- expressions ---- */

void
paxos_nesting_check_argument(const PaxosParsedArgument *argument, Datum value)
{
	ArrayType *array;
	ArrayIterator elements;
	bool isnull;

	if (!argument->of_elements)
	{
		check(argument->syntax, exprType((Node *) argument->expr), value);
		return;
	}
	array = DatumGetArrayTypeP(value);
	elements = array_create_iterator(array, 0, NULL);
	while (array_iterate(elements, &value, &isnull))
	{
		if (!isnull)
			check(argument->syntax, ARR_ELEMTYPE(array), value);
	}
	array_free_iterator(elements);
}

/* What the function parses, which is always its last argument. */
static PaxosSyntax
syntax_of_function(Oid function)
{
	switch (function)
	{
		case F_JSON_IN:
		case F_JSONB_IN:
			return PAXOS_SYNTAX_JSON;
		case F_JSONPATH_IN:
			return PAXOS_SYNTAX_JSONPATH;
		case F_TSQUERYIN:
			return PAXOS_SYNTAX_TSQUERY;
		case F_TO_TSQUERY_REGCONFIG_TEXT:
		case F_PLAINTO_TSQUERY_REGCONFIG_TEXT:
		case F_PHRASETO_TSQUERY_REGCONFIG_TEXT:
		case F_WEBSEARCH_TO_TSQUERY_REGCONFIG_TEXT:
			return PAXOS_SYNTAX_SEARCH_WORDS;
		case F_TEXTLIKE:
		case F_TEXTNLIKE:
		case F_TEXTICLIKE:
		case F_TEXTICNLIKE:
		case F_BPCHARLIKE:
		case F_BPCHARNLIKE:
		case F_BPCHARICLIKE:
		case F_BPCHARICNLIKE:
		case F_BYTEALIKE:
		case F_BYTEANLIKE:
		case F_LIKE_TEXT_TEXT:
		case F_NOTLIKE_TEXT_TEXT:
		case F_LIKE_BYTEA_BYTEA:
		case F_NOTLIKE_BYTEA_BYTEA:
			return PAXOS_SYNTAX_LIKE;
		default:
			return PAXOS_SYNTAX_FLAT;
	}
}

static bool
find_argument(Node *node, PaxosParsedArgument *found)
{
	List *args;
	const Const *constant;

	switch (nodeTag(node))
	{
		case T_ArrayCoerceExpr:
			if (!find_argument((Node *) ((ArrayCoerceExpr *) node)->elemexpr, found))
				return false;
			found->expr = ((ArrayCoerceExpr *) node)->arg;
			found->of_elements = true;
			return true;
		case T_CoerceViaIO:
			found->syntax = syntax_of_type(((CoerceViaIO *) node)->resulttype);
			args = list_make1(((CoerceViaIO *) node)->arg);
			break;
		case T_FuncExpr:
			found->syntax = syntax_of_function(((FuncExpr *) node)->funcid);
			args = ((FuncExpr *) node)->args;
			break;
		case T_OpExpr:
			found->syntax = syntax_of_function(get_opcode(((OpExpr *) node)->opno));
			args = ((OpExpr *) node)->args;
			break;
		case T_ScalarArrayOpExpr:
			found->syntax = syntax_of_function(get_opcode(((ScalarArrayOpExpr *) node)->opno));
			args = ((ScalarArrayOpExpr *) node)->args;
			break;
		default:
			return false;
	}
	if (found->syntax == PAXOS_SYNTAX_FLAT)
		return false;
	found->expr = llast(args);
	found->of_elements = false;

	/* A cast between json and jsonb does not change the depth. */
	if (syntax_of_type(exprType((Node *) found->expr)) == found->syntax)
		return false;
	if (!IsA(found->expr, Const))
		return true;
	constant = (Const *) found->expr;
	return !constant->constisnull &&
		   measure(found->syntax, constant->consttype, constant->constvalue) > PAXOS_MAX_NESTING;
}

bool
paxos_nesting_node_parses(Node *node)
{
	PaxosParsedArgument argument;

	return find_argument(node, &argument);
}

/* Does it use a value that an enclosing CASE or array cast provides? */
static bool
uses_placeholder(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, CaseExpr) && ((CaseExpr *) node)->arg != NULL)
		return uses_placeholder((Node *) ((CaseExpr *) node)->arg, context);
	if (IsA(node, ArrayCoerceExpr))
		return uses_placeholder((Node *) ((ArrayCoerceExpr *) node)->arg, context);
	return IsA(node, CaseTestExpr) || expression_tree_walker(node, uses_placeholder, context);
}

static CaseWhen *
make_when(Expr *condition, Expr *result)
{
	CaseWhen *when = makeNode(CaseWhen);

	when->expr = condition;
	when->result = result;
	when->location = -1;
	return when;
}

/*
 * Makes the arguments null for rows that do not reach them: if one of the 'earlier' conditions
 * holds, or if 'own' is given and does not.  'tested' is the operand of a simple CASE.
 */
static List *
make_conditional(List *arguments, Expr *tested, List *earlier, Expr *own)
{
	ListCell *la;
	ListCell *lc;

	if (earlier == NIL && own == NULL)
		return arguments;
	foreach (la, arguments)
	{
		PaxosParsedArgument *argument = lfirst(la);
		CaseExpr *expr = makeNode(CaseExpr);
		Expr *null;

		expr->casetype = exprType((Node *) argument->expr);
		expr->casecollid = exprCollation((Node *) argument->expr);
		expr->arg = tested;
		expr->location = -1;
		null = (Expr *) makeNullConst(expr->casetype, -1, expr->casecollid);
		foreach (lc, earlier)
			expr->args = lappend(expr->args, make_when(lfirst(lc), null));
		if (own != NULL)
			expr->args = lappend(expr->args, make_when(own, argument->expr));
		expr->defresult = own != NULL ? null : argument->expr;
		argument->expr = (Expr *) expr;
	}
	return arguments;
}

static List *
arguments_of_case(const CaseExpr *expr)
{
	List *arguments = paxos_nesting_parsed_arguments((Node *) expr->arg);
	List *earlier = NIL;
	ListCell *lc;

	foreach (lc, expr->args)
	{
		CaseWhen *when = lfirst_node(CaseWhen, lc);
		List *of_condition = paxos_nesting_parsed_arguments((Node *) when->expr);
		List *of_result = paxos_nesting_parsed_arguments((Node *) when->result);

		arguments =
			list_concat(arguments, make_conditional(of_condition, expr->arg, earlier, NULL));
		arguments =
			list_concat(arguments, make_conditional(of_result, expr->arg, earlier, when->expr));
		earlier = lappend(earlier, when->expr);
	}
	return list_concat(arguments,
					   make_conditional(paxos_nesting_parsed_arguments((Node *) expr->defresult),
										expr->arg, earlier, NULL));
}

/*
 * The condition under which this operand of AND, OR or COALESCE is the last to be evaluated.  Without a parent, it is one of
 * the conditions of an index predicate, which also end at null.
 */
static Expr *
decides(Node *parent, Expr *operand)
{
	NullTest *test;

	if (parent == NULL)
	{
		BooleanTest *fails = makeNode(BooleanTest);

		fails->arg = operand;
		fails->booltesttype = IS_NOT_TRUE;
		fails->location = -1;
		return (Expr *) fails;
	}
	if (IsA(parent, BoolExpr))
		return is_andclause(parent) ? make_notclause(operand) : operand;
	test = makeNode(NullTest);
	test->arg = operand;
	test->nulltesttype = IS_NOT_NULL;
	test->location = -1;
	return (Expr *) test;
}

static List *
arguments_of_operands(Node *parent, List *operands)
{
	List *arguments = NIL;
	List *earlier = NIL;
	ListCell *lc;

	foreach (lc, operands)
	{
		List *of_operand = paxos_nesting_parsed_arguments(lfirst(lc));

		arguments = list_concat(arguments, make_conditional(of_operand, NULL, earlier, NULL));
		earlier = lappend(earlier, decides(parent, lfirst(lc)));
	}
	return arguments;
}

static bool
add_arguments(Node *node, void *context)
{
	List **arguments = context;

	*arguments = list_concat(*arguments, paxos_nesting_parsed_arguments(node));
	return false;
}

List *
paxos_nesting_parsed_arguments(Node *expr)
{
	List *arguments = NIL;
	PaxosParsedArgument own;

	if (expr == NULL)
		return NIL;
	check_stack_depth();
	if (IsA(expr, CaseExpr))
		return arguments_of_case((CaseExpr *) expr);
	if (IsA(expr, BoolExpr))
		return arguments_of_operands(expr, ((BoolExpr *) expr)->args);
	if (IsA(expr, CoalesceExpr))
		return arguments_of_operands(expr, ((CoalesceExpr *) expr)->args);
	(void) expression_tree_walker(expr, add_arguments, &arguments);
	if (find_argument(expr, &own) && !uses_placeholder((Node *) own.expr, NULL))
		arguments = lappend(arguments, memcpy(palloc(sizeof(own)), &own, sizeof(own)));
	return arguments;
}

/* The predicate is rearranged as RelationGetIndexPredicate() does it. */
List *
paxos_nesting_index_arguments(Node *expressions, Node *predicate)
{
	List *conditions = make_ands_implicit(canonicalize_qual(copyObjectImpl(predicate), false));
	List *failures = NIL;
	ListCell *lc;

	foreach (lc, conditions)
		failures = lappend(failures, decides(NULL, lfirst(lc)));
	return list_concat(
		arguments_of_operands(NULL, conditions),
		make_conditional(paxos_nesting_parsed_arguments(expressions), NULL, failures, NULL));
}
