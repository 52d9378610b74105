/*
 * own_scan.c
 *	  Reading and writing the rows of internal tables, without SQL.
 *
 * SnapshotSelf judges each row version at the moment of its visit.  If an update commits during the scan, it can see both
 * versions, or neither.  So it is right only for the sole writer of a table.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relscan.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/own_scan.h"

/*
 * A catalog snapshot is always new for a table that is no catalog.  Unlike GetLatestSnapshot(), it is allowed in parallel
 * mode, and does not fix the snapshot of a REPEATABLE READ transaction.  It must not be the historic one of logical decoding,
 * which registering may not copy.  In a SERIALIZABLE transaction the scan takes predicate locks, as a query would.
 */
SysScanDesc
paxos_own_scan(Relation rel, Oid index, int n_keys, ScanKey keys)
{
	Snapshot snapshot = RegisterSnapshot(GetNonHistoricCatalogSnapshot(RelationGetRelid(rel)));
	SysScanDesc scan;

	snapshot->curcid = InvalidCommandId;
	scan = systable_beginscan(rel, index, OidIsValid(index), snapshot, n_keys, keys);
	scan->snapshot = snapshot; /* systable_endscan() unregisters it */
	return scan;
}

void
paxos_end_ordered(SysScanDesc scan, LOCKMODE mode)
{
	Relation rel = scan->heap_rel;
	Relation index = scan->irel;

	systable_endscan_ordered(scan);
	index_close(index, mode);
	table_close(rel, mode);
}

void
paxos_own_insert(Relation rel, Datum *values, bool *nulls)
{
	HeapTuple tuple = heap_form_tuple(RelationGetDescr(rel), values, nulls);

	CatalogTupleInsert(rel, tuple);
	heap_freetuple(tuple);
}

void
paxos_own_delete_all(Relation rel, Snapshot snapshot)
{
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, snapshot, 0, NULL);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		CatalogTupleDelete(rel, &tuple->t_self);
	systable_endscan(scan);
}
