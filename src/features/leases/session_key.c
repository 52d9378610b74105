/*
 * session_key.c
 *	  Foreign keys to paxos.session, and the rows that use them or have expired.
 *
 * The keeper has to know which sessions are still referred to, and it must not run anything that the owner of
 * a table has written.  Even planning a query can do that, through the expressions of indexes, constraints and
 * policies.  So the tables are read here without the planner and the executor.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/tableam.h"
#include "catalog/pg_am.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_index.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "base/compat.h"
#include "base/own_scan.h"
#include "leases/session_key.h"
#include "tables/foreign_key.h"
#include "tables/table.h"

/* The column of paxos.kv_expiry; src/sql/1.5/50-expiry.sql. */
#define KV_EXPIRY_SESSION 2

/* A table of up to this size is read in some milliseconds. */
#define QUICK_SCAN_BLOCKS 512

/* So are this many entries of an index, with their rows. */
#define QUICK_SCAN_VERSIONS 4096

bool
paxos_is_session_type(Oid type)
{
	type = getBaseType(type);
	return type == INT8OID || type == INT4OID || type == INT2OID;
}

int
paxos_compare_sessions(const void *a, const void *b)
{
	int64 x = *(const int64 *) a;
	int64 y = *(const int64 *) b;

	return (x > y) - (x < y);
}

/* InvalidOid if the table has been dropped. */
static Oid
owner_of(Oid table)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(table));
	Oid owner;

	if (!HeapTupleIsValid(tuple))
		return InvalidOid;
	owner = ((Form_pg_class) GETSTRUCT(tuple))->relowner;
	ReleaseSysCache(tuple);
	return owner;
}

List *
paxos_session_keys(void)
{
	Oid kv_expiry = paxos_internal_relid("kv_expiry");
	List *keys = NIL;
	ListCell *lc;

	/* A commit releases its row locks before it has sent its invalidations. */
	InvalidateCatalogSnapshot();
	foreach (lc, paxos_fkey_at(paxos_table_relid(PAXOS_SESSION_TABLE_ID), false))
	{
		HeapTuple tuple = lfirst(lc);
		Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(tuple);
		PaxosSessionKey *key = palloc(sizeof(PaxosSessionKey));
		AttrNumber columns[2][INDEX_MAX_KEYS];
		Oid type;
		int n;

		DeconstructFkConstraintRow(tuple, &n, columns[0], columns[1], NULL, NULL, NULL, NULL, NULL);
		type = get_atttype(form->conrelid, columns[0][0]);
		key->constraint = form->oid;
		key->table = form->conrelid;
		key->owner = owner_of(form->conrelid);
		key->column = columns[0][0];
		key->sets_null = form->confdeltype == FKCONSTR_ACTION_SETNULL;
		key->needs_cast = OidIsValid(type) && !paxos_is_session_type(type);
		keys = lappend(keys, key);
	}
	if (OidIsValid(kv_expiry))
	{
		PaxosSessionKey *key = palloc(sizeof(PaxosSessionKey));

		*key = (PaxosSessionKey){
			.table = kv_expiry, .owner = owner_of(kv_expiry), .column = KV_EXPIRY_SESSION};
		keys = lappend(keys, key);
	}
	return keys;
}

/* ALTER COLUMN TYPE makes a new constraint. */
bool
paxos_session_key_is_current(const PaxosSessionKey *key)
{
	return OidIsValid(key->owner) && owner_of(key->table) == key->owner &&
		   (!OidIsValid(key->constraint) ||
			SearchSysCacheExists1(CONSTROID, ObjectIdGetDatum(key->constraint)));
}

static Oid
column_type(Relation rel, AttrNumber column)
{
	return getBaseType(TupleDescAttr(RelationGetDescr(rel), column - 1)->atttypid);
}

void
paxos_session_key_scan(const PaxosSessionKey *key, void (*visit)(int64 session, void *arg),
					   void *arg)
{
	Relation rel = table_open(key->table, NoLock);
	Oid type = column_type(rel, key->column);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, snapshot, 0, NULL);
	HeapTuple tuple;

	Assert(paxos_is_session_type(type));
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		bool isnull;
		Datum value = heap_getattr(tuple, key->column, RelationGetDescr(rel), &isnull);

		if (!isnull)
			visit(type == INT8OID   ? DatumGetInt64(value)
				  : type == INT4OID ? DatumGetInt32(value)
									: DatumGetInt16(value),
				  arg);
	}
	systable_endscan(scan);
	UnregisterSnapshot(snapshot);
	table_close(rel, NoLock);
}

/* A complete B-tree that begins with the column, locked; or InvalidOid.  Does not wait for REINDEX. */
static Oid
find_index(Relation rel, AttrNumber column, Oid family)
{
	ListCell *lc;

	foreach (lc, RelationGetIndexList(rel))
	{
		Relation index;
		bool suits;

		if (!ConditionalLockRelationOid(lfirst_oid(lc), AccessShareLock))
			continue;
		index = index_open(lfirst_oid(lc), NoLock);
		suits = index->rd_index->indisvalid && index->rd_index->indkey.values[0] == column &&
				index->rd_opfamily[0] == family &&
				heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL);
		index_close(index, NoLock);
		if (suits)
			return lfirst_oid(lc);
		UnlockRelationOid(lfirst_oid(lc), AccessShareLock);
	}
	return InvalidOid;
}

/* Each entry without a visible row takes one from '*budget'.  The search stops when that is used up. */
static bool
index_has(Relation rel, Oid index, ScanKey key, int64 *budget)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	Relation btree = index_open(index, NoLock);
	IndexScanDesc scan = PaxosIndexBeginScan(rel, btree, snapshot, 1);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	bool found = false;

	index_rescan(scan, key, 1, NULL, 0);
	while (!found && *budget > 0 && index_getnext_tid(scan, ForwardScanDirection) != NULL)
	{
		CHECK_FOR_INTERRUPTS();
		found = index_fetch_heap(scan, row);
		*budget -= !found;
	}
	ExecDropSingleTupleTableSlot(row);
	index_endscan(scan);
	index_close(btree, NoLock);
	UnregisterSnapshot(snapshot);
	return found;
}

static bool
is_in_index(Relation rel, Oid index, AttrNumber column, int64 session, int64 *budget)
{
	Oid type = column_type(rel, column);
	ScanKeyData key;

	ScanKeyEntryInitialize(&key, 0, 1, BTEqualStrategyNumber, INT8OID, InvalidOid,
						   type == INT8OID   ? F_INT8EQ
						   : type == INT4OID ? F_INT48EQ
											 : F_INT28EQ,
						   Int64GetDatum(session));
	return index_has(rel, index, &key, budget);
}

bool
paxos_may_have_passed_time(Oid table, const char *column)
{
	Relation rel = table_open(table, NoLock);
	AttrNumber attnum = get_attnum(table, column);
	Oid index = find_index(rel, attnum,
						   get_opclass_family(GetDefaultOpClass(TIMESTAMPTZOID, BTREE_AM_OID)));
	int64 budget = QUICK_SCAN_VERSIONS;
	ScanKeyData key;
	bool may = true;

	ScanKeyInit(&key, OidIsValid(index) ? 1 : attnum, BTLessEqualStrategyNumber, F_TIMESTAMPTZ_LE,
				TimestampTzGetDatum(GetCurrentTimestamp()));
	if (attnum <= 0 || column_type(rel, attnum) != TIMESTAMPTZOID)
		may = false; /* the table has just been altered */
	else if (OidIsValid(index))
		may = index_has(rel, index, &key, &budget) || budget == 0;
	else if (RelationGetNumberOfBlocks(rel) <= QUICK_SCAN_BLOCKS)
	{
		SysScanDesc scan = paxos_own_scan(rel, InvalidOid, 1, &key);

		may = HeapTupleIsValid(systable_getnext(scan));
		systable_endscan(scan);
	}
	table_close(rel, NoLock);
	if (OidIsValid(index))
		UnlockRelationOid(index, AccessShareLock);
	return may;
}

typedef struct Search
{
	const int64 *sessions;
	int n;
	bool *found;
} Search;

static void
mark_found(int64 session, void *arg)
{
	Search *search = arg;
	const int64 *match =
		bsearch(&session, search->sessions, search->n, sizeof(int64), paxos_compare_sessions);

	if (match != NULL)
		search->found[match - search->sessions] = true;
}

bool
paxos_session_key_find(const PaxosSessionKey *key, const int64 *sessions, int n, bool quickly,
					   bool *found)
{
	Relation rel = table_open(key->table, NoLock);
	BlockNumber blocks = RelationGetNumberOfBlocks(rel);
	Search search = {sessions, n, found};
	Oid index = key->needs_cast ? InvalidOid : find_index(rel, key->column, INTEGER_BTREE_FAM_OID);
	bool answered = true;

	if (OidIsValid(index))
	{
		int64 budget = quickly ? QUICK_SCAN_VERSIONS : PG_INT64_MAX;

		for (int i = 0; i < n && budget > 0; i++)
			found[i] = found[i] || is_in_index(rel, index, key->column, sessions[i], &budget);
		answered = budget > 0;
	}
	else if (key->needs_cast)
		answered = blocks == 0;
	else if (quickly && blocks > QUICK_SCAN_BLOCKS)
		answered = false;
	else
		paxos_session_key_scan(key, mark_found, &search);
	table_close(rel, NoLock);
	return answered;
}
