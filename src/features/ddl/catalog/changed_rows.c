/*
 * changed_rows.c
 *	  Catalog rows that other transactions have written since a snapshot.
 *
 * The parser locks neither overloads nor casts, so they can come and go between two checks.  A registered snapshot keeps
 * their rows in the catalogs, even dead ones.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_cast.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "ddl/catalog/changed_rows.h"

static bool
committed_since(Snapshot since, TransactionId xid)
{
	return TransactionIdIsNormal(xid) && XidInMVCCSnapshot(xid, since) &&
		   !TransactionIdIsCurrentTransactionId(xid) && TransactionIdDidCommit(xid);
}

List *
paxos_changed_rows(Relation catalog, Oid index, int n_keys, ScanKey keys, Snapshot since)
{
	SysScanDesc scan = systable_beginscan(catalog, index, true, SnapshotAny, n_keys, keys);
	List *rows = NIL;
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		HeapTuple row = heap_copytuple(tuple);
		uint16 mask = row->t_data->t_infomask;

		if (committed_since(since, HeapTupleHeaderGetXmin(row->t_data)) ||
			((mask & HEAP_XMAX_INVALID) == 0 && !HEAP_XMAX_IS_LOCKED_ONLY(mask) &&
			 committed_since(since, HeapTupleHeaderGetUpdateXid(row->t_data))))
			rows = lappend(rows, row);
	}
	systable_endscan(scan);
	return rows;
}

static bool
type_exists(Oid type)
{
	return SearchSysCacheExists1(TYPEOID, ObjectIdGetDatum(type));
}

List *
paxos_changed_casts(Snapshot since)
{
	Relation catalog = table_open(CastRelationId, AccessShareLock);
	List *casts = NIL;
	ScanKeyData key;
	ListCell *lc;

	ScanKeyInit(&key, Anum_pg_cast_oid, BTGreaterEqualStrategyNumber, F_OIDGE,
				ObjectIdGetDatum(FirstNormalObjectId));
	foreach (lc, paxos_changed_rows(catalog, CastOidIndexId, 1, &key, since))
	{
		Form_pg_cast cast = (Form_pg_cast) GETSTRUCT((HeapTuple) lfirst(lc));

		if (type_exists(cast->castsource) && type_exists(cast->casttarget))
			casts = lappend(casts, cast);
	}
	table_close(catalog, AccessShareLock);
	return casts;
}
