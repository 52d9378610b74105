/*
 * watermark.c
 *	  The row paxos.replicated, and the state digest (protocol.md § 6).
 *
 * The row says how far this node has applied the log and holds the small part of
 * the replicated state that is no table: digest, log time, origins, how much is
 * remembered of requests.  It changes in the transaction that applies, so any
 * snapshot that shows the tables at a slot shows the row at the same slot.
 *
 * One row, updated with every transaction of the learner: no index, so that it
 * can stay on its page; and pruned here, because nobody else reads the page in a way that
 * would.  While an old snapshot lives somewhere none of its versions can be pruned, and a busy
 * node leaves millions of them in a day.  So nobody scans the table from its beginning: shared
 * memory has the page of the newest version (a hint: written without a lock, perhaps by a
 * transaction that fails), and the search begins there.
 *
 * The digest folds what each slot did and answered.  Nodes at equal watermarks
 * have equal digests, or one of them computes something else from the same log
 * (invariant 9).
 *
 * No other state; a crash leaves the row as of the last flushed commit.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "catalog/indexing.h"
#include "catalog/pg_type.h"
#include "port/atomics.h"
#include "storage/bufmgr.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"
#include "utils/array.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/error.h"
#include "base/own_scan.h"
#include "base/settings.h"
#include "replicated/watermark.h"
#include "session/yield.h"
#include "tables/table.h"

/* Columns of paxos.replicated; src/sql/30-learner.sql. */
#define REPLICATED_APPLIED 1
#define REPLICATED_DIGEST 2
#define REPLICATED_LOG_TIME 3
#define REPLICATED_ORIGINS 4
#define REPLICATED_REQUESTS 5
#define REPLICATED_BYTES 6
#define REPLICATED_CONFIGURATION 7
#define REPLICATED_WINDOW_FROM 8
#define REPLICATED_WINDOW_USED 9
#define REPLICATED_COLUMNS 9

/*
 * ---- the row paxos.replicated ----
 */

static pg_atomic_uint32 *newest_page = NULL;

void
paxos_replicated_shmem_request(void)
{
	RequestAddinShmemSpace(MAXALIGN(sizeof(*newest_page)));
}

void
paxos_replicated_shmem_startup(void)
{
	bool found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	newest_page = paxos_shmem_part("paxos newest page of replicated", sizeof(*newest_page), &found);
	if (!found)
		pg_atomic_init_u32(newest_page, 0);
	LWLockRelease(AddinShmemInitLock);
}

Relation
paxos_replicated_open(void)
{
	Oid relid = paxos_internal_relid("replicated");

	if (!OidIsValid(relid) || !paxos_lock_for_apply(relid, RowExclusiveLock))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("table %s.%s is missing", PAXOS_SCHEMA, "replicated")));
	return table_open(relid, NoLock);
}

static void
read_tuple(HeapTuple tuple, TupleDesc desc, PaxosReplicated *r)
{
	Datum values[REPLICATED_COLUMNS];
	bool nulls[REPLICATED_COLUMNS];
	ArrayType *origins;
	Datum *elems;
	int n;

	heap_deform_tuple(tuple, desc, values, nulls);
	r->applied = (px_slot) DatumGetInt64(values[REPLICATED_APPLIED - 1]);
	r->digest = (uint64) DatumGetInt64(values[REPLICATED_DIGEST - 1]);
	r->log_time_us = (uint64) DatumGetInt64(values[REPLICATED_LOG_TIME - 1]);
	r->requests.count = DatumGetInt64(values[REPLICATED_REQUESTS - 1]);
	r->requests.bytes = DatumGetInt64(values[REPLICATED_BYTES - 1]);
	r->window.from = (px_slot) DatumGetInt64(values[REPLICATED_WINDOW_FROM - 1]);
	r->window.used = (px_slot) DatumGetInt64(values[REPLICATED_WINDOW_USED - 1]);
	r->tid = tuple->t_self;

	memset(&r->origins, 0, sizeof(r->origins));
	r->origins.config = (px_slot) DatumGetInt64(values[REPLICATED_CONFIGURATION - 1]);
	origins = DatumGetArrayTypeP(values[REPLICATED_ORIGINS - 1]);
	deconstruct_array(origins, INT8OID, 8, FLOAT8PASSBYVAL, TYPALIGN_DOUBLE, &elems, NULL, &n);
	if (n % 3 != 0 || n / 3 > PX_MAX_ORIGINS)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("column \"origins\" of %s.%s is damaged", PAXOS_SCHEMA, "replicated")));
	for (int i = 0; i < n / 3; i++)
	{
		px_origin *o = &r->origins.at[i];

		o->node = (px_node) DatumGetInt64(elems[3 * i]);
		o->incarnation = (uint64) DatumGetInt64(elems[3 * i + 1]);
		o->last = (uint64) DatumGetInt64(elems[3 * i + 2]);
	}
	r->origins.n = (uint16_t) (n / 3);
}

/*
 * The version of the row that a snapshot shows; an error if there is none.
 *
 * From the page of the newest version on in both directions, in a circle, by runs of pages
 * that grow: a new snapshot's is on that page or close behind it, and that of the old
 * snapshot which keeps all the others close before, as a rule at the table's beginning.
 */
static HeapTuple
find_row(Relation rel, Snapshot snapshot)
{
	BlockNumber n = RelationGetNumberOfBlocks(rel);
	BlockNumber newest = pg_atomic_read_u32(newest_page);
	BlockNumber first = n == 0 ? 0 : (newest + 1) % n; /* of those looked at, 'seen' pages */
	BlockNumber seen = 0;
	TableScanDesc scan = table_beginscan_strat(rel, snapshot, 0, NULL, true, false);
	HeapTuple tuple = NULL;

	for (bool ahead = false; tuple == NULL && seen < n; ahead = !ahead)
	{
		BlockNumber run = Min(Max(seen, 1), n - seen);
		BlockNumber start = ahead ? (first + seen) % n : (first + n - run) % n;

		if (seen > 0)
			table_rescan(scan, NULL);
		heap_setscanlimits(scan, start, run);
		tuple = heap_getnext(scan, ForwardScanDirection);
		if (!ahead)
			first = start;
		seen += run;
	}
	if (tuple == NULL)
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
						errmsg("%s.%s has no row", PAXOS_SCHEMA, "replicated")));
	tuple = heap_copytuple(tuple);
	table_endscan(scan);
	return tuple;
}

void
paxos_replicated_read(Relation rel, PaxosReplicated *r)
{
	HeapTuple tuple = find_row(rel, SnapshotSelf);

	read_tuple(tuple, RelationGetDescr(rel), r);
	pg_atomic_write_u32(newest_page, ItemPointerGetBlockNumber(&r->tid));
	heap_freetuple(tuple);
}

px_slot
paxos_replicated_applied(Relation rel, Snapshot snapshot)
{
	HeapTuple tuple = find_row(rel, snapshot);
	px_slot applied = (px_slot) paxos_own_int64(rel, tuple, REPLICATED_APPLIED);

	heap_freetuple(tuple);
	return applied;
}

/*
 * The row is found where it was left: a scan would walk over its dead versions,
 * of which a long-running snapshot somewhere can keep many.
 */
bool
paxos_replicated_write(Relation rel, PaxosReplicated *before, PaxosReplicated *after)
{
	HeapTupleData old;
	Buffer buffer;
	bool same;
	Datum values[REPLICATED_COLUMNS];
	bool nulls[REPLICATED_COLUMNS] = {false};
	Datum elems[3 * PX_MAX_ORIGINS];
	HeapTuple tuple;

	/* Nobody else reads this page in a way that would prune it. */
	if (ItemPointerGetBlockNumber(&before->tid) < RelationGetNumberOfBlocks(rel))
	{
		buffer = ReadBuffer(rel, ItemPointerGetBlockNumber(&before->tid));
		heap_page_prune_opt(rel, buffer);
		ReleaseBuffer(buffer);

		old.t_self = before->tid;
		same = heap_fetch(rel, SnapshotSelf, &old, &buffer, false);
		if (same)
		{
			same = (px_slot) paxos_own_int64(rel, &old, REPLICATED_APPLIED) == before->applied;
			ReleaseBuffer(buffer);
		}
	}
	else
		same = false;
	if (!same)
	{
		PaxosReplicated now;

		/* VACUUM FULL moved it, or somebody changed it: that must not be lost */
		memset(&now, 0, sizeof(now));
		paxos_replicated_read(rel, &now);
		if (now.applied != before->applied || now.digest != before->digest)
			return false;
		before->tid = now.tid;
	}

	for (int i = 0; i < after->origins.n; i++)
	{
		const px_origin *o = &after->origins.at[i];

		elems[3 * i] = Int64GetDatum((int64) o->node);
		elems[3 * i + 1] = Int64GetDatum((int64) o->incarnation);
		elems[3 * i + 2] = Int64GetDatum((int64) o->last);
	}
	values[REPLICATED_APPLIED - 1] = Int64GetDatum((int64) after->applied);
	values[REPLICATED_DIGEST - 1] = Int64GetDatum((int64) after->digest);
	values[REPLICATED_LOG_TIME - 1] = Int64GetDatum((int64) after->log_time_us);
	values[REPLICATED_ORIGINS - 1] = PointerGetDatum(
		construct_array(elems, 3 * after->origins.n, INT8OID, 8, FLOAT8PASSBYVAL, TYPALIGN_DOUBLE));
	values[REPLICATED_REQUESTS - 1] = Int64GetDatum(after->requests.count);
	values[REPLICATED_BYTES - 1] = Int64GetDatum(after->requests.bytes);
	values[REPLICATED_CONFIGURATION - 1] = Int64GetDatum((int64) after->origins.config);
	values[REPLICATED_WINDOW_FROM - 1] = Int64GetDatum((int64) after->window.from);
	values[REPLICATED_WINDOW_USED - 1] = Int64GetDatum((int64) after->window.used);
	tuple = heap_form_tuple(RelationGetDescr(rel), values, nulls);
	CatalogTupleUpdate(rel, &before->tid, tuple);
	after->tid = tuple->t_self;
	pg_atomic_write_u32(newest_page, ItemPointerGetBlockNumber(&after->tid));
	return true;
}
