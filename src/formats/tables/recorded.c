/*
 * recorded.c
 *	  Which tables have their changes recorded.
 *
 * paxos.recorded has a row for each.  Whoever changes rows asks each time, nearly always in vain, so
 * the answer is kept in memory; whoever changes a row of paxos.recorded invalidates the relation
 * (feed/apply.c).
 *
 * State: that memory, of this process.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "storage/lmgr.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "base/invalidation.h"
#include "base/own_scan.h"
#include "tables/missing.h"
#include "tables/recorded.h"
#include "tables/table.h"

/* Columns of paxos.recorded; src/sql/1.1/90-change.sql. */
#define RECORDED_TABLE_ID 1
#define RECORDED_SINCE 2
#define RECORDED_KEEP 3
#define RECORDED_COLUMNS 3

typedef struct Entry
{
	Oid relid; /* hash key */
	bool recorded;
} Entry;

static HTAB *known = NULL;

static bool leap_known = false;
static int64 leap = 0;

static void
forget(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS seq;
	Entry *entry;

	leap_known = false;
	if (OidIsValid(relid))
	{
		(void) hash_search(known, &relid, HASH_REMOVE, NULL);
		return;
	}
	hash_seq_init(&seq, known);
	while ((entry = hash_seq_search(&seq)) != NULL)
		(void) hash_search(known, &entry->relid, HASH_REMOVE, NULL);
}

static HeapTuple
find(Oid relid, Relation *rel, int64 table_id, Snapshot snapshot)
{
	Oid index = paxos_internal_relid("recorded_pkey");
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, RECORDED_TABLE_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(table_id));
	*rel = table_open(relid, AccessShareLock);
	scan = snapshot != NULL ? systable_beginscan(*rel, index, true, snapshot, 1, &key)
							: paxos_own_scan(*rel, index, 1, &key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
		tuple = heap_copytuple(tuple);
	systable_endscan(scan);
	return tuple;
}

bool
paxos_recorded_read(int64 table_id, Snapshot snapshot, PaxosRecorded *recorded)
{
	Oid relid = paxos_internal_relid("recorded");
	Relation rel;
	HeapTuple tuple;

	if (!OidIsValid(relid))
		return false;
	tuple = find(relid, &rel, table_id, snapshot);
	if (HeapTupleIsValid(tuple))
	{
		recorded->since = paxos_own_int64(rel, tuple, RECORDED_SINCE);
		recorded->keep_us = paxos_own_int64(rel, tuple, RECORDED_KEEP);
	}
	table_close(rel, AccessShareLock);
	return HeapTupleIsValid(tuple);
}

void
paxos_recorded_write(int64 table_id, const PaxosRecorded *recorded)
{
	Oid relid = paxos_internal_relid("recorded");
	Datum values[RECORDED_COLUMNS];
	bool nulls[RECORDED_COLUMNS] = {false};
	Relation rel;
	HeapTuple old;

	old = find(relid, &rel, table_id, SnapshotSelf);
	LockRelationOid(relid, RowExclusiveLock);
	if (HeapTupleIsValid(old))
		CatalogTupleDelete(rel, &old->t_self);
	if (recorded != NULL)
	{
		values[RECORDED_TABLE_ID - 1] = Int64GetDatum(table_id);
		values[RECORDED_SINCE - 1] = Int64GetDatum(recorded->since);
		values[RECORDED_KEEP - 1] = Int64GetDatum(recorded->keep_us);
		CatalogTupleInsert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls));
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

bool
paxos_any_recorded(void)
{
	Relation rel = table_open(paxos_internal_relid("recorded"), RowExclusiveLock);
	SysScanDesc scan = paxos_own_scan(rel, InvalidOid, 0, NULL);
	HeapTuple tuple;
	bool any = false;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		int64 table_id = paxos_own_int64(rel, tuple, RECORDED_TABLE_ID);

		if (table_id == 0)
			continue;
		if (OidIsValid(paxos_table_relid(table_id)))
			any = true;
		else
			CatalogTupleDelete(rel, &tuple->t_self);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return any;
}

static void
begin_to_know(void)
{
	HASHCTL ctl = {0};

	if (known != NULL)
		return;
	ctl.keysize = sizeof(Oid);
	ctl.entrysize = sizeof(Entry);
	ctl.hcxt = TopMemoryContext;
	known = hash_create("paxos recorded tables", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	paxos_register_relcache_callback(forget);
}

int64
paxos_leap(void)
{
	PaxosRecorded recorded = {0};

	begin_to_know();
	if (leap_known)
		return leap;
	(void) paxos_recorded_read(0, NULL, &recorded);
	leap = recorded.since;
	leap_known = true;
	return leap;
}

bool
paxos_is_recorded(Oid relid)
{
	PaxosRecorded recorded;
	Entry *entry;
	bool is;

	begin_to_know();
	entry = hash_search(known, &relid, HASH_FIND, NULL);
	if (entry != NULL)
		return entry->recorded;
	is = paxos_recorded_read(paxos_table_id(relid), NULL, &recorded);
	entry = hash_search(known, &relid, HASH_ENTER, NULL);
	entry->recorded = is;
	return is;
}

int64
paxos_feed_table_id(Oid relid)
{
	char kind = get_rel_relkind(relid);
	int64 table_id = paxos_table_id(relid);

	if (kind == '\0')
		paxos_raise_missing_table(relid);
	if (table_id == 0)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a consensus table", get_rel_name(relid))));
	if (kind == RELKIND_PARTITIONED_TABLE)
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("\"%s\" is a partitioned table, whose rows are those of its partitions",
						get_rel_name(relid)),
				 errhint("Name the partition.")));
	return table_id;
}
