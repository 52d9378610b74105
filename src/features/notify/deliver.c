/*
 * deliver.c
 *	  Delivers the notifications of other nodes' transactions to the listeners of this node.
 *
 * The learner stores them in paxos.notification (notify/apply.c), and wakes the notifier (learner/notifier.c).  That deletes a
 * row and calls NOTIFY in one transaction, so each is delivered once.
 *
 * PostgreSQL drops a notification that is repeated within a transaction.  So those of several transactions share one of ours
 * only while they all differ.
 *
 * State: the position in the table.  A crash of the server empties the table, and disconnects all listeners.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "commands/async.h"
#include "common/hashfn.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/itemptr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "notify/deliver.h"
#include "tables/table.h"

/* The size of a batch. */
#define MOST 1000
#define MOST_AS_TEXT "1000"

/* One transaction passes over at least so many deleted rows, and goes on for so long.  Each may have to be read from disk. */
#define LEAST_DELETED 100
#define SKIP_US UINT64CONST(50000)

/* One row of the table. */
typedef struct Notification
{
	ItemPointerData tid;
	int64 slot;
	int64 same_at; /* the last earlier slot of the batch with the same notification, or 0 */
	char *channel;
	char *payload;
} Notification;

static MemoryContext batch_cxt = NULL;
static Notification batch[MOST];
static int n_batch = 0;

/* The last row that was read since the notifier woke up.  An old snapshot can keep all earlier ones in the index. */
static int64 last_slot = 0;
static int32 last_number = 0;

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

void
paxos_deliver_rewind(void)
{
	last_slot = 0;
}

bool
paxos_deliver_skip_deleted(void)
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
	typedef struct Seen
	{
		uint64 hash;
		int64 slot;
	} Seen;
	HASHCTL ctl = {.keysize = sizeof(uint64), .entrysize = sizeof(Seen), .hcxt = batch_cxt};
	HTAB *seen = hash_create("paxos notifications", Max(n_batch, 1), &ctl,
							 HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);

	for (int i = 0; i < n_batch; i++)
	{
		uint64 hash = hash_text(batch[i].payload, hash_text(batch[i].channel, 0));
		bool found;
		Seen *last = hash_search(seen, &hash, HASH_ENTER, &found);

		batch[i].same_at = found && last->slot < batch[i].slot ? last->slot : 0;
		last->slot = batch[i].slot;
	}
	hash_destroy(seen);
}

/* Reads the oldest rows behind the position. */
static void
read_batch(void)
{
	static SPIPlanPtr plan = NULL;
	Datum after[] = {Int64GetDatum(last_slot), Int32GetDatum(last_number)};

	MemoryContextReset(batch_cxt);
	n_batch = 0;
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
		MemoryContext old = MemoryContextSwitchTo(batch_cxt);

		batch[i].tid = *(ItemPointer) DatumGetPointer(column(i, 1));
		batch[i].slot = DatumGetInt64(column(i, 2));
		batch[i].channel = TextDatumGetCString(column(i, 4));
		batch[i].payload = TextDatumGetCString(column(i, 5));
		last_slot = batch[i].slot;
		last_number = DatumGetInt32(column(i, 3));
		MemoryContextSwitchTo(old);
	}
	n_batch = (int) SPI_processed;
	SPI_finish();
	PopActiveSnapshot();
	find_repetitions();
}

/* Delivers as many as can share the current transaction.  Returns the first that is left. */
static int
notify(int from, bool drop)
{
	Relation rel = table_open(paxos_internal_relid("notification"), RowExclusiveLock);
	int i = from;

	for (; i < n_batch && (drop || batch[i].same_at < batch[from].slot); i++)
	{
		simple_heap_delete(rel, &batch[i].tid);
		if (!drop)
			Async_Notify(batch[i].channel, batch[i].payload);
	}
	table_close(rel, NoLock);
	return i;
}

bool
paxos_deliver_batch(bool drop, void (*after_commit)(void))
{
	if (batch_cxt == NULL)
		batch_cxt =
			AllocSetContextCreate(TopMemoryContext, "paxos notifier", ALLOCSET_DEFAULT_SIZES);
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	read_batch();
	CommitTransactionCommand();
	for (int i = 0; i < n_batch;)
	{
		SetCurrentStatementStartTimestamp();
		StartTransactionCommand();
		PushActiveSnapshot(GetTransactionSnapshot());
		i = notify(i, drop);
		PopActiveSnapshot();
		CommitTransactionCommand();
		after_commit();
	}
	return n_batch > 0;
}
