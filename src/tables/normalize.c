/*
 * normalize.c
 *	  A row is stored as other nodes will read it from its text.
 *
 * The text of a value can omit something that functions see: the grouping of a tsquery, the declaration of an XML
 * document, the last digits of a seg, the sign of a NaN, an unused null bitmap.  If the origin kept that, it could accept a
 * row for which the indexes of other nodes raise an error.
 *
 * No state.
 */
#include "postgres.h"

#include <math.h>

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "executor/nodeModifyTable.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/stand_aside.h"
#include "base/version.h"
#include "command/value_check.h"
#include "command/value_text.h"
#include "tables/normalize.h"

/* Each conversion of an XML value removes one newline from its beginning. */
#define MAX_CONVERSIONS 100

/* The text of these types is known to preserve every value. */
static bool
is_preserved(Oid type)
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
		case TEXTOID:
		case TIMEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
		case TIMETZOID:
		case UUIDOID:
		case VARBITOID:
		case VARCHAROID:
			return true;
		case FLOAT4OID:
		case FLOAT8OID:
			return false;
		default:
			break;
	}
	switch (get_typtype(type))
	{
		case TYPTYPE_ENUM:
			return true;
		case TYPTYPE_DOMAIN:
			return is_preserved(getBaseType(type));
		case TYPTYPE_RANGE:
			return is_preserved(get_range_subtype(type));
		default:
			return false;
	}
}

static bool
is_float(Oid type)
{
	return type == FLOAT4OID || type == FLOAT8OID;
}

static bool
is_nan(Oid type, Datum value)
{
	return type == FLOAT4OID ? isnan(DatumGetFloat4(value)) : isnan(DatumGetFloat8(value));
}

static bool
array_may_change(Oid element_type, Datum value)
{
	ArrayType *array;
	bool may_change;

	if (!is_float(element_type) && !is_preserved(element_type))
		return true;
	array = DatumGetArrayTypeP(value);
	may_change = ARR_HASNULL(array);
	if (!may_change && is_float(element_type))
	{
		ArrayIterator iterator = array_create_iterator(array, 0, NULL);
		Datum element;
		bool isnull;

		while (!may_change && array_iterate(iterator, &element, &isnull))
			may_change = is_nan(element_type, element);
		array_free_iterator(iterator);
	}
	if ((Pointer) array != DatumGetPointer(value))
		pfree(array);
	return may_change;
}

static bool
may_change(Oid type, Datum value)
{
	if (is_float(type))
		return is_nan(type, value);
	return !type_is_array(type) || array_may_change(get_element_type(type), value);
}

static Datum
read_back(Oid type, int32 typmod, Datum value, const char *text)
{
	if (is_float(type))
		return paxos_fixed_input(type, typmod, text);
	return paxos_applying ? paxos_value_check_computed(type, typmod, value)
						  : paxos_value_check_sent(type, typmod, value, text);
}

/*
 * The constraints of a domain can be those that only the writing session may evaluate.  A value can have padding that is not
 * initialized, so the last conversion is recognized by its text.
 */
bool
paxos_normalize_value(const FormData_pg_attribute *att, Datum *value)
{
	int32 typmod = att->atttypmod;
	Oid type;
	char *text;
	Datum read;

	if (is_preserved(att->atttypid))
		return false;
	type = getBaseTypeAndTypmod(att->atttypid, &typmod);
	if (!may_change(type, *value))
		return false;
	text = paxos_fixed_text(type, *value);
	read = read_back(type, typmod, *value, text);
	if (datum_image_eq(*value, read, att->attbyval, att->attlen))
		return false;
	for (int i = 0; i < MAX_CONVERSIONS; i++)
	{
		char *next = paxos_fixed_text(type, read);

		if (strcmp(next, text) == 0)
		{
			*value = read;
			return true;
		}
		text = next;
		read = read_back(type, typmod, read, text);
	}
	ereport(ERROR,
			(errcode(ERRCODE_DATA_EXCEPTION),
			 errmsg("value of column \"%s\" cannot be stored in a consensus table",
					NameStr(att->attname)),
			 errdetail("Values are replicated as text, and this one changes each time that it is "
					   "converted.")));
}

static void
replace_value(TupleTableSlot *row, int attnum, Datum value)
{
	ItemPointerData place = row->tts_tid;
	bool isnull = false;

	ExecForceStoreHeapTuple(heap_modify_tuple_by_cols(ExecCopySlotHeapTuple(row),
													  row->tts_tupleDescriptor, 1, &attnum, &value,
													  &isnull),
							row, false);
	ExecMaterializeSlot(row);
	row->tts_tid = place;
}

static bool
normalize_column(TupleTableSlot *row, int attnum)
{
	bool isnull;
	Datum value = slot_getattr(row, attnum, &isnull);
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext scratch;
	bool changes;

	if (isnull)
		return false;
	scratch = AllocSetContextCreate(caller, "paxos normalization", ALLOCSET_DEFAULT_SIZES);
	MemoryContextSwitchTo(scratch);
	changes = paxos_normalize_value(TupleDescAttr(row->tts_tupleDescriptor, attnum - 1), &value);
	if (changes)
		replace_value(row, attnum, value);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	return changes;
}

bool
paxos_normalize_values(TupleTableSlot *row, bool only_generated)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	bool changed = false;

	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);

		if (!att->attisdropped && (att->attgenerated != '\0' || !only_generated) &&
			!is_preserved(att->atttypid))
			changed |= normalize_column(row, i + 1);
	}
	return changed;
}

static void
evaluate_again(Relation rel, TupleTableSlot *row)
{
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	EState *estate = CreateExecutorState();
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	ResultRelInfo *result = makeNode(ResultRelInfo);
	ItemPointerData place = row->tts_tid;

	InitResultRelInfo(result, rel, 0, NULL, 0);
	if (constr != NULL && constr->has_generated_stored)
	{
		ExecComputeStoredGenerated(result, estate, row, CMD_INSERT);
		(void) paxos_normalize_values(row, true);
		row->tts_tid = place;
	}
	if (constr != NULL)
		ExecConstraints(result, row, estate);
	if (rel->rd_rel->relispartition)
		(void) ExecPartitionCheck(result, row, estate, true);
	MemoryContextSwitchTo(caller);
	FreeExecutorState(estate);
}

/* A learner has read its rows from text, except those that it computes when it rewrites a table. */
void
paxos_normalize_row(Relation rel, TupleTableSlot *row)
{
	if (OidIsValid(rel->rd_rel->relrewrite))
	{
		if (paxos_version_in_use() >= PAXOS_VERSION_1_2)
			(void) paxos_normalize_values(row, false);
	}
	else if (!paxos_applying && paxos_normalize_values(row, false))
		evaluate_again(rel, row);
}
