/*
 * cursor_locks.c
 *	  The locks of a cursor that has added to the write set outlive its failure.
 *
 * If a FETCH fails in a savepoint, PostgreSQL releases all locks of the cursor, although what earlier fetches have written
 * stays.  The write set relies on those locks: DDL could change the types by which it reads keys, or validate a constraint
 * that its rows violate.  So they pass to the transaction.
 *
 * State: the resource owners of the open portals that have used the write set.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#include "base/compat.h"
#include "writeset/cursor_locks.h"

typedef struct Writer
{
	ResourceOwner owner;
	SubTransactionId since;
} Writer;

static List *writers = NIL; /* in TopMemoryContext */

static Writer *
current_writer(void)
{
	ListCell *lc;

	foreach (lc, writers)
	{
		if (((Writer *) lfirst(lc))->owner == CurrentResourceOwner)
			return lfirst(lc);
	}
	return NULL;
}

void
paxos_cursor_locks_at_release(void)
{
	Writer *writer = current_writer();

	if (writer == NULL)
		return;
	writers = list_delete_ptr(writers, writer);
	pfree(writer);
}

void
paxos_cursor_locks_note(void)
{
	MemoryContext caller;
	Writer *writer;

	if (CurrentResourceOwner == CurTransactionResourceOwner || current_writer() != NULL)
		return;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	writer = palloc(sizeof(Writer));
	*writer = (Writer){CurrentResourceOwner, GetCurrentSubTransactionId()};
	writers = lappend(writers, writer);
	MemoryContextSwitchTo(caller);
}

void
paxos_cursor_locks_take(Oid relid, LOCKMODE mode)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	if (PaxosLockHeldByMe(&tag, mode))
		(void) LockAcquire(&tag, mode, false, false);
}

/* AtSubAbort_Portals() has made the owner of a failed cursor a child of the subtransaction's. */
void
paxos_cursor_locks_keep(SubTransactionId aborted)
{
	ResourceOwner caller = CurrentResourceOwner;
	ListCell *lc;

	foreach (lc, writers)
	{
		const Writer *writer = lfirst(lc);

		if (writer->since >= aborted ||
			ResourceOwnerGetParent(writer->owner) != CurTransactionResourceOwner)
			continue;
		CurrentResourceOwner = writer->owner;
		ResourceOwnerNewParent(writer->owner, TopTransactionResourceOwner);
		LockReassignCurrentOwner(NULL, 0);
		ResourceOwnerNewParent(writer->owner, CurTransactionResourceOwner);
	}
	CurrentResourceOwner = caller;
}
