/*
 * sum.c
 *	  "column +=" and "column -=" where what is added is of another type than the column: an
 *	  interval to a time, days to a date, a number to an address.
 *
 * Owns: which operator is meant, and the type of what is added.  Not its business: a type's own
 * + and - (numbers, money, intervals), which are said as such and looked up at the slot
 * (keyed/keyed_row.c).
 *
 * It becomes the expression over the row that "SET c = c + x" would be (values/expression_write.c).  So does the
 * one condition that needs an expression, that a jsonb is either kind of null.
 *
 * A timestamptz has days and months by the time zone of who counts, and the rules of a zone
 * come from files of each machine.  So a command counts them only in UTC, and with an
 * interval as the zone, for which nothing is looked up: every node stores the same bits.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "nodes/value.h"
#include "pgtime.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "command/command.h"
#include "keyed/columns.h"
#include "keyed/sum.h"
#include "values/expression_write.h"

/* Is there type <op> other, in pg_catalog, whose result can be assigned to the column? */
static Oid
find_operator(const char *name, Oid type, Oid other)
{
	Oid found = OpernameGetOprid(list_make2(makeString("pg_catalog"), makeString(pstrdup(name))),
								 type, other);
	Oid result = OidIsValid(found) ? get_op_rettype(found) : InvalidOid;

	return result == type || (type == DATEOID && result == TIMESTAMPOID) ? found : InvalidOid;
}

/* A whole number, as a JSON number or as a string. */
static bool
is_whole(const char *text)
{
	text += *text == '-' || *text == '+';
	return *text != '\0' && text[strspn(text, "0123456789")] == '\0';
}

/*
 * What is added, by what it looks like.  As in PostgreSQL, a date takes a whole number for
 * days, and a number that is no string is no interval.  A null (no text) may be anything.
 */
static Oid
choose_operator(PaxosApiColumn *c, const char *name, Oid type, const char *text, bool number,
				Oid *operand)
{
	static const Oid numbers[] = {INT4OID, INT8OID, NUMERICOID};
	bool like_number = text == NULL || number || is_whole(text);

	if (c->has_json)
		return InvalidOid;
	for (int i = 0; i < lengthof(numbers) && like_number; i++)
	{
		Oid found = find_operator(name, type, numbers[i]);

		*operand = numbers[i];
		if (OidIsValid(found))
			return found;
	}
	*operand = INTERVALOID;
	return number ? InvalidOid : find_operator(name, type, INTERVALOID);
}

static void
refuse(PaxosApiColumn *c, const char *name, Oid type, bool number)
{
	bool intervals = OidIsValid(find_operator(name, type, INTERVALOID));

	ereport(ERROR, (errcode(ERRCODE_UNDEFINED_FUNCTION),
					number && intervals
						? errmsg("type %s of column \"%s\" has no %s operator with a number",
								 format_type_be(c->type), c->name, name)
						: errmsg("type %s of column \"%s\" has no %s operator of its own",
								 format_type_be(c->type), c->name, name),
					number && intervals ? errhint("Give an interval, as \"1 hour\".") : 0));
}

static Expr *
constant(Oid type, const char *text)
{
	Oid input;
	Oid param;
	int16 len;
	bool byval;

	getTypeInputInfo(type, &input, &param);
	get_typlenbyval(type, &len, &byval);
	return (Expr *) makeConst(type, -1, InvalidOid, len,
							  OidInputFunctionCall(input, pstrdup(text), param, -1), false, byval);
}

static Expr *
call(Oid function, Expr *first, Expr *second)
{
	List *args = second != NULL ? list_make2(first, second) : list_make1(first);

	return (Expr *) makeFuncExpr(function, get_func_rettype(function), args, InvalidOid, InvalidOid,
								 COERCE_EXPLICIT_CALL);
}

/* All parts that name no column are constants. */
static Datum
value_of(Expr *part, void *arg, bool *isnull)
{
	Const *c = castNode(Const, part);

	*isnull = c->constisnull;
	return c->constvalue;
}

Oid
paxos_api_sum_operand(PaxosApiColumn *c, bool subtract, const char *text, bool number)
{
	const char *name = subtract ? "-" : "+";
	Oid operand = InvalidOid;
	Datum value;

	if (!OidIsValid(choose_operator(c, name, c->type, text, number, &operand)))
		refuse(c, name, c->type, number);
	if (text == NULL || paxos_api_try_input(operand, -1, text, &value))
		return operand;

	/* two dates have no sum, and a date is no interval that is written wrongly */
	if (operand == INTERVALOID && paxos_api_try_input(c->type, -1, text, &value))
		refuse(c, name, c->type, number);
	return exprType((Node *) constant(operand, text)); /* raises the error */
}

static bool
depends_on_zone(const Const *amount)
{
	const Interval *interval = DatumGetIntervalP(amount->constvalue);
	long offset;

	return (interval->day != 0 || interval->month != 0) &&
		   !(pg_get_timezone_offset(session_timezone, &offset) && offset == 0);
}

bool
paxos_api_put_sum(PaxosColumn *set, PaxosApiColumn *c, Oid operand)
{
	const char *name = set->op == PAXOS_SET_SUBTRACT ? "-" : "+";
	Oid type = c->type;
	bool in_utc = type == TIMESTAMPTZOID;
	Oid op = find_operator(name, type, operand);
	Expr *amount;
	Expr *expr;
	const char *why;

	if (set->isnull)
	{
		set->op = PAXOS_SET_ASSIGN;
		return true;
	}
	amount = constant(operand, set->text);
	if (in_utc && depends_on_zone((Const *) amount))
		return false;
	expr = (Expr *) makeVar(1, c->attnum, c->type, c->typmod, InvalidOid, 0);
	if (in_utc)
	{
		op = find_operator(name, TIMESTAMPOID, operand);
		expr = call(F_TIMEZONE_INTERVAL_TIMESTAMPTZ, constant(INTERVALOID, "0"), expr);
	}
	expr = call(get_opcode(op), expr, amount);
	if (in_utc)
		expr = call(F_TIMEZONE_INTERVAL_TIMESTAMP, constant(INTERVALOID, "0"), expr);
	else if (exprType((Node *) expr) != type)
		expr = call(F_DATE_TIMESTAMP, expr, NULL);

	if (!paxos_expr_expressible((Node *) expr, &why, NULL))
		return false;
	set->op = PAXOS_SET_EXPRESSION;
	set->text = paxos_expr_encode((Node *) expr, value_of, NULL);
	return true;
}

void
paxos_api_put_json_null(PaxosColumn *condition, PaxosApiColumn *c)
{
	CoalesceExpr *value = makeNode(CoalesceExpr);
	Oid compare = condition->op == PAXOS_COND_JSON_EQ ? F_JSONB_EQ : F_JSONB_NE;

	value->coalescetype = JSONBOID;
	value->args =
		list_make2(makeVar(1, c->attnum, JSONBOID, -1, InvalidOid, 0), constant(JSONBOID, "null"));
	paxos_api_put_text(
		condition, c,
		paxos_expr_encode((Node *) call(compare, (Expr *) value, constant(JSONBOID, "null")),
						  value_of, NULL));
	condition->op = PAXOS_COND_EXPRESSION;
}
