/*
 * local_waits.c
 *	  Waits in PostgreSQL's own lock manager: listing and ending them.
 *
 * The blockers of a wait are the holders that conflict with it.  Unlike pg_blocking_pids(), the conflicting
 * waiters ahead count only if there is no such holder.  A queue of n waiters then has n edges instead of n
 * squared, and no deadlock is missed: a holder is part of a cycle, or leaves in the end.
 *
 * A parallel worker counts as its leader, and a lock proxy as the session for which it acts.
 *
 * A wait is ended the way PostgreSQL's deadlock detector does it, under the lock of its partition.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/procarray.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/shmem.h"
#include "deadlocks/local_waits.h"
#include "deadlocks/session.h"

TimestampTz
paxos_local_wait_start(PGPROC *proc)
{
	if (proc->databaseId != MyDatabaseId || *(LOCK *volatile *) &proc->waitLock == NULL)
		return 0;
	return (TimestampTz) pg_atomic_read_u64(&proc->waitStart);
}

/* ------------------------------------------------------------------
 * Listing
 * ------------------------------------------------------------------
 */

typedef struct Proxy
{
	int pid;
	PaxosParty session;
} Proxy;

typedef struct Parties
{
	px_node self;
	int n_proxies;
	Proxy *proxies;
} Parties;

static Parties
find_proxies(px_node self)
{
	Parties parties = {.self = self, .proxies = palloc_array(Proxy, MaxBackends)};

	for (int i = 0; i < MaxBackends; i++)
	{
		const PGPROC *proc = &ProcGlobal->allProcs[i];
		PaxosBackendWait wait = paxos_deadlock_wait_of(proc);

		if (wait.for_node != 0 && proc->databaseId == MyDatabaseId)
			parties.proxies[parties.n_proxies++] =
				(Proxy){proc->pid, paxos_process_party(wait.for_node, wait.for_pid)};
	}
	return parties;
}

static PaxosParty
party_of(const Parties *parties, int pid)
{
	for (int i = 0; i < parties->n_proxies; i++)
	{
		if (parties->proxies[i].pid == pid)
			return parties->proxies[i].session;
	}
	return paxos_process_party(parties->self, pid);
}

const char *
paxos_wait_relation_name(Oid relid)
{
	char *name = get_rel_name(relid);
	char *schema = name == NULL ? NULL : get_namespace_name(get_rel_namespace(relid));

	return schema == NULL ? "" : quote_qualified_identifier(schema, name);
}

static void
describe(PaxosLockWait *wait, const LOCKTAG *tag, LOCKMODE mode)
{
	StringInfoData object;

	wait->locktype = GetLockNameFromTagType(tag->locktag_type);
	wait->mode = GetLockmodeName(tag->locktag_lockmethodid, mode);
	if (tag->locktag_type == LOCKTAG_RELATION || tag->locktag_type == LOCKTAG_RELATION_EXTEND ||
		tag->locktag_type == LOCKTAG_PAGE || tag->locktag_type == LOCKTAG_TUPLE)
		wait->relation = paxos_wait_relation_name(tag->locktag_field2);
	else if (tag->locktag_type == LOCKTAG_OBJECT && tag->locktag_field2 == RelationRelationId)
		wait->relation = paxos_wait_relation_name(tag->locktag_field3);
	initStringInfo(&object);
	if (wait->relation[0] == '\0')
		DescribeLockTag(&object, tag);
	wait->object = object.data;
}

static bool
is_ahead(const BlockedProcsData *data, const BlockedProcData *blocked, int pid)
{
	for (int i = 0; i < blocked->num_waiters; i++)
	{
		if (data->waiter_pids[blocked->first_waiter + i] == pid)
			return true;
	}
	return false;
}

static void
add_blockers(PaxosLockWait *wait, const Parties *parties, const BlockedProcsData *data,
			 const BlockedProcData *blocked, const LockInstanceData *request)
{
	LOCKMASK conflicts =
		GetLockTagsMethodTable(&request->locktag)->conflictTab[request->waitLockMode];

	for (int i = 0; i < blocked->num_locks; i++)
	{
		const LockInstanceData *other = &data->locks[blocked->first_lock + i];
		bool blocks = (conflicts & other->holdMask) != 0;

		if (wait->soft)
			blocks = other->waitLockMode != NoLock &&
					 (conflicts & LOCKBIT_ON(other->waitLockMode)) != 0 &&
					 is_ahead(data, blocked, other->pid);
		if (blocks && other->leaderPid != request->leaderPid)
			wait->blockers[wait->n_blockers++] = party_of(parties, other->leaderPid);
	}
}

/* NULL if the process does not wait. */
static PaxosLockWait *
wait_of_process(const Parties *parties, const BlockedProcsData *data, int pid)
{
	for (int i = 0; i < data->nprocs; i++)
	{
		const BlockedProcData *blocked = &data->procs[i];

		for (int k = 0; blocked->pid == pid && k < blocked->num_locks; k++)
		{
			const LockInstanceData *request = &data->locks[blocked->first_lock + k];
			PaxosLockWait *wait;

			if (request->pid != pid || request->waitLockMode == NoLock)
				continue;
			wait = paxos_lock_wait_make(PAXOS_LOCK_KIND_LOCAL,
										party_of(parties, request->leaderPid), blocked->num_locks);
			add_blockers(wait, parties, data, blocked, request);
			wait->soft = wait->n_blockers == 0;
			if (wait->soft)
				add_blockers(wait, parties, data, blocked, request);
			wait->blockers = repalloc(wait->blockers, sizeof(PaxosParty) * wait->n_blockers);
			describe(wait, &request->locktag, request->waitLockMode);
			return wait;
		}
	}
	return NULL;
}

/* The workers end their waits by themselves, and the learner cancels whoever is in its way. */
static bool
is_worker(int number)
{
	return number == paxos_shared->learner_procno || number == paxos_shared->keeper_procno ||
		   number == paxos_shared->notifier_procno || number == paxos_shared->proposer_procno;
}

List *
paxos_local_waits(px_node self)
{
	Parties parties = find_proxies(self);
	List *waits = NIL;

	for (int i = 0; i < MaxBackends; i++)
	{
		PGPROC *proc = &ProcGlobal->allProcs[i];
		int pid = proc->pid;
		TimestampTz since = paxos_local_wait_start(proc);
		BlockedProcsData *data;
		PaxosLockWait *wait;

		if (since == 0 || is_worker(i))
			continue;
		data = GetBlockerStatusData(pid);
		wait = wait_of_process(&parties, data, pid);
		pfree(data->procs);
		pfree(data->locks);
		pfree(data->waiter_pids);
		if (wait == NULL || paxos_local_wait_start(proc) != since)
			continue;
		wait->sleeper = paxos_process_party(self, pid);
		wait->since = wait->sleeps_since = since;
		if (paxos_party_node(wait->waiter) == self)
			wait->timeout_ms = paxos_deadlock_wait_of(proc).timeout_ms;
		waits = lappend(waits, wait);
	}
	return waits;
}

/* ------------------------------------------------------------------
 * Ending
 * ------------------------------------------------------------------
 */

static void
lock_partitions(void)
{
	for (int i = 0; i < NUM_LOCK_PARTITIONS; i++)
		LWLockAcquire(LockHashPartitionLockByIndex(i), LW_EXCLUSIVE);
}

static void
unlock_partitions(void)
{
	for (int i = NUM_LOCK_PARTITIONS - 1; i >= 0; i--)
		LWLockRelease(LockHashPartitionLockByIndex(i));
}

static bool
still_sleeps(PGPROC *proc, const PaxosLockWait *wait)
{
	return proc != NULL && proc->pid == (int) wait->sleeper &&
		   proc->waitStatus == PROC_WAIT_STATUS_WAITING &&
		   paxos_local_wait_start(proc) == wait->sleeps_since;
}

void
paxos_local_wait_abort(const PaxosLockWait *wait, const char *detail)
{
	PGPROC *proc = BackendPidGetProc((int) wait->sleeper);

	lock_partitions();
	if (still_sleeps(proc, wait))
	{
		paxos_deadlock_choose(proc, wait->sleeps_since, detail);
		RemoveFromWaitQueue(proc, LockTagHashCode(&proc->waitLock->tag));

		/* Only a grant resets this, and the next wait must not be taken for the same. */
		pg_atomic_write_u64(&proc->waitStart, 0);
		SetLatch(&proc->procLatch);
	}
	unlock_partitions();
}

void
paxos_local_wait_grant(const PaxosLockWait *wait)
{
	PGPROC *proc = BackendPidGetProc((int) wait->sleeper);

	lock_partitions();
	if (still_sleeps(proc, wait) &&
		!LockCheckConflicts(GetLocksMethodTable(proc->waitLock), proc->waitLockMode, proc->waitLock,
							proc->waitProcLock))
	{
		GrantLock(proc->waitLock, proc->waitProcLock, proc->waitLockMode);
		(void) ProcWakeup(proc, PROC_WAIT_STATUS_OK);
	}
	unlock_partitions();
}

bool
paxos_local_upgrade_waits(const LOCKTAG *tag)
{
	bool found = false;

	if (!LockHasWaiters(tag, ShareLock, false))
		return false;
	for (int i = 0; i < MaxBackends && !found; i++)
	{
		PGPROC *proc = &ProcGlobal->allProcs[i];
		LOCK *lock = *(LOCK *volatile *) &proc->waitLock;

		/* Without the partition's lock: entries of the lock table are reused, but never unmapped. */
		found = lock != NULL && proc->heldLocks != 0 && memcmp(&lock->tag, tag, sizeof(*tag)) == 0;
	}
	return found;
}
