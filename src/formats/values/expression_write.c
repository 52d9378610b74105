/*
 * expression_write.c
 *	  An expression of a statement as bytes that every node can evaluate, or the reason why it cannot
 *	  travel.
 *
 * What is written here is read by expression_read.c; both know the same tags.  A constant travels as
 * text in a fixed form, for binary forms differ between versions.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/regproc.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/built_in.h"
#include "base/builtin_call.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "values/expression_rules.h"
#include "values/expression_write.h"
#include "values/nesting.h"
#include "values/normal_value.h"
#include "values/portable.h"
#include "values/position.h"
#include "values/value_check.h"
#include "values/value_text.h"

/* ------------------------------------------------------------------
 * What may be evaluated where the statement was issued
 * ------------------------------------------------------------------
 */

/*
 * A column, the value that the WHENs of a CASE around it compare with, or the position of the
 * command.
 */
static bool
needs_row(Node *node, bool *in_when)
{
	bool yes = true;
	ListCell *lc;

	if (node == NULL)
		return false;
	switch (nodeTag(node))
	{
		case T_Var:
			return true;
		case T_CaseTestExpr:
			return !*in_when;
		case T_FuncExpr:
			return paxos_is_position(((FuncExpr *) node)->funcid) ||
				   expression_tree_walker(node, needs_row, in_when);
		case T_CaseExpr:
		{
			CaseExpr *expr = (CaseExpr *) node;
			bool *inside = expr->arg != NULL ? &yes : in_when;

			foreach (lc, expr->args)
			{
				CaseWhen *when = lfirst_node(CaseWhen, lc);

				if (needs_row((Node *) when->expr, inside) ||
					needs_row((Node *) when->result, in_when))
					return true;
			}
			return needs_row((Node *) expr->arg, in_when) ||
				   needs_row((Node *) expr->defresult, in_when);
		}
		case T_ArrayCoerceExpr:
			return needs_row((Node *) ((ArrayCoerceExpr *) node)->elemexpr, &yes) ||
				   needs_row((Node *) ((ArrayCoerceExpr *) node)->arg, in_when);
		default:
			return expression_tree_walker(node, needs_row, in_when);
	}
}

/* Volatile, but nobody minds if it was called for nothing. */
static bool
idle_call(Oid function)
{
	switch (paxos_builtin_of(function))
	{
		case PAXOS_F_RANDOM:
		case F_GEN_RANDOM_UUID:
		case F_CLOCK_TIMESTAMP:
		case F_TIMEOFDAY:
		case F_NEXTVAL:
		case F_CURRVAL:
		case F_LASTVAL:
			return true;
		default:
			return false;
	}
}

typedef struct Objection
{
	bool once; /* it will be called, and once */
	const char *why;
} Objection;

static bool
object_to_function(Oid function, void *context)
{
	Objection *objection = context;

	if (func_volatile(function) != PROVOLATILE_VOLATILE)
		return false;
	if (objection->once)
	{
		/* One in SQL or a procedural language may write. */
		Oid language = paxos_function_language(function);

		if (language == INTERNALlanguageId || language == ClanguageId)
			return false;
	}
	else if (idle_call(function))
		return false;
	objection->why = psprintf("Function %s is volatile.", format_procedure(function));
	return true;
}

static bool
find_objection(Node *node, Objection *objection)
{
	return node != NULL && (check_functions_in_node(node, object_to_function, objection) ||
							expression_tree_walker(node, find_objection, objection));
}

bool
paxos_expr_evaluable(Node *expr, const char **why)
{
	Objection objection = {true, NULL};
	bool bad = find_objection(expr, &objection);

	if (bad)
		*why = objection.why;
	return !bad;
}

/* A function that is parallel safe promises to change neither the database nor the session. */
static bool
function_has_effect(Oid function, void *context)
{
	return func_volatile(function) == PROVOLATILE_VOLATILE && !idle_call(function) &&
		   func_parallel(function) != PROPARALLEL_SAFE;
}

static bool
find_effect(Node *node, void *context)
{
	if (node == NULL)
		return false;

	/* paxos_position() is not evaluated here. */
	if (IsA(node, FuncExpr) && ((FuncExpr *) node)->args == NIL && paxos_has_position(node))
		return false;
	return check_functions_in_node(node, function_has_effect, NULL) ||
		   expression_tree_walker(node, find_effect, NULL);
}

bool
paxos_expr_has_effect(Node *expr)
{
	return find_effect(expr, NULL);
}

/* now(), random(), now()::date: cannot fail, and has no effect. */
static bool
harmless_function(Oid function)
{
	Oid *types;
	int n;

	if (function >= FirstGenbkiObjectId)
		return false;
	if (func_volatile(function) == PROVOLATILE_VOLATILE)
		return idle_call(function) && function != F_NEXTVAL && function != F_CURRVAL &&
			   function != F_LASTVAL;
	if (func_volatile(function) != PROVOLATILE_STABLE)
		return false;
	(void) get_func_signature(function, &types, &n);
	for (int i = 0; i < n; i++)
	{
		if (types[i] != TIMESTAMPTZOID && types[i] != TIMESTAMPOID && types[i] != DATEOID)
			return false;
	}
	return true;
}

/* May it be evaluated although nobody might want it? */
static bool
not_harmless(Node *node, void *context)
{
	if (node == NULL)
		return false;
	switch (nodeTag(node))
	{
		case T_Const:
		case T_Param:
		case T_SQLValueFunction:
			return false;
		case T_List:
		case T_RelabelType:
			break;
		case T_FuncExpr:
			if (!harmless_function(((FuncExpr *) node)->funcid))
				return true;
			break;
		default:
			return true;
	}
	return expression_tree_walker(node, not_harmless, context);
}

/* ------------------------------------------------------------------
 * Writing
 * ------------------------------------------------------------------
 */

typedef struct Writer
{
	StringInfo out; /* NULL: only look whether it can be written.  Otherwise somebody has looked,
	 * and the catalogs are not asked again */
	PaxosExprFold fold;
	void *fold_arg;
	int depth;
	bool optional;   /* in what CASE or COALESCE may leave out */
	int tests;       /* in so many WHENs of CASE arg */
	const char *why; /* it cannot be written */
	List **at_slot;
} Writer;

static bool put_expr(Writer *w, Node *node);

/* Always false. */
static bool
cannot(Writer *w, const char *why)
{
	if (w->why == NULL)
		w->why = why;
	return false;
}

static bool
cannot_function(Writer *w, Oid function)
{
	const char *name = OidIsValid(function) ? format_procedure(function) : "of an operator";

	if (OidIsValid(function) && function < FirstGenbkiObjectId &&
		func_volatile(function) == PROVOLATILE_STABLE)
		return cannot(
			w,
			psprintf(
				"Function %s, over a column, depends on settings or other data: it is not immutable.",
				name));
	if (OidIsValid(function) && function < FirstGenbkiObjectId &&
		func_volatile(function) == PROVOLATILE_VOLATILE)
		return cannot(w, psprintf("Function %s, over a column, is volatile.", name));
	if (OidIsValid(function) && function < FirstGenbkiObjectId)
		return cannot(w,
					  psprintf("Function %s, over a column, has no bound on its run time.", name));
	return cannot(w, psprintf("Function %s, over a column, is not built in.", name));
}

/* Does it give the same on every node? */
static bool
check_call_travels(Writer *w, Oid function, Oid collation, List *args)
{
	const char *why = paxos_portable_call(function, collation, args, PAXOS_ANY_SERVERS);

	if (why == NULL && OidIsValid(function) && paxos_portable_function_takes_long(function, NULL))
		return cannot_function(w, function);
	if (why == NULL && !paxos_portable_is_known(function))
		why = psprintf("Function %s does not exist in PostgreSQL 15, which a member may run.",
					   format_procedure(function));
	return why == NULL || cannot(w, why);
}

/* Nor does a type's text differ: that of a tsvector is taken apart by libraries. */
static bool
check_text_travels(Writer *w, const CoerceViaIO *v)
{
	Oid out, in, param;
	bool varlena;

	getTypeOutputInfo(exprType((Node *) v->arg), &out, &varlena);
	getTypeInputInfo(v->resulttype, &in, &param);
	return check_call_travels(w, out, InvalidOid, NIL) &&
		   check_call_travels(w, in, InvalidOid, NIL);
}

static bool
cannot_type(Writer *w, Oid type)
{
	return cannot(
		w, psprintf("Values of type %s do not mean the same on every node.", format_type_be(type)));
}

static bool
check_collation(Writer *w, Oid collation)
{
	return paxos_expr_portable_collation(collation) ||
		   cannot(w, psprintf("Collation \"%s\" need not be the same on every node.",
							  get_collation_name(collation)));
}

static void
put_number(Writer *w, int64 number)
{
	char digits[MAXINT8LEN + 2];
	int len;

	if (w->out == NULL)
		return;
	len = pg_lltoa(number, digits);
	digits[len++] = ' ';
	appendBinaryStringInfo(w->out, digits, len);
}

static void
put_tag(Writer *w, char tag)
{
	if (w->out != NULL)
		appendStringInfoChar(w->out, tag);
}

static bool
put_list(Writer *w, List *list)
{
	ListCell *lc;

	foreach (lc, list)
	{
		if (!put_expr(w, lfirst(lc)))
			return false;
	}
	return true;
}

/* The reader wants the declared types.  An argument of type "any" has another, and so can that of a cast's function. */
static bool
takes_other_type(Oid function, List *args)
{
	Oid *types;
	int n;

	(void) get_func_signature(function, &types, &n);
	for (int i = 0; i < n; i++)
	{
		if (!IsPolymorphicType(types[i]) && types[i] != exprType(list_nth(args, i)))
			return true;
	}
	return false;
}

static bool
put_call(Writer *w, char tag, Oid function, Oid collation, List *args)
{
	FormData_pg_proc proc;

	if (w->out == NULL)
	{
		if (!paxos_expr_readable_function(function, &proc) || list_length(args) != proc.pronargs ||
			takes_other_type(function, args) ||
			paxos_built_in_is_redefined(ProcedureRelationId, function))
			return cannot_function(w, function);
		if (!check_collation(w, collation) || !check_call_travels(w, function, collation, args))
			return false;
	}
	put_tag(w, tag);
	put_number(w, function);
	put_number(w, collation);
	if (tag == 'f')
		put_number(w, list_length(args));
	return put_list(w, args);
}

/* A part that names no column: its value, now. */
static bool
put_constant(Writer *w, Node *node)
{
	Oid type = exprType(node);
	Oid collation = exprCollation(node);
	Datum value;
	bool isnull;
	char *text;

	if (!check_collation(w, collation))
		return false;
	if (w->out == NULL)
	{
		Objection objection = {false, NULL};

		return !find_objection(node, &objection) || cannot(w, objection.why);
	}
	value = w->fold((Expr *) node, w->fold_arg, &isnull);
	put_tag(w, isnull ? 'n' : 'k');
	put_number(w, type);
	put_number(w, exprTypmod(node));
	put_number(w, collation);
	if (isnull)
		return true;
	text = paxos_fixed_text(type, value);
	(void) paxos_value_check_sent(type, -1, value, text);
	put_number(w, strlen(text));
	appendStringInfoString(w->out, text);
	return true;
}

static bool
put_case(Writer *w, CaseExpr *expr)
{
	bool with_arg = expr->arg != NULL;
	bool optional = w->optional;
	ListCell *lc;

	if (!check_collation(w, expr->casecollid))
		return false;
	put_tag(w, with_arg ? 'y' : 'w');
	put_number(w, expr->casetype);
	put_number(w, expr->casecollid);
	put_number(w, list_length(expr->args));
	if (with_arg && !put_expr(w, (Node *) expr->arg))
		return false;
	foreach (lc, expr->args)
	{
		CaseWhen *when = lfirst_node(CaseWhen, lc);
		bool good;

		w->tests += with_arg;
		good = put_expr(w, (Node *) when->expr);
		w->tests -= with_arg;
		w->optional = true;
		if (!good || !put_expr(w, (Node *) when->result))
			return false;
	}
	if (!put_expr(w, (Node *) expr->defresult))
		return false;
	w->optional = optional;
	return true;
}

static bool
put_coalesce(Writer *w, CoalesceExpr *expr)
{
	bool optional = w->optional;
	ListCell *lc;

	if (!check_collation(w, expr->coalescecollid))
		return false;
	put_tag(w, 'l');
	put_number(w, expr->coalescetype);
	put_number(w, expr->coalescecollid);
	put_number(w, list_length(expr->args));
	foreach (lc, expr->args)
	{
		if (!put_expr(w, lfirst(lc)))
			return false;
		w->optional = true;
	}
	w->optional = optional;
	return true;
}

static bool
put_node(Writer *w, Node *node)
{
	switch (nodeTag(node))
	{
		case T_Var:
		{
			Var *var = (Var *) node;

			if ((var->varno != 1 && var->varno != PAXOS_EXPR_PROPOSED) || var->varattno <= 0 ||
				var->varlevelsup != 0)
				return cannot(w, "An expression names a system column or a whole row.");
			put_tag(w, var->varno == 1 ? 'c' : 'x');
			put_number(w, var->varattno);
			return true;
		}
		case T_FuncExpr:
		{
			FuncExpr *f = (FuncExpr *) node;

			if (paxos_is_position(f->funcid))
			{
				put_tag(w, 'p');
				return true;
			}
			return !f->funcretset && !f->funcvariadic &&
				   put_call(w, 'f', f->funcid, f->inputcollid, f->args);
		}
		case T_OpExpr:
		{
			OpExpr *op = (OpExpr *) node;

			set_opfuncid(op);
			return !op->opretset && put_call(w, 'f', op->opfuncid, op->inputcollid, op->args);
		}
		case T_DistinctExpr:
		case T_NullIfExpr:
		{
			OpExpr *op = (OpExpr *) node;

			return put_call(w, IsA(node, NullIfExpr) ? 'i' : 'd', get_opcode(op->opno),
							op->inputcollid, op->args);
		}
		case T_ScalarArrayOpExpr:
		{
			ScalarArrayOpExpr *op = (ScalarArrayOpExpr *) node;
			FormData_pg_proc proc;

			if (!paxos_expr_readable_function(get_opcode(op->opno), &proc))
				return cannot_function(w, get_opcode(op->opno));
			if (!check_collation(w, op->inputcollid) ||
				!check_call_travels(w, get_opcode(op->opno), op->inputcollid, op->args))
				return false;
			put_tag(w, 's');
			put_number(w, get_opcode(op->opno));
			put_number(w, op->inputcollid);
			put_number(w, op->useOr);
			return put_list(w, op->args);
		}
		case T_BoolExpr:
		{
			BoolExpr *b = (BoolExpr *) node;

			put_tag(w, b->boolop == AND_EXPR ? '&' : b->boolop == OR_EXPR ? '|' : '!');
			if (b->boolop != NOT_EXPR)
				put_number(w, list_length(b->args));
			return put_list(w, b->args);
		}
		case T_RelabelType:
		{
			RelabelType *r = (RelabelType *) node;

			if (!paxos_expr_same_bits(exprType((Node *) r->arg), r->resulttype))
				return cannot_type(w, r->resulttype);
			if (!check_collation(w, r->resultcollid))
				return false;
			put_tag(w, 'r');
			put_number(w, r->resulttype);
			put_number(w, r->resulttypmod);
			put_number(w, r->resultcollid);
			return put_expr(w, (Node *) r->arg);
		}
		case T_CoerceViaIO:
		{
			CoerceViaIO *v = (CoerceViaIO *) node;

			if (!paxos_expr_via_text(exprType((Node *) v->arg), v->resulttype))
				return cannot(w, psprintf("The conversion of type %s to %s depends on settings.",
										  format_type_be(exprType((Node *) v->arg)),
										  format_type_be(v->resulttype)));
			if (!check_collation(w, v->resultcollid) || !check_text_travels(w, v))
				return false;
			put_tag(w, 'v');
			put_number(w, v->resulttype);
			put_number(w, v->resultcollid);
			return put_expr(w, (Node *) v->arg);
		}
		case T_CaseExpr:
			return put_case(w, (CaseExpr *) node);
		case T_CaseTestExpr:
			if (w->tests == 0)
				return cannot(
					w, "An expression has a part that cannot be evaluated on the fast path.");
			put_tag(w, 't');
			return true;
		case T_CoalesceExpr:
			return put_coalesce(w, (CoalesceExpr *) node);
		case T_MinMaxExpr:
		{
			MinMaxExpr *m = (MinMaxExpr *) node;

			/* keyed/cost_limit.c does not count these comparisons. */
			if (w->out == NULL && get_typlen(m->minmaxtype) < 0 && m->minmaxtype != NUMERICOID)
				return cannot(w, "GREATEST or LEAST compares values that can be long.");
			if (!check_collation(w, m->minmaxcollid) || !check_collation(w, m->inputcollid) ||
				!check_call_travels(w,
									lookup_type_cache(m->minmaxtype, TYPECACHE_CMP_PROC)->cmp_proc,
									m->inputcollid, NIL))
				return false;
			put_tag(w, 'g');
			put_number(w, m->minmaxtype);
			put_number(w, m->minmaxcollid);
			put_number(w, m->inputcollid);
			put_number(w, m->op == IS_LEAST);
			put_number(w, list_length(m->args));
			return put_list(w, m->args);
		}
		case T_NullTest:
		{
			NullTest *n = (NullTest *) node;

			if (n->argisrow)
				return cannot(w, "An expression refers to a whole row.");
			put_tag(w, 'z');
			put_number(w, n->nulltesttype == IS_NOT_NULL);
			return put_expr(w, (Node *) n->arg);
		}
		case T_BooleanTest:
		{
			BooleanTest *b = (BooleanTest *) node;

			put_tag(w, 'b');
			put_number(w, b->booltesttype);
			return put_expr(w, (Node *) b->arg);
		}
		default:
			return cannot(w, "An expression has a part that cannot be evaluated on the fast path.");
	}
}

/* The operands of a node that can have any number of them. */
static List *
operands_of(Node *node)
{
	switch (nodeTag(node))
	{
		case T_BoolExpr:
			return ((BoolExpr *) node)->args;
		case T_CaseExpr:
			return ((CaseExpr *) node)->args;
		case T_CoalesceExpr:
			return ((CoalesceExpr *) node)->args;
		case T_MinMaxExpr:
			return ((MinMaxExpr *) node)->args;
		default:
			return NIL;
	}
}

static bool
put_expr(Writer *w, Node *node)
{
	bool good;

	bool in_when = false;
	bool here;

	if (node == NULL || w->depth >= PAXOS_EXPR_DEPTH)
		return cannot(w, "An expression is nested too deeply.");
	if (w->out == NULL && !paxos_expr_portable_type(exprType(node)))
		return cannot_type(w, exprType(node));
	if (w->out == NULL && (exprType(node) == JSONPATHOID || exprType(node) == JSONPATHARRAYOID))
		return cannot(
			w, "Reading a JSON path can take long, because it compiles regular expressions.");
	here = !needs_row(node, &in_when);
	if (here && !(w->optional && not_harmless(node, NULL)))
		return put_constant(w, node);
	if (w->out == NULL && paxos_text_loss(exprType(node)) == PAXOS_LOSES_CONTENT)
		return cannot_type(w, exprType(node));
	if (w->out == NULL && paxos_nesting_node_parses(node))
		return cannot(w, "An expression parses text that may be nested too deeply for some node.");
	if (w->out == NULL && list_length(operands_of(node)) > PAXOS_EXPR_OPERANDS)
		return cannot(w, "An expression has too many operands.");
	if (w->at_slot != NULL)
		*w->at_slot = lappend(*w->at_slot, node);
	w->depth++;
	good = put_node(w, node);
	w->depth--;
	if (!good && here)
		w->why = "A branch that CASE or COALESCE may skip could fail, or have side effects, if it "
				 "were evaluated first.";
	return good;
}

bool
paxos_expr_expressible(Node *expr, const char **why, List **at_slot)
{
	Writer w = {.at_slot = at_slot};
	bool good = put_expr(&w, expr);

	if (!good)
		*why = w.why;
	return good;
}

char *
paxos_expr_encode(Node *expr, PaxosExprFold fold, void *arg)
{
	StringInfoData out;
	Writer w = {.out = &out, .fold = fold, .fold_arg = arg};

	initStringInfo(&out);
	if (!put_expr(&w, expr))
		elog(ERROR, "an expression cannot be written");
	return out.data;
}
