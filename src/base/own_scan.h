/*
 * own_scan.h
 *	  Reading and writing the rows of internal tables, without SQL (base/own_scan.c).
 */
#ifndef PAXOS_BASE_OWN_SCAN_H
#define PAXOS_BASE_OWN_SCAN_H

#include "access/genam.h"
#include "access/htup_details.h"
#include "utils/rel.h"

/*
 * As systable_beginscan(), for what is committed now and all that this transaction has changed, even in the current
 * command.  'index' may be invalid.
 */
extern SysScanDesc paxos_own_scan(Relation rel, Oid index, int n_keys, ScanKey keys);

/* Ends a scan of systable_beginscan_ordered(), and closes its index and its table with this lock mode. */
extern void paxos_end_ordered(SysScanDesc scan, LOCKMODE mode);

/* Of a column that is never null. */
static inline Datum
paxos_own_value(Relation rel, HeapTuple tuple, int column)
{
	bool isnull;

	return heap_getattr(tuple, column, RelationGetDescr(rel), &isnull);
}

static inline int64
paxos_own_int64(Relation rel, HeapTuple tuple, int column)
{
	return DatumGetInt64(paxos_own_value(rel, tuple, column));
}

extern void paxos_own_insert(Relation rel, Datum *values, bool *nulls);

/* Deletes all rows that the snapshot shows; NULL stands for a catalog snapshot. */
extern void paxos_own_delete_all(Relation rel, Snapshot snapshot);

#endif /* PAXOS_BASE_OWN_SCAN_H */
