/*
 * journal.c
 *	  The youngest entries of the log: durable in a file, readable in shared memory, not in the log table yet.
 *
 * Every write waits for an Accept to become durable.  In the log table that takes a row, an index entry, a
 * commit, and a flush of all that anybody has put into the write-ahead log.  Here it takes one block.
 *
 * Owns: the entries in shared memory, and when they leave.  Not its business: which ones the journal takes, and why
 * it and the table are one log (core/px_journal.c); the file (acceptor/journal_file.c); the table (acceptor/log.c).
 *
 * Invariants:
 * - The transaction that moves the entries to the table is flushed.  Only then is the file's room used again.
 * - Entries leave shared memory after that transaction has become visible.
 *
 * An Accept that finds the journal full, or old, goes to the table and takes the journal along.  So moving costs
 * no flush of its own while writes go on.  When they end, the learner does it.
 *
 * A crash: the entries are read from the file again.  One that must have been there and is not gets an empty
 * value.  That is a damaged entry like any other: it is fetched from a member, and until then this node promises
 * nothing that concerns it (protocol.md § 4).  A base backup has no journal, and so may have such entries.
 *
 * State: in shared memory.  Who changes it holds the acceptor lock, and paxos_journal_lock for what readers see.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/shmem.h"
#include "utils/memutils.h"

#include "acceptor/journal.h"
#include "base/clusters.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/queue.h"

/* Physical standbys, base backups and truncation see the table only.  They are no further behind than this. */
#define OLD_US UINT64CONST(200000)
#define IDLE_US (2 * OLD_US)

/* After the file could not be written. */
#define RETRY_US UINT64CONST(10000000)

static const px_journal_limits limits = {.entries = PX_JOURNAL_ENTRIES,
										 .bytes = PAXOS_JOURNAL_BYTES,
										 .record_bytes = PAXOS_JOURNAL_RECORD_BYTES,
										 .old_us = OLD_US};

typedef struct Kept
{
	px_ballot ballot;
	uint32 at; /* in 'values' */
	uint32 len;
} Kept;

typedef struct Journal
{
	PaxosJournalOwner owner;
	Oid log_relid; /* InvalidOid: not loaded */

	PaxosJournalPlace place;
	px_usec retry_at;

	px_journal run; /* its base is the slot of entries[0] */
	int n_coming;   /* behind the run: being flushed, and no part of the log yet */
	Kept entries[PX_JOURNAL_ENTRIES];
	uint8 values[PAXOS_JOURNAL_BYTES];
} Journal;

static Journal *journal = NULL;

/* This transaction puts the entries into the table. */
static bool handed_over = false;

Size
paxos_journal_shmem_size(void)
{
	return MAXALIGN(sizeof(Journal));
}

void
paxos_journal_shmem_init(void)
{
	bool found;

	journal =
		ShmemInitStruct(paxos_shmem_name("paxos journal"), paxos_journal_shmem_size(), &found);
	if (!found)
		memset(journal, 0, offsetof(Journal, entries));
}

/* The functions that follow need paxos_journal_lock, exclusively. */

static void
put_coming(const px_entry *entries, int n)
{
	uint32 at = journal->run.bytes;

	PX_ASSERT(journal->run.n + n <= PX_JOURNAL_ENTRIES);
	if (journal->run.n == 0 && n > 0)
		journal->run.base = entries[0].slot;
	for (int i = 0; i < n; i++)
	{
		px_bytes value = entries[i].value;

		PX_ASSERT(entries[i].slot == journal->run.base + journal->run.n + i);
		PX_ASSERT(value.len <= PAXOS_JOURNAL_BYTES - at);
		if (value.len > 0)
			memcpy(journal->values + at, value.data, value.len);
		journal->entries[journal->run.n + i] = (Kept){entries[i].ballot, at, value.len};
		at += value.len;
	}
	journal->n_coming = n;
}

/* What was coming is durable. */
static void
keep_coming(const px_entry *entries)
{
	px_journal_add(&journal->run, entries, journal->n_coming, paxos_now_us());
	journal->n_coming = 0;
}

static void
empty(void)
{
	journal->run = (px_journal){0};
	journal->n_coming = 0;
	journal->place.block = 0;
}

/* ---- loading ---- */

void
paxos_journal_load(const PaxosJournalOwner *owner, Oid log_relid, px_slot end, px_slot applied)
{
	px_entry entries[PX_JOURNAL_ENTRIES];
	px_journal_record *records;
	MemoryContext context;
	uint32 n_records;
	int n;

	if (journal->log_relid == log_relid &&
		memcmp(&journal->owner, owner, sizeof(PaxosJournalOwner)) == 0)
		return;
	context = MemoryContextSwitchTo(
		AllocSetContextCreate(CurrentMemoryContext, "paxos journal", ALLOCSET_SMALL_SIZES));
	n_records = paxos_journal_file_read(owner, &records);
	n = (int) px_journal_recover(records, n_records, end, applied, entries);

	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	empty();
	journal->owner = *owner;
	journal->log_relid = log_relid;
	journal->retry_at = 0;

	/* Nothing is added to a file that a crash may have left with a torn record. */
	journal->place.salt = 0;
	put_coming(entries, n);
	keep_coming(entries);
	LWLockRelease(paxos_journal_lock);
	MemoryContextDelete(MemoryContextSwitchTo(context));
}

void
paxos_journal_unload(void)
{
	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	empty();
	journal->log_relid = InvalidOid;
	LWLockRelease(paxos_journal_lock);
}

/* ---- appending ---- */

/* A new file takes the place of the old one only when nothing in that one is needed. */
static bool
has_file(px_usec now)
{
	if (journal->place.salt == 0 && journal->run.n == 0 && now >= journal->retry_at)
	{
		journal->retry_at = now + RETRY_US;
		journal->place.salt = paxos_journal_file_create(&journal->owner);
	}
	return journal->place.salt != 0;
}

bool
paxos_journal_append(const px_acceptor_todo *todo, const px_entry *entries, px_slot table_end)
{
	px_usec now = paxos_now_us();
	PaxosJournalPlace place;
	bool written;

	if (!paxos_journal_on || !OidIsValid(journal->log_relid) ||
		!px_journal_takes(&journal->run, &limits, todo, entries, table_end, now) || !has_file(now))
		return false;

	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	put_coming(entries, todo->store);
	place = journal->place;
	LWLockRelease(paxos_journal_lock);
	paxos_wake_learner_for_proposed(entries[0].slot);

	/* If it fails the record may be there all the same.  That does no harm: its leader did propose these values. */
	written = paxos_journal_file_write(&place, journal->run.base, entries, todo->store);

	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	if (written)
	{
		journal->place = place;
		keep_coming(entries);
	}
	else
	{
		journal->n_coming = 0;
		journal->place.salt = 0;
		journal->retry_at = now + RETRY_US;
	}
	LWLockRelease(paxos_journal_lock);
	return written;
}

/* ---- leaving ---- */

void
paxos_journal_committed(void)
{
	if (!handed_over)
		return;
	handed_over = false;
	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	empty();
	LWLockRelease(paxos_journal_lock);
}

static void
end_of_transaction(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_COMMIT)
		paxos_journal_committed();
	else if (event == XACT_EVENT_ABORT)
		handed_over = false;
}

/* Its value stays where it is. */
static px_entry
entry_at(int i)
{
	const Kept *kept = &journal->entries[i];

	return (px_entry){.slot = journal->run.base + i,
					  .ballot = kept->ballot,
					  .value = {.data = journal->values + kept->at, .len = kept->len}};
}

int
paxos_journal_hand_over(Oid log_relid, px_entry entries[PX_JOURNAL_ENTRIES])
{
	static bool watching = false;

	if (handed_over || journal->log_relid != log_relid || journal->run.n == 0)
		return 0;

	/* A subtransaction could be rolled back, and the entries would leave all the same. */
	PX_ASSERT(!IsSubTransaction());
	if (!watching)
		RegisterXactCallback(end_of_transaction, NULL);
	watching = true;
	handed_over = true;
	for (int i = 0; i < journal->run.n; i++)
		entries[i] = entry_at(i);
	return journal->run.n;
}

/* ---- reading ---- */

static px_entry
copy_of(px_slot slot)
{
	px_entry entry = entry_at((int) (slot - journal->run.base));

	entry.value.data = memcpy(palloc(entry.value.len), entry.value.data, entry.value.len);
	return entry;
}

int
paxos_journal_copy(Oid log_relid, px_slot from, px_slot to, px_entry *entries, px_slot *last)
{
	int n = 0;

	*last = 0;
	LWLockAcquire(paxos_journal_lock, LW_SHARED);
	if (journal->log_relid == log_relid && journal->run.n > 0)
	{
		*last = journal->run.base + journal->run.n - 1;
		for (px_slot slot = Max(from, journal->run.base); slot <= Min(to, *last); slot++)
			entries[n++] = copy_of(slot);
	}
	LWLockRelease(paxos_journal_lock);
	return n;
}

bool
paxos_journal_proposed(px_slot slot, px_entry *entry)
{
	bool there;

	LWLockAcquire(paxos_journal_lock, LW_SHARED);
	there =
		slot >= journal->run.base && slot < journal->run.base + journal->run.n + journal->n_coming;
	if (there)
		*entry = copy_of(slot);
	LWLockRelease(paxos_journal_lock);
	return there;
}

px_slot
paxos_journal_first(void)
{
	px_slot first;

	LWLockAcquire(paxos_journal_lock, LW_SHARED);
	first = journal->run.n > 0 ? journal->run.base : 0;
	LWLockRelease(paxos_journal_lock);
	return first;
}

bool
paxos_journal_moves_with_cut(px_slot cut)
{
	return px_journal_moves_with_cut(&journal->run, cut);
}

px_usec
paxos_journal_idle_at(void)
{
	px_usec at;

	LWLockAcquire(paxos_journal_lock, LW_SHARED);
	at = journal->run.n > 0 ? journal->run.since + IDLE_US : 0;
	LWLockRelease(paxos_journal_lock);
	return at;
}
