/*
 * result_locks.c
 *	  The locks that formatting a statement's result needs.
 *
 * The rows of RETURNING are formatted after an autocommit statement has been certified, while the apply worker waits.  The
 * output function of a composite value can lock the relation that defines its type, which can be any role's table.  A
 * value that is stored out of line is read from its TOAST table.
 * Waiting for such a lock then would stop the node, or have its holder terminated (session/unblock.c).  So it is taken before.
 *
 * No state.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/typcache.h"

#include "writeset/result_locks.h"

static void lock_for_value(Oid type, Datum value, PaxosResultLocks *locks);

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
lock_for_type(Oid type, PaxosResultLocks *locks)
{
	TupleDesc desc;

	/* Here it is a part of a user's type, whose values are not taken apart. */
	if (OidIsValid(type) && (is_open_row(type) || is_open_array(type)))
		locks->incomplete = true;
	if (type < FirstNormalObjectId || list_member_oid(locks->types, type))
		return;
	check_stack_depth();
	locks->types = lappend_oid(locks->types, type);
	lock_for_type(getBaseType(type), locks);
	lock_for_type(get_element_type(type), locks);
	lock_for_type(get_multirange_range(type), locks);
	lock_for_type(get_range_subtype(type), locks);
	if (!OidIsValid(get_typ_typrelid(type)))
		return;
	LockRelationOid(get_typ_typrelid(type), AccessShareLock);
	desc = lookup_rowtype_tupdesc_copy(type, -1);
	for (int i = 0; i < desc->natts; i++)
		lock_for_type(TupleDescAttr(desc, i)->atttypid, locks);
}

static void
lock_for_record(HeapTupleHeader header, PaxosResultLocks *locks)
{
	HeapTupleData tuple = {.t_len = HeapTupleHeaderGetDatumLength(header), .t_data = header};
	TupleDesc desc;

	if (!is_open_row(HeapTupleHeaderGetTypeId(header)))
	{
		lock_for_type(HeapTupleHeaderGetTypeId(header), locks);
		return;
	}
	desc =
		lookup_rowtype_tupdesc(HeapTupleHeaderGetTypeId(header), HeapTupleHeaderGetTypMod(header));
	for (int i = 0; i < desc->natts; i++)
	{
		bool isnull;
		Datum field = heap_getattr(&tuple, i + 1, desc, &isnull);

		if (!isnull)
			lock_for_value(TupleDescAttr(desc, i)->atttypid, field, locks);
	}
	ReleaseTupleDesc(desc);
}

static void
lock_for_array(ArrayType *array, PaxosResultLocks *locks)
{
	ArrayIterator iterator = array_create_iterator(array, 0, NULL);
	Datum element;
	bool isnull;

	while (array_iterate(iterator, &element, &isnull))
	{
		if (!isnull)
			lock_for_value(ARR_ELEMTYPE(array), element, locks);
	}
	array_free_iterator(iterator);
}

static void
lock_for_value(Oid type, Datum value, PaxosResultLocks *locks)
{
	check_stack_depth();
	if (is_open_row(type))
		lock_for_record(DatumGetHeapTupleHeader(value), locks);
	else if (is_open_array(type))
		lock_for_array(DatumGetArrayTypeP(value), locks);
	else if (type >= FirstNormalObjectId)
		lock_for_type(type, locks);
}

static void
lock_for_external(const struct varlena *value)
{
	struct varatt_external pointer;
	Relation toast;
	ListCell *lc;

	VARATT_EXTERNAL_GET_POINTER(pointer, value);
	toast = table_open(pointer.va_toastrelid, AccessShareLock);
	foreach (lc, RelationGetIndexList(toast))
		LockRelationOid(lfirst_oid(lc), AccessShareLock);
	table_close(toast, NoLock);
}

bool
paxos_result_may_need_locks(TupleDesc desc)
{
	for (int i = 0; i < desc->natts; i++)
	{
		if (TupleDescAttr(desc, i)->attlen == -1)
			return true;
	}
	return false;
}

/* A composite value or an array contains no TOAST pointers. */
void
paxos_result_lock(TupleTableSlot *row, PaxosResultLocks *locks)
{
	slot_getallattrs(row);
	for (int i = 0; i < row->tts_tupleDescriptor->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(row->tts_tupleDescriptor, i);
		const struct varlena *value;

		if (row->tts_isnull[i] || column->attlen != -1)
			continue;
		value = (const struct varlena *) DatumGetPointer(row->tts_values[i]);
		locks->external |= VARATT_IS_EXTERNAL(value);
		if (VARATT_IS_EXTERNAL_ONDISK(value))
			lock_for_external(value);
		lock_for_value(column->atttypid, row->tts_values[i], locks);
	}
}
