/*
 * cost_limit.c
 *	  A limit on the work of a keyed command's conditions and expressions.
 *
 * All other writes wait while a command is applied, and nothing can cancel it.  A short command can read a large row
 * thousands of times, or call a function whose time is the product of the lengths of its arguments.  A timeout would
 * differ between nodes, so the work is estimated from the sizes of the values, which do not.  An SQL statement that exceeds
 * the limit is restarted as a transaction, which its own session evaluates (keyed/scan.c).
 *
 * The size of an intermediate result cannot be known in advance, and PostgreSQL has no hook for calls of built-in functions.
 * So their addresses are replaced in the compiled expression.  Functions that can take long with small arguments are
 * not sent at all (values/expression_write.c).
 *
 * A value counts each time that it is read or computed.  Searching and numeric arithmetic count the product of the
 * lengths of their arguments.  Equality, concatenation and other common functions count the sum, and the rest its
 * square.
 *
 * Exceeding the limit is the result of a command, so the estimate is part of the log's format: it must not change for commands
 * of an existing version.
 *
 * State: the cost of the current command.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "catalog/pg_type.h"
#include "executor/execExpr.h"
#include "libpq/pqformat.h"
#include "nodes/nodeFuncs.h"
#include "utils/array.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "keyed/cost_limit.h"
#include "values/inner_types.h"
#include "values/nesting.h"
#include "values/value_parts.h"
#include "values/value_text.h"

/* In bytes that are read or written once. */
#define MAX_COST (UINT64CONST(128) * 1024 * 1024)
#define ROW_COST 512
#define PART_COST 32 /* for visiting an element or field */

static bool is_limited = false;
static uint64 cost = 0;

void
paxos_cost_begin(bool limited)
{
	is_limited = limited;
	cost = 0;
}

static void
count(uint64 bytes)
{
	cost += bytes;
	if (cost > MAX_COST)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("conditions and expressions of the command are too expensive"),
						errdetail("They may process %d MB.", (int) (MAX_COST >> 20)),
						errhint("Divide it among several commands, or use a transaction block.")));
}

/* Only the binary form shows the weight, in groups of four digits, and the scale. */
static Size
digits_of(Numeric number)
{
	bytea *sent = DatumGetByteaP(DirectFunctionCall1(numeric_send, NumericGetDatum(number)));
	StringInfoData fields = {.data = VARDATA(sent), .len = (int) (VARSIZE(sent) - VARHDRSZ)};
	int16 weight;
	Size scale;

	(void) pq_getmsgint(&fields, sizeof(int16));
	weight = (int16) pq_getmsgint(&fields, sizeof(int16));
	(void) pq_getmsgint(&fields, sizeof(int16));
	scale = pq_getmsgint(&fields, sizeof(int16));
	pfree(sent);
	return (Size) Max(weight, 0) * 4 + scale;
}

static Size
size_of_jsonb(Datum value)
{
	Jsonb *json = DatumGetJsonbP(value);
	JsonbIterator *iterator = JsonbIteratorInit(&json->root);
	Size size = VARSIZE(json);
	JsonbIteratorToken token;
	JsonbValue item;

	while ((token = JsonbIteratorNext(&iterator, &item, false)) != WJB_DONE)
	{
		if ((token == WJB_VALUE || token == WJB_ELEM) && item.type == jbvNumeric)
			size += digits_of(item.val.numeric);
	}
	if ((Pointer) json != DatumGetPointer(value))
		pfree(json);
	return size;
}

static bool
has_stored_size(Oid type)
{
	return type == TEXTOID || type == VARCHAROID || type == BPCHAROID || type == BYTEAOID ||
		   type == JSONOID || type == INT2VECTOROID || type == OIDVECTOROID;
}

static Size
size_of_scalar(Oid type, Datum value)
{
	int16 length = get_typlen(type);
	char *text;
	Size size;

	if (length > 0)
		return length;
	if (type == NUMERICOID)
		return sizeof(int32) + digits_of(DatumGetNumeric(value));
	if (type == JSONBOID)
		return size_of_jsonb(value);
	text = paxos_fixed_text(type, value);
	size = strlen(text);
	pfree(text);
	return size;
}

/* Returns whether the elements remain to be visited. */
static bool
add_size_of_array(const ArrayType *array, uint64 *size)
{
	int16 length = get_typlen(ARR_ELEMTYPE(array));

	*size += (uint64) ArrayGetNItems(ARR_NDIM(array), ARR_DIMS(array)) *
			 (length > 0 ? length : PART_COST);
	return length < 0;
}

/* A node that has loaded a snapshot has no dropped fields. */
static Size
count_fields(Oid type)
{
	TupleDesc desc = lookup_rowtype_tupdesc_noerror(type, -1, true);
	Size n = 0;

	if (desc == NULL)
		return 0;
	for (int i = 0; i < desc->natts; i++)
		n += !TupleDescAttr(desc, i)->attisdropped;
	ReleaseTupleDesc(desc);
	return n;
}

static bool
add_size_of_part(Oid type, int32 typmod, Datum value, void *context)
{
	uint64 *size = context;

	if (*size > MAX_COST)
		return false;
	if (has_stored_size(type))
		*size += toast_raw_datum_size(value);
	else if (!paxos_type_has_parts(type))
		*size += size_of_scalar(type, value);
	else if (type_is_array(type))
		return add_size_of_array(DatumGetArrayTypeP(value), size);
	else
	{
		*size += PART_COST + count_fields(type) * sizeof(Datum);
		return true;
	}
	return false;
}

/*
 * The stored size of most types is of no use.  A number can have far more digits than bytes, and only some nodes may have a null
 * bitmap or compressed fields.  The result is small enough for sums of such sizes to be multiplied.
 */
Size
paxos_cost_size_of(Oid type, Datum value)
{
	int16 length = get_typlen(type);
	uint64 size = 0;

	if (length != -1)
		return length == -2 ? strlen(DatumGetCString(value)) : 0;
	if (!is_limited)
		return toast_raw_datum_size(value);
	paxos_value_visit(type, -1, value, add_size_of_part, &size);
	return Min(size, MAX_COST + 1);
}

Size
paxos_cost_count_value(Oid type, Datum value)
{
	Size size = paxos_cost_size_of(type, value);

	if (is_limited)
		count(size);
	return size;
}

/* Does the operator = sort strings within values of this type?  jsonb itself does not count. */
static bool
equality_collates(Oid type)
{
	bool has_string = false;
	bool has_range = false;
	ListCell *lc;

	if (!paxos_type_has_parts(getBaseType(type)))
		return false;
	foreach (lc, paxos_types_within(type))
	{
		if (lfirst_oid(lc) == JSONBOID)
			return true;
		has_string |= type_is_collatable(lfirst_oid(lc));
		has_range |= type_is_range(lfirst_oid(lc));
	}
	return has_string && has_range;
}

void
paxos_cost_count_equality(Oid type, Datum a, Datum b)
{
	uint64 size = is_limited ? paxos_cost_size_of(type, a) : 0;

	if (size > 0 && equality_collates(type))
	{
		size += paxos_cost_size_of(type, b);
		size *= size;
	}
	count(size);
}

void
paxos_cost_count_rows(uint64 n)
{
	if (is_limited)
		count(n * ROW_COST);
}

typedef enum Growth
{
	LINEAR,
	PRODUCT, /* of the largest argument and the others */
	PADDING, /* the second argument is the length of the result */
	UNKNOWN_GROWTH
} Growth;

/* The functions that commonly get large arguments.  Others are taken to be quadratic, as some are. */
static Growth
growth_of(Oid function)
{
	switch (function)
	{
		case F_ARRAY_APPEND:
		case F_ARRAY_CAT:
		case F_ARRAY_EQ:
		case F_ARRAY_LENGTH:
		case F_ARRAY_NE:
		case F_ARRAY_PREPEND:
		case F_BTRIM_TEXT:
		case F_BYTEACAT:
		case F_BYTEAEQ:
		case F_BYTEANE:
		case F_CARDINALITY:
		case F_JSONB_ARRAY_ELEMENT:
		case F_JSONB_ARRAY_ELEMENT_TEXT:
		case F_JSONB_ARRAY_LENGTH:
		case F_JSONB_CONCAT:
		case F_JSONB_EQ:
		case F_JSONB_INSERT:
		case F_JSONB_NE:
		case F_JSONB_SET:
		case F_JSONB_TYPEOF:
		case F_LEFT:
		case F_LENGTH_BYTEA:
		case F_LENGTH_TEXT:
		case F_LOWER_TEXT:
		case F_MD5_BYTEA:
		case F_MD5_TEXT:
		case F_OCTET_LENGTH_BYTEA:
		case F_OCTET_LENGTH_TEXT:
		case F_RIGHT:
		case F_SHA256:
		case F_SUBSTR_TEXT_INT4:
		case F_SUBSTR_TEXT_INT4_INT4:
		case F_TEXTCAT:
		case F_TEXTEQ:
		case F_TEXTNE:
		case F_UPPER_TEXT:
		case F_VARCHAR_VARCHAR_INT4_BOOL:
			return LINEAR;
		case F_ARRAYCONTAINS:
		case F_ARRAY_REMOVE:
		case F_JSONB_CONTAINS:
		case F_JSONB_DELETE_JSONB_TEXT:
		case F_JSONB_EXISTS:
		case F_JSONB_OBJECT_FIELD:
		case F_JSONB_OBJECT_FIELD_TEXT:
		case F_NUMERIC_ADD:
		case F_NUMERIC_MUL:
		case F_NUMERIC_SUB:
		case F_STRPOS:
		case F_TEXTICLIKE:
		case F_TEXTLIKE:
		case F_TEXTNLIKE:
			return PRODUCT;
		case F_BIT_BIT_INT4_BOOL:
		case F_BIT_INT4_INT4:
		case F_BIT_INT8_INT4:
		case F_BPCHAR_BPCHAR_INT4_BOOL:
			return PADDING;
		default:
			return UNKNOWN_GROWTH;
	}
}

static bool
compares_elements(Oid function)
{
	return function == F_ARRAY_EQ || function == F_ARRAY_NE || function == F_ARRAYCONTAINS ||
		   function == F_ARRAY_REMOVE;
}

static uint64
cost_of_call(FunctionCallInfo fcinfo)
{
	uint64 largest = 0;
	uint64 others = 0;
	Oid function = fcinfo->flinfo->fn_oid;
	Growth growth = growth_of(function);

	for (int i = 0; i < PG_NARGS(); i++)
	{
		uint64 size = PG_ARGISNULL(i) ? 0
									  : paxos_cost_size_of(get_fn_expr_argtype(fcinfo->flinfo, i),
														   PG_GETARG_DATUM(i));

		others += Min(largest, size);
		largest = Max(largest, size);
	}
	if (largest + others > MAX_COST)
		return largest + others;
	if (compares_elements(function) && equality_collates(get_fn_expr_argtype(fcinfo->flinfo, 0)))
		growth = UNKNOWN_GROWTH;
	switch (growth)
	{
		case LINEAR:
			return largest + others;
		case PRODUCT:
			return largest * Max(others, 1);
		case PADDING:
			return largest + Max(PG_GETARG_INT32(1), 0);
		case UNKNOWN_GROWTH:
			break;
	}
	return (largest + others) * (largest + others);
}

/* Each call can add the depths of its arguments. */
static void
check_result(Oid type, Datum value)
{
	if (paxos_cost_count_value(type, value) > PAXOS_MAX_NESTING)
		paxos_nesting_check_value(type, value);
}

static Datum
call_original(FunctionCallInfo fcinfo)
{
	FmgrInfo original;

	fmgr_info(fcinfo->flinfo->fn_oid, &original);
	return original.fn_addr(fcinfo);
}

static Datum
counted_call(PG_FUNCTION_ARGS)
{
	Datum result;

	if (is_limited)
		count(cost_of_call(fcinfo));
	result = call_original(fcinfo);

	/* The type of another node, such as NULLIF, need not be that of its function. */
	if (is_limited && !fcinfo->isnull && IsA(fcinfo->flinfo->fn_expr, FuncExpr))
		check_result(get_fn_expr_rettype(fcinfo->flinfo), result);
	return result;
}

static Datum
counted_output(PG_FUNCTION_ARGS)
{
	const CoerceViaIO *cast = castNode(CoerceViaIO, fcinfo->flinfo->fn_expr);

	(void) paxos_cost_count_value(exprType((Node *) cast->arg), PG_GETARG_DATUM(0));
	return call_original(fcinfo);
}

/* The text is counted here, because quoting can make it much longer than the value. */
static Datum
counted_input(PG_FUNCTION_ARGS)
{
	Datum result;

	if (!PG_ARGISNULL(0))
		(void) paxos_cost_count_value(CSTRINGOID, PG_GETARG_DATUM(0));
	result = call_original(fcinfo);
	if (is_limited && !fcinfo->isnull && !PG_ARGISNULL(0))
		(void) paxos_cost_count_value(exprType(fcinfo->flinfo->fn_expr), result);
	return result;
}

static bool
has_variable_length(FmgrInfo *function)
{
	bool any = get_typlen(get_fn_expr_rettype(function)) < 0;

	for (int i = 0; i < function->fn_nargs && !any; i++)
		any = get_typlen(get_fn_expr_argtype(function, i)) < 0;
	return any;
}

/* Which copy of the address is used depends on the minor release. */
void
paxos_cost_count_calls(ExprState *state)
{
	for (ExprEvalStep *step = state->steps; step < state->steps + state->steps_len; step++)
	{
		switch (ExecEvalStepOp(state, step))
		{
			case EEOP_FUNCEXPR:
			case EEOP_FUNCEXPR_STRICT:
#if PG_VERSION_NUM >= 180000
			case EEOP_FUNCEXPR_STRICT_1:
			case EEOP_FUNCEXPR_STRICT_2:
#endif
			case EEOP_DISTINCT:
			case EEOP_NULLIF:
				if (has_variable_length(step->d.func.finfo))
					step->d.func.fn_addr = step->d.func.finfo->fn_addr = counted_call;
				break;
			case EEOP_SCALARARRAYOP:
				if (has_variable_length(step->d.scalararrayop.finfo))
					step->d.scalararrayop.fn_addr = step->d.scalararrayop.finfo->fn_addr =
						counted_call;
				break;
			case EEOP_IOCOERCE:
				step->d.iocoerce.finfo_out->fn_addr = counted_output;
				step->d.iocoerce.finfo_in->fn_addr = counted_input;
				break;
			default:
				break;
		}
	}
}
