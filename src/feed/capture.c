/*
 * capture.c
 *	  Changes of recorded tables, where a write set is put together: what each row was before the
 *	  transaction, and that none is recorded twice.
 *
 * Other nodes meet a row as it was when they apply the set.  Here the transaction has changed it
 * already, perhaps many times.  But its old version is there as long as the transaction runs, and a
 * snapshot that sees nothing of this transaction shows it.  Nobody has changed it since: the
 * transaction has it locked.
 *
 * A set names a row twice if its key was written in two ways (1.0 and 1.00), or if it was changed
 * again when the set was too large for memory.  Applying that does no harm, recording it would.  So it
 * is left out of the set, and the others need not look.  A row is known by its place, a bit for each.
 *
 * State: of one set while it is put together.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "storage/itemptr.h"
#include "utils/hsearch.h"
#include "utils/snapmgr.h"

#include "base/secret_hash.h"
#include "core/px_table.h"
#include "feed/capture.h"
#include "feed/kv_version.h"
#include "feed/record.h"
#include "tables/recorded.h"
#include "tables/table.h"

typedef struct PlaceKey
{
	Oid relid;
	BlockNumber block;
} PlaceKey;

typedef struct Place
{
	PlaceKey key; /* hash key */
	uint64 rows[MaxHeapTuplesPerPage / 64 + 1];
} Place;

struct PaxosRecording
{
	Snapshot before;
	HTAB *places; /* with rows that have been met */
};

static bool
any_recorded(const PaxosWriteSet *set)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		Oid relid = (set->tables[i].hold & ~PAXOS_TABLE_ONLY_READ) == 0
						? InvalidOid
						: paxos_table_relid(set->tables[i].table_id);

		if (OidIsValid(relid) && paxos_is_recorded(relid))
			return true;
	}
	return false;
}

PaxosRecording *
paxos_recording_begin(const PaxosWriteSet *set)
{
	PaxosRecording *recording;
	HASHCTL ctl = {
		.keysize = sizeof(PlaceKey), .entrysize = sizeof(Place), .hash = paxos_secret_hash};

	paxos_change_begin_here();
	if (PaxosSetDefines(set) || !any_recorded(set))
		return NULL;
	paxos_change_truncates(set);
	recording = palloc(sizeof(PaxosRecording));
	recording->before = RegisterSnapshot(GetLatestSnapshot());
	recording->before->curcid = FirstCommandId; /* a copy of our own */
	ctl.hcxt = CurrentMemoryContext;
	recording->places =
		hash_create("paxos recorded rows", 64, &ctl, HASH_ELEM | HASH_FUNCTION | HASH_CONTEXT);
	return recording;
}

void
paxos_recording_end(PaxosRecording *recording)
{
	if (recording == NULL)
		return;
	UnregisterSnapshot(recording->before);
	hash_destroy(recording->places);
	pfree(recording);
}

Snapshot
paxos_recording_before(const PaxosRecording *recording)
{
	return recording->before;
}

static bool
is_new(PaxosRecording *recording, const TupleTableSlot *row)
{
	PlaceKey key = {row->tts_tableOid, ItemPointerGetBlockNumber(&row->tts_tid)};
	OffsetNumber at = ItemPointerGetOffsetNumber(&row->tts_tid);
	bool found;
	Place *place = hash_search(recording->places, &key, HASH_ENTER, &found);
	uint64 bit = UINT64CONST(1) << at % 64;

	if (!found)
		memset(place->rows, 0, sizeof(place->rows));
	found = (place->rows[at / 64] & bit) != 0;
	place->rows[at / 64] |= bit;
	return !found;
}

bool
paxos_recording_add(PaxosRecording *recording, int64 table_id, TupleTableSlot *old,
					TupleTableSlot *new)
{
	TupleTableSlot *row = new != NULL ? new : old;

	if (recording != NULL && row != NULL && !is_new(recording, row))
		return false;
	paxos_change_row(table_id, old, new);
	return true;
}

void
paxos_recording_put(PaxosPartRows *rows)
{
	if (PaxosSetDefines(&rows->body))
		paxos_change_set_defines(&rows->body);
}

void
paxos_recording_at_slot(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set,
						px_slot slot, bool in_turn)
{
	paxos_kv_version_of_set(r, origin, set, slot, in_turn);
	if (in_turn)
		paxos_change_decided(paxos_leap() + px_number(slot, 0), r->log_time_us);
}
