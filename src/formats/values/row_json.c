/*
 * row_json.c
 *	  Rows as JSON, the same on every node: what to_jsonb() would say of them where the time zone is
 *	  UTC and all settings are PostgreSQL's own.
 *
 * PostgreSQL's functions are not used, because a learner calls this at a slot.  They would read
 * settings of the session, and call casts to json that somebody has made for a type: on this node
 * alone perhaps, and perhaps with an error, at which every learner would stop.  Here nothing is
 * called but the output functions by which values travel (values/value_text.c).
 *
 * What is made is JSON, and not always jsonb: a column of type json may hold what that refuses.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_type.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/datum.h"
#include "utils/fmgrprotos.h"
#include "utils/json.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/typcache.h"

#include "values/row_json.h"
#include "values/value_text.h"

/* NaN and Infinity are no numbers of JSON. */
static void
put_number(StringInfo out, const char *text)
{
	if (isdigit((unsigned char) text[text[0] == '-']))
		appendStringInfoString(out, text);
	else
		escape_json(out, text);
}

/* "2026-12-23 10:00:00+00", by GMT: with a T, and minutes of the offset. */
static void
put_timestamp(StringInfo out, char *text)
{
	char *space = strchr(text, ' ');
	char *offset = strchr(text, '+');

	if (space != NULL)
		*space = 'T';
	if (offset != NULL)
		text = psprintf("%.*s:00%s", (int) (offset + 3 - text), text, offset + 3);
	escape_json(out, text);
}

static void
put_dimension(StringInfo out, ArrayType *array, int dimension, ArrayIterator elements,
			  PaxosJsonWriter put)
{
	appendStringInfoChar(out, '[');
	for (int i = 0; dimension < ARR_NDIM(array) && i < ARR_DIMS(array)[dimension]; i++)
	{
		Datum value;
		bool isnull;

		if (i > 0)
			appendStringInfoChar(out, ',');
		if (dimension + 1 < ARR_NDIM(array))
			put_dimension(out, array, dimension + 1, elements, put);
		else if (array_iterate(elements, &value, &isnull))
			put(out, ARR_ELEMTYPE(array), value, isnull);
	}
	appendStringInfoChar(out, ']');
}

void
paxos_json_array(StringInfo out, Datum value, PaxosJsonWriter put)
{
	ArrayType *array = DatumGetArrayTypeP(value);

	put_dimension(out, array, 0, array_create_iterator(array, 0, NULL), put);
}

void
paxos_json_columns(StringInfo out, TupleDesc desc, const Datum *values, const bool *nulls,
				   PaxosJsonWriter put)
{
	bool any = false;

	appendStringInfoChar(out, '{');
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (att->attisdropped)
			continue;
		if (any)
			appendStringInfoChar(out, ',');
		any = true;
		escape_json(out, NameStr(att->attname));
		appendStringInfoChar(out, ':');
		put(out, att->atttypid, values[i], nulls[i]);
	}
	appendStringInfoChar(out, '}');
}

void
paxos_json_composite(StringInfo out, Datum value, PaxosJsonWriter put)
{
	HeapTupleHeader header = DatumGetHeapTupleHeader(value);
	TupleDesc desc =
		lookup_rowtype_tupdesc(HeapTupleHeaderGetTypeId(header), HeapTupleHeaderGetTypMod(header));
	HeapTupleData tuple = {.t_len = HeapTupleHeaderGetDatumLength(header), .t_data = header};
	Datum *values = palloc_array(Datum, Max(desc->natts, 1));
	bool *nulls = palloc_array(bool, Max(desc->natts, 1));

	heap_deform_tuple(&tuple, desc, values, nulls);
	paxos_json_columns(out, desc, values, nulls, put);
	ReleaseTupleDesc(desc);
}

static void
put_value(StringInfo out, Oid type, Datum value, bool isnull)
{
	if (isnull)
	{
		appendStringInfoString(out, "null");
		return;
	}
	check_stack_depth();
	type = getBaseType(type);
	switch (type)
	{
		case BOOLOID:
			appendStringInfoString(out, DatumGetBool(value) ? "true" : "false");
			break;
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
		case NUMERICOID:
			put_number(out, paxos_fixed_text(type, value));
			break;
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			put_timestamp(out, paxos_fixed_text(type, value));
			break;
		case JSONOID:
		case JSONBOID:
			appendStringInfoString(out, paxos_fixed_text(type, value));
			break;
		default:
			if (OidIsValid(get_element_type(type)))
				paxos_json_array(out, value, put_value);
			else if (type_is_rowtype(type))
				paxos_json_composite(out, value, put_value);
			else
				escape_json(out, paxos_fixed_text(type, value));
			break;
	}
}

char *
paxos_value_json(Oid type, Datum value)
{
	StringInfoData out;

	initStringInfo(&out);
	put_value(&out, type, value, false);
	return out.data;
}

char *
paxos_row_json(TupleTableSlot *row)
{
	StringInfoData out;

	slot_getallattrs(row);
	initStringInfo(&out);
	paxos_json_columns(&out, row->tts_tupleDescriptor, row->tts_values, row->tts_isnull, put_value);
	return out.data;
}

/* Equal TOAST pointers are equal values, so none is fetched for the comparison. */
void
paxos_row_versions_json(TupleTableSlot *old, TupleTableSlot *new, char **old_json, char **new_json)
{
	TupleDesc desc = new->tts_tupleDescriptor;
	StringInfoData before;
	StringInfoData after;

	slot_getallattrs(old);
	slot_getallattrs(new);
	initStringInfo(&before);
	initStringInfo(&after);
	appendStringInfoChar(&before, '{');
	appendStringInfoChar(&after, '{');
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		int start = before.len;
		int name_end;
		bool is_same;

		if (att->attisdropped)
			continue;
		if (start > 1)
			appendStringInfoChar(&before, ',');
		escape_json(&before, NameStr(att->attname));
		appendStringInfoChar(&before, ':');
		name_end = before.len;
		put_value(&before, att->atttypid, old->tts_values[i], old->tts_isnull[i]);
		is_same = !old->tts_isnull[i] && !new->tts_isnull[i] &&
				  datumIsEqual(old->tts_values[i], new->tts_values[i], att->attbyval, att->attlen);
		appendBinaryStringInfo(&after, before.data + start,
							   (is_same ? before.len : name_end) - start);
		if (!is_same)
			put_value(&after, att->atttypid, new->tts_values[i], new->tts_isnull[i]);
	}
	appendStringInfoChar(&before, '}');
	appendStringInfoChar(&after, '}');
	*old_json = before.data;
	*new_json = after.data;
}

/*
 * Is the error due to the text?  An escape that the encoding lacks can be "not supported", and an array of many
 * millions of elements exceeds the allocation limit, which is an internal error.
 */
static bool
is_unrepresentable(int sqlstate)
{
	int category = ERRCODE_TO_CATEGORY(sqlstate);

	return category == ERRCODE_DATA_EXCEPTION || category == ERRCODE_PROGRAM_LIMIT_EXCEEDED ||
		   category == ERRCODE_FEATURE_NOT_SUPPORTED || sqlstate == ERRCODE_INTERNAL_ERROR;
}

Jsonb *
paxos_row_jsonb(const char *json)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext parsing = AllocSetContextCreate(caller, "paxos jsonb", ALLOCSET_DEFAULT_SIZES);
	uint32 holdoff = InterruptHoldoffCount;
	Jsonb *volatile row = NULL;

	MemoryContextSwitchTo(parsing);
	PG_TRY();
	{
		Datum parsed;

		/* After a call has committed, a callback would change the SQLSTATE (writeset/cancel.c). */
		error_context_stack = NULL;
		parsed = DirectFunctionCall1(jsonb_in, CStringGetDatum(json));
		MemoryContextSwitchTo(caller);
		row = DatumGetJsonbPCopy(parsed);
	}
	PG_CATCH();
	{
		ErrorData *error;

		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
		if (!is_unrepresentable(error->sqlerrcode))
			ThrowErrorData(error);
		FreeErrorData(error);

		/* The error has reset it, but a call that has its turn holds interrupts until it commits. */
		InterruptHoldoffCount = holdoff;
	}
	PG_END_TRY();
	MemoryContextDelete(parsing);
	return row;
}
