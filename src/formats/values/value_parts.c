/*
 * value_parts.c
 *	  The values within a value: the elements of an array, the fields of a composite value, the bounds of a range.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/multirangetypes.h"
#include "utils/rangetypes.h"
#include "utils/typcache.h"

#include "values/value_parts.h"

typedef enum Shape
{
	SCALAR,
	ARRAY,
	COMPOSITE,
	RANGE,
	MULTIRANGE
} Shape;

typedef struct Visit
{
	PaxosValueVisitor visitor;
	void *context;
} Visit;

static void visit_any(const Visit *visit, Oid type, int32 typmod, Datum value);

static Shape
shape_of(Oid type)
{
	switch (get_typtype(type))
	{
		case TYPTYPE_BASE:
			return type_is_array(type) ? ARRAY : SCALAR;
		case TYPTYPE_COMPOSITE:
			return COMPOSITE;
		case TYPTYPE_RANGE:
			return RANGE;
		case TYPTYPE_MULTIRANGE:
			return MULTIRANGE;
		default:
			return type == RECORDOID ? COMPOSITE : type == RECORDARRAYOID ? ARRAY : SCALAR;
	}
}

bool
paxos_type_has_parts(Oid type)
{
	return shape_of(type) != SCALAR;
}

/* The type modifier of an array is that of its elements. */
static void
visit_elements(const Visit *visit, ArrayType *array, int32 typmod)
{
	Oid type = getBaseTypeAndTypmod(ARR_ELEMTYPE(array), &typmod);
	bool has_parts = paxos_type_has_parts(type);
	ArrayIterator iterator = array_create_iterator(array, 0, NULL);
	Datum element;
	bool isnull;

	while (array_iterate(iterator, &element, &isnull))
	{
		if (isnull)
			continue;
		if (has_parts)
			visit_any(visit, type, typmod, element);
		else
			(void) visit->visitor(type, typmod, element, visit->context);
	}
	array_free_iterator(iterator);
}

static void
visit_fields(const Visit *visit, HeapTupleHeader header)
{
	TupleDesc desc =
		lookup_rowtype_tupdesc(HeapTupleHeaderGetTypeId(header), HeapTupleHeaderGetTypMod(header));
	HeapTupleData tuple = {.t_len = HeapTupleHeaderGetDatumLength(header), .t_data = header};
	Datum *fields = palloc(sizeof(Datum) * desc->natts);
	bool *isnull = palloc(sizeof(bool) * desc->natts);

	heap_deform_tuple(&tuple, desc, fields, isnull);
	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);

		if (!isnull[i] && !att->attisdropped)
			visit_any(visit, att->atttypid, att->atttypmod, fields[i]);
	}
	pfree(fields);
	pfree(isnull);
	ReleaseTupleDesc(desc);
}

static void
visit_bounds(const Visit *visit, const RangeType *range)
{
	TypeCacheEntry *type = lookup_type_cache(RangeTypeGetOid(range), TYPECACHE_RANGE_INFO);
	RangeBound bounds[2];
	bool is_empty;

	range_deserialize(type, range, &bounds[0], &bounds[1], &is_empty);
	for (int i = 0; i < lengthof(bounds) && !is_empty; i++)
	{
		if (!bounds[i].infinite)
			visit_any(visit, type->rngelemtype->type_id, -1, bounds[i].val);
	}
}

static void
visit_ranges(const Visit *visit, const MultirangeType *multirange)
{
	TypeCacheEntry *type =
		lookup_type_cache(MultirangeTypeGetOid(multirange), TYPECACHE_MULTIRANGE_INFO);

	for (uint32 i = 0; i < multirange->rangeCount; i++)
		visit_bounds(visit, multirange_get_range(type->rngtype, multirange, (int) i));
}

static void
visit_any(const Visit *visit, Oid type, int32 typmod, Datum value)
{
	check_stack_depth();
	if (type >= FirstGenbkiObjectId)
		type = getBaseTypeAndTypmod(type, &typmod);
	if (!visit->visitor(type, typmod, value, visit->context))
		return;
	switch (shape_of(type))
	{
		case SCALAR:
			break;
		case ARRAY:
			visit_elements(visit, DatumGetArrayTypeP(value), typmod);
			break;
		case COMPOSITE:
			visit_fields(visit, DatumGetHeapTupleHeader(value));
			break;
		case RANGE:
			visit_bounds(visit, DatumGetRangeTypeP(value));
			break;
		case MULTIRANGE:
			visit_ranges(visit, DatumGetMultirangeTypeP(value));
			break;
	}
}

void
paxos_value_visit(Oid type, int32 typmod, Datum value, PaxosValueVisitor visitor, void *context)
{
	visit_any(&(Visit){visitor, context}, type, typmod, value);
}
