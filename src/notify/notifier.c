/*
 * notifier.c
 *	  The process "paxos notifier": tells listeners of this node what transactions of other nodes
 *	  notify of.
 *
 * The learner leaves it in paxos.notification (notify/apply.c), and sets our latch.  Here it is taken
 * away and given to PostgreSQL's own NOTIFY, in one transaction, so it is said once.
 *
 * A process of its own, for it may have to wait for the lock of NOTIFY as long as a session does that
 * holds it and waits for a dead standby (notify/commit_lock.c).  The learner would apply nothing
 * meanwhile, and the keeper lose its sessions.
 *
 * PostgreSQL says once what a transaction notifies of twice.  So what several transactions have said
 * goes into one of ours only as long as all of it is different.
 *
 * Nothing piles up.  If it cannot be said, as with a full queue of NOTIFY, it is tried once more after
 * a second, and dropped then.
 *
 * The notifier also watches for sessions that block internal tables (session/unblock.c), and renews leases while
 * the learner or the keeper is busy (leases/renew_ahead.c).  It therefore waits for any lock only briefly, and then
 * begins again.  And it looks at the server's settings and certificates (config/watch.c).
 *
 * State: none but the table's.  A crash of the server empties that, and ends all who listen.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/relscan.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "commands/async.h"
#include "common/hashfn.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/interrupt.h"
#include "storage/itemptr.h"
#include "storage/latch.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "base/worker.h"
#include "config/watch.h"
#include "leases/renew_ahead.h"
#include "logical/slot_names.h"
#include "notify/notifier.h"
#include "session/unblock.h"
#include "tables/table.h"

#define AGAIN_MS 1000

/* Read at once. */
#define MOST 1000
#define MOST_AS_TEXT "1000"

/* One transaction passes over at least so many deleted rows, and goes on for so long.  Each may have to be read from disk. */
#define LEAST_DELETED 100
#define SKIP_US UINT64CONST(50000)

/* One row of the table. */
typedef struct Left
{
	ItemPointerData tid;
	int64 slot;
	int64 same_at; /* the last slot before it that says the same; 0: none of these */
	char *channel;
	char *payload;
} Left;

static MemoryContext left_cxt = NULL;
static Left left[MOST];
static int n_left = 0;

/* The last row that was read since the notifier woke up.  An old snapshot can keep all earlier ones in the index. */
static int64 last_slot = 0;
static int32 last_number = 0;

static bool blocked = false; /* the last attempt has run into lock_timeout */

/* ------------------------------------------------------------------
 * What is there
 * ------------------------------------------------------------------
 */

/* None is null. */
static Datum
column(uint64 row, int n)
{
	bool isnull;

	return SPI_getbinval(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, n, &isnull);
}

/*
 * Move the position over deleted rows, of which an old snapshot can keep millions.  Returns true if there may be more.
 * The active snapshot shows at least 'applied'.  A later slot may still get rows, so it is not passed over.
 */
static bool
skip_deleted(Oid index_id, px_slot applied)
{
	Relation rel = paxos_open_internal("notification", AccessShareLock);
	Relation index = index_open(index_id, AccessShareLock);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	ScanKeyData position[2];
	ScanKeyData key = {.sk_flags = SK_ROW_HEADER,
					   .sk_attno = 1,
					   .sk_strategy = BTGreaterStrategyNumber,
					   .sk_argument = PointerGetDatum(position)};
	IndexScanDesc scan;
	px_usec until = paxos_now_us() + SKIP_US;
	bool stopped = false;
	int n = 0;

	ScanKeyInit(&position[0], 1, BTGreaterStrategyNumber, F_BTINT8CMP, Int64GetDatum(last_slot));
	ScanKeyInit(&position[1], 2, BTGreaterStrategyNumber, F_BTINT4CMP, Int32GetDatum(last_number));
	position[0].sk_flags = SK_ROW_MEMBER;
	position[1].sk_flags = SK_ROW_MEMBER | SK_ROW_END;
	scan = PaxosIndexBeginScan(rel, index, GetActiveSnapshot(), 1);
	scan->xs_want_itup = true;
	index_rescan(scan, &key, 1, NULL, 0);
	while (!stopped && index_getnext_tid(scan, ForwardScanDirection) != NULL &&
		   !index_fetch_heap(scan, row))
	{
		bool isnull;
		int64 slot = DatumGetInt64(index_getattr(scan->xs_itup, 1, scan->xs_itupdesc, &isnull));

		if (slot > (int64) applied)
			break;

		/* Stay before it: if it was rolled back, another row can have the same key. */
		last_slot = slot;
		last_number =
			DatumGetInt32(index_getattr(scan->xs_itup, 2, scan->xs_itupdesc, &isnull)) - 1;
		stopped = ++n >= LEAST_DELETED && paxos_now_us() >= until;
	}
	index_endscan(scan);
	ExecDropSingleTupleTableSlot(row);
	index_close(index, NoLock);
	table_close(rel, NoLock);
	return stopped;
}

static bool
look_and_skip(void)
{
	px_slot applied;
	Oid index_id;
	bool more;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	applied = paxos_shared->applied;
	LWLockRelease(paxos_learner_lock);
	StartTransactionCommand();
	index_id = paxos_internal_relid("notification_order");
	PushActiveSnapshot(GetTransactionSnapshot());
	more = OidIsValid(index_id) && skip_deleted(index_id, applied);
	PopActiveSnapshot();
	CommitTransactionCommand();
	return more;
}

static uint64
hash_text(const char *string, uint64 seed)
{
	return hash_bytes_extended((const unsigned char *) string, (int) strlen(string), seed);
}

/* Sets same_at.  A collision of hashes costs one more transaction. */
static void
find_repetitions(void)
{
	typedef struct Said
	{
		uint64 hash;
		int64 slot;
	} Said;
	HASHCTL ctl = {.keysize = sizeof(uint64), .entrysize = sizeof(Said), .hcxt = left_cxt};
	HTAB *said = hash_create("paxos notifications", Max(n_left, 1), &ctl,
							 HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);

	for (int i = 0; i < n_left; i++)
	{
		uint64 hash = hash_text(left[i].payload, hash_text(left[i].channel, 0));
		bool found;
		Said *last = hash_search(said, &hash, HASH_ENTER, &found);

		left[i].same_at = found && last->slot < left[i].slot ? last->slot : 0;
		last->slot = left[i].slot;
	}
	hash_destroy(said);
}

/* The oldest, in their order. */
static void
read_left(void)
{
	static SPIPlanPtr plan = NULL;
	Datum after[] = {Int64GetDatum(last_slot), Int32GetDatum(last_number)};

	MemoryContextReset(left_cxt);
	n_left = 0;
	if (!OidIsValid(paxos_internal_relid("notification")))
		return;
	PushActiveSnapshot(GetTransactionSnapshot());
	SPI_connect();
	if (plan == NULL)
	{
		Oid types[] = {INT8OID, INT4OID};
		SPIPlanPtr fresh = SPI_prepare_cursor(
			"SELECT ctid, slot, number, channel, payload FROM paxos.notification"
			" WHERE (slot, number) > ($1, $2) ORDER BY slot, number LIMIT " MOST_AS_TEXT,
			lengthof(types), types, CURSOR_OPT_GENERIC_PLAN);

		if (fresh == NULL || SPI_keepplan(fresh) != 0)
			elog(ERROR, "could not prepare to read notifications");
		plan = fresh;
	}
	if (SPI_execute_plan(plan, after, NULL, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read notifications");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		MemoryContext old = MemoryContextSwitchTo(left_cxt);

		left[i].tid = *(ItemPointer) DatumGetPointer(column(i, 1));
		left[i].slot = DatumGetInt64(column(i, 2));
		left[i].channel = TextDatumGetCString(column(i, 4));
		left[i].payload = TextDatumGetCString(column(i, 5));
		last_slot = left[i].slot;
		last_number = DatumGetInt32(column(i, 3));
		MemoryContextSwitchTo(old);
	}
	n_left = (int) SPI_processed;
	SPI_finish();
	PopActiveSnapshot();
	find_repetitions();
}

/* ------------------------------------------------------------------
 * Saying it
 * ------------------------------------------------------------------
 */

/* In the transaction at hand; returns where the next one begins. */
static int
say(int from, bool drop)
{
	Relation rel = table_open(paxos_internal_relid("notification"), RowExclusiveLock);
	int i = from;

	for (; i < n_left && (drop || left[i].same_at < left[from].slot); i++)
	{
		simple_heap_delete(rel, &left[i].tid);
		if (!drop)
			Async_Notify(left[i].channel, left[i].payload);
	}
	table_close(rel, NoLock);
	return i;
}

/* All of what has been read. */
static void
say_all(bool drop)
{
	for (int i = 0; i < n_left;)
	{
		SetCurrentStatementStartTimestamp();
		StartTransactionCommand();
		i = say(i, drop);
		CommitTransactionCommand();
		paxos_renew_ahead();
	}
}

/* False: there was nothing. */
static bool
look_and_say(bool drop)
{
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	read_left();
	CommitTransactionCommand();
	say_all(drop);
	return n_left > 0;
}

/* ------------------------------------------------------------------
 * The process
 * ------------------------------------------------------------------
 */

/* An error is said when it is the first. */
static bool
guarded(bool deliver, bool drop, bool in_trouble)
{
	bool was_blocked = blocked;
	volatile bool good = true;

	blocked = false;
	last_slot = 0;
	PG_TRY();
	{
		paxos_unblock_internal_tables(was_blocked);

		/* who finds the queue full does not look whether all listeners have read on; this does */
		if (in_trouble)
			(void) OidFunctionCall0(F_PG_NOTIFICATION_QUEUE_USAGE);
		while (deliver && look_and_skip())
		{
			CHECK_FOR_INTERRUPTS();
			paxos_renew_ahead();
			paxos_unblock_internal_tables(false);
		}
		while (deliver && look_and_say(drop))
		{
			CHECK_FOR_INTERRUPTS();
			paxos_unblock_internal_tables(false);
		}
	}
	PG_CATCH();
	{
		ErrorData *edata;

		MemoryContextSwitchTo(TopMemoryContext);
		edata = CopyErrorData();
		FlushErrorState();
		AbortCurrentTransaction();
		blocked = edata->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
		if (!in_trouble && !blocked)
			ereport(LOG, (errmsg("paxos notifier: %s", edata->message),
						  errdetail("If this persists for a second, notifications from other "
									"nodes are dropped until it ends.")));
		FreeErrorData(edata);
		good = blocked;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
	return good;
}

void
paxos_notifier_main(Datum arg)
{
	uint32 wait_event = 0;
	bool in_trouble = false;
	bool woken = true;
	px_usec retry_at = 0;

	paxos_cluster_use(DatumGetInt32(arg));
	paxos_worker_begin(SignalHandlerForConfigReload, die, paxos_learner_lock,
					   &paxos_shared->notifier_procno);

	/* who waits for the lock of NOTIFY waits for no disk of ours */
	SetConfigOption("synchronous_commit", "off", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("lock_timeout", CppAsString2(PAXOS_UNBLOCK_INTERVAL_MS), PGC_SUSET,
					PGC_S_OVERRIDE);

	/* The table is nearly always empty when the plan is made, and any role can fill it. */
	SetConfigOption("enable_seqscan", "off", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("enable_bitmapscan", "off", PGC_SUSET, PGC_S_OVERRIDE);

	left_cxt = AllocSetContextCreate(TopMemoryContext, "paxos notifier", ALLOCSET_DEFAULT_SIZES);
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->notifier_seen = true;
	LWLockRelease(paxos_learner_lock);

	for (;;)
	{
		int events;

		paxos_worker_heed();
		paxos_renew_ahead();
		paxos_config_watch();
		paxos_slot_names_watch();
		if (woken || blocked || (in_trouble && paxos_now_us() >= retry_at))
		{
			bool was_in_trouble = in_trouble;

			in_trouble = !guarded(true, false, was_in_trouble);
			if (in_trouble && was_in_trouble)
				(void) guarded(true, true, true);
			retry_at = paxos_now_us() + (px_usec) AGAIN_MS * 1000;
		}
		else
			(void) guarded(false, false, false);
		(void) pgstat_report_stat(false);
		events = WaitLatch(MyLatch, WL_LATCH_SET | WL_EXIT_ON_PM_DEATH | WL_TIMEOUT,
						   blocked ? 0 : PAXOS_UNBLOCK_INTERVAL_MS,
						   paxos_wait_event(&wait_event, "PaxosNotifierMain"));
		woken = (events & WL_LATCH_SET) != 0;
		if (woken)
			ResetLatch(MyLatch);
	}
}
