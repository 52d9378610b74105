/*
 * replaced_row.c
 *	  Rows that the learner has updated by a delete and an insert.
 *
 * The learner applies a change of a unique column in that way (apply/write_set.c).  A READ COMMITTED statement that
 * has seen the old version would take the row for deleted, and silently skip it.  So it looks the row up again
 * by its primary key.  It does not do that after a DELETE of a local transaction, as PostgreSQL would not.
 *
 * State: the learner's most recent transactions that have replaced rows, in shared memory.  Only the learner
 * writes them, and before it commits, so no lock is needed.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "storage/shmem.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "locks/replaced_row.h"

#define REMEMBERED 4096

typedef struct Replacers
{
	uint32 last;
	TransactionId xids[REMEMBERED]; /* a ring */
} Replacers;

static volatile Replacers *replacers = NULL;

Size
paxos_replaced_row_shmem_size(void)
{
	return MAXALIGN(sizeof(Replacers));
}

void
paxos_replaced_row_shmem_init(void)
{
	bool found;
	Replacers *r =
		ShmemInitStruct(paxos_shmem_name("paxos replaced rows"), sizeof(Replacers), &found);

	if (!found)
		memset(r, 0, sizeof(Replacers));
	replacers = r;
}

void
paxos_replaced_row_note(void)
{
	TransactionId xid = GetCurrentTransactionId();
	uint32 next = (replacers->last + 1) % REMEMBERED;

	if (replacers->xids[replacers->last] == xid)
		return;
	replacers->xids[next] = xid;
	replacers->last = next;
}

/* Also true if it is too old to tell. */
static bool
may_be_replacer(TransactionId xid)
{
	TransactionId oldest;

	for (int i = 0; i < REMEMBERED; i++)
	{
		if (replacers->xids[i] == xid)
			return true;
	}
	oldest = replacers->xids[(replacers->last + 1) % REMEMBERED];
	return TransactionIdIsValid(oldest) && TransactionIdPrecedes(xid, oldest);
}

TransactionId
paxos_follow_row_versions(Relation rel, ItemPointerData tid, TupleTableSlot *row)
{
	TransactionId updater = InvalidTransactionId;

	while (table_tuple_fetch_row_version(rel, &tid, SnapshotAny, row))
	{
		HeapTupleHeader header = ExecFetchSlotHeapTuple(row, false, NULL)->t_data;

		if (TransactionIdIsValid(updater) && HeapTupleHeaderGetXmin(header) != updater)
			break;
		if ((header->t_infomask & HEAP_XMAX_INVALID) != 0 ||
			HEAP_XMAX_IS_LOCKED_ONLY(header->t_infomask) ||
			HeapTupleHeaderIndicatesMovedPartitions(header))
			return InvalidTransactionId;
		updater = HeapTupleHeaderGetUpdateXid(header);
		if (ItemPointerEquals(&tid, &header->t_ctid))
			return updater;
		tid = header->t_ctid;
	}
	ExecClearTuple(row);
	return InvalidTransactionId;
}

static bool
look_up(Relation rel, Oid primary_key, TupleTableSlot *deleted, ItemPointer current)
{
	Relation index = index_open(primary_key, AccessShareLock);
	int n = IndexRelationGetNumberOfKeyAttributes(index);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	IndexScanDesc scan = PaxosIndexBeginScan(rel, index, snapshot, n);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	ScanKeyData key[INDEX_MAX_KEYS];
	bool found;

	for (int i = 0; i < n; i++)
	{
		bool isnull;
		Oid equal = get_opfamily_member(index->rd_opfamily[i], index->rd_opcintype[i],
										index->rd_opcintype[i], BTEqualStrategyNumber);

		ScanKeyInit(&key[i], (AttrNumber) (i + 1), BTEqualStrategyNumber, get_opcode(equal),
					slot_getattr(deleted, index->rd_index->indkey.values[i], &isnull));
		key[i].sk_collation = index->rd_indcollation[i];
	}
	index_rescan(scan, key, n, NULL, 0);
	found = index_getnext_slot(scan, ForwardScanDirection, row);
	*current = row->tts_tid;
	ExecDropSingleTupleTableSlot(row);
	index_endscan(scan);
	UnregisterSnapshot(snapshot);
	index_close(index, AccessShareLock);
	return found;
}

bool
paxos_replaced_row_find(Relation rel, ItemPointerData tid, ItemPointer current)
{
	Oid primary_key = PaxosPrimaryKeyIndex(rel);
	TupleTableSlot *deleted;
	TransactionId deleter;
	bool found;

	if (replacers == NULL || !OidIsValid(primary_key))
		return false;
	deleted = table_slot_create(rel, NULL);
	deleter = paxos_follow_row_versions(rel, tid, deleted);
	found = TransactionIdIsValid(deleter) && may_be_replacer(deleter) &&
			look_up(rel, primary_key, deleted, current);
	ExecDropSingleTupleTableSlot(deleted);
	return found;
}
