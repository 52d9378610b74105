/*
 * hold_off.c
 *	  DROP DATABASE and its kin need the database for themselves: the workers and the connections of
 *	  peers leave it, and come back when the statement has ended.
 *
 * The session is usually in another database, so everything here names the cluster it means.
 *
 * Sessions that copy the database share one hold-off, which ends when the last of them is done.
 *
 * State: whose workers this backend holds off; in shared memory, that somebody does, and which backends serve peers.  A session that ends
 * gives back what it holds, whatever has ended it.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/hold_off.h"
#include "base/once.h"
#include "base/places.h"
#include "base/shmem.h"
#include "base/sleep.h"

/* Of which cluster this backend keeps the workers away; -1: of none. */
static int held_off = -1;
static bool is_sharing = false;

/* In shared memory, by cluster, under its identity_lock. */
typedef struct Sharing
{
	int sessions;
	px_usec as_of; /* the database has what was acknowledged by then */
} Sharing;

static Sharing *sharings = NULL;

/*
 * In shared memory, by process number.  pg_stat_activity would not do, because any session can take their name.
 * An entry outlives its process.
 */
static int *peer_pids = NULL;

Size
paxos_hold_off_shmem_size(void)
{
	return sizeof(Sharing) * PAXOS_MAX_ALL_CLUSTERS + MAXALIGN(mul_size(sizeof(int), MaxBackends));
}

void
paxos_hold_off_shmem_init(void)
{
	bool found;

	sharings = ShmemInitStruct("paxos peer connections", paxos_hold_off_shmem_size(), &found);
	peer_pids = (int *) (sharings + PAXOS_MAX_ALL_CLUSTERS);
	if (!found)
		memset(sharings, 0, paxos_hold_off_shmem_size());
}

void
paxos_hold_off_note_client(bool is_peer)
{
	peer_pids[PaxosMyProcNumber()] = is_peer ? MyProcPid : 0;
}

static void
release_hold_off(int code, Datum arg)
{
	if (held_off >= 0)
		paxos_workers_hold_off(held_off, false);
}

/* Ask a worker to end; true if it is still there. */
static bool
end_worker(LWLock *lock, int *procno)
{
	bool there;

	LWLockAcquire(lock, LW_SHARED);
	there = *procno >= 0;
	if (there)
	{
		int pid = GetPGProcByNumber(*procno)->pid;

		/*
		 * Under the lock: a worker takes its number back under it before it
		 * ends, so that the process is still the worker.
		 */
		if (pid > 0)
			kill(pid, SIGTERM);
	}
	LWLockRelease(lock);
	return there;
}

/*
 * Connections of other nodes: they are nobody's session, and would keep the
 * database from being dropped as long as their nodes live.  True if there
 * are any.
 */
static bool
end_peers(int cluster)
{
	Oid database = get_database_oid(paxos_cluster_database(cluster), true);
	bool any = false;

	for (int i = 0; i < MaxBackends; i++)
	{
		const PGPROC *proc = GetPGProcByNumber(i);
		int pid = peer_pids[i];

		if (pid != 0 && pid != MyProcPid && BackendPidGetProc(pid) == proc &&
			proc->databaseId == database)
		{
			kill(pid, SIGTERM);
			any = true;
		}
	}
	return any;
}

int
paxos_count_other_users(int cluster, Oid database)
{
	const volatile PaxosShared *shared = paxos_shared_of(cluster);
	int n = 0;

	for (int i = 0; i < MaxBackends; i++)
	{
		const PGPROC *proc = GetPGProcByNumber(i);
		int pid = proc->pid;

		if (i == shared->proposer_procno || i == shared->learner_procno ||
			i == shared->keeper_procno || i == shared->notifier_procno ||
			i == shared->launcher_procno || (proc->statusFlags & PROC_IS_AUTOVACUUM) != 0)
			continue;
		n += proc->databaseId == database && pid != MyProcPid && pid != peer_pids[i] &&
			 BackendPidGetProc(pid) == proc;
	}
	return n;
}

static void
begin_holding(int cluster)
{
	PaxosShared *shared = paxos_shared_of(cluster);
	LWLock *identity_lock = paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY);

	/* Else a session killed in DROP DATABASE would stop the node for ever. */
	PAXOS_ONCE(before_shmem_exit(release_hold_off, (Datum) 0));
	LWLockAcquire(identity_lock, LW_EXCLUSIVE);
	if (shared->hold_off && held_off < 0)
	{
		LWLockRelease(identity_lock);
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_IN_USE),
			 errmsg("another session is dropping database \"%s\" or taking it out of its cluster",
					paxos_cluster_database(cluster))));
	}
	shared->hold_off = true;
	held_off = cluster;
	LWLockRelease(identity_lock);
}

static void
let_go(int cluster)
{
	LWLock *identity_lock = paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY);
	bool is_last;

	if (held_off != cluster)
		return;
	LWLockAcquire(identity_lock, LW_EXCLUSIVE);
	is_last = !is_sharing || --sharings[cluster].sessions == 0;
	paxos_shared_of(cluster)->hold_off = !is_last;
	LWLockRelease(identity_lock);
	held_off = -1;
	if (is_sharing && is_last && PaxosIsFurther(cluster))
		paxos_place_renew_workers(cluster);
	is_sharing = false;
}

void
paxos_workers_hold_off(int cluster, bool hold)
{
	PaxosShared *shared;

	if (paxos_shared == NULL)
		return;
	shared = paxos_shared_of(cluster);

	if (!hold)
	{
		let_go(cluster);
		return;
	}

	begin_holding(cluster);

	/*
	 * Signal again on every turn: a worker that had passed
	 * paxos_wait_while_held_off() before the flag was up publishes its number
	 * a little later.  A peer that connects from now on is turned away by its
	 * first call (paxos_peer_check).
	 */
	PG_TRY();
	{
		for (;;)
		{
			bool there;

			there =
				end_worker(paxos_lock_of(cluster, PAXOS_LWLOCK_PROPOSER), &shared->proposer_procno);
			there |=
				end_worker(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER), &shared->learner_procno);
			there |=
				end_worker(paxos_lock_of(cluster, PAXOS_LWLOCK_KEEPER), &shared->keeper_procno);
			there |=
				end_worker(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER), &shared->notifier_procno);
			there |=
				end_worker(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER), &shared->launcher_procno);
			there |= end_peers(cluster);
			if (!there)
				break;
			PAXOS_SLEEP(5L, "PaxosWorkersLetGo");
		}
	}
	PG_CATCH();
	{
		/* Cancelled while waiting: the caller has nothing to undo yet. */
		paxos_workers_hold_off(cluster, false);
		PG_RE_THROW();
	}
	PG_END_TRY();
}

void
paxos_hold_off_share(int cluster, px_usec as_of)
{
	LWLock *identity_lock = paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY);

	begin_holding(cluster);
	LWLockAcquire(identity_lock, LW_EXCLUSIVE);
	sharings[cluster] = (Sharing){.sessions = 1};
	is_sharing = true;
	LWLockRelease(identity_lock);

	/* PostgreSQL would take a second to restart them. */
	if (PaxosIsFurther(cluster))
		paxos_place_stop_workers(cluster);
	paxos_workers_hold_off(cluster, true);
	LWLockAcquire(identity_lock, LW_EXCLUSIVE);
	sharings[cluster].as_of = as_of;
	LWLockRelease(identity_lock);
}

bool
paxos_hold_off_join(int cluster, px_usec as_of)
{
	LWLock *identity_lock = paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY);

	PAXOS_ONCE(before_shmem_exit(release_hold_off, (Datum) 0));
	LWLockAcquire(identity_lock, LW_EXCLUSIVE);
	is_sharing = sharings[cluster].sessions > 0 && sharings[cluster].as_of >= as_of;
	sharings[cluster].sessions += is_sharing;
	held_off = is_sharing ? cluster : -1;
	LWLockRelease(identity_lock);
	return is_sharing;
}

void
paxos_wait_while_copied(int cluster)
{
	while (*(volatile int *) &sharings[cluster].sessions > 0)
		PAXOS_SLEEP(5L, "PaxosHeldOff");
}

void
paxos_workers_forget_database(int cluster)
{
	LWLock *identity_lock;

	if (paxos_shared == NULL)
		return;
	identity_lock = paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY);
	LWLockAcquire(identity_lock, LW_EXCLUSIVE);
	paxos_shared_of(cluster)->membership = PAXOS_NO_DATABASE;
	paxos_shared_of(cluster)->identity_generation++;
	LWLockRelease(identity_lock);
}

/* The first subtransaction that has called paxos_hold_off_until_end(), and still stands. */
static SubTransactionId held_in = InvalidSubTransactionId;

void
paxos_hold_off_release(SubTransactionId ended)
{
	if (held_in < ended)
		return;
	held_in = InvalidSubTransactionId;
	paxos_workers_hold_off(paxos_cluster, false);
}

void
paxos_hold_off_until_end(void)
{
	paxos_workers_hold_off(paxos_cluster, true);
	if (held_in == InvalidSubTransactionId)
		held_in = GetCurrentSubTransactionId();
}

void
paxos_wait_while_held_off(void)
{
	for (;;)
	{
		bool held;

		LWLockAcquire(paxos_identity_lock, LW_SHARED);
		held = paxos_shared->hold_off;
		LWLockRelease(paxos_identity_lock);
		paxos_place_check_worker();
		if (!held)
			return;
		PAXOS_SLEEP(100L, "PaxosHeldOff");
	}
}
