/*
 * row_image.c
 *	  A row as the text that a command answers and that its digest is made of.
 *
 * It is what row_to_json() says, to the letter: nodes compare digests of it, and those of release 1.0 call
 * that function.  PostgreSQL asks the catalogs about each column of each row, which takes longer than to write the
 * row.  So values of the usual types are written here, and others are left to to_json().
 *
 * There is one difference.  PostgreSQL calls a cast to json if the type has one.  An ordinary role's cast would run
 * in the learner, and perhaps on this node only, so it is ignored: the value is written as a string.
 *
 * From version 7 on a plain statement, and a call whose rows nobody uses, gets an *abridged* image, whose cost does not depend on the size of the columns that it
 * neither sets nor returns.  Their small values are still in it, so a node on which one differs is found out as before.
 *
 * No state.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/transam.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "parser/parse_coerce.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/json.h"
#include "utils/lsyscache.h"

#include "apply/row_image.h"
#include "tables/object.h"
#include "values/inner_types.h"
#include "values/row_json.h"
#include "values/row_size.h"

/* Room for a number or a moment: more than PostgreSQL's MAXDATELEN. */
#define TEXT_BYTES 160

/* Replicated constants.  An abridged image leaves out a value that is larger when uncompressed, or whose text is longer. */
#define ABRIDGED_STORED_BYTES 16384
#define ABRIDGED_TEXT_BYTES 1024

static void append_value(StringInfo out, Oid type, Datum value, bool isnull);

static void
append_by_postgres(StringInfo out, Oid type, Datum value)
{
	Const argument = {.xpr.type = T_Const, .consttype = type};
	FuncExpr call = {.xpr.type = T_FuncExpr, .args = list_make1(&argument)};
	FmgrInfo function;
	text *json;

	/* It learns the type from the expression that calls it. */
	fmgr_info(F_TO_JSON, &function);
	fmgr_info_set_expr((Node *) &call, &function);
	json = DatumGetTextPP(FunctionCall1(&function, value));
	appendBinaryStringInfo(out, VARDATA_ANY(json), (int) VARSIZE_ANY_EXHDR(json));
}

static bool
belongs_to_superuser(Oid class_id, Oid object_id)
{
	ObjectAddress object = {class_id, object_id, 0};

	return superuser_arg(paxos_object_owner(&object));
}

/* Its function, or InvalidOid.  Only the owner of a type can give it a cast to json. */
static Oid
trusted_cast(Oid type)
{
	Oid function;

	return find_coercion_pathway(JSONOID, type, COERCION_EXPLICIT, &function) ==
					   COERCION_PATH_FUNC &&
				   belongs_to_superuser(TypeRelationId, type) &&
				   belongs_to_superuser(ProcedureRelationId, function)
			   ? function
			   : InvalidOid;
}

static void
append_other(StringInfo out, Oid type, Datum value)
{
	Oid output;
	bool is_varlena;

	check_stack_depth();
	type = getBaseType(type);
	if (type < FirstNormalObjectId)
		append_by_postgres(out, type, value);
	else if (type_is_array(type))
		paxos_json_array(out, value, append_value);
	else if (type_is_rowtype(type))
		paxos_json_composite(out, value, append_value);
	else if (OidIsValid(output = trusted_cast(type)))
	{
		/* to_json() can check EXECUTE, and the privileges on an extension's functions are local. */
		appendStringInfoString(out, TextDatumGetCString(OidFunctionCall1(output, value)));
	}
	else
	{
		getTypeOutputInfo(type, &output, &is_varlena);
		escape_json(out, OidOutputFunctionCall(output, value));
	}
}

static void
append_value(StringInfo out, Oid type, Datum value, bool isnull)
{
	char said[TEXT_BYTES];

	if (isnull)
	{
		appendStringInfoString(out, "null");
		return;
	}
	switch (type)
	{
		case BOOLOID:
			appendStringInfoString(out, DatumGetBool(value) ? "true" : "false");
			return;
		case INT2OID:
			pg_itoa(DatumGetInt16(value), said);
			break;
		case INT4OID:
			pg_ltoa(DatumGetInt32(value), said);
			break;
		case INT8OID:
			pg_lltoa(DatumGetInt64(value), said);
			break;
		case TEXTOID:
		case VARCHAROID:
			escape_json(out, TextDatumGetCString(value));
			return;
		case TIMESTAMPTZOID:
			appendStringInfoChar(out, '"');
			appendStringInfoString(out, JsonEncodeDateTime(said, value, type, NULL));
			appendStringInfoChar(out, '"');
			return;
		default:
			append_other(out, type, value);
			return;
	}
	appendStringInfoString(out, said);
}

char *
paxos_row_image(TupleTableSlot *row, bool as_record, MemoryContext where)
{
	StringInfoData out;

	if (as_record)
		return MemoryContextStrdup(
			where, OidOutputFunctionCall(F_RECORD_OUT, ExecFetchSlotHeapTupleDatum(row)));
	initStringInfo(&out);
	slot_getallattrs(row);
	paxos_json_columns(&out, row->tts_tupleDescriptor, row->tts_values, row->tts_isnull,
					   append_value);
	return MemoryContextStrdup(where, out.data);
}

static bool
contains_row_type(Oid type)
{
	ListCell *lc;

	foreach (lc, type >= FirstGenbkiObjectId ? paxos_types_within(type) : NIL)
	{
		if (type_is_rowtype(lfirst_oid(lc)))
			return true;
	}
	return false;
}

/*
 * Of a large string, its length.  The stored size of other values can differ between nodes: an array may have a null bitmap
 * without a null.  So their text decides, and the stored size only saves reading those whose text is far too long.
 * A composite value is left out.  On some nodes it can have dropped attributes, so its size says nothing about its text.
 */
static void
append_abridged(StringInfo out, const FormData_pg_attribute *att, Datum value)
{
	Size stored = att->attlen == -1 ? toast_raw_datum_size(value) : 0;
	bool is_string = paxos_is_sent_as_stored(att->atttypid);

	if (contains_row_type(att->atttypid))
		return;
	if (stored <= ABRIDGED_STORED_BYTES)
		append_value(out, att->atttypid, value, false);
	else if (is_string)
		appendStringInfo(out, "%zu", stored);
	if (!is_string && out->len > ABRIDGED_TEXT_BYTES)
		resetStringInfo(out);
}

static void
append_field(StringInfo out, const char *text)
{
	appendStringInfoChar(out, '"');
	for (;;)
	{
		Size plain = strcspn(text, "\"\\");

		appendBinaryStringInfo(out, text, (int) plain);
		text += plain;
		if (*text == '\0')
			break;
		appendStringInfoChar(out, '\\');
		appendStringInfoChar(out, *text++);
	}
	appendStringInfoChar(out, '"');
}

char *
paxos_row_abridged(TupleTableSlot *row, const Bitmapset *whole, MemoryContext where)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	StringInfoData out;
	StringInfoData field;
	bool any = false;

	initStringInfo(&out);
	initStringInfo(&field);
	slot_getallattrs(row);
	appendStringInfoChar(&out, '(');
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Oid output;
		bool is_varlena;

		if (att->attisdropped)
			continue;
		if (any)
			appendStringInfoChar(&out, ',');
		any = true;
		if (row->tts_isnull[i])
			continue;
		if (bms_is_member(att->attnum, whole))
		{
			getTypeOutputInfo(att->atttypid, &output, &is_varlena);
			append_field(&out, OidOutputFunctionCall(output, row->tts_values[i]));
			continue;
		}
		resetStringInfo(&field);
		append_abridged(&field, att, row->tts_values[i]);
		append_field(&out, field.data);
	}
	appendStringInfoChar(&out, ')');
	return MemoryContextStrdup(where, out.data);
}
