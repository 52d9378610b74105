/*
 * expression_read.c
 *	  An expression that came with a command, made into PostgreSQL's tree.
 *
 * The bytes come from a peer: every number, type, function and length is checked, and anything that
 * expression_write.c would not have written is malformed.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "mb/pg_wchar.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/typcache.h"

#include "base/compat.h"
#include "values/expression_read.h"
#include "values/expression_rules.h"

/* ------------------------------------------------------------------
 * Reading
 * ------------------------------------------------------------------
 */

typedef struct Reader
{
	const char *at;
	TupleDesc desc;
	bool proposed;     /* there is a proposed row */
	uint64 position;   /* that the command has, or 0 */
	bool has_position; /* the expression has asked for it */
	int depth;
	Expr *test; /* of the CASE arg whose WHENs are being read */
} Reader;

static Expr *get_expr(Reader *r);

static void malformed(const char *why) pg_attribute_noreturn();

static void
malformed(const char *why)
{
	ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("an expression of the command is malformed: %s", why)));
}

static int64
get_number(Reader *r, int64 least, int64 most)
{
	bool negative = *r->at == '-';
	int64 number = 0;
	int digits = 0;

	if (negative)
		r->at++;
	for (; *r->at >= '0' && *r->at <= '9'; r->at++)
	{
		if (++digits > 10)
			malformed("a number is too long");
		number = number * 10 + (*r->at - '0');
	}
	if (digits == 0 || *r->at != ' ')
		malformed("a number is missing");
	r->at++;
	if (negative)
		number = -number;
	if (number < least || number > most)
		malformed("a number is out of range");
	return number;
}

static Oid
get_oid(Reader *r)
{
	return (Oid) get_number(r, 0, PG_UINT32_MAX);
}

static Oid
get_type(Reader *r)
{
	Oid type = get_oid(r);

	if (!paxos_expr_portable_type(type))
		malformed("a type is not built in");
	return type;
}

static Oid
get_collation(Reader *r)
{
	Oid collation = get_oid(r);

	if (!paxos_expr_portable_collation(collation))
		malformed("a collation is not the same everywhere");
	return collation;
}

static Oid
get_function(Reader *r, FormData_pg_proc *proc)
{
	Oid function = get_oid(r);

	if (!paxos_expr_readable_function(function, proc))
		malformed("a function is not immutable and built in");
	return function;
}

static List *
get_list(Reader *r, int n)
{
	List *list = NIL;

	for (int i = 0; i < n; i++)
		list = lappend(list, get_expr(r));
	return list;
}

static Expr *
want_type(Expr *expr, Oid type)
{
	if (exprType((Node *) expr) != type)
		malformed("a type does not fit");
	return expr;
}

static List *
want_types(List *list, Oid type)
{
	ListCell *lc;

	foreach (lc, list)
		want_type(lfirst(lc), type);
	return list;
}

/* The arguments' types must be the function's; returns that of its result. */
static Oid
check_call(Oid function, const FormData_pg_proc *proc, List *args, const Oid *actual_types)
{
	Oid *declared;
	int n_declared;
	Oid actual[FUNC_MAX_ARGS];
	Oid result = get_func_signature(function, &declared, &n_declared);
	ListCell *lc;
	bool polymorphic = IsPolymorphicType(result);
	int n = 0;

	if (n_declared != list_length(args))
		malformed("a function has another number of arguments");
	foreach (lc, args)
	{
		actual[n] = actual_types != NULL ? actual_types[n] : exprType(lfirst(lc));
		if (IsPolymorphicType(declared[n]))
			polymorphic = true;
		else if (actual[n] != declared[n])
			malformed("an argument does not fit");
		n++;
	}
	if (polymorphic)
	{
		if (!check_generic_type_consistency(actual, declared, n))
			malformed("an argument does not fit");
		result = enforce_generic_type_consistency(actual, declared, n, result, false);
	}
	if (!paxos_expr_portable_type(result))
		malformed("a result is not built in");
	return result;
}

static Expr *
get_constant(Reader *r, bool isnull)
{
	Oid type = get_type(r);
	int32 typmod = (int32) get_number(r, -1, PG_INT32_MAX);
	Oid collation = get_collation(r);
	Datum value = (Datum) 0;
	int16 len;
	bool byval;

	if (!isnull)
	{
		Size bytes = (Size) get_number(r, 0, MaxAllocSize - 1);
		Oid input, param;
		char *text;

		if (strnlen(r->at, bytes) < bytes)
			malformed("a constant is too long");
		text = pnstrdup(r->at, bytes);
		r->at += bytes;
		if (!pg_verifymbstr(text, bytes, true))
			malformed("a constant is no text");
		getTypeInputInfo(type, &input, &param);
		value = OidInputFunctionCall(input, text, param, -1);
	}
	get_typlenbyval(type, &len, &byval);
	return (Expr *) makeConst(type, typmod, collation, len, value, isnull, byval);
}

static Expr *
get_position(Reader *r)
{
	int16 len;
	bool byval;

	if (r->position == 0)
		malformed("it has an unknown part");
	r->has_position = true;
	get_typlenbyval(INT8OID, &len, &byval);
	return (Expr *) makeConst(INT8OID, -1, InvalidOid, len, Int64GetDatum((int64) r->position),
							  false, byval);
}

/* d, i: two arguments and an equality of theirs. */
static Expr *
get_equality(Reader *r, bool nullif)
{
	FormData_pg_proc proc;
	Oid function = get_function(r, &proc);
	Oid collation = get_collation(r);
	OpExpr *op = makeNode(OpExpr);

	op->args = get_list(r, 2);
	op->opfuncid = function;
	op->opresulttype = check_call(function, &proc, op->args, NULL);
	if (op->opresulttype != BOOLOID)
		malformed("an equality is not of type boolean");
	op->inputcollid = collation;
	op->location = -1;
	if (nullif)
	{
		op->opresulttype = exprType(linitial(op->args));
		op->opcollid = exprCollation(linitial(op->args));
		op->xpr.type = T_NullIfExpr;
	}
	else
		op->xpr.type = T_DistinctExpr;
	return (Expr *) op;
}

static Expr *
get_array_op(Reader *r)
{
	FormData_pg_proc proc;
	ScalarArrayOpExpr *op = makeNode(ScalarArrayOpExpr);
	Oid types[2];

	op->opfuncid = get_function(r, &proc);
	op->inputcollid = get_collation(r);
	op->useOr = get_number(r, 0, 1) != 0;
	op->args = get_list(r, 2);
	op->location = -1;
	types[0] = exprType(linitial(op->args));
	types[1] = get_element_type(exprType(lsecond(op->args)));
	if (!OidIsValid(types[1]) || check_call(op->opfuncid, &proc, op->args, types) != BOOLOID)
		malformed("an operator on an array does not fit");
	return (Expr *) op;
}

static Expr *
get_case(Reader *r, bool with_arg)
{
	CaseExpr *expr = makeNode(CaseExpr);
	Expr *outer = r->test;
	int n;

	expr->casetype = get_type(r);
	expr->casecollid = get_collation(r);
	n = (int) get_number(r, 1, PAXOS_EXPR_OPERANDS);
	if (with_arg)
		expr->arg = get_expr(r);
	for (int i = 0; i < n; i++)
	{
		CaseWhen *when = makeNode(CaseWhen);

		if (with_arg)
			r->test = expr->arg;
		when->expr = want_type(get_expr(r), BOOLOID);
		r->test = outer;
		when->result = want_type(get_expr(r), expr->casetype);
		when->location = -1;
		expr->args = lappend(expr->args, when);
	}
	expr->defresult = want_type(get_expr(r), expr->casetype);
	expr->location = -1;
	return (Expr *) expr;
}

static Expr *
get_node(Reader *r)
{
	char tag = *r->at;

	if (tag == '\0')
		malformed("it ends too early");
	r->at++;
	switch (tag)
	{
		case 'c':
		case 'x':
		{
			AttrNumber attnum = (AttrNumber) get_number(r, 1, MaxHeapAttributeNumber);
			Form_pg_attribute att;
			Var *var;
			Oid base;

			if (r->desc == NULL || attnum > r->desc->natts)
				malformed("there is no such column");
			att = TupleDescAttr(r->desc, attnum - 1);
			base = att->attisdropped ? InvalidOid : getBaseType(att->atttypid);
			if (!OidIsValid(base) || !paxos_expr_portable_type(base))
				malformed("there is no such column");
			if (tag == 'x' && !r->proposed)
				malformed("no row is proposed");
			var = makeVar(tag == 'c' ? 1 : PAXOS_EXPR_PROPOSED, attnum, att->atttypid,
						  att->atttypmod, att->attcollation, 0);
			if (base == att->atttypid)
				return (Expr *) var;
			return (Expr *) makeRelabelType((Expr *) var, base, -1, att->attcollation,
											COERCE_IMPLICIT_CAST);
		}
		case 'p':
			return get_position(r);
		case 'k':
		case 'n':
			return get_constant(r, tag == 'n');
		case 'f':
		{
			FormData_pg_proc proc;
			Oid function = get_function(r, &proc);
			Oid collation = get_collation(r);
			List *args = get_list(r, (int) get_number(r, 0, FUNC_MAX_ARGS));
			Oid result = check_call(function, &proc, args, NULL);

			return (Expr *) makeFuncExpr(function, result, args,
										 type_is_collatable(result) ? collation : InvalidOid,
										 collation, COERCE_EXPLICIT_CALL);
		}
		case 'd':
		case 'i':
			return get_equality(r, tag == 'i');
		case 's':
			return get_array_op(r);
		case '&':
		case '|':
		case '!':
		{
			int n = tag == '!' ? 1 : (int) get_number(r, 2, PAXOS_EXPR_OPERANDS);
			List *args = want_types(get_list(r, n), BOOLOID);

			return makeBoolExpr(tag == '&' ? AND_EXPR : tag == '|' ? OR_EXPR : NOT_EXPR, args, -1);
		}
		case 'r':
		{
			Oid type = get_type(r);
			int32 typmod = (int32) get_number(r, -1, PG_INT32_MAX);
			Oid collation = get_collation(r);
			Expr *arg = get_expr(r);

			if (!paxos_expr_same_bits(exprType((Node *) arg), type))
				malformed("a type does not fit");
			return (Expr *) makeRelabelType(arg, type, typmod, collation, COERCE_EXPLICIT_CAST);
		}
		case 'v':
		{
			CoerceViaIO *v = makeNode(CoerceViaIO);

			v->resulttype = get_type(r);
			v->resultcollid = get_collation(r);
			v->arg = get_expr(r);
			v->coerceformat = COERCE_EXPLICIT_CAST;
			v->location = -1;
			if (!paxos_expr_via_text(exprType((Node *) v->arg), v->resulttype))
				malformed("a type does not fit");
			return (Expr *) v;
		}
		case 'w':
		case 'y':
			return get_case(r, tag == 'y');
		case 't':
		{
			CaseTestExpr *test = makeNode(CaseTestExpr);

			if (r->test == NULL)
				malformed("there is nothing to compare with");
			test->typeId = exprType((Node *) r->test);
			test->typeMod = exprTypmod((Node *) r->test);
			test->collation = exprCollation((Node *) r->test);
			return (Expr *) test;
		}
		case 'l':
		{
			CoalesceExpr *c = makeNode(CoalesceExpr);

			c->coalescetype = get_type(r);
			c->coalescecollid = get_collation(r);
			c->args = want_types(get_list(r, (int) get_number(r, 1, PAXOS_EXPR_OPERANDS)),
								 c->coalescetype);
			c->location = -1;
			return (Expr *) c;
		}
		case 'g':
		{
			MinMaxExpr *m = makeNode(MinMaxExpr);

			m->minmaxtype = get_type(r);
			m->minmaxcollid = get_collation(r);
			m->inputcollid = get_collation(r);
			m->op = get_number(r, 0, 1) != 0 ? IS_LEAST : IS_GREATEST;
			m->args =
				want_types(get_list(r, (int) get_number(r, 1, PAXOS_EXPR_OPERANDS)), m->minmaxtype);
			m->location = -1;
			if (!OidIsValid(lookup_type_cache(m->minmaxtype, TYPECACHE_CMP_PROC)->cmp_proc))
				malformed("values cannot be ordered");
			return (Expr *) m;
		}
		case 'z':
		{
			NullTest *n = makeNode(NullTest);

			n->nulltesttype = get_number(r, 0, 1) != 0 ? IS_NOT_NULL : IS_NULL;
			n->arg = get_expr(r);
			n->location = -1;
			return (Expr *) n;
		}
		case 'b':
		{
			BooleanTest *b = makeNode(BooleanTest);

			b->booltesttype = (BoolTestType) get_number(r, IS_TRUE, IS_NOT_UNKNOWN);
			b->arg = want_type(get_expr(r), BOOLOID);
			b->location = -1;
			return (Expr *) b;
		}
		default:
			malformed("it has an unknown part");
	}
	return NULL; /* keep compiler quiet */
}

static Expr *
get_expr(Reader *r)
{
	Expr *expr;

	if (r->depth >= PAXOS_EXPR_DEPTH + 1)
		malformed("it is nested too deeply");
	r->depth++;
	expr = get_node(r);
	r->depth--;
	return expr;
}

Expr *
paxos_expr_decode(const char *text, TupleDesc desc, bool proposed, uint64 position,
				  bool *has_position)
{
	Reader r = {.at = text, .desc = desc, .proposed = proposed, .position = position};
	Expr *expr = get_expr(&r);

	if (*r.at != '\0')
		malformed("something follows it");
	*has_position = r.has_position;
	return expr;
}
