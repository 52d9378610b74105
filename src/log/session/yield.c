/*
 * yield.c
 *	  Nobody stands in the learner's way: it never waits for a local session, but
 *	  ends whoever holds a lock it needs (protocol.md § 6).
 *
 * Suppose it did wait: session S holds a lock on a table and waits, by way of
 * client code, for a slot that comes after the one the learner wants the lock
 * for.  Neither ever moves, and no deadlock detector sees it, because half of the
 * circle is a client.  And all other nodes have gone on long ago.
 *
 * So the holder is cancelled; or, if its client is between two statements, its
 * transaction is aborted (writeset/idle.c); and it is terminated if it does not hear, as
 * in a pipeline that waits for its client.  Statements that would be done in a
 * moment are let finish: the learner stands in the lock's queue that long, so that
 * no new ones get in front of it.  (Looking now and then whether the lock is free
 * would never find a busy table so, however many are ended.)  Sessions that wait for the log hold no
 * lock on a consensus table (session/queue.h), so none of them is hit.  What cannot
 * be ended, a prepared transaction, makes an error of the surroundings: the slot
 * is tried again, with an alarm.  The sender of a snapshot is waited for (session/sender_locks.c), and so is
 * maintenance on a drained node (table_locks/rebuild.c).
 *
 * The learner of another database is waited for, too: it depends on no session, and would only begin its work again.  Only a
 * snapshot of the root ends those of further databases, which cannot go on without its roles.
 *
 * The learner and parallel apply workers call this, and session/unblock.c on the learner's behalf.  No state.
 */
#include "postgres.h"

#include <signal.h>

#include "access/htup_details.h"
#include "access/multixact.h"
#include "access/subtrans.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "executor/tuptable.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/lmgr.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/inval.h"
#include "utils/resowner.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "session/blockers.h"
#include "session/doomed.h"
#include "session/draining.h"
#include "session/row_handover.h"
#include "session/sender_locks.h"
#include "session/terminate.h"
#include "session/wake.h"
#include "session/watchdog.h"
#include "session/yield.h"
#include "table_locks/bypass.h"
#include "tables/table.h"

bool (*paxos_yield_spares)(const PGPROC *proc) = NULL;

/* ---- learner ---- */

PaxosPatience
paxos_patience_begin(void)
{
	PaxosPatience p = {paxos_now_us(), 0};

	return p;
}

bool
paxos_patience_over(PaxosPatience *p, px_usec nap_us, px_usec most_us)
{
	px_usec now = paxos_now_us();

	p->spent_us += Min(now - Min(p->looked_us, now), 2 * nap_us);
	p->looked_us = now;
	return p->spent_us > most_us;
}

static void
nap(long ms, int events)
{
	static uint32 wait_event = 0;

	(void) WaitLatch(MyLatch, events | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, ms,
					 paxos_wait_event(&wait_event, "PaxosLearnerYield"));
	CHECK_FOR_INTERRUPTS();
}

bool
paxos_yield_nap(PaxosPatience *p)
{
	if (paxos_applying_ahead ||
		paxos_patience_over(p, 1000, (px_usec) paxos_yield_timeout_ms * 500))
		return false;
	nap(1, 0);
	return true;
}

/* Who is in the way of a relation's lock is waited for so long (a part of paxos.yield_timeout:
 * 20 ms by default), then cancelled, terminated after paxos.yield_timeout, and given up on (an
 * error of the surroundings, so tried again) so long after that. */
#define YIELD_QUEUE_PART 10
#define YIELD_LOOK_MS 50
#define YIELD_GIVE_UP_MS 10000

#define BRIEF_QUEUE_MS 10
#define REBUILD_QUEUE_MS 500

/* Does the request wait for a mode that this other process holds? */
static bool
waits_for(const LockData *data, const LockInstanceData *request, int pid)
{
	for (int i = 0; request->waitLockMode != NoLock && i < data->nelements; i++)
	{
		const LockInstanceData *held = &data->locks[i];

		if (held->pid == pid && memcmp(&held->locktag, &request->locktag, sizeof(LOCKTAG)) == 0 &&
			(held->holdMask &
			 GetLockTagsMethodTable(&held->locktag)->conflictTab[request->waitLockMode]) != 0)
			return true;
	}
	return false;
}

/* One with a write set, or with a request that the waiter blocks, can be waiting for the waiter. */
static bool
is_awaited_rebuild(const LockData *data, int pid, int waiter)
{
	const PGPROC *proc = BackendPidGetProc(pid);

	if (proc == NULL || !paxos_bypass_is_rebuilding(proc) || paxos_doomed_is_registered(proc))
		return false;
	for (int i = 0; i < data->nelements; i++)
	{
		if (data->locks[i].leaderPid == pid && waits_for(data, &data->locks[i], waiter))
			return false;
	}
	return true;
}

bool
paxos_waiting_is_planned(void)
{
	return paxos_is_draining() && paxos_bypass_has_rebuild();
}

static bool
rebuild_blocks(const LOCKTAG *tag, LOCKMODE mode)
{
	LOCKMASK conflicts = GetLockTagsMethodTable(tag)->conflictTab[mode];
	bool blocks = false;
	LockData *data;

	if (!paxos_bypass_has_rebuild())
		return false;
	data = GetLockStatusData();
	for (int i = 0; i < data->nelements && !blocks; i++)
		blocks = memcmp(&data->locks[i].locktag, tag, sizeof(LOCKTAG)) == 0 &&
				 (data->locks[i].holdMask & conflicts) != 0 &&
				 is_awaited_rebuild(data, data->locks[i].leaderPid, MyProcPid);
	pfree(data->locks);
	pfree(data);
	return blocks;
}

static bool
is_awaited_learner(const PGPROC *proc)
{
	bool loads_root =
		paxos_cluster == PAXOS_ROOT && pg_atomic_read_u32(&paxos_shared->loading_pid) != 0;

	for (int i = 0; i < (loads_root ? paxos_n_clusters : PaxosAllClusters()); i++)
	{
		if (i != paxos_cluster && paxos_shared_of(i)->learner_procno == PaxosProcNumber(proc))
			return true;
	}
	return false;
}

/*
 * Signal every process that holds, or waits in front of us for, a lock of 'tag'
 * that conflicts with 'mode'.  Waiters count: behind a reader whose lock does
 * not conflict with ours may wait a writer's whose lock does, and the lock
 * manager lets us pass neither.  xid: what has the row, if it is for one.  Returns the process
 * id of one that cannot be signalled (0 for a prepared transaction), or -1.
 */
static int
signal_in_the_way(int waiter, const LOCKTAG *tag, LOCKMODE mode, TransactionId xid,
				  PaxosSignalChoice choose, void *arg)
{
	px_usec now = paxos_now_us(); /* before the look: paxos_doomed_canceled_in_vain() */
	bool bypass = tag->locktag_type == LOCKTAG_RELATION && paxos_bypass_in_use();
	LockData *data = GetLockStatusData();
	const PGPROC *learner = bypass ? BackendPidGetProc(waiter) : NULL;
	int deaf = -1;

	for (int i = 0; i < data->nelements; i++)
	{
		LockInstanceData *held = &data->locks[i];
		bool conflicts = false;
		PGPROC *proc;
		int pid;
		int signal_number;

		if (memcmp(&held->locktag, tag, sizeof(LOCKTAG)) != 0 || held->pid == MyProcPid ||
			held->pid == waiter)
			continue;
		if (bypass && (proc = BackendPidGetProc(held->pid)) != NULL)
		{
			/* With a reader that waits for the learner, PostgreSQL reports a deadlock before the lock can be shared. */
			held->holdMask = paxos_bypass_blocking(waits_for(data, held, waiter) ? NULL : learner,
												   mode, proc, tag->locktag_field2, held->holdMask);
			held->waitLockMode = NoLock;
		}
		for (LOCKMODE m = AccessShareLock; m <= MaxLockMode && !conflicts; m++)
		{
			if ((held->holdMask & LOCKBIT_ON(m)) != 0 || held->waitLockMode == m)
				conflicts = DoLockModesConflict(m, mode);
		}
		if (!conflicts || paxos_sender_gives_way(data, held) ||
			is_awaited_rebuild(data, held->leaderPid, waiter))
			continue;

		/* a parallel worker's leader is the one to tell */
		pid = held->leaderPid != 0 ? held->leaderPid : held->pid;
		if (pid == 0)
		{
			deaf = 0;
			continue;
		}
		proc = BackendPidGetProc(pid);
		if (proc == NULL)
			continue; /* gone meanwhile */
		if ((paxos_yield_spares != NULL && paxos_yield_spares(proc)) || is_awaited_learner(proc))
			continue;
		signal_number = choose(held, proc, arg);
		if (signal_number == 0)
			continue;
		if (TransactionIdIsValid(xid))
			paxos_hand_over_await(PaxosProcNumber(proc), pid, xid);
		paxos_doom(PaxosProcNumber(proc), pid, PaxosLockTransaction(held), tag, mode, now);
#ifdef HAVE_SETSID
		if (kill(-pid, signal_number) < 0 && kill(pid, signal_number) < 0)
#else
		if (kill(pid, signal_number) < 0)
#endif
			deaf = pid;
		if (signal_number == SIGTERM)
			(void) paxos_stalled_client_drop(pid);

		/*
		 * An idle session ignores the signal, and hears this.  In the other order its client
		 * could have been told of the abort, and the signal would strike what it does next.
		 */
		paxos_idle_wake(pid);
	}
	pfree(data->locks);
	pfree(data);
	return deaf;
}

void
paxos_signal_in_the_way_of(const LockInstanceData *request, PaxosSignalChoice choose, void *arg)
{
	(void) signal_in_the_way(request->pid, &request->locktag, request->waitLockMode,
							 InvalidTransactionId, choose, arg);
}

/*
 * Stand in the queue for a lock for so long.  The way out of it is the error of lock_timeout, hence
 * the subtransaction; a lock obtained goes to the outer one.
 */
bool
paxos_lock_in_time(const LOCKTAG *tag, LOCKMODE mode, int ms)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	int timeout = LockTimeout;
	volatile bool locked = false;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		LockTimeout = ms;
		(void) LockAcquire(tag, mode, false, false);
		AcceptInvalidationMessages();
		LockTimeout = timeout;
		ReleaseCurrentSubTransaction();
		locked = true;
	}
	PG_CATCH();
	{
		ErrorData *edata;

		LockTimeout = timeout;
		MemoryContextSwitchTo(context);
		edata = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
		MemoryContextSwitchTo(context);
		CurrentResourceOwner = owner;
		if (edata->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE &&
			edata->sqlerrcode != ERRCODE_T_R_DEADLOCK_DETECTED)
			ReThrowError(edata);
		FreeErrorData(edata);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	return locked;
}

/*
 * Returns whether the lock has come.  Each stay in the queue costs a subtransaction and an error, so they are long.  A parallel
 * apply worker gives up, because its origin waits for it.
 */
static bool
await_rebuild(const LOCKTAG *tag, LOCKMODE mode)
{
	if (paxos_yield_spares != NULL)
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE), errmsg("a table is being rebuilt")));
	return paxos_lock_in_time(tag, mode, REBUILD_QUEUE_MS);
}

/*
 * Obtain the lock 'mode' of a relation or other object or, when the tag is a transaction's,
 * see it end, ending whoever stands in the way.
 *
 * A wait that lasts twice paxos.yield_timeout is due to transactions that take turns.  From then on the learner stays in
 * the queue until those that it has canceled can be terminated (session/blockers.c).
 */
static void
clear_the_way(LOCKTAG tag, LOCKMODE mode, TransactionId xid)
{
	PaxosBlockers blockers = {0};
	TimestampTz began = GetCurrentTimestamp();
	PaxosPatience patience = paxos_patience_begin();
	bool object = !TransactionIdIsValid(xid);
	long wait_ms = object ? Max(1, paxos_yield_timeout_ms / YIELD_QUEUE_PART) : 1;

	if (paxos_applying_ahead)
		ereport(ERROR,
				(errcode(ERRCODE_LOCK_NOT_AVAILABLE), errmsg("a session blocks replication")));
	if (object)
		paxos_hand_over_done(); /* who has given us a row may have this, too */
	for (;;)
	{
		bool patient;
		int deaf;

		if (tag.locktag_type == LOCKTAG_RELATION)
			paxos_bypass_request();
		if (object && paxos_lock_in_time(&tag, mode, (int) wait_ms))
			break;
		if (paxos_sender_blocks(&tag, mode))
		{
			began = GetCurrentTimestamp();
			continue;
		}
		if (object && rebuild_blocks(&tag, mode))
		{
			if (await_rebuild(&tag, mode))
				break;
			began = GetCurrentTimestamp();
			continue;
		}

		patient = !paxos_patience_over(&patience, (px_usec) wait_ms * 1000,
									   (px_usec) paxos_yield_timeout_ms * 2000);
		paxos_blockers_scan(&blockers, patience.spent_us);
		deaf = signal_in_the_way(MyProcPid, &tag, mode, xid, paxos_blockers_signal, &blockers);
		if (object && !patient)
			wait_ms = paxos_yield_timeout_ms;

		if (!object)
		{
			nap(wait_ms, WL_LATCH_SET);
			ResetLatch(MyLatch);
			wait_ms = Min(wait_ms * 2, YIELD_LOOK_MS);
			if (!TransactionIdIsInProgress(xid))
				break;
		}

		if (TimestampDifferenceExceeds(began, GetCurrentTimestamp(),
									   paxos_yield_timeout_ms + YIELD_GIVE_UP_MS))
			ereport(
				ERROR,
				(errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				 object ? errmsg("could not obtain the lock on %s %u needed to apply the log",
								 tag.locktag_type == LOCKTAG_RELATION ? "relation" : "object",
								 tag.locktag_type == LOCKTAG_RELATION ? tag.locktag_field2
																	  : tag.locktag_field3)
						: errmsg("transaction %u blocks replication", xid),
				 deaf == 0 ? errdetail("A prepared transaction holds it.") : 0,
				 deaf == 0 ? errhint("Finish it with COMMIT PREPARED or ROLLBACK PREPARED.") : 0));
	}

	/* The latch may have been set for the learner's loop: it looks again. */
	SetLatch(MyLatch);
}

void
paxos_end_transaction_in_the_way(TransactionId xid)
{
	LOCKTAG tag;

	/* a subtransaction that has ended, of one that has not, is locked by nobody */
	SET_LOCKTAG_TRANSACTION(tag, SubTransGetTopmostTransaction(xid));
	paxos_watchdog_awaits(tag.locktag_field1);
	clear_the_way(tag, ShareLock, xid); /* what a waiter for a transaction asks for */
	paxos_watchdog_awaits(InvalidTransactionId);
}

/*
 * DDL in a transaction block locks paxos.session for a moment only (leases/session_row.c), and excludes other such
 * DDL by an object lock.  Everybody would wait behind a request in the table's queue, so it waits for the present
 * holders outside of the queue.
 */
static void
lock_session_table(Oid relid, LOCKMODE mode)
{
	ResourceOwner owner = CurrentResourceOwner;
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	LockDatabaseObject(RelationRelationId, relid, 0, ExclusiveLock);
	while (!paxos_lock_in_time(&tag, mode, BRIEF_QUEUE_MS))
		WaitForLockers(tag, mode, false);

	/* The lock now belongs to the transaction.  Pass it to the statement, which is going to release it. */
	LockRelationOid(relid, mode);
	CurrentResourceOwner = CurTransactionResourceOwner;
	UnlockRelationOid(relid, mode);
	CurrentResourceOwner = owner;
}

bool
paxos_lock_for_apply(Oid relid, LOCKMODE mode)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	if (!paxos_applying && paxos_table_id(relid) == PAXOS_SESSION_TABLE_ID)
		lock_session_table(relid, mode);
	else if (!paxos_applying)
		LockRelationOid(relid, mode);
	else if (!ConditionalLockRelationOid(relid, mode))
		clear_the_way(tag, mode, InvalidTransactionId);

	/* locked; but is there still something under that number? */
	if (!SearchSysCacheExists1(RELOID, ObjectIdGetDatum(relid)))
	{
		UnlockRelationOid(relid, mode);
		return false;
	}
	return true;
}

/*
 * One role's DDL must not cost other roles their sessions, and with them their locks.  All that DDL can change of
 * paxos.session is the triggers of foreign keys, which concern no reader; PostgreSQL admits readers while it creates them.
 */
bool
paxos_lock_for_ddl(Oid relid, LOCKMODE mode)
{
	if (!paxos_applying || mode != AccessExclusiveLock || relid != paxos_internal_relid("session"))
		return paxos_lock_for_apply(relid, mode);
	paxos_bypass_readers();
	PG_TRY();
	{
		(void) paxos_lock_for_apply(relid, mode);
	}
	PG_FINALLY();
	{
		paxos_bypass_end();
	}
	PG_END_TRY();
	return true;
}

void
paxos_lock_object_for_apply(Oid class_id, Oid object_id, LOCKMODE mode)
{
	LOCKTAG tag;

	if (!paxos_applying)
	{
		LockDatabaseObject(class_id, object_id, 0, mode);
		return;
	}
	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, class_id, object_id, 0);
	if (LockAcquire(&tag, mode, false, true) == LOCKACQUIRE_NOT_AVAIL)
		clear_the_way(tag, mode, InvalidTransactionId);
	else
		AcceptInvalidationMessages();
}

void
paxos_lock_shared_for_apply(Oid class_id, Oid object_id, uint16 sub_id, LOCKMODE mode)
{
	LOCKTAG tag;

	SET_LOCKTAG_OBJECT(tag, InvalidOid, class_id, object_id, sub_id);
	if (LockAcquire(&tag, mode, false, paxos_applying) == LOCKACQUIRE_NOT_AVAIL)
		clear_the_way(tag, mode, InvalidTransactionId);
	AcceptInvalidationMessages();
}

/* As the heap: each lock of a row by a lock of a table that conflicts with the same. */
static LOCKMODE
as_table_lock(LockTupleMode mode)
{
	switch (mode)
	{
		case LockTupleKeyShare:
			return AccessShareLock;
		case LockTupleShare:
			return RowShareLock;
		case LockTupleNoKeyExclusive:
			return ExclusiveLock;
		case LockTupleExclusive:
			break;
	}
	return AccessExclusiveLock;
}

static LockTupleMode
held_by_member(MultiXactStatus status)
{
	switch (status)
	{
		case MultiXactStatusForKeyShare:
			return LockTupleKeyShare;
		case MultiXactStatusForShare:
			return LockTupleShare;
		case MultiXactStatusForNoKeyUpdate:
		case MultiXactStatusNoKeyUpdate:
			return LockTupleNoKeyExclusive;
		case MultiXactStatusForUpdate:
		case MultiXactStatusUpdate:
			break;
	}
	return LockTupleExclusive;
}

static LockTupleMode
held_alone(HeapTupleHeader header)
{
	if (HEAP_XMAX_IS_KEYSHR_LOCKED(header->t_infomask))
		return LockTupleKeyShare;
	if (HEAP_XMAX_IS_SHR_LOCKED(header->t_infomask))
		return LockTupleShare;
	return (header->t_infomask2 & HEAP_KEYS_UPDATED) != 0 ? LockTupleExclusive
														  : LockTupleNoKeyExclusive;
}

static void
clear_holder(TransactionId xid, LockTupleMode held, LockTupleMode mode)
{
	if (TransactionIdIsNormal(xid) && !TransactionIdIsCurrentTransactionId(xid) &&
		DoLockModesConflict(as_table_lock(held), as_table_lock(mode)) &&
		TransactionIdIsInProgress(xid))
		paxos_end_transaction_in_the_way(xid);
}

/*
 * The header is read without a buffer lock: a
 * locker that comes this very moment is met by lock_timeout and the next try.
 */
void
paxos_clear_row_locks(TupleTableSlot *row, LockTupleMode mode)
{
	HeapTuple tuple = ExecFetchSlotHeapTuple(row, false, NULL);
	uint16 infomask = tuple->t_data->t_infomask;
	TransactionId xmax;

	if (likely((infomask & HEAP_XMAX_INVALID) != 0))
		return;

	xmax = HeapTupleHeaderGetRawXmax(tuple->t_data);
	if ((infomask & HEAP_XMAX_IS_MULTI) != 0)
	{
		MultiXactMember *members = NULL;
		int n;

		n = GetMultiXactIdMembers(xmax, &members, false, HEAP_XMAX_IS_LOCKED_ONLY(infomask));
		for (int i = 0; i < n; i++)
			clear_holder(members[i].xid, held_by_member(members[i].status), mode);
		if (members != NULL)
			pfree(members);
	}
	else
		clear_holder(xmax, held_alone(tuple->t_data), mode);
}
