/*
 * new_oid.c
 *	  OIDs for large objects that no other node chooses.
 *
 * The OID counters of the nodes are close to each other, and each skips what the others have committed.  Concurrent
 * transactions would therefore choose the same OID all the time.  So a node uses only the OIDs that equal its number modulo
 * PAXOS_SEQUENCE_STEP, as interleaved sequences do.
 *
 * lo_creat() has no argument that could be set, and clients call it without a statement.  But PostgreSQL draws OIDs until a
 * scan of the index finds no row, dead or alive.  For the OIDs of other nodes, that scan is shown a placeholder: a row without
 * an index entry, which this transaction has inserted and deleted.  No other scan can see it.
 *
 * Safety does not depend on this.  Two objects with the same OID have the same key in their write sets.
 *
 * State: the placeholder, which cannot be pruned before its subtransaction has ended.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/relscan.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "storage/proc.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "large_objects/new_oid.h"
#include "replicated/database.h"
#include "tables/table.h"

static amgettuple_function next_entry = NULL;

static ItemPointerData
placeholder(Relation rel)
{
	static LocalTransactionId transaction = InvalidLocalTransactionId;
	static SubTransactionId subtransaction;
	static Oid file;
	static ItemPointerData place;

	if (transaction != PaxosMyTransaction() || subtransaction != GetCurrentSubTransactionId() ||
		file != rel->rd_rel->relfilenode)
	{
		Datum values[] = {ObjectIdGetDatum(InvalidOid), ObjectIdGetDatum(BOOTSTRAP_SUPERUSERID), 0};
		bool nulls[] = {false, false, true};
		HeapTuple row = heap_form_tuple(RelationGetDescr(rel), values, nulls);

		simple_heap_insert(rel, row);
		CommandCounterIncrement();
		simple_heap_delete(rel, &row->t_self);
		CommandCounterIncrement();
		place = row->t_self;
		transaction = PaxosMyTransaction();
		subtransaction = GetCurrentSubTransactionId();
		file = rel->rd_rel->relfilenode;
	}
	return place;
}

static bool
get_tuple(IndexScanDesc scan, ScanDirection direction)
{
	if (scan->xs_snapshot != SnapshotAny || scan->numberOfKeys != 1 ||
		DatumGetObjectId(scan->keyData[0].sk_argument) % PAXOS_SEQUENCE_STEP ==
			paxos_shared->node_id % PAXOS_SEQUENCE_STEP ||
		!paxos_database_replicates_all_kinds())
		return next_entry(scan, direction);
	scan->xs_heaptid = placeholder(scan->heapRelation);
	scan->xs_recheck = false;
	return true;
}

void
paxos_new_oid_wrap(IndexAmRoutine *routines)
{
	next_entry = routines->amgettuple;
	routines->amgettuple = get_tuple;
}
