/*
 * kv_view.c
 *	  The columns of paxos.kv_versions that are not those of paxos.kv: versions of keys
 *	  (feed/kv_version.c).
 *
 * UPDATE ... WHERE key = $1 AND changed = $2 must not overwrite what has been written since $2, and value and
 * version in one answer must belong together.  A join of both tables gives the second and not the
 * first: PostgreSQL, having waited for somebody else's change of a row, looks at the condition again with the new
 * row and with the old one of the other table.  So the version is looked up here, for the row at hand: as the
 * statement sees it if it sees the row, and otherwise as it is now.
 *
 * A row that this transaction has written has no version yet.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "feed/kv_version.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_kv_number);

/* The snapshot in which the row's version is to be looked up; NULL: it has none yet, or there is no such row. */
static Snapshot
snapshot_of(Relation kv, ItemPointer place)
{
	TupleTableSlot *row;
	Snapshot snapshot = NULL;

	if (!ItemPointerIsValid(place) ||
		ItemPointerGetBlockNumber(place) >= RelationGetNumberOfBlocks(kv))
		return NULL;
	row = table_slot_create(kv, NULL);
	if (table_tuple_fetch_row_version(kv, place, SnapshotAny, row))
	{
		bool isnull;
		Datum xmin = slot_getsysattr(row, MinTransactionIdAttributeNumber, &isnull);

		if (!TransactionIdIsCurrentTransactionId(DatumGetTransactionId(xmin)))
			snapshot = table_tuple_satisfies_snapshot(kv, row, GetActiveSnapshot())
						   ? GetActiveSnapshot()
						   : GetLatestSnapshot();
	}
	ExecDropSingleTupleTableSlot(row);
	return snapshot;
}

/* paxos.kv_number(key text, place tid, which int) */
Datum
paxos_kv_number(PG_FUNCTION_ARGS)
{
	int which = PG_GETARG_INT32(2);
	Oid relid = paxos_table_relid(PAXOS_KV_TABLE_ID);
	Relation kv;
	Snapshot snapshot;
	bool isnull = true;
	Datum number = (Datum) 0;

	if (which < PAXOS_KV_VERSION_CREATED || which > PAXOS_KV_VERSION_COLUMNS)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("paxos.kv_version has no number in column %d", which)));
	kv = table_open(relid, AccessShareLock);
	if (pg_class_aclcheck(relid, GetUserId(), ACL_SELECT) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, "kv");
	snapshot = snapshot_of(kv, (ItemPointer) PG_GETARG_POINTER(1));
	if (snapshot != NULL)
	{
		Relation rel = paxos_open_internal("kv_version", AccessShareLock);
		ScanKeyData key;
		SysScanDesc scan;
		HeapTuple tuple;

		snapshot = RegisterSnapshot(snapshot);
		ScanKeyInit(&key, PAXOS_KV_VERSION_KEY, BTEqualStrategyNumber, F_TEXTEQ,
					PG_GETARG_DATUM(0));
		scan = systable_beginscan(rel, paxos_internal_relid("kv_version_pkey"), true, snapshot, 1,
								  &key);
		tuple = systable_getnext(scan);
		if (HeapTupleIsValid(tuple))
			number = heap_getattr(tuple, which, RelationGetDescr(rel), &isnull);
		systable_endscan(scan);
		UnregisterSnapshot(snapshot);
		table_close(rel, AccessShareLock);
	}
	table_close(kv, AccessShareLock);
	if (isnull)
		PG_RETURN_NULL();
	PG_RETURN_DATUM(number);
}
