/*
 * moved_rows.c
 *	  What has become of the row that had a primary key before the transaction.
 *
 * A write set names rows by their key.  A change of the key would therefore look like a delete and an unrelated
 * insert, and a delete followed by an insert of the same key would look like an update.  A READ COMMITTED statement
 * that has waited for the row must tell these apart: it follows a row to its new key, skips a deleted row, and fails
 * if the row has left the partition.  So the set records the fate of the former row (apply/write_set.c).
 *
 * The fate is read from the heap's chain of row versions when the set is assembled, which needs no memory for
 * each row.  That costs an index lookup, so it is done only in tables where a key may have changed hands.
 *
 * State: three flags for each table of the transaction.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/tableam.h"
#include "miscadmin.h"
#include "utils/snapmgr.h"

#include "base/require.h"
#include "writeset/moved_rows.h"

/* The owner rows of a subscription are not read from the heap, and have no link. */
static bool
left_partition(TupleTableSlot *row)
{
	HeapTupleHeader header = ExecFetchSlotHeapTuple(row, false, NULL)->t_data;

	return ItemPointerIsValid(&header->t_ctid) && HeapTupleHeaderIndicatesMovedPartitions(header);
}

void
paxos_moved_rows_note(PaxosCaptureTable *t, TupleTableSlot *before, TupleTableSlot *after)
{
	if (t->n_key == 0 || t->has_moved || !paxos_row_locks_wanted())
		return;
	t->has_inserted |= before == NULL;
	t->has_deleted |= after == NULL;
	if (before != NULL)
		t->has_moved =
			after != NULL ? paxos_capture_key_differs(t, before, after) : left_partition(before);
}

bool
paxos_moved_rows_possible(const PaxosCaptureTable *t)
{
	return t->has_moved || (t->has_deleted && t->has_inserted);
}

/* The transaction has locked the rows that it has changed, so nobody else has changed them since. */
Snapshot
paxos_moved_rows_snapshot(const PaxosCapture *set)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());

	snapshot->curcid = paxos_capture_last_step(set).command; /* it is a copy */
	return snapshot;
}

/*
 * A version that is no longer visible was updated or deleted by a subtransaction that has not been rolled back.
 * So its link is valid.
 */
PaxosRowFate
paxos_moved_rows_follow(Relation rel, TupleTableSlot *row, const TupleTableSlot *current)
{
	ItemPointerData tid = row->tts_tid;
	ItemPointerData current_tid = current->tts_tid;

	while (table_tuple_fetch_row_version(rel, &tid, SnapshotAny, row))
	{
		ItemPointerData next = ExecFetchSlotHeapTuple(row, false, NULL)->t_data->t_ctid;

		if (table_tuple_satisfies_snapshot(rel, row, SnapshotSelf))
			return !TTS_EMPTY(current) && ItemPointerEquals(&tid, &current_tid)
					   ? PAXOS_FATE_SAME_KEY
					   : PAXOS_FATE_NEW_KEY;
		if (left_partition(row))
			return PAXOS_FATE_NEW_PARTITION;
		if (ItemPointerEquals(&tid, &next))
			break;
		tid = next;
		CHECK_FOR_INTERRUPTS();
	}
	return PAXOS_FATE_DELETED;
}
