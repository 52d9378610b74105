/*
 * advisory_undo.c
 *	  A statement that the server retries acquires and releases its advisory locks once.
 *
 * Session-level locks ignore a rollback, but the client sees only the last attempt of an autocommit
 * statement (writeset/repeat.c).  It would never release a lock that an earlier attempt acquired,
 * and a second pg_advisory_unlock() would fail.  So the changes of an attempt are counted here, and
 * reverted before the next one.  If the statement fails for good they remain, as in PostgreSQL.
 *
 * A release can be reverted only if nobody else has had the lock in between.  So a lock that the
 * session held before the statement is kept, as a transaction-level lock, until the statement ends,
 * or until it may have to wait for a lock: keeping it must not cause a deadlock.
 *
 * Only PostgreSQL's lock manager is changed here; leases/advisory.c makes the cluster follow it.
 *
 * State: the counts, in memory of the transaction.
 */
#include "postgres.h"

#include "nodes/pg_list.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "leases/advisory_undo.h"

typedef struct LockChange
{
	LOCALLOCKTAG key;
	int64 count; /* acquisitions minus releases */
	bool kept;   /* as a transaction-level lock */
} LockChange;

static HTAB *changes = NULL;
static List *kept = NIL; /* those of them that are kept */

static void
at_memory_reset(void *arg)
{
	changes = NULL;
	kept = NIL;
}

static LockChange *
find_change(const LOCKTAG *tag, LOCKMODE mode)
{
	LOCALLOCKTAG key = {*tag, mode};
	LockChange *change;
	bool found;

	if (changes == NULL)
	{
		HASHCTL ctl = {.keysize = sizeof(LOCALLOCKTAG),
					   .entrysize = sizeof(LockChange),
					   .hcxt = TopTransactionContext};
		MemoryContextCallback *callback =
			MemoryContextAllocZero(TopTransactionContext, sizeof(MemoryContextCallback));

		callback->func = at_memory_reset;
		MemoryContextRegisterResetCallback(TopTransactionContext, callback);
		changes =
			hash_create("paxos advisory undo", 8, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	}
	change = hash_search(changes, &key, HASH_ENTER, &found);
	if (!found)
		*change = (LockChange){.key = key};
	return change;
}

void
paxos_advisory_undo_prepare(const LOCKTAG *tag, LOCKMODE mode, int change)
{
	ResourceOwner owner = CurrentResourceOwner;
	MemoryContext caller;
	LockChange *entry;

	if (!paxos_attempting)
		return;
	entry = find_change(tag, mode);
	if (entry->count + change >= 0 || entry->kept || !PaxosLockHeldByMe(tag, mode))
		return;
	CurrentResourceOwner = TopTransactionResourceOwner;
	(void) LockAcquire(tag, mode, false, true);
	CurrentResourceOwner = owner;
	caller = MemoryContextSwitchTo(TopTransactionContext);
	kept = lappend(kept, entry);
	MemoryContextSwitchTo(caller);
	entry->kept = true;
}

bool
paxos_advisory_undo_let_go(const LOCKTAG *tag)
{
	ResourceOwner owner = CurrentResourceOwner;
	int before = list_length(kept);
	ListCell *lc;

	CurrentResourceOwner = TopTransactionResourceOwner;
	foreach (lc, kept)
	{
		LockChange *entry = lfirst(lc);

		if (tag != NULL && memcmp(tag, &entry->key.lock, sizeof(LOCKTAG)) != 0)
			continue;
		(void) LockRelease(&entry->key.lock, entry->key.mode, false);
		entry->count = Max(entry->count, 0);
		entry->kept = false;
		kept = foreach_delete_current (kept, lc);
	}
	CurrentResourceOwner = owner;
	return list_length(kept) < before;
}

void
paxos_advisory_undo_record(const LOCKTAG *tag, LOCKMODE mode, int change)
{
	if (paxos_attempting)
		find_change(tag, mode)->count += change;
}

void
paxos_advisory_undo_forget(void)
{
	(void) paxos_advisory_undo_let_go(NULL);
	if (changes != NULL)
		hash_destroy(changes);
	changes = NULL;
}

void
paxos_advisory_undo(void)
{
	HASH_SEQ_STATUS scan;
	LockChange *change;

	if (changes == NULL)
		return;
	hash_seq_init(&scan, changes);
	while ((change = hash_seq_search(&scan)) != NULL)
	{
		for (; change->count > 0; change->count--)
			(void) LockRelease(&change->key.lock, change->key.mode, true);
		for (; change->count < 0; change->count++)
			(void) LockAcquire(&change->key.lock, change->key.mode, true, true);
	}
}
