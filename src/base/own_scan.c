/*
 * own_scan.c
 *	  Scanning an internal table that another process may be changing.
 *
 * SnapshotSelf judges each row version at the moment of its visit.  If an update commits during the scan, it can see both
 * versions, or neither.  So it is right only for the sole writer of a table.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relscan.h"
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
