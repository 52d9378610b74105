/*
 * moved_rows.c
 *	  Rows that an UPDATE has given another primary key, or moved to another partition.
 *
 * A write set names rows by their key, so such a change looks like a delete and an unrelated insert.  A statement
 * that has waited for the row on another node would skip it silently.  PostgreSQL follows the row to its new key,
 * and raises an error if it has left the partition.  So the set says which rows have moved, and where
 * (apply/write_set.c).
 *
 * State: for each table of the transaction, the place of the old version of a bounded number of such rows.
 * Beyond that number, all rows that are gone count as moved to an unknown place.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/tableam.h"
#include "storage/bufmgr.h"
#include "utils/datum.h"
#include "utils/snapmgr.h"

#include "base/digest.h"
#include "locks/access_method.h"
#include "locks/replaced_row.h"
#include "writeset/moved_rows.h"

#define MAX_MOVED_ROWS 16384

typedef struct MovedRow
{
	uint64 key;
	ItemPointerData tid;
} MovedRow;

/* The key of a write set leaves out columns of some types, so their stored bytes are added. */
static uint64
digest_of_key(const PaxosCaptureTable *t, const Datum *key)
{
	uint64 digest = paxos_key_of_values(t->keys, key);

	for (int i = 0; i < t->n_key; i++)
	{
		Form_pg_attribute column = TupleDescAttr(t->key_desc, i);

		digest =
			paxos_digest_fold(digest, datum_image_hash(key[i], column->attbyval, column->attlen));
	}
	return digest;
}

static uint64
digest_of_row(const PaxosCaptureTable *t, TupleTableSlot *row)
{
	Datum key[INDEX_MAX_KEYS];
	bool isnull;

	for (int i = 0; i < t->n_key; i++)
		key[i] = slot_getattr(row, t->key[i], &isnull);
	return digest_of_key(t, key);
}

static bool
left_partition(TupleTableSlot *row)
{
	return HeapTupleHeaderIndicatesMovedPartitions(
		ExecFetchSlotHeapTuple(row, false, NULL)->t_data);
}

void
paxos_moved_rows_note(PaxosCapture *set, PaxosCaptureTable *t, TupleTableSlot *before,
					  TupleTableSlot *after)
{
	uint64 key;

	if (t->n_key == 0 || !paxos_row_locks_wanted() || (after == NULL && !left_partition(before)))
		return;
	key = digest_of_row(t, before);
	if (after != NULL && digest_of_row(t, after) == key)
		return;
	if (t->moved == NULL)
	{
		HASHCTL ctl = {.keysize = sizeof(uint64), .entrysize = sizeof(MovedRow), .hcxt = set->cxt};

		t->moved = hash_create("paxos moved rows", 16, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	}
	if (hash_get_num_entries(t->moved) < MAX_MOVED_ROWS)
		((MovedRow *) hash_search(t->moved, &key, HASH_ENTER, NULL))->tid = before->tts_tid;
}

bool
paxos_moved_rows_find(const PaxosCaptureTable *t, Relation rel, const Datum *key,
					  TupleTableSlot *row)
{
	uint64 digest;
	MovedRow *moved;
	bool has_moved;

	if (t->moved == NULL)
		return false;
	digest = digest_of_key(t, key);
	moved = hash_search(t->moved, &digest, HASH_FIND, NULL);
	if (moved == NULL)
		return hash_get_num_entries(t->moved) == MAX_MOVED_ROWS;

	/* The place may have been reused after a rollback to a savepoint, or a TRUNCATE. */
	if (ItemPointerGetBlockNumber(&moved->tid) >= RelationGetNumberOfBlocks(rel) ||
		!table_tuple_fetch_row_version(rel, &moved->tid, SnapshotAny, row) ||
		digest_of_row(t, row) != digest)
	{
		ExecClearTuple(row);
		return false;
	}
	(void) paxos_follow_row_versions(rel, moved->tid, row);
	if (!TTS_EMPTY(row) && table_tuple_satisfies_snapshot(rel, row, SnapshotSelf))
		return true;
	has_moved = !TTS_EMPTY(row) && left_partition(row);
	ExecClearTuple(row);
	return has_moved;
}
