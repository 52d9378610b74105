/*
 * normal_value.c
 *	  Values that their text does not preserve.
 *
 * The text of a value can omit something that functions see: the last digits of a seg, the sign of a NaN.  If only some
 * nodes kept that, one could accept a row for which the indexes of the others raise an error.
 *
 * The grouping of a tsquery and the declaration of an XML document are lost only where values/exact_text.c does not
 * apply: in keyed operations of earlier versions, and while a member runs such a version, which would not pass them on.
 *
 * State: the last transaction in which that was so.
 */
#include "postgres.h"

#include <math.h>

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "storage/proc.h"
#include "utils/array.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "values/contrib.h"
#include "values/exact_text.h"
#include "values/inner_types.h"
#include "values/normal_value.h"
#include "values/value_check.h"
#include "values/value_parts.h"
#include "values/value_text.h"

/* Each conversion of an XML value removes one newline from its beginning. */
#define MAX_CONVERSIONS 100

static bool
is_float(Oid type)
{
	return type == FLOAT4OID || type == FLOAT8OID;
}

/* Its text has no lower bound. */
static bool
is_vector(Oid type)
{
	return type == INT2VECTOROID || type == OIDVECTOROID;
}

bool
paxos_text_preserves(Oid type)
{
	switch (type)
	{
		case BITOID:
		case BOOLOID:
		case BPCHAROID:
		case BYTEAOID:
		case CIDROID:
		case DATEOID:
		case INETOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case INTERVALOID:
		case JSONBOID:
		case JSONOID:
		case MACADDROID:
		case MONEYOID:
		case NUMERICOID:
		case OIDOID:
		case REGCONFIGOID:
		case TEXTOID:
		case TIMEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
		case TIMETZOID:
		case UUIDOID:
		case VARBITOID:
		case VARCHAROID:
			return true;
		default:
			return false;
	}
}

/* Without the types within it. */
static PaxosTextLoss
own_loss(Oid type)
{
	char kind = get_typtype(type);

	if (paxos_text_preserves(type) || (kind != TYPTYPE_BASE && kind != TYPTYPE_COMPOSITE))
		return PAXOS_LOSES_NOTHING;
	if (type == XMLOID || type == TSQUERYOID || is_vector(type) ||
		paxos_contrib_type_is_rounded(type))
		return PAXOS_LOSES_CONTENT;
	return type < FirstNormalObjectId || kind == TYPTYPE_COMPOSITE || type_is_array(type)
			   ? PAXOS_LOSES_LAYOUT
			   : PAXOS_LOSES_UNKNOWN;
}

PaxosTextLoss
paxos_text_loss(Oid type)
{
	PaxosTextLoss most = PAXOS_LOSES_NOTHING;
	List *types;
	ListCell *lc;

	if (paxos_text_preserves(type))
		return PAXOS_LOSES_NOTHING;
	if (is_float(type))
		return PAXOS_LOSES_LAYOUT;
	types = paxos_types_within(type);
	foreach (lc, types)
	{
		PaxosTextLoss loss = own_loss(lfirst_oid(lc));

		most = Max(most, loss);
	}
	list_free(types);
	return most;
}

static bool
is_nan(Oid type, Datum value)
{
	return type == FLOAT4OID ? isnan(DatumGetFloat4(value)) : isnan(DatumGetFloat8(value));
}

/* A cast from an empty int2vector or oidvector gives one.  It is not equal to the array without dimensions. */
static bool
is_empty_with_dimensions(const ArrayType *array)
{
	return ARR_NDIM(array) > 0 && ArrayGetNItems(ARR_NDIM(array), ARR_DIMS(array)) == 0;
}

static bool
find_loss(Oid type, int32 typmod, Datum value, void *found)
{
	if ((own_loss(type) > PAXOS_LOSES_LAYOUT && type != XMLOID && type != TSQUERYOID) ||
		(type_is_array(type) && is_empty_with_dimensions(DatumGetArrayTypeP(value))))
		*(bool *) found = true;
	return !*(bool *) found;
}

bool
paxos_text_can_change_content(Oid type, Datum value, Datum normal)
{
	bool found = false;

	paxos_value_visit(type, -1, value, find_loss, &found);
	return found || (paxos_needs_exact_text(type) &&
					 strcmp(paxos_exact_text(type, value), paxos_exact_text(type, normal)) != 0);
}

static bool
array_may_change(Oid element_type, Datum value)
{
	ArrayType *array;
	bool may_change;

	if (!is_float(element_type) && paxos_text_loss(element_type) != PAXOS_LOSES_NOTHING)
		return true;
	array = DatumGetArrayTypeP(value);
	may_change = ARR_HASNULL(array) || is_empty_with_dimensions(array);
	if (!may_change && is_float(element_type))
	{
		ArrayIterator iterator = array_create_iterator(array, 0, NULL);
		Datum element;
		bool isnull;

		while (!may_change && array_iterate(iterator, &element, &isnull))
			may_change = is_nan(element_type, element);
	}
	return may_change;
}

/* This spares the conversion in the common cases. */
static bool
may_change(Oid type, Datum value)
{
	if (is_float(type))
		return is_nan(type, value);
	if (type_is_array(type) && !is_vector(type))
		return array_may_change(get_element_type(type), value);
	return paxos_text_loss(type) != PAXOS_LOSES_NOTHING;
}

/* Asking can wait for a member that has not been heard, which must not happen for each row. */
static bool
all_keep_exact_text(void)
{
	static LocalTransactionId denied_in = InvalidLocalTransactionId;

	if (denied_in != PaxosMyTransaction() && paxos_version_reached(PAXOS_VERSION_1_5))
		return true;
	denied_in = PaxosMyTransaction();
	return false;
}

static char *
text_of(Oid type, Datum value)
{
	if (paxos_needs_exact_text(type) && !paxos_applying && all_keep_exact_text())
		return paxos_exact_text(type, value);
	return paxos_fixed_text(type, value);
}

static Datum
read_back(Oid type, int32 typmod, Datum value, const char *text)
{
	if (is_float(type))
		return paxos_fixed_input(type, typmod, text);
	return paxos_applying ? paxos_value_check_computed(type, typmod, value)
						  : paxos_value_check_sent(type, typmod, value, text);
}

/* A value can have padding that is not initialized, so the last conversion is recognized by its text. */
static Datum
convert_until_stable(const char *column, Oid type, int32 typmod, Datum value, const char *text)
{
	for (int i = 0; i < MAX_CONVERSIONS; i++)
	{
		char *next = text_of(type, value);

		if (strcmp(next, text) == 0)
			return value;
		text = next;
		value = read_back(type, typmod, value, text);
	}
	ereport(ERROR,
			(errcode(ERRCODE_DATA_EXCEPTION),
			 errmsg("value of column \"%s\" cannot be stored in a consensus table", column),
			 errdetail("Values are replicated as text, and this one changes each time that it is "
					   "converted.")));
}

bool
paxos_normalize_value(const FormData_pg_attribute *att, Datum *value)
{
	int32 typmod = att->atttypmod;
	Oid type =
		is_float(att->atttypid) ? att->atttypid : getBaseTypeAndTypmod(att->atttypid, &typmod);
	char *text;
	Datum read;

	if (!may_change(type, *value))
		return false;
	text = text_of(type, *value);
	read = read_back(type, typmod, *value, text);
	if (datum_image_eq(*value, read, att->attbyval, att->attlen))
		return false;
	*value = convert_until_stable(NameStr(att->attname), type, typmod, read, text);
	if (paxos_applying && type != att->atttypid)
		(void) paxos_fixed_input(att->atttypid, att->atttypmod, paxos_fixed_text(type, *value));
	return true;
}
