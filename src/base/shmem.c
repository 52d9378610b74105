/*
 * shmem.c
 *	  The shared memory of one cluster of this server: allocation, the nine locks, waking the
 *	  workers, keeping them away from a database that is being dropped, and
 *	  the small checks every function begins with.
 *
 * Owns: the segment's layout at start and the locks' order.  Not its business:
 * what the fields mean (each names its guard and its writer in base/shmem.h).
 *
 * Lock order, outermost first: the transaction-long acceptor lock
 * (acceptor/log.c), identity_lock, acceptor_lock, proposer_lock, learner_lock,
 * queue_lock, integrity_lock, keeper_lock, line_lock, journal_lock.  Nobody does I/O or waits while
 * holding one of the last nine.
 *
 * Everything here is volatile.  When any server process crashes, the
 * postmaster reinitialises shared memory and starts the workers anew: the
 * acceptor is then loaded from its tables (acceptor/node.c) exactly as after a
 * start of the server, sessions are gone with the rest, and the open stream and
 * a stickiness lease are lost, which is safe (protocol.md § 3.3).
 */
#include "postgres.h"

#include <time.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "commands/dbcommands.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "port/pg_bitutils.h"
#include "storage/latch.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"

PaxosShared *paxos_shared = NULL;

LWLock *paxos_identity_lock = NULL;
LWLock *paxos_acceptor_lock = NULL;
LWLock *paxos_proposer_lock = NULL;
LWLock *paxos_learner_lock = NULL;
LWLock *paxos_queue_lock = NULL;
LWLock *paxos_integrity_lock = NULL;
LWLock *paxos_keeper_lock = NULL;
LWLock *paxos_lock_wait_lock = NULL;
LWLock *paxos_journal_lock = NULL;

#define PAXOS_TRANCHE "paxos"
#define START_LOOK_MS 10L

static PaxosShared *shared_of[PAXOS_MAX_ALL_CLUSTERS];
static LWLockPadded *locks;

static void init_histogram(PaxosHistogram *h);

void
paxos_shmem_request(void)
{
	RequestAddinShmemSpace(mul_size(MAXALIGN(sizeof(PaxosShared)), PaxosAllClusters()));
	RequestNamedLWLockTranche(PAXOS_TRANCHE, PAXOS_N_LWLOCKS * PaxosAllClusters());
}

PaxosShared *
paxos_shared_of(int cluster)
{
	return shared_of[cluster];
}

LWLock *
paxos_lock_of(int cluster, PaxosLWLock which)
{
	return &locks[cluster * PAXOS_N_LWLOCKS + which].lock;
}

void
paxos_shmem_startup(void)
{
	bool found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);

	locks = GetNamedLWLockTranche(PAXOS_TRANCHE);
	paxos_identity_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_IDENTITY);
	paxos_acceptor_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_ACCEPTOR);
	paxos_proposer_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_PROPOSER);
	paxos_learner_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_LEARNER);
	paxos_queue_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_QUEUE);
	paxos_integrity_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_INTEGRITY);
	paxos_keeper_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_KEEPER);
	paxos_lock_wait_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_LINE);
	paxos_journal_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_JOURNAL);

	paxos_shared = paxos_shmem_part("paxos shared state", sizeof(PaxosShared), &found);
	shared_of[paxos_cluster] = paxos_shared;
	if (!found)
	{
		PaxosShared *s = paxos_shared;

		memset(s, 0, sizeof(*s));
		s->membership = PAXOS_NO_DATABASE;
		pg_atomic_init_u64(&s->config_last, 0);
		s->proposer_procno = -1;
		s->learner_procno = -1;
		s->keeper_procno = -1;
		s->notifier_procno = -1;
		s->launcher_procno = -1;
		pg_atomic_init_u64(&s->defined_at, 0);
		pg_atomic_init_u32(&s->proposer_gathers, 0);
		pg_atomic_init_u32(&s->learner_gathers, 0);
		pg_atomic_init_u32(&s->learner_reads, 0);
		pg_atomic_init_u64(&s->used_at, 0);
		pg_atomic_init_u32(&s->library, PAXOS_LIBRARY_UNKNOWN);
		pg_atomic_init_u32(&s->becoming, 1);
		pg_atomic_init_u32(&s->retrying_pid, 0);
		pg_atomic_init_u32(&s->priority_table, InvalidOid);
		pg_atomic_init_u32(&s->schema_altered_by, InvalidTransactionId);
		pg_atomic_init_u32(&s->lacks_lock_space, 0);
		pg_atomic_init_u32(&s->loading_pid, 0);
		pg_atomic_init_u64(&s->local_ddl, 0);
		pg_atomic_init_u64(&s->log_failed_at_us, 0);
		pg_atomic_init_u64(&s->spreading_until, 0);
		s->next_owner = 1;
		if (!pg_strong_random(&s->instance, sizeof(s->instance)) ||
			!pg_strong_random(s->secret, sizeof(s->secret)))
			ereport(FATAL,
					(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));
		if (paxos_cluster > 0)
			memcpy(s->secret, shared_of[0]->secret, sizeof(s->secret));
		s->instance = s->instance >> 2 | 1; /* travels as a bigint, and 0 is none */
		pg_atomic_init_u64(&s->accept_busy_since_us, 0);
		pg_atomic_init_u64(&s->lock_holder_pid, 0);
		pg_atomic_init_u64(&s->lock_held_since_us, 0);
		pg_atomic_init_u64(&s->n_proposals, 0);
		pg_atomic_init_u64(&s->n_chosen, 0);
		pg_atomic_init_u64(&s->n_applied_slots, 0);
		pg_atomic_init_u64(&s->n_applied_commands, 0);
		pg_atomic_init_u64(&s->n_conditions_not_met, 0);
		pg_atomic_init_u64(&s->n_command_errors, 0);
		pg_atomic_init_u64(&s->n_unknown_outcomes, 0);
		pg_atomic_init_u64(&s->n_read_indexes, 0);
		pg_atomic_init_u64(&s->n_lease_reads, 0);
		pg_atomic_init_u64(&s->n_lease_misses, 0);
		pg_atomic_init_u32(&s->lease_wish, PX_LEASE_NONE);
		pg_atomic_init_u64(&s->n_apply_retries, 0);
		pg_atomic_init_u64(&s->n_fetched_entries, 0);
		pg_atomic_init_u64(&s->n_not_sent, 0);
		pg_atomic_init_u64(&s->n_conflicts, 0);
		pg_atomic_init_u64(&s->n_repeated, 0);
		pg_atomic_init_u64(&s->n_members_lost, 0);
		pg_atomic_init_u64(&s->n_partitions, 0);
		init_histogram(&s->decide_us);
		init_histogram(&s->accept_us);
		init_histogram(&s->flush_us);
		init_histogram(&s->apply_us);
		init_histogram(&s->commit_us);
		init_histogram(&s->batch_commands);
	}
	LWLockRelease(AddinShmemInitLock);
}

static void
init_histogram(PaxosHistogram *h)
{
	pg_atomic_init_u64(&h->count, 0);
	pg_atomic_init_u64(&h->sum, 0);
	for (int i = 0; i < PAXOS_HISTOGRAM_BUCKETS; i++)
		pg_atomic_init_u64(&h->bucket[i], 0);
}

void
paxos_histogram_add(PaxosHistogram *h, uint64 v)
{
	int i = v == 0 ? 0 : pg_leftmost_one_pos64(v) + 1;

	pg_atomic_fetch_add_u64(&h->bucket[Min(i, PAXOS_HISTOGRAM_BUCKETS - 1)], 1);
	pg_atomic_fetch_add_u64(&h->sum, v);
	pg_atomic_fetch_add_u64(&h->count, 1);
}

px_slot
paxos_applied_here(void)
{
	px_slot applied;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	applied = paxos_shared->applied;
	LWLockRelease(paxos_learner_lock);
	return applied;
}

px_usec
paxos_now_us(void)
{
	struct timespec now;

	/* Counts on while the machine sleeps: a lease must not outlive a nap. */
#ifdef CLOCK_BOOTTIME
	clock_gettime(CLOCK_BOOTTIME, &now);
#else
	clock_gettime(CLOCK_MONOTONIC, &now);
#endif
	return PAXOS_CLOCK_AT_BOOT_US + (px_usec) now.tv_sec * 1000000 + (px_usec) now.tv_nsec / 1000;
}

void
paxos_require_preload(void)
{
	const char *others = shared_preload_libraries_string;

	if (paxos_shared != NULL)
		return;
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("paxos_ext must be loaded when the server starts"),
					errhint("Put this line into postgresql.conf and restart the server: "
							"shared_preload_libraries = '%s%spaxos_ext'",
							others ? others : "", others && others[0] ? "," : "")));
}

PaxosMembership
paxos_membership_here(void)
{
	PaxosMembership membership;

	/* While a client is authenticated, its database is known only by name. */
	bool is_named = !OidIsValid(MyDatabaseId) && MyProcPort != NULL &&
					strcmp(MyProcPort->database_name, paxos_database) == 0;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	membership = is_named || paxos_shared->database_oid == MyDatabaseId ? paxos_shared->membership
																		: PAXOS_NO_DATABASE;
	LWLockRelease(paxos_identity_lock);
	return membership;
}

/* By its name, because the workers may not have started yet.  Nobody can rename the database of a client. */
bool
paxos_in_cluster_database(void)
{
	return MyProcPort != NULL ? strcmp(MyProcPort->database_name, paxos_database) == 0
							  : paxos_shared->database_oid == MyDatabaseId;
}

bool
paxos_in_named_database(void)
{
	return IsTransactionState() ? get_database_oid(paxos_database, true) == MyDatabaseId
								: paxos_in_cluster_database();
}

/*
 * A server takes sessions before its workers have read who this node is.  That is a matter of a
 * moment, and no error of those who come first.
 */
PaxosMembership
paxos_await_membership(void)
{
	px_usec begun = 0;

	for (;;)
	{
		PaxosMembership membership = paxos_membership_here();

		if (membership != PAXOS_NO_DATABASE || RecoveryInProgress() || !paxos_in_named_database())
			return membership;

		/* The caller can hold locks that the update needs. */
		if (begun == 0 && paxos_script_is_outdated())
			return membership;
		if (begun == 0)
			begun = paxos_now_us();
		if (paxos_statement_timeout_ms != 0 &&
			paxos_now_us() - begun > (px_usec) paxos_statement_timeout_ms * 1000)
			return membership;
		PAXOS_SLEEP(START_LOOK_MS, "PaxosStart");
	}
}

/*
 * Latches.  The number is read without a lock: it has a single writer, and a
 * stale one wakes a process that finds nothing to do.
 */
static void
wake(int procno)
{
	if (procno >= 0)
		SetLatch(PaxosProcLatch(procno));
}

void
paxos_wake_proposer(void)
{
	if (paxos_shared != NULL)
		wake(*(volatile int *) &paxos_shared->proposer_procno);
}

/*
 * The barriers pair with those in wait_for_something() of proposer/proposer.c: we
 * count the command and then look at the flag, the proposer takes the flag back
 * and then looks at the count.  One of us sees the other.
 */
void
paxos_wake_proposer_for_commands(void)
{
	pg_memory_barrier();
	if (pg_atomic_read_u32(&paxos_shared->proposer_gathers) == PAXOS_GATHERS_NOT)
		paxos_wake_proposer();
}

void
paxos_wake_proposer_for_crowd(void)
{
	pg_memory_barrier();
	if (pg_atomic_read_u32(&paxos_shared->proposer_gathers) != PAXOS_GATHERS_FOR_ANSWER)
		paxos_wake_proposer();
}

void
paxos_wake_learner(void)
{
	if (paxos_shared != NULL)
		wake(*(volatile int *) &paxos_shared->learner_procno);
}

void
paxos_wake_launcher(void)
{
	if (paxos_shared != NULL)
		wake(*(volatile int *) &shared_of[PAXOS_ROOT]->launcher_procno);
}

void
paxos_wake_keeper(void)
{
	if (paxos_shared != NULL)
		wake(*(volatile int *) &paxos_shared->keeper_procno);
}

void
paxos_wake_notifier(void)
{
	if (paxos_shared != NULL)
		wake(*(volatile int *) &paxos_shared->notifier_procno);
}
