/*
 * bypass.c
 *	  Table locks that make sessions wait, but not the learner.
 *
 * With paxos.row_locks = cluster, a statement holds PostgreSQL's own lock on every node
 * (table_locks/table_lock.c).  The learners still need the table: for the write sets of transactions
 * that the statement is waiting for, and later for the statement itself.  Releasing the lock for
 * them would admit the sessions that are queued behind it, and the learner would cancel those.
 *
 * So the learner shares such a lock, as the members of a lock group do.  A real lock group does not
 * serve: it cannot be left, its members still queue behind each other's requests, and the deadlock
 * detector would take all lock holders for one process.  Instead the learner queues as usual, and the
 * proposer grants its request in the way of ProcLockWakeup(), ahead of all waiters.  That takes a
 * second process, because the first ones are asleep in the lock manager.
 *
 * Sharing is safe only if the holder has done nothing under the lock.  That is true of
 *
 *	- a lock proxy, which never touches the table (table_locks/proxy.c);
 *	- a session that is still acquiring the lock, for that table, or batch of tables, and mode only;
 *	- a session that waits for its autocommit DDL, which the learner executes (see stands_alone() in ddl/origin/retry.c);
 * - a session that tries DDL, if the learner only reads or changes rows (table_locks/trial_locks.c).
 *
 * It is also safe if the learner does nothing that concerns the holder, as when it drops a foreign key to
 * paxos.session beside the readers of that table (session/yield.c).
 *
 * The proposer also looks after the requests that nobody else can see to: it asks a waiter to
 * requeue if it blocks a lock upgrade, and terminates proxies whose node is unfit or has fallen silent.
 *
 * State: one entry for each process, which only that process writes, except for the two interrupts.
 * The proposer reads an entry under the partition lock of the table lock in question.  A crash
 * clears the entries together with the locks.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/fitness.h"
#include "session/mailbox.h"
#include "table_locks/bypass.h"

/* How often a waiting learner wakes the proposer, and a waiting request looks for an interrupt. */
#define LEARNER_TICK_MS 1
#define WAITER_TICK_MS 10

/* The learner also wakes it at every so many ticks, on behalf of its parallel workers. */
#define TICKS_PER_WORKER_CHECK 50

#define SWEEP_US UINT64CONST(50000)

/* Followers hear from each other only when they compare digests (proposer/core_events.c). */
#define CONTACT_US UINT64CONST(3000000)

#define MAX_KEPT 32

typedef struct Entry
{
	int pid;
	bool active;     /* counted in n_active */
	LOCKMASK shared; /* the learner may share its table locks of these modes */
	Oid relid;       /* or this one */
	LOCKMODE mode;
	int n_batch; /* or that mode on these tables */
	Oid batch[PAXOS_LOCK_BATCH];
	bool at_arbiter;
	bool applies;        /* a parallel apply worker: it shares locks as the learner does */
	bool admits_readers; /* of either: it shares the lock that it requests with readers, too */

	bool rebuilds; /* the learner waits for it (table_locks/rebuild.c) */

	/* of a session that tries DDL: it shares its locks for rows, except on these relations */
	bool tries;
	int n_kept;
	Oid kept[MAX_KEPT];

	/* of a proxy */
	px_node origin;
	pg_atomic_uint64 request;
	pg_atomic_uint64 requested_us;

	/* interrupts */
	pg_atomic_uint64 withdrawn; /* requests up to this one */
	bool requeue;
} Entry;

typedef struct Bypass
{
	pg_atomic_uint32 n_active;
	Entry entries[FLEXIBLE_ARRAY_MEMBER];
} Bypass;

/* The message that withdraws a request, in network byte order. */
typedef struct Withdrawal
{
	uint64 request;
	uint64 proxy_pid;
} Withdrawal;

static Bypass *bypass = NULL;

static TimeoutId learner_timer = MAX_TIMEOUTS;
static TimeoutId waiter_timer = MAX_TIMEOUTS;
static volatile sig_atomic_t interrupted = PAXOS_INTERRUPT_NONE;

Size
paxos_bypass_shmem_size(void)
{
	return MAXALIGN(add_size(offsetof(Bypass, entries), mul_size(sizeof(Entry), MaxBackends)));
}

void
paxos_bypass_shmem_init(void)
{
	bool found;

	bypass = paxos_shmem_part("paxos lock bypass", paxos_bypass_shmem_size(), &found);
	if (found)
		return;
	memset(bypass, 0, paxos_bypass_shmem_size());
	pg_atomic_init_u32(&bypass->n_active, 0);
	for (int i = 0; i < MaxBackends; i++)
	{
		pg_atomic_init_u64(&bypass->entries[i].request, 0);
		pg_atomic_init_u64(&bypass->entries[i].requested_us, 0);
		pg_atomic_init_u64(&bypass->entries[i].withdrawn, 0);
	}
}

/* NULL for a prepared transaction, and for a process that has never taken such a lock. */
static Entry *
entry_of(const PGPROC *proc)
{
	int number = PaxosProcNumber(proc);

	if (number >= MaxBackends || proc->pid == 0 || bypass->entries[number].pid != proc->pid)
		return NULL;
	return &bypass->entries[number];
}

/* ------------------------------------------------------------------
 * Lock holders
 * ------------------------------------------------------------------
 */

static void
set_active(Entry *e, bool active)
{
	if (e->active != active)
		pg_atomic_fetch_add_u32(&bypass->n_active, active ? 1 : -1);
	e->active = active;
}

static void
clear_entry(int code, Datum arg)
{
	Entry *e = &bypass->entries[PaxosMyProcNumber()];

	e->rebuilds = false;
	paxos_bypass_end();
	e->pid = 0;
	e->applies = false;
	e->origin = 0;
	pg_atomic_write_u64(&e->request, 0);
}

static Entry *
my_entry(void)
{
	Entry *e = &bypass->entries[PaxosMyProcNumber()];

	if (e->pid != MyProcPid)
	{
		on_shmem_exit(clear_entry, (Datum) 0);
		pg_atomic_write_u64(&e->withdrawn, 0);
		pg_write_barrier();
		e->pid = MyProcPid;
	}
	return e;
}

void
paxos_bypass_proxy(px_node origin, uint64 request, bool busy)
{
	Entry *e = my_entry();

	pg_atomic_write_u64(&e->request, request);
	pg_atomic_write_u64(&e->requested_us, paxos_now_us());
	pg_write_barrier();
	e->origin = origin;
	e->shared = PAXOS_ALL_LOCK_MODES;
	set_active(e, busy);
}

void
paxos_bypass_acquiring(Oid relid, LOCKMODE mode, bool at_arbiter)
{
	Entry *e = my_entry();

	e->mode = mode;
	e->at_arbiter = at_arbiter;
	pg_write_barrier();
	e->relid = relid;
	set_active(e, true);
}

void
paxos_bypass_acquiring_batch(const List *relids, LOCKMODE mode)
{
	Entry *e = my_entry();

	Assert(list_length(relids) <= PAXOS_LOCK_BATCH);
	e->mode = mode;
	for (int i = 0; i < list_length(relids); i++)
		e->batch[i] = list_nth_oid(relids, i);
	pg_write_barrier();
	e->n_batch = list_length(relids);
	set_active(e, true);
}

void
paxos_bypass_modes(LOCKMASK modes)
{
	Entry *e = my_entry();

	e->shared = modes;
	set_active(e, true);
}

void
paxos_bypass_trial(const List *kept, bool keeps_all)
{
	Entry *e = my_entry();

	for (e->n_kept = 0; e->n_kept < Min(list_length(kept), MAX_KEPT); e->n_kept++)
		e->kept[e->n_kept] = list_nth_oid(kept, e->n_kept);
	pg_write_barrier();
	e->tries = !keeps_all && e->n_kept == list_length(kept);
	set_active(e, true);
}

void
paxos_bypass_end(void)
{
	Entry *e = &bypass->entries[PaxosMyProcNumber()];

	e->shared = 0;
	e->relid = InvalidOid;
	e->n_batch = 0;
	e->at_arbiter = false;
	e->admits_readers = false;
	e->tries = false;
	set_active(e, e->rebuilds);
}

void
paxos_bypass_rebuilding(bool rebuilds)
{
	Entry *e = my_entry();

	e->rebuilds = rebuilds;
	set_active(e, rebuilds);
}

bool
paxos_bypass_is_rebuilding(const PGPROC *proc)
{
	const Entry *e = entry_of(proc);

	return e != NULL && e->rebuilds;
}

bool
paxos_bypass_has_rebuild(void)
{
	for (int i = 0; i < MaxBackends && paxos_bypass_in_use(); i++)
	{
		if (bypass->entries[i].rebuilds)
			return true;
	}
	return false;
}

/*
 * Runs in a signal handler.  A signal from the other process could arrive after the wait has ended,
 * and cancel something else.  A FATAL error leaves the timer running, also after MyProc is gone.
 */
static void
check_interrupt(void)
{
	Entry *e;

	if (proc_exit_inprogress || interrupted != PAXOS_INTERRUPT_NONE || QueryCancelPending)
		return;
	e = &bypass->entries[PaxosMyProcNumber()];
	if (e->origin != 0 && pg_atomic_read_u64(&e->withdrawn) >= pg_atomic_read_u64(&e->request))
		interrupted = PAXOS_INTERRUPT_WITHDRAWN;
	else if (e->requeue)
		interrupted = PAXOS_INTERRUPT_REQUEUE;
	else
		return;
	QueryCancelPending = true;
	InterruptPending = true;
}

static void
start_timer(TimeoutId id, int ms)
{
	enable_timeout_every(id, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), ms), ms);
}

void
paxos_bypass_allow_interrupt(void)
{
	if (waiter_timer == MAX_TIMEOUTS)
		waiter_timer = RegisterTimeout(USER_TIMEOUT, check_interrupt);
	my_entry()->requeue = false;
	start_timer(waiter_timer, WAITER_TICK_MS);
}

PaxosLockInterrupt
paxos_bypass_forbid_interrupt(void)
{
	PaxosLockInterrupt reason;

	if (waiter_timer != MAX_TIMEOUTS)
		disable_timeout(waiter_timer, false);
	reason = (PaxosLockInterrupt) interrupted;
	interrupted = PAXOS_INTERRUPT_NONE;
	if (reason != PAXOS_INTERRUPT_NONE)
		QueryCancelPending = false;
	return reason;
}

void
paxos_bypass_withdraw(px_node node, int proxy_pid, uint64 request)
{
	Withdrawal message = {pg_hton64(request), pg_hton64((uint64) proxy_pid)};

	(void) paxos_mailbox_send(node, PAXOS_MAIL_TABLE_LOCKS, &message, sizeof(message));
}

void
paxos_bypass_receive(px_node from, const char *data, uint32 len)
{
	Withdrawal message;

	if (len != sizeof(message))
		return;
	memcpy(&message, data, len);
	for (int i = 0; i < MaxBackends; i++)
	{
		Entry *e = &bypass->entries[i];

		if (e->origin == from && (uint64) e->pid == pg_ntoh64(message.proxy_pid))
			pg_atomic_write_u64(&e->withdrawn, pg_ntoh64(message.request));
	}
}

px_usec
paxos_bypass_silence_us(void)
{
	return CONTACT_US + (px_usec) paxos_connect_timeout_ms * 1000;
}

bool
paxos_bypass_node_responds(px_node node)
{
	TimestampTz since = GetCurrentTimestamp() - (TimestampTz) paxos_bypass_silence_us();
	bool responds = false;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		if (peer->node == node && !peer->look.witness)
			responds = peer->last_contact != 0 ? peer->last_contact >= since : peer->connected;
	}
	LWLockRelease(paxos_proposer_lock);
	return responds;
}

bool
paxos_bypass_takes_part(px_node node)
{
	return paxos_is_fit(node) && paxos_bypass_node_responds(node);
}

/* A lost table lock cannot be requested again, so a node that merely reconnects keeps it. */
bool
paxos_bypass_gives_up(px_node node, px_usec asked_at, px_usec patience_us)
{
	px_rating rating = paxos_rating(node);
	px_usec now = paxos_now_us();

	if (!px_is_fit(rating.grade) &&
		now >= Max(asked_at, rating.since) + (px_usec) paxos_election_timeout_ms * 1000 / 2)
		return true;
	return now >= asked_at + patience_us && !paxos_bypass_node_responds(node);
}

/* ------------------------------------------------------------------
 * The learner
 * ------------------------------------------------------------------
 */

/* Runs in a signal handler: the learner has no other way to speak once it is in the lock's queue. */
static void
wake_proposer_if_waiting(void)
{
	static unsigned ticks = 0;

	if (proc_exit_inprogress)
		return;
	if (MyProc->waitLock != NULL || ++ticks % TICKS_PER_WORKER_CHECK == 0)
		paxos_wake_proposer();
}

void
paxos_bypass_stop_timer(void)
{
	if (learner_timer != MAX_TIMEOUTS)
		disable_timeout(learner_timer, false);
}

void
paxos_bypass_like_learner(void)
{
	my_entry()->applies = true;
}

void
paxos_bypass_readers(void)
{
	Entry *e = my_entry();

	e->admits_readers = true;
	set_active(e, true);
}

bool
paxos_bypass_in_use(void)
{
	return pg_atomic_read_u32(&bypass->n_active) != 0;
}

/* The timer runs until the transaction ends, because PostgreSQL locks the table again in other modes. */
void
paxos_bypass_request(void)
{
	if (!paxos_bypass_in_use())
		return;
	if (learner_timer == MAX_TIMEOUTS)
		learner_timer = RegisterTimeout(USER_TIMEOUT, wake_proposer_if_waiting);
	if (!get_timeout_active(learner_timer))
		start_timer(learner_timer, LEARNER_TICK_MS);
}

static bool
is_locked_for_trial(const Entry *e, Oid relid)
{
	bool is_tried = e != NULL && e->tries;

	pg_read_barrier();
	for (int i = 0; is_tried && i < e->n_kept; i++)
		is_tried = e->kept[i] != relid;
	return is_tried;
}

static bool
is_in_batch(const Entry *e, Oid relid)
{
	int n = e->n_batch;

	pg_read_barrier();
	for (int i = 0; i < n; i++)
	{
		if (e->batch[i] == relid)
			return true;
	}
	return false;
}

LOCKMASK
paxos_bypass_blocking(const PGPROC *learner, LOCKMODE wanted, const PGPROC *proc, Oid relid,
					  LOCKMASK held)
{
	const Entry *waiter = learner != NULL ? entry_of(learner) : NULL;
	const Entry *e = entry_of(proc);

	if (wanted <= RowExclusiveLock && is_locked_for_trial(e, relid))
		return 0;
	if (waiter != NULL && waiter->admits_readers)
		held &= LOCKBIT_OFF(AccessShareLock) & LOCKBIT_OFF(RowShareLock);
	if (e != NULL)
		held &= ~e->shared;
	if (e == NULL || (e->relid != relid && !is_in_batch(e, relid)))
		return held;
	pg_read_barrier();
	return e->at_arbiter ? held : held & LOCKBIT_OFF(e->mode);
}

/* ------------------------------------------------------------------
 * The proposer
 * ------------------------------------------------------------------
 */

/* If the process waits for a table lock, returns that lock's partition lock, held exclusively. */
static LWLock *
lock_awaited_partition(PGPROC *proc)
{
	LOCK *lock = *(LOCK *volatile *) &proc->waitLock;
	LWLock *partition;

	if (lock == NULL)
		return NULL;

	/* The entry may be reused for another lock until we have the partition lock. */
	partition = LockHashPartitionLock(LockTagHashCode(&lock->tag));
	LWLockAcquire(partition, LW_EXCLUSIVE);
	if (LockHashPartitionLock(LockTagHashCode(&lock->tag)) == partition && proc->waitLock == lock &&
		lock->tag.locktag_type == LOCKTAG_RELATION)
		return partition;
	LWLockRelease(partition);
	return NULL;
}

/* The modes that conflict with the one that the process waits for. */
static LOCKMASK
conflicts_of(const PGPROC *waiter)
{
	return GetLocksMethodTable(waiter->waitLock)->conflictTab[waiter->waitLockMode];
}

/* 'waiter' is the learner or one of its parallel workers. */
static void
grant_to_learner(PGPROC *waiter, const PGPROC *learner)
{
	LWLock *partition = lock_awaited_partition(waiter);
	LOCKMASK blocking = 0;
	LOCK *lock;

	if (partition == NULL)
		return;
	lock = waiter->waitLock;
	for (PROCLOCK *p = PaxosNextProcLock(lock, NULL); p != NULL; p = PaxosNextProcLock(lock, p))
	{
		if (p->groupLeader != learner)
			blocking |= paxos_bypass_blocking(waiter, waiter->waitLockMode, p->tag.myProc,
											  lock->tag.locktag_field2, p->holdMask);
	}
	if (waiter->waitProcLock->groupLeader == learner && (blocking & conflicts_of(waiter)) == 0)
	{
		GrantLock(lock, waiter->waitProcLock, waiter->waitLockMode);
		ProcWakeup(waiter, PROC_WAIT_STATUS_OK);
	}
	LWLockRelease(partition);
}

/*
 * A transaction that has used a table and now wants a stronger lock goes ahead of the waiters that it
 * blocks (see ProcSleep()).  Here it would queue behind such a waiter at the arbiter, and deadlock.
 */
static void
requeue_for_upgrade(Entry *e, PGPROC *waiter)
{
	LWLock *partition = lock_awaited_partition(waiter);
	LOCK *lock;

	if (partition == NULL)
		return;
	lock = waiter->waitLock;
	for (PROCLOCK *p = PaxosNextProcLock(lock, NULL); p != NULL; p = PaxosNextProcLock(lock, p))
	{
		const Entry *holder = entry_of(p->tag.myProc);

		if (holder != NULL && holder != e && holder->at_arbiter &&
			holder->relid == lock->tag.locktag_field2 && (p->holdMask & conflicts_of(waiter)) != 0)
			e->requeue = true;
	}
	LWLockRelease(partition);
}

/* A node that hangs keeps its connections open. */
static void
terminate_if_abandoned(Entry *e, px_usec now)
{
	px_node origin = e->origin;
	int pid = e->pid;

	if (origin == 0 || pid == 0 ||
		!paxos_bypass_gives_up(origin, pg_atomic_read_u64(&e->requested_us),
							   paxos_bypass_silence_us()))
		return;
	ereport(LOG, (errmsg("paxos: releasing the table locks of node %u, which does not respond",
						 origin)));
	pg_atomic_write_u64(&e->requested_us, now);
	(void) kill(pid, SIGTERM);
}

void
paxos_bypass_serve(px_usec now)
{
	static px_usec sweep_at = 0;
	int learner;

	if (!paxos_bypass_in_use())
		return;
	learner = *(volatile int *) &paxos_shared->learner_procno;
	if (learner >= 0)
		grant_to_learner(GetPGProcByNumber(learner), GetPGProcByNumber(learner));
	if (now < sweep_at)
		return;
	sweep_at = now + SWEEP_US;
	for (int i = 0; i < MaxBackends; i++)
	{
		PGPROC *proc = GetPGProcByNumber(i);
		PGPROC *group = *(PGPROC *volatile *) &proc->lockGroupLeader;
		const Entry *e = entry_of(group != NULL ? group : proc);

		if (e != NULL && e->applies)
			grant_to_learner(proc, group != NULL ? group : proc);
		if (learner >= 0 && proc->lockGroupLeader == GetPGProcByNumber(learner))
			grant_to_learner(proc, GetPGProcByNumber(learner));
		if (!bypass->entries[i].active)
			continue;
		requeue_for_upgrade(&bypass->entries[i], proc);
		terminate_if_abandoned(&bypass->entries[i], now);
	}
}
