/*
 * result_types.c
 *	  Locks on the row types in a statement's result.
 *
 * The rows of RETURNING are formatted after an autocommit statement has been certified, while the apply worker waits.  The
 * output function of a composite value can lock the relation that defines its type, which can be any role's table.
 * Waiting for that lock then would stop the node, or have its holder terminated (session/unblock.c).  So it is taken before.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "writeset/result_types.h"

static void lock_for_value(Oid type, Datum value, List **seen);

/* Only the value tells what it contains.  The row types of some catalogs have columns of type anyarray. */
static bool
is_open_row(Oid type)
{
	return type < FirstNormalObjectId && type_is_rowtype(type);
}

static bool
is_open_array(Oid type)
{
	return type == ANYARRAYOID ||
		   (type < FirstNormalObjectId && OidIsValid(get_element_type(type)) &&
			is_open_row(get_element_type(type)));
}

static void
lock_for_type(Oid type, List **seen)
{
	TupleDesc desc;

	if (type < FirstNormalObjectId || list_member_oid(*seen, type))
		return;
	check_stack_depth();
	*seen = lappend_oid(*seen, type);
	lock_for_type(getBaseType(type), seen);
	lock_for_type(get_element_type(type), seen);
	lock_for_type(get_multirange_range(type), seen);
	lock_for_type(get_range_subtype(type), seen);
	if (!OidIsValid(get_typ_typrelid(type)))
		return;
	LockRelationOid(get_typ_typrelid(type), AccessShareLock);
	desc = lookup_rowtype_tupdesc_copy(type, -1);
	for (int i = 0; i < desc->natts; i++)
		lock_for_type(TupleDescAttr(desc, i)->atttypid, seen);
}

static void
lock_for_record(HeapTupleHeader header, List **seen)
{
	HeapTupleData tuple = {.t_len = HeapTupleHeaderGetDatumLength(header), .t_data = header};
	TupleDesc desc;

	if (!is_open_row(HeapTupleHeaderGetTypeId(header)))
	{
		lock_for_type(HeapTupleHeaderGetTypeId(header), seen);
		return;
	}
	desc =
		lookup_rowtype_tupdesc(HeapTupleHeaderGetTypeId(header), HeapTupleHeaderGetTypMod(header));
	for (int i = 0; i < desc->natts; i++)
	{
		bool isnull;
		Datum field = heap_getattr(&tuple, i + 1, desc, &isnull);

		if (!isnull)
			lock_for_value(TupleDescAttr(desc, i)->atttypid, field, seen);
	}
	ReleaseTupleDesc(desc);
}

static void
lock_for_array(ArrayType *array, List **seen)
{
	ArrayIterator iterator = array_create_iterator(array, 0, NULL);
	Datum element;
	bool isnull;

	while (array_iterate(iterator, &element, &isnull))
	{
		if (!isnull)
			lock_for_value(ARR_ELEMTYPE(array), element, seen);
	}
	array_free_iterator(iterator);
}

static void
lock_for_value(Oid type, Datum value, List **seen)
{
	check_stack_depth();
	if (is_open_row(type))
		lock_for_record(DatumGetHeapTupleHeader(value), seen);
	else if (is_open_array(type))
		lock_for_array(DatumGetArrayTypeP(value), seen);
	else
		lock_for_type(type, seen);
}

bool
paxos_result_may_hold_rows(TupleDesc desc)
{
	for (int i = 0; i < desc->natts; i++)
	{
		Oid type = TupleDescAttr(desc, i)->atttypid;

		if (!TupleDescAttr(desc, i)->attbyval &&
			(type >= FirstNormalObjectId || is_open_row(type) || is_open_array(type)))
			return true;
	}
	return false;
}

List *
paxos_result_lock_types(TupleTableSlot *row, List *seen)
{
	slot_getallattrs(row);
	for (int i = 0; i < row->tts_tupleDescriptor->natts; i++)
	{
		if (!row->tts_isnull[i])
			lock_for_value(TupleDescAttr(row->tts_tupleDescriptor, i)->atttypid, row->tts_values[i],
						   &seen);
	}
	return seen;
}
