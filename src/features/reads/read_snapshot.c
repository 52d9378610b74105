/*
 * read_snapshot.c
 *	  One wait and one replacement for all queries that share a snapshot.
 *
 * In READ COMMITTED, a query that has waited for the log reads with a newer snapshot than the one it came with
 * (reads/read_consistency.c).  But several queries can come with the same one: those of a STABLE function, and the
 * actions of a rule.  They must see one state, so the first replacement is kept for the others.  Its owner goes on
 * using the original, which therefore protects the rows that the replacement shows.
 *
 * If a query has already read with the original, then queries that need no wait keep it.  Local tables thus show one
 * state, too.
 *
 * PostgreSQL frees a snapshot without notice, and often puts the next one at the same address.  So a snapshot is known
 * by its address and a mark.  The mark stands in speculativeToken, which only dirty snapshots use, and is 0 in a new one.
 *
 * State: per transaction, an entry for each address at which a snapshot has waited.
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "reads/read_snapshot.h"

/* Higher marks are those of entries. */
#define MARK_USED 1

typedef struct Entry
{
	Snapshot address; /* hash key */
	char status;      /* for simplehash */
	uint32 mark;
	PaxosWaited waited;
	char *replacement; /* serialized; or NULL */
	bool original_was_used;
} Entry;

#define SH_PREFIX snapshots
#define SH_ELEMENT_TYPE Entry
#define SH_KEY_TYPE Snapshot
#define SH_KEY address
#define SH_HASH_KEY(table, key) murmurhash32((uint32) (uintptr_t) (key))
#define SH_EQUAL(table, a, b) ((a) == (b))
#define SH_SCOPE static inline
#define SH_DECLARE
#define SH_DEFINE
#include "lib/simplehash.h"

static snapshots_hash *entries = NULL;
static uint32 last_mark = MARK_USED;

bool
paxos_snapshot_is_used(Snapshot snapshot)
{
	return snapshot->speculativeToken != 0;
}

static Entry *
find_entry(Snapshot snapshot)
{
	Entry *entry = entries != NULL ? snapshots_lookup(entries, snapshot) : NULL;

	return entry != NULL && entry->mark == snapshot->speculativeToken ? entry : NULL;
}

static Entry *
add_entry(Snapshot snapshot)
{
	Entry *entry;
	bool found;

	if (entries == NULL)
		entries = snapshots_create(TopTransactionContext, 4, NULL);
	entry = snapshots_insert(entries, snapshot, &found);
	if (found && entry->replacement != NULL)
		pfree(entry->replacement);
	entry->replacement = NULL;
	entry->original_was_used = paxos_snapshot_is_used(snapshot);
	last_mark = Max(last_mark + 1, MARK_USED + 1);
	entry->mark = snapshot->speculativeToken = last_mark;
	return entry;
}

const PaxosWaited *
paxos_snapshot_waited(Snapshot snapshot)
{
	const Entry *entry = find_entry(snapshot);

	return entry != NULL ? &entry->waited : NULL;
}

void
paxos_snapshot_note_wait(Snapshot snapshot, const PaxosWaited *waited, bool too_old)
{
	Entry *entry = too_old ? NULL : find_entry(snapshot);
	char *replacement = entry != NULL ? entry->replacement : NULL;

	if (too_old)
	{
		Snapshot latest = GetLatestSnapshot();

		replacement = MemoryContextAlloc(TopTransactionContext, EstimateSnapshotSpace(latest));
		SerializeSnapshot(latest, replacement);
	}
	if (entry == NULL)
		entry = add_entry(snapshot);
	entry->waited = *waited;
	entry->replacement = replacement;
}

Snapshot
paxos_snapshot_use(Snapshot snapshot, bool needs_wait)
{
	const Entry *entry = find_entry(snapshot);
	PaxosWaited waited;
	Snapshot replacement;

	if (entry == NULL)
		snapshot->speculativeToken = MARK_USED;
	if (entry == NULL || entry->replacement == NULL || (entry->original_was_used && !needs_wait))
		return snapshot;
	waited = entry->waited;
	replacement = RegisterSnapshot(RestoreSnapshot(entry->replacement));
	replacement->curcid = snapshot->curcid;
	replacement->speculativeToken = MARK_USED;
	paxos_snapshot_note_wait(replacement, &waited, false);
	UnregisterSnapshot(snapshot);
	return replacement;
}

void
paxos_snapshot_at_transaction_end(void)
{
	entries = NULL;
}
