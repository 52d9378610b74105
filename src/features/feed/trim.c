/*
 * trim.c
 *	  Recorded changes that are kept no more.
 *
 * How far back its history reaches is each node's own matter, for nothing that a slot does depends on
 * it: whoever reads is told by the position from which on this node has everything.  So it takes no
 * command, and it is done by "paxos keeper", beside the learner, which would apply more slowly.
 *
 * First 'since' of a table moves on, over changes that are older than they are kept.  From that commit on
 * nobody reads them.  Then they are deleted, some at a time.  So are those of tables that are recorded no
 * more.  Time is log time: what is old is old on all nodes, and a cluster where nothing happens forgets
 * nothing.
 *
 * Rows of paxos.subscription say what programs know already.  What one of them does not is kept for
 * longer, up to paxos.change_hold_size in all.  Beyond that the slowest program has to begin anew, and an
 * alarm says so before.  A role can have a smaller limit, which applies to each table (feed/retention.c).
 *
 * State: how much subscriptions hold, which is counted again after a crash, and a hint.  A crash in between
 * leaves changes that are deleted later.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "miscadmin.h"
#include "nodes/pg_list.h"
#include "storage/lmgr.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/alarm.h"
#include "base/own_scan.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "feed/record.h"
#include "feed/retention.h"
#include "feed/trim.h"
#include "tables/recorded.h"
#include "tables/table.h"

/* In one transaction, at most. */
#define PASSED_AT_ONCE 10000
#define DELETED_AT_ONCE 2000

/* When there was nothing to do. */
#define LOOK_US UINT64CONST(5000000)

/* When paxos.subscription was locked. */
#define LOCKED_US UINT64CONST(1000000)

typedef struct Trim
{
	Relation changes;
	Relation index;
	uint64 now; /* log time */
	bool more;
	const PaxosClaim *slowest; /* of those that hold changes */
	List *claims;              /* PaxosClaim, the slowest first */
} Trim;

/*
 * Of one table: changes that would have gone but for subscriptions.  With a limit it is a window, the newest
 * of these changes that fit into it; a subscription with that limit has no claim on earlier ones.
 */
typedef struct Held
{
	int64 table_id;
	int limit_mb;  /* 0: all that is held, by whichever subscription */
	int64 from;    /* with a limit: the window begins after this position */
	int64 counted; /* up to here */
	uint64 bytes;
	int64 keep_us;  /* without a limit: that of the table when they were counted */
	int64 slowest;  /* without a limit: position of the slowest subscription that holds them */
	bool releasing; /* without a limit: more can go than one round passes, so 'bytes' is too high */
	bool used;      /* in this round */
} Held;

static List *held = NIL; /* in TopMemoryContext */
static bool trimming = false;

/* Of which all this is true: a snapshot of another node brings changes that have gone here. */
static Oid file = InvalidOid;

/* Of this table nothing is left below the position: the index entries of what has been deleted pile up
 * in front of the rest until a vacuum. */
static int64 hint_table = 0;
static int64 hint_position = 0;

static SysScanDesc
begin_scan(const Trim *t, int64 table_id, int64 position, StrategyNumber strategy,
		   RegProcedure compare)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], PAXOS_CHANGE_TABLE_ID, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum(table_id));
	ScanKeyInit(&keys[1], PAXOS_CHANGE_POSITION, strategy, compare, Int64GetDatum(position));
	return systable_beginscan_ordered(t->changes, t->index, SnapshotSelf, 2, keys);
}

/* Of the table's first change after this position; PG_INT64_MAX: there is none. */
static int64
next_position(const Trim *t, int64 table_id, int64 position)
{
	SysScanDesc scan = begin_scan(t, table_id, position, BTGreaterStrategyNumber, F_INT8GT);
	HeapTuple tuple = systable_getnext_ordered(scan, ForwardScanDirection);
	int64 next = HeapTupleIsValid(tuple) ? paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_POSITION)
										 : PG_INT64_MAX;

	systable_endscan_ordered(scan);
	return next;
}

/* The first table behind this one that has changes; 0: none. */
static int64
next_table(const Trim *t, int64 table_id)
{
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	int64 next;

	ScanKeyInit(&key, PAXOS_CHANGE_TABLE_ID, BTGreaterStrategyNumber, F_INT8GT,
				Int64GetDatum(table_id));
	scan = systable_beginscan_ordered(t->changes, t->index, SnapshotSelf, 1, &key);
	tuple = systable_getnext_ordered(scan, ForwardScanDirection);
	next = HeapTupleIsValid(tuple) ? paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_TABLE_ID) : 0;
	systable_endscan_ordered(scan);
	return next;
}

/* ------------------------------------------------------------------
 * What subscriptions hold
 * ------------------------------------------------------------------
 */

static uint64
megabytes(int n)
{
	return (uint64) n * 1024 * 1024;
}

static Held *
held_of(int64 table_id, int limit_mb)
{
	MemoryContext old;
	ListCell *lc;
	Held *h;

	foreach (lc, held)
	{
		CHECK_FOR_INTERRUPTS();
		h = lfirst(lc);
		if (h->table_id == table_id && h->limit_mb == limit_mb)
			return h;
	}
	old = MemoryContextSwitchTo(TopMemoryContext);
	h = palloc0(sizeof(Held));
	h->table_id = table_id;
	h->limit_mb = limit_mb;
	held = lappend(held, h);
	MemoryContextSwitchTo(old);
	return h;
}

/* What was counted of a table that is no longer recorded must not count against subscriptions. */
static void
forget_unused(void)
{
	ListCell *lc;

	foreach (lc, held)
	{
		Held *h = lfirst(lc);

		CHECK_FOR_INTERRUPTS();
		if (!h->used)
		{
			held = foreach_delete_current (held, lc);
			pfree(h);
		}
		else
			h->used = false;
	}
}

static uint64
all_held(void)
{
	uint64 bytes = 0;
	ListCell *lc;

	foreach (lc, held)
	{
		const Held *h = lfirst(lc);

		CHECK_FOR_INTERRUPTS();
		bytes += h->limit_mb == 0 && !h->releasing ? h->bytes : 0;
	}
	return bytes;
}

/* Or is another table held by a slower subscription?  That one loses its claim first. */
static bool
has_slowest(const Held *h)
{
	ListCell *lc;

	foreach (lc, held)
	{
		const Held *other = lfirst(lc);

		CHECK_FOR_INTERRUPTS();
		if (other->limit_mb == 0 && other->bytes > 0 && other->slowest < h->slowest)
			return false;
	}
	return true;
}

static uint64
size_of_one(const Trim *t, HeapTuple tuple)
{
	uint64 size = tuple->t_len;

	CHECK_FOR_INTERRUPTS();
	for (int i = PAXOS_CHANGE_OLD; i <= PAXOS_CHANGE_NEW; i++)
	{
		bool isnull;
		Datum value = heap_getattr(tuple, i, RelationGetDescr(t->changes), &isnull);

		if (!isnull && VARATT_IS_EXTERNAL(DatumGetPointer(value)))
			size += toast_datum_size(value);
	}
	return size;
}

/* With those that it stands for. */
static uint64
size_of(const Trim *t, int64 table_id, HeapTuple tuple)
{
	uint64 size = size_of_one(t, tuple);
	SysScanDesc scan;

	if (paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_OP) != PAXOS_CHANGE_SET)
		return size;
	scan = begin_scan(t, table_id, paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_ROWS),
					  BTEqualStrategyNumber, F_INT8EQ);
	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
		size += size_of_one(t, tuple);
	systable_endscan_ordered(scan);
	return size;
}

/* ------------------------------------------------------------------
 * Going
 * ------------------------------------------------------------------
 */

/*
 * Over changes behind 'from' that are too old, up to 'upto' at most: they are held no more; or they are
 * from now on.  Those of one position are of one time.  Returns how far it came.
 */
static int64
pass_over(Trim *t, Held *h, int64 keep_us, int64 from, int64 upto, bool holds)
{
	SysScanDesc scan = begin_scan(t, h->table_id, from, BTGreaterStrategyNumber, F_INT8GT);
	int64 position = from;
	HeapTuple tuple;
	int n = 0;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		int64 next = paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_POSITION);

		CHECK_FOR_INTERRUPTS();
		if (next > upto ||
			paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_LOG_TIME) + keep_us >= (int64) t->now)
			break;
		if (next != position && n++ >= PASSED_AT_ONCE)
		{
			t->more = true;
			h->releasing |= !holds;
			break;
		}
		position = next;
		if (holds)
			h->bytes += size_of(t, h->table_id, tuple);
		else if (next <= h->counted)
			h->bytes -= Min(h->bytes, size_of(t, h->table_id, tuple));
	}
	systable_endscan_ordered(scan);
	return position;
}

/*
 * Count the changes that have become too old, and drop the oldest until the rest fits.  'since' is where the
 * table's history begins: earlier changes are about to be deleted.
 */
static void
move_window(Trim *t, Held *h, const PaxosRecorded *recorded)
{
	if (h->counted <= recorded->since)
	{
		h->from = h->counted = recorded->since;
		h->bytes = 0;
	}
	h->counted = pass_over(t, h, recorded->keep_us, h->counted, PG_INT64_MAX, true);
	while (h->from < h->counted && (h->from < recorded->since || h->bytes > megabytes(h->limit_mb)))
	{
		int64 from = h->from;

		h->from =
			pass_over(t, h, recorded->keep_us, from, next_position(t, h->table_id, from), false);
		if (h->from == from) /* changes are kept longer than when they were counted */
		{
			h->counted = recorded->since;
			h->from = recorded->since;
			h->bytes = 0;
		}
	}
}

/* The subscriptions that hold changes of this table, the slowest first. */
static List *
claims_on(Trim *t, int64 table_id, const PaxosRecorded *recorded)
{
	List *claims = NIL;
	ListCell *lc;

	foreach (lc, t->claims)
	{
		PaxosClaim *claim = lfirst(lc);
		Held *window;

		CHECK_FOR_INTERRUPTS();
		if (claim->position < recorded->since)
			continue;
		window = claim->limit_mb == 0 ? NULL : held_of(table_id, claim->limit_mb);
		if (window != NULL && !window->used)
		{
			window->used = true;
			move_window(t, window, recorded);
		}
		if (window == NULL || claim->position >= window->from)
			claims = lappend(claims, claim);
	}
	return claims;
}

/* Up to where no claim from the n-th on is in the way. */
static int64
free_up_to(const List *claims, int n)
{
	return n < list_length(claims) ? ((PaxosClaim *) list_nth(claims, n))->position : PG_INT64_MAX;
}

/* The slowest of those that had all changes before, and have not now. */
static void
report_loser(const Trim *t, int64 table_id, int64 before, int64 since)
{
	ListCell *lc;

	foreach (lc, t->claims)
	{
		const PaxosClaim *claim = lfirst(lc);

		CHECK_FOR_INTERRUPTS();
		if (claim->position < before)
			continue;
		if (claim->position < since)
			ereport(LOG,
					(errmsg("paxos keeper: subscription \"%s\" must resynchronize table \"%s\"",
							claim->name, paxos_relation_name(paxos_table_relid(table_id))),
					 errdetail("It has held more than paxos.change_hold_size.")));
		return;
	}
}

/* A slow program holds what it has not read.  If that is too much, it loses its claim. */
static void
move_on(Trim *t, int64 table_id, PaxosRecorded *recorded)
{
	List *claims = claims_on(t, table_id, recorded);
	uint64 limit = megabytes(paxos_change_hold_mb);
	Held *h = held_of(table_id, 0);
	int64 since;
	ListCell *lc;

	if (recorded->keep_us > h->keep_us || h->counted <= recorded->since)
	{
		h->counted = 0;
		h->bytes = 0;
	}
	h->keep_us = recorded->keep_us;
	h->releasing = false;
	since = pass_over(t, h, recorded->keep_us, recorded->since, free_up_to(claims, 0), false);
	h->used = true;
	h->slowest = free_up_to(claims, 0);
	if (claims != NIL && (t->slowest == NULL || h->slowest < t->slowest->position))
		t->slowest = linitial(claims);
	if (claims != NIL)
		h->counted = pass_over(t, h, recorded->keep_us, Max(h->counted, since), PG_INT64_MAX, true);
	if (claims != NIL && limit != 0 && h->bytes > 0 && all_held() > limit && has_slowest(h))
	{
		int64 next = next_position(t, table_id, since);
		int n = 0;

		while (free_up_to(claims, n) < next)
			n++;
		since = pass_over(t, h, recorded->keep_us, since, free_up_to(claims, n), false);
		t->more = true;
	}
	list_free(claims); /* there may be many tables */
	if (since == recorded->since)
		return;
	report_loser(t, table_id, recorded->since, since);
	recorded->since = since;
	paxos_recorded_write(table_id, recorded);
	foreach (lc, held)
	{
		CHECK_FOR_INTERRUPTS();
		h = lfirst(lc);
		if (h->table_id == table_id && h->limit_mb != 0 && h->from < since)
			move_window(t, h, recorded);
	}
}

/* Before it is too much. */
static void
warn(const Trim *t)
{
	uint64 limit = megabytes(paxos_change_hold_mb);
	uint64 bytes = all_held();
	const PaxosClaim *s = t->slowest;

	if (s != NULL && limit != 0 && bytes > limit / 4 * 3)
		paxos_alarm_raise(PAXOS_ALARM_HELD, 0,
						  psprintf("subscription \"%s\" has not read past position " INT64_FORMAT
								   "; " UINT64_FORMAT " MB are kept for subscriptions",
								   s->name, s->position, bytes / (1024 * 1024)));
	else if (s == NULL || limit == 0 || bytes < limit / 2)
		(void) paxos_alarm_clear(PAXOS_ALARM_HELD, 0);
}

/* Those that a transaction has written down under its number; false: there are more. */
static bool
delete_set(const Trim *t, int64 table_id, int64 rows, int *deleted)
{
	SysScanDesc scan = begin_scan(t, table_id, rows, BTEqualStrategyNumber, F_INT8EQ);
	HeapTuple tuple = NULL;

	while (*deleted < DELETED_AT_ONCE &&
		   HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		CatalogTupleDelete(t->changes, &tuple->t_self);
		CHECK_FOR_INTERRUPTS();
		(*deleted)++;
	}
	systable_endscan_ordered(scan);
	return *deleted < DELETED_AT_ONCE;
}

/* Up to this position. */
static void
delete_changes(Trim *t, int64 table_id, int64 upto)
{
	SysScanDesc scan = begin_scan(t, table_id, table_id == hint_table ? hint_position : 0,
								  BTGreaterEqualStrategyNumber, F_INT8GE);
	int deleted = 0;
	int64 position = 0;
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		position = paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_POSITION);
		if (position > upto)
			break;
		if (deleted >= DELETED_AT_ONCE ||
			(paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_OP) == PAXOS_CHANGE_SET &&
			 !delete_set(t, table_id, paxos_own_int64(t->changes, tuple, PAXOS_CHANGE_ROWS),
						 &deleted)))
		{
			t->more = true;
			break;
		}
		CatalogTupleDelete(t->changes, &tuple->t_self);
		CHECK_FOR_INTERRUPTS();
		deleted++;
	}
	systable_endscan_ordered(scan);
	if (deleted == 0)
		return;
	hint_table = table_id;
	hint_position = position;
}

static void
trim_table(Trim *t, int64 table_id)
{
	PaxosRecorded recorded;

	CHECK_FOR_INTERRUPTS();
	if (OidIsValid(paxos_table_relid(table_id)) && paxos_recorded_read(table_id, NULL, &recorded))
	{
		move_on(t, table_id, &recorded);
		delete_changes(t, table_id, recorded.since);
	}
	else
		delete_changes(t, table_id, PG_INT64_MAX);
}

px_usec
paxos_trim(void)
{
	Oid changes = paxos_internal_relid("change");
	Trim t = {0};

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	t.now = paxos_shared->log_time_us;
	LWLockRelease(paxos_learner_lock);

	/* Users can lock this table, and the keeper has leases to renew. */
	if (!ConditionalLockRelationOid(paxos_internal_relid("subscription"), AccessShareLock))
		return LOCKED_US;

	/* What is read of it is written back: a definition must not come in between and be undone. */
	LockRelationOid(paxos_internal_relid("recorded"), RowExclusiveLock);
	PushActiveSnapshot(GetTransactionSnapshot()); /* what is toasted cannot be deleted without */
	if (!paxos_claims_read(&t.claims))
	{
		paxos_alarm_raise(PAXOS_ALARM_HELD, 0,
						  "there are too many subscriptions, so no recorded changes are deleted");
		PopActiveSnapshot();
		return LOOK_US;
	}
	t.changes = table_open(changes, RowExclusiveLock);
	t.index = index_open(paxos_internal_relid("change_pkey"), RowExclusiveLock);
	if (trimming /* the last step has failed half way */ || file != t.changes->rd_rel->relfilenode)
	{
		list_free_deep(held);
		held = NIL;
		hint_table = 0;
	}
	file = t.changes->rd_rel->relfilenode;
	trimming = true;
	for (int64 id = next_table(&t, 0); id != 0; id = next_table(&t, id))
		trim_table(&t, id);
	forget_unused();
	warn(&t);
	trimming = false;
	index_close(t.index, NoLock);
	table_close(t.changes, NoLock);
	PopActiveSnapshot();
	return t.more ? 1 : paxos_any_recorded() ? LOOK_US : 0;
}
