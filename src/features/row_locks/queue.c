/*
 * queue.c
 *	  Of many sessions that want one row, one waits at the row, and the others wait in a queue.
 *
 * In PostgreSQL each of them waits for the transaction that has the row.  When that has ended, all wake up,
 * one after the other, find a newer version, and go to wait for the transaction that has that one.  So a commit
 * costs as much processor time as there are clients, while the others wait for the commit.
 *
 * So who finds a row that somebody else has takes a lock first that is named by the row's primary key, and keeps
 * it as long as the row: to the end of the transaction, or of the savepoint.  Behind it the next one sleeps, and
 * a commit wakes that one alone.  Who finds a row that nobody has takes no such lock.
 *
 * The next one has slept for long: it must fill the processor's caches, and follow the row through all versions since
 * its snapshot.  It can do that while the commit before it waits for the log.  So a transaction gives the lock
 * back when it has proposed its write set.
 *
 * If other nodes change the row as well, the first of them leaves it alone as long as it is not this node's
 * reservation (session/hot_rows.c).
 *
 * It is a lock like any other to PostgreSQL: its waits end in order, with lock_timeout, with a
 * cancellation or with the deadlock that they are part of.  And nothing depends on it.  Who has a row may have no
 * lock of this kind; who has the lock may wait for such a one, at the row.
 *
 * The plan's scan is watched for it, as it is the last to see the row before PostgreSQL waits.  Only the simple
 * form is: a scan of one table whose rows the node above it changes, or locks.
 *
 * Not its business: rows that are shared (FOR KEY SHARE of foreign keys), and those that a snapshot of the
 * whole transaction forbids to change when they have been waited for.
 *
 * State: what is watched, in the memory of its statement; the locks of this transaction.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "storage/procarray.h"
#include "utils/rel.h"
#include "utils/resowner.h"

#include "acceptor/lock.h"
#include "base/compat.h"
#include "base/secret_hash.h"
#include "row_locks/locking_clause.h"
#include "row_locks/queue.h"
#include "row_locks/read_ahead.h"
#include "session/hot_rows.h"
#include "tables/row_key.h"
#include "tables/table.h"

/* A statement that finds more rows taken waits for the others at the row: locks take room that all share. */
#define MOST_LOCKS 16

typedef struct Watched
{
	struct Watched *next;
	MemoryContextCallback gone;
	PlanState *scan;
	ExecProcNodeMtd find; /* PostgreSQL's, which is static there */
	PaxosKeys *keys;      /* made when the first is needed */
	int n_locks;
} Watched;

static Watched *watched = NULL;

typedef struct Held
{
	LOCKTAG tag;
	SubTransactionId taken_in;
	ResourceOwner owner; /* of that one */
} Held;

/* The first ones; any more are kept to the end. */
static Held held[MOST_LOCKS];
static int n_held = 0;

static void
unwatch(void *gone)
{
	Watched **w = &watched;

	while (*w != NULL && *w != gone)
		w = &(*w)->next;
	if (*w != NULL)
		*w = (*w)->next;
}

static Watched *
watched_scan(const PlanState *scan)
{
	Watched *w = watched;

	while (w != NULL && w->scan != scan)
		w = w->next;
	return w;
}

/*
 * Has another transaction changed it since the snapshot, or does it have it to change it?  The header is read
 * without a lock of the buffer: whatever is missed is met at the row.
 */
static bool
is_wanted(HeapTupleHeader header)
{
	uint16 infomask = header->t_infomask;

	if (likely((infomask & HEAP_XMAX_INVALID) != 0))
		return false;
	return !HEAP_XMAX_IS_LOCKED_ONLY(infomask) ||
		   (!HEAP_XMAX_IS_KEYSHR_LOCKED(infomask) &&
			TransactionIdIsInProgress(HeapTupleHeaderGetRawXmax(header)));
}

/* Who has the row must not stand behind somebody who waits for it. */
static bool
may_be_ours(HeapTupleHeader header)
{
	if (TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(header)))
		return true;
	return (header->t_infomask & HEAP_XMAX_INVALID) == 0 &&
		   ((header->t_infomask & HEAP_XMAX_IS_MULTI) != 0 ||
			TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetRawXmax(header)));
}

static uint64
key_of(Watched *w, TupleTableSlot *row)
{
	Relation rel = ((ScanState *) w->scan)->ss_currentRelation;

	if (w->keys == NULL)
	{
		MemoryContext old = MemoryContextSwitchTo(w->scan->state->es_query_cxt);

		w->keys = paxos_keys_of(rel, paxos_table_id(RelationGetRelid(rel)));
		MemoryContextSwitchTo(old);
	}
	return paxos_key_of_row(w->keys, row);
}

void
paxos_row_locks_queue_forget(void)
{
	n_held = 0;
}

/*
 * Every role sees this number in pg_locks.  The key itself would give away the row's primary key, and could be made
 * equal to that of a row of another table.
 */
static uint64
lock_number(Oid relid, uint64 key)
{
	char text[40];

	snprintf(text, sizeof(text), "%u " UINT64_FORMAT, relid, key);
	return paxos_secret_digest("row", text);
}

/* In the name of the subtransaction, not of the statement's portal: only a lock's owner can give it back. */
static void
take_lock(uint64 number)
{
	ResourceOwner caller = CurrentResourceOwner;
	Held lock = {.taken_in = GetCurrentSubTransactionId(), .owner = CurTransactionResourceOwner};

	SET_LOCKTAG_ADVISORY(lock.tag, MyDatabaseId, (uint32) (number >> 32), (uint32) number,
						 PAXOS_LOCK_ROW);
	CurrentResourceOwner = lock.owner;
	(void) LockAcquire(&lock.tag, ExclusiveLock, false, false);
	CurrentResourceOwner = caller;
	if (n_held < MOST_LOCKS)
		held[n_held++] = lock;
}

void
paxos_row_queue_call_next(void)
{
	ResourceOwner caller = CurrentResourceOwner;

	for (int i = 0; i < n_held; i++)
	{
		/* The lock of one that has ended is gone, or has another owner. */
		if (!SubTransactionIsActive(held[i].taken_in))
			continue;
		CurrentResourceOwner = held[i].owner;
		(void) LockRelease(&held[i].tag, ExclusiveLock, false);
	}
	CurrentResourceOwner = caller;
	n_held = 0;
}

static void
stand_in_queue(Watched *w, TupleTableSlot *row)
{
	HeapTupleHeader header = ExecFetchSlotHeapTuple(row, false, NULL)->t_data;
	bool wanted = is_wanted(header);
	uint64 key;

	if ((!wanted && !paxos_rotation_is_active()) || may_be_ours(header))
		return;
	key = key_of(w, row);
	if (!wanted && !paxos_rotation_rests(key))
		return;
	take_lock(lock_number(RelationGetRelid(((ScanState *) w->scan)->ss_currentRelation), key));
	w->n_locks++;
	if (paxos_rotation_is_active())
		paxos_rotation_rest(key);
}

static TupleTableSlot *
find_and_queue(PlanState *scan)
{
	Watched *w = watched_scan(scan);
	TupleTableSlot *result = w->find(scan);
	TupleTableSlot *row = ((ScanState *) scan)->ss_ScanTupleSlot;

	/* A row that is read ahead must not be queued for before the earlier rows are locked. */
	if (!TupIsNull(result) && w->n_locks < MOST_LOCKS && !paxos_reading_ahead)
		stand_in_queue(w, row);
	return result;
}

void
paxos_row_queue_watch_scan(PlanState *scan)
{
	Relation rel;
	Watched *w;

	if (scan == NULL || IsolationUsesXactSnapshot() || watched_scan(scan) != NULL ||
		(!IsA(scan, IndexScanState) && !IsA(scan, SeqScanState) && !IsA(scan, BitmapHeapScanState)))
		return;
	if (!paxos_plan_locks_rows_of(scan->state->es_plannedstmt, ((Scan *) scan->plan)->scanrelid))
		return;
	rel = ((ScanState *) scan)->ss_currentRelation;
	if (!paxos_is_consensus_table(RelationGetRelid(rel)) || !OidIsValid(PaxosPrimaryKeyIndex(rel)))
		return;
	w = MemoryContextAllocZero(scan->state->es_query_cxt, sizeof(Watched));
	w->scan = scan;
	w->find = scan->ExecProcNodeReal;
	w->gone.func = unwatch;
	w->gone.arg = w;
	MemoryContextRegisterResetCallback(scan->state->es_query_cxt, &w->gone);
	w->next = watched;
	watched = w;
	ExecSetExecProcNode(scan, find_and_queue);
}

void
paxos_row_queue_watch(QueryDesc *query)
{
	PlanState *top = query->planstate;

	if (top != NULL && IsA(top, ModifyTableState) &&
		(((ModifyTableState *) top)->operation == CMD_UPDATE ||
		 ((ModifyTableState *) top)->operation == CMD_DELETE))
		paxos_row_queue_watch_scan(outerPlanState(top));
}
