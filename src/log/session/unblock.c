/*
 * unblock.c
 *	  Cancels ordinary sessions that block the extension's internal tables, or a commit that the learner waits for.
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
 * The same holds for the lock on the database, which a role can request from any other database.  It keeps nodes and
 * workers from logging in.
 *
 * The learner cannot do that while it waits for a session's turn, and nothing interrupts that session.  The end of its
 * commit is PostgreSQL's, which may wait for a lock or send messages to the client.
 * If a turn lasts too long, the holders of that lock are treated in the same way, and that client is disconnected.
 *
 * Nor can the learner foresee the waits within PostgreSQL's DDL, above all for a catalog row, which any role can hold
 * with a GRANT that grants nothing.  Its first such wait times out.  During the next, the holder is ended from here,
 * whatever its role, unless the table is an internal one.  The learner stays in the queue meanwhile, so no other session
 * gets the row first.  While it loads a snapshot, only ordinary roles are ended.  So they are between slots, where the learner
 * has no timeout, once it has waited too long.  Sessions of other databases never are.
 *
 * The NOTIFY lock is exempt, because the wait for it has a bound (notify/commit_lock.c).  Its holder is any committing
 * session of the server, and a cancel would end that session's wait for a synchronous standby.
 *
 * State: the sessions that were found recently, and the turn that was seen last.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

#include "base/compat.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/doomed.h"
#include "session/queue.h"
#include "session/terminate.h"
#include "session/unblock.h"
#include "session/watchdog.h"
#include "session/yield.h"
#include "tables/cascade.h"
#include "tables/table.h"

/* A session that keeps blocking for this long is terminated.  One that has stopped for this long is forgotten. */
#define PATIENCE_US UINT64CONST(1000000)

/* The same for one that blocks the learner, which leaves the queue after a second. */
#define LEARNER_PATIENCE_US (PATIENCE_US / 2)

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

		/* A process that waits to log in may have no database yet. */
		if (proc->wait_event_info == (PG_WAIT_LOCK | LOCKTAG_OBJECT) &&
			(proc->databaseId == MyDatabaseId || !OidIsValid(proc->databaseId)))
			return true;
	}
	return false;
}

/* The session whose turn has lasted too long, or 0. */
static int
overdue_committer(px_usec now)
{
	static int last_cell = -1;
	static uint64 last_generation = 0;
	static px_usec since_us = 0;
	uint64 generation = 0;
	int cell = paxos_queue_committer(&generation);

	if (cell != last_cell || generation != last_generation)
		since_us = now;
	last_cell = cell;
	last_generation = generation;
	return cell >= 0 && now > since_us + PATIENCE_US ? GetPGProcByNumber(cell)->pid : 0;
}

/* The learner, if it has waited for a lock for longer than any of its timeouts allows; or 0. */
static int
overdue_learner(void)
{
	int number = *(volatile int *) &paxos_shared->learner_procno;
	PGPROC *proc = number >= 0 ? GetPGProcByNumber(number) : NULL;
	TimestampTz since;

	if (proc == NULL || proc->waitLock == NULL)
		return 0;
	since = (TimestampTz) pg_atomic_read_u64(&proc->waitStart);
	if (since == 0 ||
		GetCurrentTimestamp() <
			TimestampTzPlusMilliseconds(since, paxos_yield_timeout_ms) + (int64) PATIENCE_US)
		return 0;
	return proc->pid;
}

static bool
keeps_writers_out(const LockInstanceData *lock)
{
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
 * role.  A sweeper is not, because it runs users' triggers.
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
	return superuser_arg(role) || (OidIsValid(peer) && is_member_of_role_nosuper(role, peer)) ||
		   is_member_of_role_nosuper(role, ROLE_PG_DATABASE_OWNER);
}

static Blocker *
remember(Blocker key, px_usec now)
{
	MemoryContext caller;
	Blocker *blocker;
	ListCell *lc;

	foreach (lc, blockers)
	{
		blocker = lfirst(lc);
		if (blocker->pid == key.pid && blocker->transaction == key.transaction)
		{
			blocker->last_seen_us = now;
			return blocker;
		}
	}
	caller = MemoryContextSwitchTo(TopMemoryContext);
	blocker = palloc(sizeof(Blocker));
	*blocker = key;
	blocker->first_seen_us = blocker->last_seen_us = now;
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

static int
leader_of(const LockInstanceData *lock)
{
	return lock->leaderPid != 0 ? lock->leaderPid : lock->pid;
}

/* 'blocked' says in the log what it blocks. */
static void
signal_blocker(const Blocker *blocker, const char *blocked)
{
	bool terminate = blocker->last_seen_us > blocker->first_seen_us + PATIENCE_US;

	ereport(LOG, (errmsg("paxos: %s process %d, which blocks %s",
						 terminate ? "terminating" : "canceling", blocker->pid, blocked)));
	(void) kill(blocker->pid, terminate ? SIGTERM : SIGINT);
	if (terminate)
		(void) paxos_stalled_client_drop(blocker->pid);
}

/* Names and numbers come from the system catalogs alone, because paxos.tables may be the one that is blocked. */
static void
check_relation_lock(const LockInstanceData *lock, px_usec now)
{
	Oid relid = lock->locktag.locktag_field2;
	int pid = leader_of(lock);
	Oid table = paxos_table_of_toast(relid);
	bool may_lock_briefly;
	Blocker *blocker;

	if (!OidIsValid(table))
		table = IndexGetRelation(relid, true);
	if (!OidIsValid(table))
		table = relid;
	if (!OidIsValid(paxos_own_schema()) || get_rel_namespace(table) != paxos_own_schema() ||
		!paxos_is_own_object(RelationRelationId, table))
		return;

	/* Users write these two, and may lock them like tables of their own. */
	if (table == paxos_internal_relid("kv") || table == paxos_internal_relid("subscription") ||
		is_trusted(pid))
		return;

	/* DDL on a foreign key to paxos.session does (leases/session_row.c). */
	may_lock_briefly = table == paxos_internal_relid("session");
	blocker = remember(
		(Blocker){pid, may_lock_briefly ? PaxosLockTransaction(lock) : InvalidLocalTransactionId},
		now);
	if (may_lock_briefly && blocker->first_seen_us == now)
		return;

	signal_blocker(
		blocker,
		psprintf("internal relation %s.%s", get_namespace_name(paxos_own_schema()),
				 get_rel_name(get_rel_namespace(relid) == paxos_own_schema() ? relid : table)));
}

/* That of InvalidOid is the NOTIFY lock. */
static bool
is_database_lock(const LOCKTAG *tag, Oid database)
{
	LOCKTAG wanted;

	SET_LOCKTAG_OBJECT(wanted, InvalidOid, DatabaseRelationId, database, 0);
	return memcmp(tag, &wanted, sizeof(LOCKTAG)) == 0;
}

static void
check_lock(const LockInstanceData *lock, px_usec now)
{
	if (lock->locktag.locktag_type == LOCKTAG_RELATION &&
		lock->locktag.locktag_field1 == MyDatabaseId)
		check_relation_lock(lock, now);
	else if (is_database_lock(&lock->locktag, MyDatabaseId) && OidIsValid(paxos_own_schema()) &&
			 !is_trusted(leader_of(lock)))
		signal_blocker(remember((Blocker){leader_of(lock)}, now), "connections to the database");
}

/* Requests that are ahead in the queue count once they have been granted. */
static void
check_holders(const LockData *locks, const LockInstanceData *request, px_usec now)
{
	LOCKMASK conflicts =
		GetLockTagsMethodTable(&request->locktag)->conflictTab[request->waitLockMode];

	for (const LockInstanceData *lock = locks->locks; lock < locks->locks + locks->nelements;
		 lock++)
	{
		int pid = leader_of(lock);
		Blocker *blocker;

		if (memcmp(&lock->locktag, &request->locktag, sizeof(LOCKTAG)) != 0 ||
			(lock->holdMask & conflicts) == 0 || pid == request->pid || is_trusted(pid))
			continue;
		blocker = remember((Blocker){pid}, now);
		signal_blocker(blocker, psprintf("the commit of process %d", request->pid));
	}
}

/* Who waits for a row has a lock on its tuple. */
static bool
waits_for_internal_table(const LockData *locks, const LockInstanceData *request)
{
	for (const LockInstanceData *lock = locks->locks; lock < locks->locks + locks->nelements;
		 lock++)
	{
		LockTagType type = lock->locktag.locktag_type;

		if (lock->pid == request->pid &&
			(type == LOCKTAG_TUPLE || (type == LOCKTAG_RELATION && lock == request)) &&
			get_rel_namespace(lock->locktag.locktag_field2) == paxos_own_schema())
			return true;
	}
	return false;
}

static bool
is_in_other_database(const PGPROC *proc)
{
	return proc->databaseId != MyDatabaseId;
}

/* A transaction with a write set may be waiting for the learner. */
static bool
is_trusted_to_block(const PGPROC *proc)
{
	return is_in_other_database(proc) ||
		   (!paxos_doomed_is_registered(proc) && is_trusted(proc->pid));
}

typedef struct LearnerWait
{
	const LockInstanceData *request;
	bool (*spares)(const PGPROC *proc);
	px_usec now;
} LearnerWait;

/* A request that has queued behind the learner's does not block it. */
static int
choose_signal(const LockInstanceData *lock, const PGPROC *proc, void *arg)
{
	const LearnerWait *wait = arg;
	LOCKMASK conflicts =
		GetLockTagsMethodTable(&lock->locktag)->conflictTab[wait->request->waitLockMode];
	bool is_behind = (lock->holdMask & conflicts) == 0 &&
					 (lock->waitStart == 0 || lock->waitStart > wait->request->waitStart);
	const Blocker *blocker;

	if (is_behind || wait->spares(proc))
		return 0;
	blocker = remember((Blocker){lock->pid, PaxosLockTransaction(lock)}, wait->now);
	return wait->now > blocker->first_seen_us + LEARNER_PATIENCE_US ? SIGTERM : SIGINT;
}

/* Other kinds of lock are held for a moment only. */
static void
clear_way_of_learner(const LockData *locks, const LockInstanceData *request, bool loads,
					 px_usec now)
{
	LockTagType type = request->locktag.locktag_type;
	LearnerWait wait = {request, is_in_other_database, now};

	if (type != LOCKTAG_TRANSACTION && type != LOCKTAG_TUPLE && type != LOCKTAG_OBJECT &&
		type != LOCKTAG_RELATION)
		return;
	if (loads || waits_for_internal_table(locks, request))
		wait.spares = is_trusted_to_block;
	paxos_signal_in_the_way_of(request, choose_signal, &wait);
}

void
paxos_unblock_internal_tables(bool was_blocked)
{
	static px_usec due_us = 0;
	px_usec now = paxos_now_us();
	LockData *locks;
	int committer;
	int learner;
	int loader;

	if (now < due_us)
		return;
	due_us = now + (px_usec) PAXOS_UNBLOCK_INTERVAL_MS * 1000;
	paxos_watchdog_look(now);
	forget_old(now);
	committer = overdue_committer(now);
	if (committer != 0 && paxos_stalled_client_drop(committer))
		ereport(LOG, (errmsg("paxos: disconnecting the client of process %d, which blocks a commit",
							 committer)));
	loader = (int) pg_atomic_read_u32(&paxos_shared->loading_pid);
	if (loader == 0)
		loader = overdue_learner();
	learner = loader != 0 ? loader : (int) pg_atomic_read_u32(&paxos_shared->retrying_pid);
	if (!was_blocked && committer == 0 && learner == 0 && !anyone_waits())
		return;

	StartTransactionCommand();
	locks = GetLockStatusData();
	for (int i = 0; i < locks->nelements; i++)
	{
		const LockInstanceData *lock = &locks->locks[i];

		if (keeps_writers_out(lock))
			check_lock(lock, now);
		if (lock->waitLockMode == NoLock || is_database_lock(&lock->locktag, InvalidOid))
			continue;
		if (lock->pid == committer)
			check_holders(locks, lock, now);
		else if (lock->pid == learner)
			clear_way_of_learner(locks, lock, loader != 0, now);
	}
	CommitTransactionCommand();
}
