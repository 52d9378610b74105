/*
 * text.c
 *	  Rows of a snapshot in the text format of COPY, for tables whose values may have no binary form.
 *
 * Some types have no send function (isbn13), and some cannot receive all that they send (an empty int2vector).  Text
 * always works, because values are replicated as text, and are checked for that (values/value_check.c).  The binary
 * format is faster, and is used for tables that consist of the common types listed here.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/lsyscache.h"

#include "snapshot/text.h"
#include "values/value_text.h"

bool
paxos_snapshot_has_binary_form(Oid type)
{
	Oid element;

	type = getBaseType(type);
	element = get_element_type(type);

	/* int2vector has an element type, too */
	if (OidIsValid(element) && get_array_type(element) == type)
		type = element;
	switch (type)
	{
		case BOOLOID:
		case BYTEAOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
		case NUMERICOID:
		case TEXTOID:
		case VARCHAROID:
		case BPCHAROID:
		case UUIDOID:
		case DATEOID:
		case TIMEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
		case INTERVALOID:
		case JSONOID:
		case JSONBOID:
			return true;
		default:
			return type_is_enum(type);
	}
}

/* No server encoding has ASCII bytes inside a multibyte character. */
static void
append_escaped(StringInfo out, const char *text)
{
	for (;;)
	{
		size_t plain = strcspn(text, "\\\t\n\r");

		appendBinaryStringInfo(out, text, (int) plain);
		text += plain;
		if (*text == '\0')
			return;
		appendStringInfoString(out, *text == '\t'   ? "\\t"
									: *text == '\n' ? "\\n"
									: *text == '\r' ? "\\r"
													: "\\\\");
		text++;
	}
}

void
paxos_snapshot_write_text(StringInfo out, int n, FmgrInfo *outputs, const Datum *values,
						  const bool *nulls)
{
	for (int i = 0; i < n; i++)
	{
		if (i > 0)
			appendStringInfoChar(out, '\t');
		if (nulls[i])
			appendStringInfoString(out, "\\N");
		else
			append_escaped(out, paxos_fixed_output(&outputs[i], values[i]));
	}
	appendStringInfoChar(out, '\n');
}
