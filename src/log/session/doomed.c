/*
 * doomed.c
 *	  Between sessions whose transactions change consensus tables (writeset/propose.c) and
 *	  the learner: who is in its way.  What a session writes in its turn is replicated/turn.c's business.
 *
 * Doomed.  A transaction that has not been decided holds row and table locks, and the
 * learner, applying an earlier slot, may need them.  It never waits: it marks the
 * transaction here and cancels it (session/yield.c).  The mark turns the cancellation
 * into 40001, and is raised again at every further statement, for PL/pgSQL may have
 * caught the first.  Whether a transaction whose set has been sent has lost is
 * certain if the command changes one of its keys: the command stands at a slot above
 * the set's base (the base was applied when the set was proposed, this slot is not
 * yet) and below the set's own slot (else its turn had come before), so the verdict
 * can only be "lost".  Otherwise the session is told that the outcome is unknown.
 *
 * Entries are one per process, by its number.  entry.pid, row_locks, set and keys: paxos_queue_lock,
 * written by the process itself; canceled_*: the same lock, written by the learner for any process; 'doom' is
 * written by the learner under the lock, and read by the
 * process without (it only ever rises while the process is registered).
 *
 * A crash clears all of it, with the sessions.
 *
 * Further rules:
 * - Before the learner applies a set of its own node, it makes sure that no session is still waiting for that set.
 * - A command that waits for its outcome holds no locks, and ignores a cancel that was sent before it released
 *   them.
 * - An autocommit statement whose outcome would be unknown, and that has changed nothing else, aborts its local
 *   transaction and waits for the set's result.  If the set is certified, the learner has applied it by then.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/doomed.h"
#include "session/late_cancel.h"
#include "session/row_handover.h"

/* A set of more keys than this that has to make way is told "unknown". */
#define ENTRY_KEYS 256

/* A cancellation that strikes so long after the learner's signal is not the learner's. */
#define CANCEL_US UINT64CONST(1000000)

/* Where the learner looks again and again, one more signal may be on its way; on a busy machine it
 * takes its time. */
#define CANCEL_AGAIN_US UINT64CONST(100000)

#define CONFLICT_MESSAGE "could not serialize access due to a concurrent change on another node"
#define MISSED_DDL_MESSAGE "this node is catching up with DDL that concerns the transaction"

typedef struct Entry
{
	int pid; /* 0: no transaction of ours */
	int canceled_pid;
	px_usec canceled_us;            /* when the learner last saw that canceled_pid is in its way */
	LocalTransactionId canceled_in; /* its transaction then */
	LOCKTAG canceled_for;           /* and the lock that the learner needed */
	LOCKMODE canceled_mode;
	PaxosDoom doom;
	bool row_locks; /* it began with paxos.row_locks = cluster */
	uint64 set;     /* of which it has sent parts, or 0 */
	int n_keys;     /* -1: more than there is room for */
	uint64 keys[ENTRY_KEYS];
} Entry;

typedef struct Doomed
{
	pg_atomic_uint32 n_registered;
	Entry entries[FLEXIBLE_ARRAY_MEMBER];
} Doomed;

static Doomed *doomed = NULL;
static Doomed *doomed_of[PAXOS_MAX_ALL_CLUSTERS];

/* this process */
bool paxos_began_behind = false;
static bool registered = false;
static px_usec registered_at = 0;
static px_usec heard_at = 0;
static const uint64 *changing = NULL;
static int n_changing = 0;
static TimestampTz committed_in = 0;     /* the client's command in which something was last done */
static TimestampTz committed_before = 0; /* and its previous value */

Size
paxos_doomed_shmem_size(void)
{
	return MAXALIGN(add_size(offsetof(Doomed, entries), mul_size(sizeof(Entry), MaxBackends)));
}

void
paxos_doomed_shmem_init(void)
{
	bool found;

	doomed = paxos_shmem_part("paxos doomed", paxos_doomed_shmem_size(), &found);
	doomed_of[paxos_cluster] = doomed;
	if (found)
		return;
	memset(doomed, 0, paxos_doomed_shmem_size());
	pg_atomic_init_u32(&doomed->n_registered, 0);
}

/* ---- session ---- */

static Entry *
my_entry(void)
{
	return &doomed->entries[PaxosMyProcNumber()];
}

void
paxos_doomed_register(void)
{
	Entry *e = my_entry();

	if (registered)
		return;
	registered_at = paxos_now_us();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	e->pid = MyProcPid;
	e->doom = PAXOS_NOT_DOOMED;
	e->row_locks = paxos_row_locks == PAXOS_LOCKS_CLUSTER;
	e->set = 0;
	e->n_keys = 0;
	LWLockRelease(paxos_queue_lock);
	pg_atomic_fetch_add_u32(&doomed->n_registered, 1);
	registered = true;
}

void
paxos_doomed_unregister(void)
{
	if (!registered)
		return;
	registered = false;
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	my_entry()->pid = 0;
	LWLockRelease(paxos_queue_lock);
	pg_atomic_fetch_sub_u32(&doomed->n_registered, 1);
}

void
paxos_doomed_sends(uint64 set)
{
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	my_entry()->set = set;
	LWLockRelease(paxos_queue_lock);
}

px_usec
paxos_doomed_registered_at(void)
{
	return registered_at;
}

PaxosDoom
paxos_is_doomed(void)
{
	return registered ? *(volatile PaxosDoom *) &my_entry()->doom : PAXOS_NOT_DOOMED;
}

bool
paxos_doomed_canceled_lately(void)
{
	Entry *e;

	if (doomed == NULL || MyProc == NULL || PaxosMyProcNumber() >= MaxBackends)
		return false;
	e = my_entry();
	return (e->canceled_pid == MyProcPid && paxos_now_us() < e->canceled_us + CANCEL_US) ||
		   paxos_now_us() < heard_at + CANCEL_AGAIN_US;
}

/*
 * Whoever it is - a SELECT, a statement about definitions, a transaction - hears 40001: nobody
 * has asked for "canceling statement due to user request".  Between the learner's look at the
 * lock table and its signal the transaction may have ended and the next one begun; that one is
 * cancelled in vain, and hears the same.  But not where the same command of the client has
 * committed something (a procedure), or had it decided: who is told "try again" does it twice.
 */
bool
paxos_doomed_canceled(void)
{
	if (paxos_is_doomed() != PAXOS_NOT_DOOMED)
		return true;
	return MyBackendType != B_AUTOVAC_WORKER &&
		   committed_in != GetCurrentStatementStartTimestamp() && paxos_doomed_canceled_lately();
}

bool
paxos_doomed_caused(const ErrorData *error)
{
	if (error->message_id == NULL)
		return false;
	if (error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE)
		return strcmp(error->message_id, CONFLICT_MESSAGE) == 0;
	if (error->sqlerrcode == ERRCODE_CANNOT_CONNECT_NOW)
		return strcmp(error->message_id, MISSED_DDL_MESSAGE) == 0;
	return error->sqlerrcode == ERRCODE_QUERY_CANCELED &&
		   strcmp(error->message_id, "canceling statement due to user request") == 0 &&
		   paxos_doomed_canceled();
}

void
paxos_doomed_heard(bool again)
{
	bool looked;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	looked = my_entry()->canceled_pid == MyProcPid;
	my_entry()->canceled_pid = 0;
	LWLockRelease(paxos_queue_lock);
	if (!again)
		heard_at = 0;
	else if (looked)
		heard_at = paxos_now_us();
}

/*
 * The learner looked, the session gave up its locks and sent its command, the learner signalled:
 * a command that waits for its outcome would be told that it is unknown, for nothing.  A session
 * that has a lock still is seen, and cancelled, again; so the mark is good for once.
 */
bool
paxos_doomed_canceled_in_vain(px_usec since)
{
	bool in_vain;

	if (!paxos_doomed_canceled_lately())
		return false;
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	in_vain = my_entry()->canceled_us < since;
	if (in_vain)
		my_entry()->canceled_pid = 0;
	LWLockRelease(paxos_queue_lock);
	return in_vain;
}

/* What the learner last saw of this process, if it was in its way with the running transaction. */
static bool
seen_in_the_way(Entry *seen, bool even_if_heard)
{
	if (doomed == NULL || MyProc == NULL || PaxosMyProcNumber() >= MaxBackends)
		return false;
	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	memcpy(seen, my_entry(), offsetof(Entry, keys));
	LWLockRelease(paxos_queue_lock);
	return seen->canceled_in == PaxosMyTransaction() &&
		   (seen->canceled_pid == MyProcPid || (even_if_heard && paxos_doomed_canceled_lately()));
}

static bool
holds_lock(const Entry *seen)
{
	for (LOCKMODE m = AccessShareLock; m <= MaxLockMode; m++)
	{
		if (DoLockModesConflict(m, seen->canceled_mode) &&
			PaxosLockHeldByMe(&seen->canceled_for, m))
			return true;
	}
	return false;
}

/* The lock of a row is not among those that a process knows of. */
bool
paxos_doomed_in_the_way(px_usec since)
{
	Entry seen;

	return seen_in_the_way(&seen, false) && seen.canceled_us >= since &&
		   (seen.canceled_for.locktag_type == LOCKTAG_TRANSACTION || holds_lock(&seen));
}

bool
paxos_doomed_holds_lock(void)
{
	Entry seen;

	return seen_in_the_way(&seen, true) && seen.canceled_for.locktag_type != LOCKTAG_TRANSACTION &&
		   holds_lock(&seen);
}

void
paxos_doomed_decided(void)
{
	committed_before = committed_in;
	committed_in = GetCurrentStatementStartTimestamp();
}

void
paxos_doomed_had_no_effect(void)
{
	committed_in = committed_before;
}

int
paxos_err_missed_ddl(void)
{
	errcode(ERRCODE_CANNOT_CONNECT_NOW);
	errmsg(MISSED_DDL_MESSAGE);
	errdetail("The node was not up to date when the transaction began.");
	return errhint("Retry the transaction on another node, or later.");
}

/* The learner needs a transaction's lock for a row, and any other lock for DDL. */
int
paxos_err_doomed(void)
{
	if (paxos_began_behind && my_entry()->canceled_for.locktag_type != LOCKTAG_TRANSACTION)
		return paxos_err_missed_ddl();
	errcode(ERRCODE_T_R_SERIALIZATION_FAILURE);
	errmsg(CONFLICT_MESSAGE);
	errdetail(PAXOS_DOOMED_DETAIL);
	return errhint("The transaction might succeed if retried.");
}

void
paxos_doomed_raise(void)
{
	/* the cancellation that came with the mark has done its work */
	paxos_cancel_postpone();
	pg_atomic_fetch_add_u64(&paxos_shared->n_conflicts, 1);
	ereport(ERROR, paxos_err_doomed());
}

void
paxos_doomed_publish(const uint64 *keys, int n)
{
	Entry *e = my_entry();
	PaxosDoom doom;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	doom = e->doom;
	e->n_keys = n <= ENTRY_KEYS ? n : -1;
	if (n <= ENTRY_KEYS)
		memcpy(e->keys, keys, sizeof(uint64) * n);
	LWLockRelease(paxos_queue_lock);
	if (doom != PAXOS_NOT_DOOMED)
		paxos_doomed_raise();
}

/* ---- learner ---- */

bool
paxos_doomed_anyone(void)
{
	return pg_atomic_read_u32(&doomed->n_registered) > (registered ? 1 : 0);
}

bool
paxos_doomed_is_registered(const PGPROC *proc)
{
	bool result;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	result = PaxosProcNumber(proc) < MaxBackends &&
			 doomed->entries[PaxosProcNumber(proc)].pid == proc->pid;
	LWLockRelease(paxos_queue_lock);
	return result;
}

bool
paxos_doomed_has_published(const PGPROC *proc)
{
	const Entry *e;
	bool result;

	if (PaxosProcNumber(proc) >= MaxBackends)
		return false;
	e = &doomed->entries[PaxosProcNumber(proc)];
	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	result = e->pid == proc->pid && e->n_keys != 0;
	LWLockRelease(paxos_queue_lock);
	return result;
}

bool
paxos_doomed_has_row_locks(const PGPROC *proc)
{
	const Entry *e;
	bool result;

	if (PaxosProcNumber(proc) >= MaxBackends)
		return false;
	e = &doomed->entries[PaxosProcNumber(proc)];
	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	result = e->pid == proc->pid && e->row_locks;
	LWLockRelease(paxos_queue_lock);
	return result;
}

void
paxos_doomed_changing(const uint64 *keys, int n)
{
	changing = keys;
	n_changing = n;
	paxos_hand_over_done(); /* for what came before */
}

static bool
meets(const Entry *e)
{
	for (int i = 0; i < n_changing; i++)
	{
		for (int j = 0; j < e->n_keys; j++)
		{
			if (changing[i] == e->keys[j])
				return true;
		}
	}
	return false;
}

void
paxos_doom(int number, int pid, LocalTransactionId transaction, const LOCKTAG *tag, LOCKMODE mode,
		   px_usec seen_us)
{
	int cluster = paxos_cluster;
	Entry *e;

	if (number < 0 || number >= MaxBackends)
		return;

	/* On a replicated server, a session of any database can hold the lock of a role. */
	if (paxos_n_places > 0)
		cluster = Max(paxos_place_of_database(GetPGProcByNumber(number)->databaseId), PAXOS_ROOT);
	e = &doomed_of[cluster]->entries[number];
	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_QUEUE), LW_EXCLUSIVE);
	e->canceled_pid = pid;
	e->canceled_us = seen_us;
	e->canceled_in = transaction;
	e->canceled_for = *tag;
	e->canceled_mode = mode;
	if (e->pid == pid && e->doom != PAXOS_DOOMED_LOST)
		e->doom = cluster == paxos_cluster && meets(e) ? PAXOS_DOOMED_LOST : PAXOS_DOOMED_UNKNOWN;
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_QUEUE));
}

bool
paxos_doomed_has_sent(uint64 set)
{
	bool found = false;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	for (int i = 0; i < MaxBackends && !found; i++)
		found = doomed->entries[i].pid != 0 && doomed->entries[i].set == set;
	LWLockRelease(paxos_queue_lock);
	return found;
}
