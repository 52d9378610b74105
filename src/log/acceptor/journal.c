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
 * A crash: the entries are read from the file again.  A damaged one gets an empty value, like any other damaged entry:
 * it is fetched from a member, and until then this node promises nothing that concerns it (protocol.md § 4).  If the
 * node cannot tell which entries it had, the journal is *lost*, and the node is quarantined (acceptor/identity.c).
 *
 * The row of paxos.journal_file names the file from before its first record until its last one has moved.  So a crash
 * at any point leaves either the file that the row names, or a row that names none.
 *
 *		NONE	-> OPEN		the learner has created a file, and committed its name (acceptor/journal_upkeep.c)
 *		OPEN	-> CLOSED	a restart, which may have torn a record; a failed write; paxos.journal = off
 *		CLOSED	-> NONE		the next move to the log table, which clears the row
 *		OPEN	-> LOST		a restart finds that records may be missing
 *		LOST	-> NONE		an operator accepts the loss
 *
 * Neither the row nor the file changes while the journal is lost.  So every start finds the loss again, until the
 * right file is put back.
 *
 * State: in shared memory.  Who changes it holds the acceptor lock, and paxos_journal_lock for what readers see.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/shmem.h"
#include "utils/memutils.h"

#include "acceptor/journal.h"
#include "acceptor/journal_drop.h"
#include "acceptor/lock.h"
#include "base/clusters.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/queue.h"
#include "tables/table.h"

/* Physical standbys, base backups and truncation see the table only.  They are no further behind than this. */
#define OLD_US UINT64CONST(200000)
#define IDLE_US (2 * OLD_US)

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
	Oid database;
	Oid log_relid; /* InvalidOid: not loaded */

	PaxosJournalState state;
	PaxosJournalPlace place;         /* its salt is the row's */
	BlockNumber row_page;            /* a hint; guarded by the acceptor lock alone */
	char why_lost[PAXOS_ERROR_TEXT]; /* if it is */

	px_journal run; /* its base is the slot of entries[0] */
	int n_coming;   /* behind the run: being flushed, and no part of the log yet */
	Kept entries[PX_JOURNAL_ENTRIES];
	uint8 values[PAXOS_JOURNAL_BYTES];
} Journal;

static Journal *journal = NULL;

/* This transaction puts the entries into the table. */
static bool handed_over = false;

/* This transaction has cleared the row. */
static bool released = false;

/* This transaction has named the file with this salt in the row; 0: it has not. */
static uint64 opened_salt = 0;

Size
paxos_journal_shmem_size(void)
{
	return MAXALIGN(sizeof(Journal));
}

void
paxos_journal_shmem_init(void)
{
	bool found;

	journal = paxos_shmem_part("paxos journal", paxos_journal_shmem_size(), &found);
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
	PaxosJournalContents *found;
	PaxosJournalRow row;
	MemoryContext context;
	int n;

	if (journal->database == MyDatabaseId && journal->log_relid == log_relid &&
		memcmp(&journal->owner, owner, sizeof(PaxosJournalOwner)) == 0)
		return;
	context = MemoryContextSwitchTo(
		AllocSetContextCreate(CurrentMemoryContext, "paxos journal", ALLOCSET_SMALL_SIZES));
	paxos_journal_remove_orphans();
	row = paxos_journal_row_read();
	found = paxos_journal_file_read(owner, row, end);
	if (found->problem == NULL &&
		px_journal_lacks_applied(found->records, found->n_records, end, applied))
		found->problem = "lacks entries that the tables have applied";
	n = (int) px_journal_recover(found->records, found->n_records, end, applied, entries);

	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	empty();
	journal->owner = *owner;
	journal->database = MyDatabaseId;
	journal->log_relid = log_relid;
	journal->place = (PaxosJournalPlace){.salt = row.salt, .records = row.moved};
	journal->state = found->problem != NULL ? PAXOS_JOURNAL_LOST : PAXOS_JOURNAL_CLOSED;
	if (found->problem != NULL)
		snprintf(journal->why_lost, sizeof(journal->why_lost),
				 "journal file \"%s\" %s: this node may have lost writes that it has acknowledged",
				 paxos_journal_file_name(), found->problem);
	put_coming(entries, n);
	keep_coming(entries);
	LWLockRelease(paxos_journal_lock);
	MemoryContextDelete(MemoryContextSwitchTo(context));
}

/* Is it committed that this database has no node?  Our own changes could be rolled back, and so could a rename. */
static bool
node_is_gone(void)
{
	return IsTransactionState() && !TransactionIdIsValid(GetTopTransactionIdIfAny()) &&
		   (OidIsValid(paxos_internal_relid("log_entry")) ||
			!OidIsValid(get_extension_oid("paxos_ext", true)));
}

void
paxos_journal_unload(void)
{
	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	empty();
	journal->log_relid = InvalidOid;
	journal->state = PAXOS_JOURNAL_UNLOADED;
	LWLockRelease(paxos_journal_lock);

	/* Left by a crash just after the node has left, or by version 1.1. */
	if (node_is_gone())
		paxos_journal_file_remove(MyDatabaseId);
}

/* ---- the state of the file ---- */

PaxosJournalState
paxos_journal_state(void)
{
	return *(volatile PaxosJournalState *) &journal->state;
}

bool
paxos_journal_is_lost(char *why, Size size)
{
	if (journal->state != PAXOS_JOURNAL_LOST)
		return false;
	strlcpy(why, journal->why_lost, size);
	return true;
}

PaxosJournalOwner
paxos_journal_owner(void)
{
	PaxosJournalOwner owner;

	LWLockAcquire(paxos_journal_lock, LW_SHARED);
	owner = journal->owner;
	LWLockRelease(paxos_journal_lock);
	return owner;
}

void
paxos_journal_close(void)
{
	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	if (journal->state == PAXOS_JOURNAL_OPEN)
		journal->state = PAXOS_JOURNAL_CLOSED;
	LWLockRelease(paxos_journal_lock);
}

/* ---- appending ---- */

bool
paxos_journal_append(const px_acceptor_todo *todo, const px_entry *entries, px_slot table_end)
{
	PaxosJournalPlace place;
	bool written;

	if (!paxos_journal_on || journal->state != PAXOS_JOURNAL_OPEN ||
		!px_journal_takes(&journal->run, &limits, todo, entries, table_end, paxos_now_us()))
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
		journal->state = PAXOS_JOURNAL_CLOSED;
	}
	LWLockRelease(paxos_journal_lock);
	return written;
}

/* ---- transactions that write the row ---- */

static void
follow_commit(void)
{
	/* The next start would doubt a damaged file again, even if the row names none. */
	if (released && journal->state == PAXOS_JOURNAL_LOST)
		paxos_journal_file_remove(MyDatabaseId);

	LWLockAcquire(paxos_journal_lock, LW_EXCLUSIVE);
	empty();
	if (released || opened_salt != 0)
	{
		journal->state = released ? PAXOS_JOURNAL_NONE : PAXOS_JOURNAL_OPEN;
		journal->place = (PaxosJournalPlace){.salt = opened_salt};
	}
	LWLockRelease(paxos_journal_lock);
}

void
paxos_journal_at_outcome(bool committed)
{
	if (committed && (handed_over || released || opened_salt != 0))
		follow_commit();
	handed_over = released = false;
	opened_salt = 0;
}

/* Shared memory follows this transaction when it has committed, which is flushed. */
static void
watch_transaction(void)
{
	/* A subtransaction could be rolled back, and the entries would leave all the same. */
	PX_ASSERT(!IsSubTransaction());
	paxos_commit_locally();
}

void
paxos_journal_open(const PaxosJournalOwner *owner, uint64 salt)
{
	if (journal->state != PAXOS_JOURNAL_NONE ||
		journal->log_relid != paxos_internal_relid("log_entry") ||
		memcmp(&journal->owner, owner, sizeof(PaxosJournalOwner)) != 0)
		return;
	PX_ASSERT(journal->run.n == 0);
	watch_transaction();
	paxos_journal_row_write((PaxosJournalRow){.salt = salt}, &journal->row_page);
	opened_salt = salt;
}

void
paxos_journal_release(void)
{
	if (released)
		return;
	PX_ASSERT(handed_over || journal->run.n == 0);
	watch_transaction();
	if (journal->place.salt != 0)
		paxos_journal_row_write((PaxosJournalRow){0}, &journal->row_page);
	released = true;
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
	if (handed_over || journal->log_relid != log_relid ||
		(journal->run.n == 0 && journal->state != PAXOS_JOURNAL_CLOSED))
		return 0;

	watch_transaction();
	handed_over = true;
	if (journal->state == PAXOS_JOURNAL_CLOSED)
		paxos_journal_release();
	else if (journal->state == PAXOS_JOURNAL_OPEN)
		paxos_journal_row_write(
			(PaxosJournalRow){.salt = journal->place.salt, .moved = journal->place.records},
			&journal->row_page);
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
