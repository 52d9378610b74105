/*
 * unblock.c
 *	  Cancels ordinary sessions that block the extension's internal tables.
 *
 * Many statements, such as CREATE RULE, lock the relation that they name before PostgreSQL checks their privileges.
 * Any role can therefore queue for an exclusive lock on the log table, behind a weak lock of its own, or hold one
 * while the statement is parsed.  Acceptors, workers and committing sessions would all wait behind it.
 *
 * They take these locks in too many places, the planner and the index routines among them, to defend each one.  So
 * one process watches the lock table for all of them, and cancels every ordinary session that holds or requests a
 * lock that would keep an internal table from being written.  A session that persists is terminated.  Weak locks
 * are left alone: only the learner conflicts with those, and it clears its own way (session/yield.c).
 *
 * State: the sessions that were found recently.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#include "base/compat.h"
#include "base/own_objects.h"
#include "base/shmem.h"
#include "session/unblock.h"
#include "tables/table.h"

/* A session that keeps blocking for this long is terminated.  One that has stopped for this long is forgotten. */
#define PATIENCE_US UINT64CONST(1000000)

typedef struct Blocker
{
	int pid;
	LocalTransactionId transaction; /* invalid: any */
	px_usec first_seen_us;
	px_usec last_seen_us;
} Blocker;

static List *blockers = NIL; /* in TopMemoryContext */

/* Reading the lock table stops all its users for a moment, so this hint is read first, without a lock. */
static bool
anyone_waits(void)
{
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const volatile PGPROC *proc = GetPGProcByNumber(i);

		if (proc->wait_event_info == (PG_WAIT_LOCK | LOCKTAG_RELATION) &&
			proc->databaseId == MyDatabaseId)
			return true;
	}
	return false;
}

static bool
keeps_writers_out(const LockInstanceData *lock)
{
	if (lock->locktag.locktag_type != LOCKTAG_RELATION ||
		lock->locktag.locktag_field1 != MyDatabaseId)
		return false;
	for (LOCKMODE mode = AccessShareLock; mode <= MaxLockMode; mode++)
	{
		if (((lock->holdMask & LOCKBIT_ON(mode)) != 0 || lock->waitLockMode == mode) &&
			DoLockModesConflict(mode, RowExclusiveLock))
			return true;
	}
	return false;
}

/*
 * Trusted with availability are superusers, the owner of the database, the other nodes, and workers that have no
 * role.  The sweeper has none, but it runs users' triggers.
 */
static bool
is_trusted(int pid)
{
	const PGPROC *proc = BackendPidGetProc(pid);
	const char *worker = GetBackgroundWorkerTypeByPid(pid);
	Oid peer = get_role_oid(PAXOS_PEER_ROLE, true);
	Oid role;

	if (proc == NULL)
		return true; /* it has gone, or is a prepared transaction */
	if (worker != NULL && strcmp(worker, "paxos sweeper") == 0)
		return false;
	role = proc->roleId;
	if (!OidIsValid(role))
		return worker != NULL;
	return has_privs_of_role(role, ROLE_PG_DATABASE_OWNER) ||
		   (OidIsValid(peer) && has_privs_of_role(role, peer));
}

static Blocker *
remember(int pid, LocalTransactionId transaction, px_usec now)
{
	MemoryContext caller;
	Blocker *blocker;
	ListCell *lc;

	foreach (lc, blockers)
	{
		blocker = lfirst(lc);
		if (blocker->pid == pid && blocker->transaction == transaction)
			return blocker;
	}
	caller = MemoryContextSwitchTo(TopMemoryContext);
	blocker = palloc(sizeof(Blocker));
	*blocker = (Blocker){.pid = pid, .transaction = transaction, .first_seen_us = now};
	blockers = lappend(blockers, blocker);
	MemoryContextSwitchTo(caller);
	return blocker;
}

static void
forget_old(px_usec now)
{
	ListCell *lc;

	foreach (lc, blockers)
	{
		Blocker *blocker = lfirst(lc);

		if (now > blocker->last_seen_us + PATIENCE_US)
		{
			blockers = foreach_delete_current (blockers, lc);
			pfree(blocker);
		}
	}
}

/* Names and numbers come from the system catalogs alone, because paxos.tables may be the one that is blocked. */
static void
check_lock(const LockInstanceData *lock, px_usec now)
{
	Oid relid = lock->locktag.locktag_field2;
	int pid = lock->leaderPid != 0 ? lock->leaderPid : lock->pid;
	Oid table;
	bool may_lock_briefly;
	bool terminate;
	Blocker *blocker;

	if (!OidIsValid(paxos_own_schema()) || get_rel_namespace(relid) != paxos_own_schema())
		return;
	table = IndexGetRelation(relid, true);
	if (!OidIsValid(table))
		table = relid;

	/* Users write these two, and may lock them like tables of their own. */
	if (table == paxos_internal_relid("kv") || table == paxos_internal_relid("subscription") ||
		is_trusted(pid))
		return;

	/* DDL on a foreign key to paxos.session does (writeset/session_row.c). */
	may_lock_briefly = table == paxos_internal_relid("session");
	blocker = remember(
		pid, may_lock_briefly ? PaxosLockTransaction(lock) : InvalidLocalTransactionId, now);
	blocker->last_seen_us = now;
	if (may_lock_briefly && blocker->first_seen_us == now)
		return;

	terminate = now > blocker->first_seen_us + PATIENCE_US;
	ereport(LOG, (errmsg("paxos: %s process %d, which blocks internal relation %s.%s",
						 terminate ? "terminating" : "canceling", pid,
						 get_namespace_name(paxos_own_schema()), get_rel_name(relid))));
	(void) kill(pid, terminate ? SIGTERM : SIGINT);
}

void
paxos_unblock_internal_tables(bool was_blocked)
{
	static px_usec due_us = 0;
	px_usec now = paxos_now_us();
	LockData *locks;

	if (now < due_us)
		return;
	due_us = now + (px_usec) PAXOS_UNBLOCK_INTERVAL_MS * 1000;
	forget_old(now);
	if (!was_blocked && !anyone_waits())
		return;

	StartTransactionCommand();
	locks = GetLockStatusData();
	for (int i = 0; i < locks->nelements; i++)
	{
		if (keeps_writers_out(&locks->locks[i]))
			check_lock(&locks->locks[i], now);
	}
	CommitTransactionCommand();
}
