/*
 * catalog.c
 *	  Which large objects are replicated, and their rows in PostgreSQL's catalogs.
 *
 * paxos.large_object lists the replicated ones.  It follows from the log, and is part of a snapshot.  Any other large
 * object is local: it is older than the replication of the database, or was created with paxos.ddl = tables.
 *
 * PostgreSQL takes no lock to write a large object, and one transaction can write more of them than the lock table holds.
 * So the row in pg_largeobject_metadata serves as the lock of a replicated object:
 *
 *		FOR KEY SHARE		a transaction that has changed pages
 *		FOR NO KEY UPDATE	one that changes the owner, privileges or comment, which are sent together
 *		FOR UPDATE			one that drops it; and whoever applies any change of it
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/flag.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "base/stand_aside.h"
#include "large_objects/catalog.h"
#include "replicated/database.h"
#include "session/yield.h"
#include "tables/table.h"

/* Of both paxos.large_object and pg_largeobject_metadata. */
#define OID_COLUMN 1

PaxosCatalogKey
paxos_key_of_large_object(Oid object)
{
	return (PaxosCatalogKey){LargeObjectMetadataRelationId,
							 LargeObjectMetadataOidIndexId,
							 {OID_COLUMN},
							 {ObjectIdGetDatum(object)}};
}

/* ---- paxos.large_object ---- */

/* The lowest OID from 'least' on, or InvalidOid. */
static Oid
find_from(Relation rel, Oid least, Snapshot snapshot)
{
	Relation index = index_open(PaxosPrimaryKeyIndex(rel), AccessShareLock);
	Oid found = InvalidOid;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, OID_COLUMN, BTGreaterEqualStrategyNumber, F_OIDGE, ObjectIdGetDatum(least));
	scan = systable_beginscan_ordered(rel, index, snapshot, 1, &key);
	tuple = systable_getnext_ordered(scan, ForwardScanDirection);
	if (HeapTupleIsValid(tuple))
		found = *(Oid *) GETSTRUCT(tuple);
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	return found;
}

/* No row of the list is ever updated, so SnapshotSelf misses none.  It also takes no predicate lock. */
static bool
find_entry(Relation rel, Oid object, ItemPointer place)
{
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, OID_COLUMN, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(object));
	scan = systable_beginscan(rel, PaxosPrimaryKeyIndex(rel), true, SnapshotSelf, 1, &key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
		*place = tuple->t_self;
	systable_endscan(scan);
	return HeapTupleIsValid(tuple);
}

/* Objects stay replicated after paxos_unreplicate_database(). */
bool
paxos_large_objects_may_be_replicated(void)
{
	return paxos_database_replicated() ||
		   OidIsValid(paxos_large_object_next(InvalidOid, SnapshotSelf));
}

bool
paxos_large_object_is_replicated(Oid object)
{
	ItemPointerData place;
	Relation rel;
	bool found;

	if (!paxos_extension_here())
		return false;
	rel = paxos_open_internal(PAXOS_LARGE_OBJECT_TABLE, AccessShareLock);
	found = find_entry(rel, object, &place);
	table_close(rel, AccessShareLock);
	return found;
}

void
paxos_large_object_enter(Oid object)
{
	Relation rel = paxos_open_internal(PAXOS_LARGE_OBJECT_TABLE, RowExclusiveLock);
	Datum value = ObjectIdGetDatum(object);
	bool isnull = false;
	HeapTuple tuple = heap_form_tuple(RelationGetDescr(rel), &value, &isnull);

	CatalogTupleInsert(rel, tuple);
	heap_freetuple(tuple);
	table_close(rel, NoLock);
}

void
paxos_large_object_forget(Oid object)
{
	Relation rel = paxos_open_internal(PAXOS_LARGE_OBJECT_TABLE, RowExclusiveLock);
	ItemPointerData place;

	if (find_entry(rel, object, &place))
		CatalogTupleDelete(rel, &place);
	table_close(rel, NoLock);
}

Oid
paxos_large_object_next(Oid after, Snapshot snapshot)
{
	Relation rel;
	Oid next;

	if (after == OID_MAX || !paxos_extension_here())
		return InvalidOid;
	rel = paxos_open_internal(PAXOS_LARGE_OBJECT_TABLE, AccessShareLock);
	next = find_from(rel, after + 1, snapshot);
	table_close(rel, AccessShareLock);
	return next;
}

Oid
paxos_large_object_next_local(Oid after)
{
	Relation rel = table_open(LargeObjectMetadataRelationId, AccessShareLock);

	do
	{
		CHECK_FOR_INTERRUPTS();
		after = after == OID_MAX ? InvalidOid : find_from(rel, after + 1, NULL);
	} while (OidIsValid(after) && paxos_large_object_is_replicated(after));
	table_close(rel, AccessShareLock);
	return after;
}

/* ---- locks ---- */

/* Returns TM_Invisible if there is no such object. */
static TM_Result
try_lock(Relation rel, Oid object, LockTupleMode mode, LockWaitPolicy policy)
{
	TupleTableSlot *row = table_slot_create(rel, NULL);
	TM_Result result = TM_Invisible;
	TM_FailureData failure;
	ScanKeyData key;
	SysScanDesc scan;

	ScanKeyInit(&key, OID_COLUMN, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(object));
	scan = systable_beginscan(rel, LargeObjectMetadataOidIndexId, true, NULL, 1, &key);
	if (HeapTupleIsValid(systable_getnext(scan)))
	{
		ItemPointerData place = scan->slot->tts_tid;

		if (paxos_applying)
			paxos_clear_row_locks(scan->slot, mode);
		result = table_tuple_lock(rel, &place, scan->snapshot, row, GetCurrentCommandId(true), mode,
								  policy, TUPLE_LOCK_FLAG_LOCK_UPDATE_IN_PROGRESS, &failure);
	}
	systable_endscan(scan);
	ExecDropSingleTupleTableSlot(row);
	return result;
}

PaxosLargeObjectLock
paxos_large_object_lock(Oid object, LockTupleMode mode, LockWaitPolicy policy)
{
	Relation rel = table_open(LargeObjectMetadataRelationId, RowShareLock);
	TM_Result result;

	do
	{
		CHECK_FOR_INTERRUPTS();
		InvalidateCatalogSnapshot();
		result = try_lock(rel, object, mode, paxos_applying ? LockWaitSkip : policy);
	} while (result == TM_Updated || result == TM_Deleted ||
			 (result == TM_WouldBlock && paxos_applying));
	table_close(rel, NoLock);
	if (result == TM_WouldBlock)
		return PAXOS_LARGE_OBJECT_BUSY;
	return result == TM_Ok ? PAXOS_LARGE_OBJECT_LOCKED : PAXOS_LARGE_OBJECT_MISSING;
}

/* PostgreSQL holds this lock after it has read or written a page. */
void
paxos_large_objects_will_change(void)
{
	LockRelationOid(LargeObjectRelationId, RowExclusiveLock);
}

/* ---- pages ---- */

PaxosPageScan
paxos_pages_begin(Oid object, int32 first, int32 last, Snapshot snapshot)
{
	PaxosPageScan pages = {0};
	ScanKeyData keys[3];

	pages.rel = table_open(LargeObjectRelationId, AccessShareLock);
	pages.index = index_open(LargeObjectLOidPNIndexId, AccessShareLock);
	ScanKeyInit(&keys[0], Anum_pg_largeobject_loid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object));
	ScanKeyInit(&keys[1], Anum_pg_largeobject_pageno, BTGreaterEqualStrategyNumber, F_INT4GE,
				Int32GetDatum(first));
	ScanKeyInit(&keys[2], Anum_pg_largeobject_pageno, BTLessEqualStrategyNumber, F_INT4LE,
				Int32GetDatum(last));
	pages.scan = systable_beginscan_ordered(pages.rel, pages.index, snapshot, lengthof(keys), keys);
	return pages;
}

bool
paxos_pages_next(PaxosPageScan *pages)
{
	CHECK_FOR_INTERRUPTS();
	pages->tuple = systable_getnext_ordered(pages->scan, ForwardScanDirection);
	if (!HeapTupleIsValid(pages->tuple))
		return false;
	pages->page = ((Form_pg_largeobject) GETSTRUCT(pages->tuple))->pageno;
	return true;
}

bool paxos_ending_own_page_scan = false;

void
paxos_pages_end(PaxosPageScan *pages)
{
	PAXOS_WITH_FLAG(paxos_ending_own_page_scan, true, systable_endscan_ordered(pages->scan));
	index_close(pages->index, AccessShareLock);
	table_close(pages->rel, AccessShareLock);
}

/* These need no lock on the buffer, because nobody else changes what this transaction has written into a header. */
bool
paxos_page_created_by(HeapTuple page, CommandId command)
{
	return TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(page->t_data)) &&
		   HeapTupleHeaderGetCmin(page->t_data) == command;
}

bool
paxos_page_is_removed(HeapTuple page)
{
	uint16 infomask = page->t_data->t_infomask;

	return (infomask & HEAP_XMAX_INVALID) == 0 && !HEAP_XMAX_IS_LOCKED_ONLY(infomask) &&
		   TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetUpdateXid(page->t_data));
}

bool
paxos_page_removed_by(HeapTuple page, CommandId command)
{
	return paxos_page_is_removed(page) && HeapTupleHeaderGetCmax(page->t_data) == command;
}
