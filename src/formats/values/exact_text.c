/*
 * exact_text.c
 *	  Text that preserves xml and tsquery values.
 *
 * The output function of xml drops a declaration and a leading newline, and that of tsquery the parentheses of a & (b & c).
 * The input functions keep them.  So rows travel in a text that has them, and every version can read it.
 *
 * Digests of rows keep to the type's own text.  Up to version 1.4, a converted table kept such values only on its origin,
 * and those rows must still count as equal.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "tsearch/ts_utils.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/multirangetypes.h"
#include "utils/typcache.h"

#include "values/exact_text.h"
#include "values/inner_types.h"
#include "values/value_text.h"

bool
paxos_needs_exact_text(Oid type)
{
	List *types;
	bool needs;

	if (type < FirstGenbkiObjectId)
		return type == XMLOID || type == XMLARRAYOID || type == TSQUERYOID ||
			   type == TSQUERYARRAYOID;
	types = paxos_types_within(type);
	needs = list_member_oid(types, XMLOID) || list_member_oid(types, TSQUERYOID);
	list_free(types);
	return needs;
}

/* An operator of less than this priority gets parentheses.  Operators associate to the left. */
static void
put_query(StringInfo out, TSQuery query, QueryItem *item, int least)
{
	const QueryOperator *op = &item->qoperator;
	int priority;

	check_stack_depth();
	if (item->type == QI_VAL)
	{
		QTNode lexeme = {.valnode = item, .word = GETOPERAND(query) + item->qoperand.distance};

		appendStringInfoString(out, DatumGetCString(DirectFunctionCall1(
										tsqueryout, PointerGetDatum(QTN2QT(&lexeme)))));
		return;
	}
	priority = OP_PRIORITY(op->oper);
	if (priority < least)
		appendStringInfoString(out, "( ");
	if (op->oper == OP_NOT)
		appendStringInfoChar(out, '!');
	else
		put_query(out, query, item + op->left, priority);
	if (op->oper == OP_AND || op->oper == OP_OR)
		appendStringInfoString(out, op->oper == OP_AND ? " & " : " | ");
	else if (op->oper == OP_PHRASE && op->distance == 1)
		appendStringInfoString(out, " <-> ");
	else if (op->oper == OP_PHRASE)
		appendStringInfo(out, " <%d> ", op->distance);
	put_query(out, query, item + 1, op->oper == OP_NOT ? priority : priority + 1);
	if (priority < least)
		appendStringInfoString(out, " )");
}

/* A field of a composite value, or a bound of a range. */
static void
put_quoted(StringInfo out, Oid type, Datum value)
{
	appendStringInfoChar(out, '"');
	for (const char *c = paxos_exact_text(type, value); *c != '\0'; c++)
	{
		if (*c == '"' || *c == '\\')
			appendStringInfoChar(out, *c);
		appendStringInfoChar(out, *c);
	}
	appendStringInfoChar(out, '"');
}

static void
put_composite(StringInfo out, Oid type, HeapTupleHeader row)
{
	TupleDesc desc = lookup_rowtype_tupdesc_copy(type, -1);
	bool is_first = true;

	appendStringInfoChar(out, '(');
	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);
		bool isnull;
		Datum field;

		if (att->attisdropped)
			continue;
		if (!is_first)
			appendStringInfoChar(out, ',');
		is_first = false;
		field = GetAttributeByNum(row, att->attnum, &isnull);
		if (!isnull)
			put_quoted(out, att->atttypid, field);
	}
	appendStringInfoChar(out, ')');
}

static void
put_range(StringInfo out, const RangeType *range)
{
	TypeCacheEntry *type = lookup_type_cache(RangeTypeGetOid(range), TYPECACHE_RANGE_INFO);
	RangeBound lower;
	RangeBound upper;
	bool is_empty;

	range_deserialize(type, range, &lower, &upper, &is_empty);
	if (is_empty)
	{
		appendStringInfoString(out, RANGE_EMPTY_LITERAL);
		return;
	}
	appendStringInfoChar(out, lower.inclusive ? '[' : '(');
	if (!lower.infinite)
		put_quoted(out, type->rngelemtype->type_id, lower.val);
	appendStringInfoChar(out, ',');
	if (!upper.infinite)
		put_quoted(out, type->rngelemtype->type_id, upper.val);
	appendStringInfoChar(out, upper.inclusive ? ']' : ')');
}

static void
put_multirange(StringInfo out, Oid type, const MultirangeType *ranges)
{
	TypeCacheEntry *range_type = lookup_type_cache(type, TYPECACHE_MULTIRANGE_INFO)->rngtype;

	appendStringInfoChar(out, '{');
	for (int i = 0; i < (int) ranges->rangeCount; i++)
	{
		if (i > 0)
			appendStringInfoChar(out, ',');
		put_range(out, multirange_get_range(range_type, ranges, i));
	}
	appendStringInfoChar(out, '}');
}

/* That of an array of text with the same shape. */
static char *
array_text(ArrayType *array)
{
	const TypeCacheEntry *type = lookup_type_cache(ARR_ELEMTYPE(array), 0);
	Datum *elements;
	bool *nulls;
	int n;

	deconstruct_array(array, type->type_id, type->typlen, type->typbyval, type->typalign, &elements,
					  &nulls, &n);
	for (int i = 0; i < n; i++)
	{
		if (!nulls[i])
			elements[i] = CStringGetTextDatum(paxos_exact_text(type->type_id, elements[i]));
	}
	return paxos_fixed_text(
		TEXTARRAYOID,
		PointerGetDatum(construct_md_array(elements, nulls, ARR_NDIM(array), ARR_DIMS(array),
										   ARR_LBOUND(array), TEXTOID, -1, false, TYPALIGN_INT)));
}

char *
paxos_exact_text(Oid type, Datum value)
{
	StringInfoData out;

	if (!paxos_needs_exact_text(type))
		return paxos_fixed_text(type, value);
	check_stack_depth();
	type = getBaseType(type);
	if (type == XMLOID)
		return TextDatumGetCString(value);
	if (type_is_array(type))
		return array_text(DatumGetArrayTypeP(value));
	initStringInfo(&out);
	if (type == TSQUERYOID)
	{
		TSQuery query = DatumGetTSQuery(value);

		if (query->size > 0)
			put_query(&out, query, GETQUERY(query), 0);
	}
	else if (type_is_range(type))
		put_range(&out, DatumGetRangeTypeP(value));
	else if (type_is_multirange(type))
		put_multirange(&out, type, DatumGetMultirangeTypeP(value));
	else
		put_composite(&out, type, DatumGetHeapTupleHeader(value));
	return out.data;
}

static Datum
exact_out(PG_FUNCTION_ARGS)
{
	PG_RETURN_CSTRING(paxos_exact_text(*(Oid *) fcinfo->flinfo->fn_extra, PG_GETARG_DATUM(0)));
}

void
paxos_use_exact_text(FmgrInfo *output, Oid type)
{
	if (!paxos_needs_exact_text(type))
		return;
	output->fn_addr = exact_out;
	output->fn_extra = MemoryContextAlloc(output->fn_mcxt, sizeof(Oid));
	*(Oid *) output->fn_extra = type;
}

FmgrInfo *
paxos_exact_outputs(TupleDesc desc)
{
	FmgrInfo *outputs = paxos_outputs(desc);

	/* A dropped column has no type. */
	for (int i = 0; i < desc->natts; i++)
		paxos_use_exact_text(&outputs[i], TupleDescAttr(desc, i)->atttypid);
	return outputs;
}
