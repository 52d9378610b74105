/*
 * paced_scan.c
 *	  Scans by the keeper that give way to the renewal of leases (base/preemption.h).
 *
 * PostgreSQL's scans return only at a visible row.  But a role that may write to a table can fill gigabytes of it
 * with dead rows, by rolling back.  These scans give way at every page, or at every index entry.
 *
 * No state.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/relscan.h"
#include "executor/tuptable.h"
#include "pgstat.h"
#include "storage/bufmgr.h"
#include "utils/rel.h"

#include "base/preemption.h"
#include "changes/paced_scan.h"

/* The rows point into the page, and stay valid while it is pinned. */
static int
find_visible_rows(Relation rel, Buffer buffer, Snapshot snapshot, HeapTupleData *rows)
{
	Page page = BufferGetPage(buffer);
	OffsetNumber last;
	int n = 0;

	heap_page_prune_opt(rel, buffer);
	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	last = PageGetMaxOffsetNumber(page);
	for (OffsetNumber at = FirstOffsetNumber; at <= last; at++)
	{
		ItemId item = PageGetItemId(page, at);
		HeapTuple row = &rows[n];

		if (!ItemIdIsNormal(item))
			continue;
		row->t_data = (HeapTupleHeader) PageGetItem(page, item);
		row->t_len = ItemIdGetLength(item);
		row->t_tableOid = RelationGetRelid(rel);
		ItemPointerSet(&row->t_self, BufferGetBlockNumber(buffer), at);
		n += HeapTupleSatisfiesVisibility(row, snapshot, buffer);
	}
	LockBuffer(buffer, BUFFER_LOCK_UNLOCK);
	return n;
}

void
paxos_paced_scan(Relation rel, Snapshot snapshot,
				 bool (*visit)(HeapTuple row, TupleDesc desc, void *arg), void *arg)
{
	BlockNumber blocks = RelationGetNumberOfBlocks(rel);
	BufferAccessStrategy ring =
		blocks > (BlockNumber) NBuffers / 4 ? GetAccessStrategy(BAS_BULKREAD) : NULL;
	HeapTupleData rows[MaxHeapTuplesPerPage];
	bool more = true;

	pgstat_count_heap_scan(rel);
	for (BlockNumber block = 0; block < blocks && more; block++)
	{
		Buffer buffer = ReadBufferExtended(rel, MAIN_FORKNUM, block, RBM_NORMAL, ring);
		int n = find_visible_rows(rel, buffer, snapshot, rows);

		for (int i = 0; i < n && more; i++)
		{
			pgstat_count_heap_getnext(rel);
			more = visit(&rows[i], RelationGetDescr(rel), arg);
			paxos_check_urgent();
		}
		ReleaseBuffer(buffer);
		paxos_check_urgent();
	}
	FreeAccessStrategy(ring);
}

HeapTuple
paxos_paced_next(SysScanDesc scan)
{
	while (index_getnext_tid(scan->iscan, ForwardScanDirection) != NULL)
	{
		if (index_fetch_heap(scan->iscan, scan->slot))
			return ExecFetchSlotHeapTuple(scan->slot, false, NULL);
		paxos_check_urgent();
	}
	return NULL;
}
