/*
 * sender_locks.c
 *	  How the sender of a snapshot and the processes that need its tables find each other.
 *
 * The sender has an ACCESS SHARE lock on each table that it has yet to read, and releases it on demand
 * (snapshot/serve.c).  So the learner waits for it, although it ends every other session in its way.
 *
 * Statements with CONCURRENTLY do not queue for a table, but wait for older transactions to end.  The sender uses no
 * index, so they can go on as soon as it is done with their tables.
 *
 * State: marks in PostgreSQL's lock table, which conflict with nothing.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "storage/procarray.h"

#include "session/sender_locks.h"

/* A mark is a lock on this column, which no table has.  That of a sender names no table. */
#define MARK_COLUMN PG_INT16_MAX

void
paxos_sender_ask_for(Oid relid)
{
	LockDatabaseObject(RelationRelationId, relid, MARK_COLUMN, AccessShareLock);
}

void
paxos_sender_mark(void)
{
	paxos_sender_ask_for(InvalidOid);
}

static bool
is_mark(const LOCKTAG *tag)
{
	return tag->locktag_type == LOCKTAG_OBJECT && tag->locktag_field2 == RelationRelationId &&
		   tag->locktag_field4 == MARK_COLUMN;
}

/* The tables that these processes have asked for, or have locked as CONCURRENTLY does. */
static List *
tables_of(const List *pids)
{
	LockData *locks = GetLockStatusData();
	List *tables = NIL;

	for (int i = 0; i < locks->nelements; i++)
	{
		const LockInstanceData *lock = &locks->locks[i];

		if (!list_member_int(pids, lock->pid))
			continue;
		if (is_mark(&lock->locktag))
			tables = lappend_oid(tables, lock->locktag.locktag_field3);
		else if (lock->locktag.locktag_type == LOCKTAG_RELATION &&
				 (lock->holdMask & LOCKBIT_ON(ShareUpdateExclusiveLock)) != 0)
			tables = lappend_oid(tables, lock->locktag.locktag_field2);
	}
	return tables;
}

/* The requests are read without a lock.  At worst, a table is spooled in vain, or at the next call. */
List *
paxos_sender_wanted_tables(bool *awaited)
{
	VirtualTransactionId self;
	LOCKTAG transaction;
	List *tables = NIL;
	List *waiters = NIL;

	GET_VXID_FROM_PGPROC(self, *MyProc);
	SET_LOCKTAG_VIRTUALTRANSACTION(transaction, self);
	for (int i = 0; i < MaxBackends; i++)
	{
		const volatile PGPROC *proc = GetPGProcByNumber(i);
		const LOCK *lock = proc->waitLock;

		if (lock == NULL || proc->databaseId != MyDatabaseId)
			continue;
		if (lock->tag.locktag_type == LOCKTAG_RELATION && proc->waitLockMode == AccessExclusiveLock)
			tables = lappend_oid(tables, lock->tag.locktag_field2);
		else if (memcmp(&lock->tag, &transaction, sizeof(LOCKTAG)) == 0)
			waiters = lappend_int(waiters, proc->pid);
	}
	*awaited = waiters != NIL;
	return *awaited ? list_concat(tables, tables_of(waiters)) : tables;
}

void
paxos_sender_wake_waiters(void)
{
	VirtualTransactionId self;

	GET_VXID_FROM_PGPROC(self, *MyProc);
	VirtualXactLockTableCleanup();
	VirtualXactLockTableInsert(self);
}

/* One that waits for a lock itself could be waiting for the caller. */
bool
paxos_sender_gives_way(const LockData *locks, const LockInstanceData *lock)
{
	bool is_sender = false;

	for (int i = 0; i < locks->nelements; i++)
	{
		const LockInstanceData *other = &locks->locks[i];

		if (other->pid != lock->pid)
			continue;
		if (other->waitLockMode != NoLock)
			return false;
		is_sender |= is_mark(&other->locktag) && !OidIsValid(other->locktag.locktag_field3);
	}
	return is_sender && lock->locktag.locktag_type == LOCKTAG_RELATION &&
		   lock->holdMask == LOCKBIT_ON(AccessShareLock);
}

bool
paxos_sender_blocks(const LOCKTAG *tag, LOCKMODE mode)
{
	LockData *locks;
	bool blocks = false;

	if (mode != AccessExclusiveLock)
		return false;
	locks = GetLockStatusData();
	for (int i = 0; i < locks->nelements && !blocks; i++)
		blocks = memcmp(&locks->locks[i].locktag, tag, sizeof(LOCKTAG)) == 0 &&
				 paxos_sender_gives_way(locks, &locks->locks[i]);
	pfree(locks->locks);
	pfree(locks);
	return blocks;
}
