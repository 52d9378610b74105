/*
 * kv_version.c
 *	  paxos.kv_version: for each key of paxos.kv the positions where it was made and written last, and how often
 *	  it has been written.
 *
 * They stand beside the table and not in it.  Its two columns are those of version 1.0, so members of both
 * versions agree on its rows, commands, dumps and snapshots; and a transaction cannot write the position of
 * its own commit into a row, for it has none before.
 *
 * They are kept while changes of paxos.kv are recorded (tables/recorded.c).  That begins at a slot, which all
 * members carry out, and so does this.
 *
 * Owns: how they are kept.  Not its business: who reads them (feed/kv_view.c).
 *
 * A learner keeps them in the transaction that changes the key.  A session that commits its own write set does
 * it in its turn, when it knows the position.  Both follow what the set says of keys, and nothing that they
 * find elsewhere; so they come to the same, also where a transaction with definitions names a key
 * several times.
 *
 * Invariant: 'changed' grows with every write of a key, whatever its value, and a key that was deleted and is
 * made again has a higher one than ever before.
 *
 * State: whether the set that waits for its turn has any to keep.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/own_scan.h"
#include "core/px_table.h"
#include "feed/kv_version.h"
#include "replicated/own_table.h"
#include "replicated/parts.h"
#include "replicated/stored_form.h"
#include "tables/recorded.h"
#include "tables/table.h"

/* The column of paxos.kv; src/sql/40-api.sql. */
#define KV_KEY 1

typedef struct Keeping
{
	Relation rel;
	Oid index;
	CatalogIndexState indexes;
	int64 position;
} Keeping;

static bool turn_concerns_kv = false;

static Keeping
open_versions(int64 position)
{
	Keeping k = {.position = position};

	k.rel = paxos_own_table("kv_version", "kv_version_pkey", &k.index);
	k.indexes = CatalogOpenIndexes(k.rel);
	return k;
}

/* Who comes to a row again must find it changed by an earlier command. */
static void
close_versions(const Keeping *k)
{
	CatalogCloseIndexes(k->indexes);
	table_close(k->rel, NoLock);
	CommandCounterIncrement();
}

/* The key gets the form that it has in paxos.kv.  In another it might not fit into the index, after the commit is decided. */
static void
put(const Keeping *k, HeapTuple old, Datum key, int64 created, int64 version)
{
	Datum values[PAXOS_KV_VERSION_COLUMNS];
	bool nulls[PAXOS_KV_VERSION_COLUMNS] = {false};
	HeapTuple new;

	values[PAXOS_KV_VERSION_KEY - 1] = key;
	values[PAXOS_KV_VERSION_CREATED - 1] = Int64GetDatum(created);
	values[PAXOS_KV_VERSION_CHANGED - 1] = Int64GetDatum(k->position);
	values[PAXOS_KV_VERSION_VERSION - 1] = Int64GetDatum(version);
	new = heap_form_tuple(RelationGetDescr(k->rel), values, nulls);
	paxos_row_prepare(k->rel);
	if (old == NULL)
		CatalogTupleInsertWithInfo(k->rel, new, k->indexes);
	else
		CatalogTupleUpdateWithInfo(k->rel, &old->t_self, new, k->indexes);
	heap_freetuple(new);
}

/* Written again at the same position: by the same command or transaction, which counts once. */
static void
keep(const Keeping *k, Datum key, bool present)
{
	ScanKeyData scankey;
	SysScanDesc scan;
	HeapTuple old;

	ScanKeyInit(&scankey, PAXOS_KV_VERSION_KEY, BTEqualStrategyNumber, F_TEXTEQ, key);
	scan = systable_beginscan(k->rel, k->index, true, SnapshotSelf, 1, &scankey);
	old = systable_getnext(scan);
	if (!present && HeapTupleIsValid(old))
		CatalogTupleDelete(k->rel, &old->t_self);
	else if (present && !HeapTupleIsValid(old))
		put(k, NULL, key, k->position, 1);
	else if (present && paxos_own_int64(k->rel, old, PAXOS_KV_VERSION_CHANGED) != k->position)
		put(k, old, key, paxos_own_int64(k->rel, old, PAXOS_KV_VERSION_CREATED),
			paxos_own_int64(k->rel, old, PAXOS_KV_VERSION_VERSION) + 1);
	systable_endscan(scan);
}

static void
forget_all(const Keeping *k)
{
	paxos_own_delete_all(k->rel, SnapshotSelf);
	CommandCounterIncrement();
}

/* ------------------------------------------------------------------
 * Learner
 * ------------------------------------------------------------------
 */

/* The caller has locked paxos.kv. */
void
paxos_kv_version_begin(int64 position)
{
	Keeping k = open_versions(position);
	Relation kv = table_open(paxos_table_relid(PAXOS_KV_TABLE_ID), NoLock);
	TupleTableSlot *row = table_slot_create(kv, NULL);
	TableScanDesc scan = table_beginscan(kv, SnapshotSelf, 0, NULL);

	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		bool isnull;

		CHECK_FOR_INTERRUPTS();
		put(&k, NULL, slot_getattr(row, KV_KEY, &isnull), position, 1);
	}
	table_endscan(scan);
	ExecDropSingleTupleTableSlot(row);
	table_close(kv, NoLock);
	close_versions(&k);
}

void
paxos_kv_version_end(void)
{
	Keeping k = open_versions(0);

	forget_all(&k);
	close_versions(&k);
}

void
paxos_kv_version_of_row(TupleTableSlot *old, TupleTableSlot *new, int64 position)
{
	Keeping k = open_versions(position);
	bool isnull;

	keep(&k, slot_getattr(new != NULL ? new : old, KV_KEY, &isnull), new != NULL);
	close_versions(&k);
}

/* ------------------------------------------------------------------
 * Write sets
 * ------------------------------------------------------------------
 */

static bool
names_kv(const PaxosWriteSet *body)
{
	for (int i = 0; i < body->n_tables; i++)
	{
		if (body->tables[i].table_id == PAXOS_KV_TABLE_ID &&
			(body->tables[i].hold & ~PAXOS_TABLE_ONLY_READ) != 0)
			return true;
	}
	return false;
}

static bool
concerns_kv(const PaxosWriteSet *set)
{
	bool any = set->first_steps > 0 || names_kv(set);

	for (int i = 0; i < set->n_steps && !any; i++)
		any = !set->steps[i].defines && names_kv(&set->steps[i].rows);
	return any && paxos_is_recorded(paxos_table_relid(PAXOS_KV_TABLE_ID));
}

void
paxos_kv_version_before_turn(const PaxosWriteSet *set)
{
	turn_concerns_kv = concerns_kv(set);
	if (turn_concerns_kv)
		table_close(table_open(paxos_internal_relid("kv_version"), RowExclusiveLock), NoLock);
}

static void
keep_rows(const Keeping *k, const PaxosWriteSet *body)
{
	for (int i = 0; i < body->n_rows; i++)
	{
		const PaxosSetRow *row = &body->rows[i];

		if (row->what < PAXOS_ROW_LOCKED && body->tables[row->table].table_id == PAXOS_KV_TABLE_ID)
			keep(k, CStringGetTextDatum(row->key[0].text), row->what == PAXOS_ROW_PRESENT);
	}
}

/* TRUNCATE comes first; then rows, which stand here or in parts. */
static void
keep_body(const Keeping *k, const PaxosReplicated *r, px_node origin, uint64 parts_of,
		  const PaxosWriteSet *body)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos versions", ALLOCSET_DEFAULT_SIZES);
	MemoryContext old = MemoryContextSwitchTo(cxt);

	for (int i = 0; i < body->n_tables; i++)
	{
		if (body->tables[i].table_id == PAXOS_KV_TABLE_ID &&
			(body->tables[i].hold & PAXOS_TABLE_TRUNCATED) != 0)
			forget_all(k);
	}
	if (body->first_part == 0)
		keep_rows(k, body);
	for (uint32 number = body->first_part; number > 0 && number <= body->n_parts; number++)
	{
		PaxosWriteSet part;

		(void) paxos_part_read(r, origin, parts_of, number, false, &part);
		keep_rows(k, &part);
		MemoryContextReset(cxt);
	}
	CommandCounterIncrement();
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
}

static void
keep_steps(const Keeping *k, const PaxosReplicated *r, px_node origin, uint64 parts_of,
		   const PaxosWriteSet *of)
{
	for (int i = 0; i < of->n_steps; i++)
	{
		if (!of->steps[i].defines)
			keep_body(k, r, origin, parts_of, &of->steps[i].rows);
	}
}

/* In the order in which its rows are applied (apply/execute_set.c). */
void
paxos_kv_version_of_set(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set,
						px_slot slot, bool in_turn)
{
	Keeping k;

	if (in_turn ? !turn_concerns_kv : !concerns_kv(set))
		return;
	k = open_versions(paxos_leap() + px_number(slot, 0));
	for (uint32 number = set->first_steps; number > 0 && number <= set->last_steps; number++)
	{
		PaxosWriteSet part;

		(void) paxos_part_read(r, origin, set->parts_of, number, false, &part);
		keep_steps(&k, r, origin, set->parts_of, &part);
	}
	keep_steps(&k, r, origin, set->parts_of, set);
	keep_body(&k, r, origin, set->parts_of, set);
	close_versions(&k);
}
