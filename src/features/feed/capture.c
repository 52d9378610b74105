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
 * After DDL, the old version is that of the end of the last step, so the snapshot sees the commands before that.  But a function
 * can run DDL while a statement goes on.  What that statement changes afterwards is *late*: it has the earlier command ID, and
 * belongs to the next step all the same.  Such versions are noted when they are made or removed.
 *
 * A set names a row twice if its key was written in two ways (1.0 and 1.00), or if it was changed
 * again when the set was too large for memory.  Applying that does no harm, recording it would.  So it
 * is left out of the set, and the others need not look.  A row is known by its place, a bit for each.
 *
 * State: of one set or step while it is put together; the late versions, for the transaction.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "storage/itemptr.h"
#include "storage/proc.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/secret_hash.h"
#include "core/px_table.h"
#include "feed/capture.h"
#include "feed/kv_version.h"
#include "feed/record.h"
#include "tables/recorded.h"
#include "tables/table.h"
#include "writeset/capture.h"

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

typedef struct LateVersion
{
	PlaceKey page;
	OffsetNumber offset;
	uint16 is_removed;
	int n_steps; /* of the transaction at that time */
} LateVersion;

static struct
{
	LocalTransactionId of;
	HTAB *versions;
	List *commands; /* that have removed one */
} late;

static bool
is_recorded(int64 table_id)
{
	Oid relid = paxos_table_relid(table_id);

	return OidIsValid(relid) && paxos_is_recorded(relid);
}

static bool
any_recorded(const PaxosWriteSet *set)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & ~PAXOS_TABLE_ONLY_READ) != 0 &&
			is_recorded(set->tables[i].table_id))
			return true;
	}
	return false;
}

bool
paxos_recording_is_needed(void)
{
	const PaxosCapture *set = paxos_capture_current();

	for (int i = 0; i < set->n_tables; i++)
	{
		if (is_recorded(set->tables[i].table_id))
			return true;
	}
	return false;
}

/* Returns whether it had been noted. */
static bool
search_late(Oid relid, ItemPointerData tid, bool is_removed, HASHACTION action)
{
	LateVersion version = {{relid, ItemPointerGetBlockNumber(&tid)},
						   ItemPointerGetOffsetNumber(&tid),
						   is_removed,
						   paxos_capture_current()->n_steps};
	bool found = false;

	if (late.of == PaxosMyTransaction())
		(void) hash_search(late.versions, &version, action, &found);
	return found;
}

void
paxos_recording_note(Relation rel, CommandId command, ItemPointer before, TupleTableSlot *after)
{
	const PaxosCapture *set = paxos_capture_current();
	HASHCTL ctl = {.keysize = sizeof(LateVersion),
				   .entrysize = sizeof(LateVersion),
				   .hcxt = TopTransactionContext};
	MemoryContext caller;

	if (set == NULL || set->n_steps == 0 || command >= paxos_capture_last_step(set).command ||
		!paxos_is_recorded(RelationGetRelid(rel)))
		return;
	if (late.of != PaxosMyTransaction())
	{
		late.versions =
			hash_create("paxos late versions", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
		late.commands = NIL;
		late.of = PaxosMyTransaction();
	}
	if (after != NULL)
		(void) search_late(RelationGetRelid(rel), after->tts_tid, false, HASH_ENTER);
	if (before == NULL)
		return;
	(void) search_late(RelationGetRelid(rel), *before, true, HASH_ENTER);
	caller = MemoryContextSwitchTo(TopTransactionContext);
	late.commands = list_append_unique_int(late.commands, (int) command);
	MemoryContextSwitchTo(caller);
}

PaxosRecording *
paxos_recording_begin(const PaxosWriteSet *set)
{
	PaxosRecording *recording;
	HASHCTL ctl = {
		.keysize = sizeof(PlaceKey), .entrysize = sizeof(Place), .hash = paxos_secret_hash};

	paxos_change_begin_here();
	if (!any_recorded(set))
		return NULL;
	paxos_change_truncates(set);
	recording = palloc(sizeof(PaxosRecording));
	recording->before = RegisterSnapshot(GetLatestSnapshot());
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

/* The snapshot is a copy of our own.  A version that was removed late is visible to the command that did so. */
Snapshot
paxos_recording_before(PaxosRecording *recording, int attempt)
{
	if (attempt == 0)
		recording->before->curcid = paxos_capture_last_step(paxos_capture_current()).command;
	else if (late.of == PaxosMyTransaction() && attempt <= list_length(late.commands))
		recording->before->curcid = (CommandId) list_nth_int(late.commands, attempt - 1);
	else
		return NULL;
	return recording->before;
}

bool
paxos_recording_was(int attempt, const TupleTableSlot *row)
{
	return !search_late(row->tts_tableOid, row->tts_tid, false, HASH_FIND) &&
		   (attempt == 0 || search_late(row->tts_tableOid, row->tts_tid, true, HASH_FIND));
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
		paxos_change_set_defines(&rows->body, true);
}

void
paxos_recording_at_slot(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set,
						px_slot slot, bool in_turn)
{
	paxos_kv_version_of_set(r, origin, set, slot, in_turn);
	if (in_turn)
		paxos_change_decided(paxos_leap() + px_number(slot, 0), r->log_time_us);
}
