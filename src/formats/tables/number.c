/*
 * number.c
 *	  Numbers of tables and objects whose slot is not known yet.
 *
 * A table, or what else goes through the log, is known on every node by the slot and the place in
 * it at which it was made; a change of its definition is numbered in the same way.  A transaction
 * that makes a table needs the number at once, for its rows and for its next definition, and has no
 * slot before it commits.  So PAXOS_OPEN_SLOT stands for it, and the place is that among the
 * definitions of the transaction (ddl/origin/transaction.c).
 *
 * Owns: what is open, and putting the slot in.  That happens at the same point on all nodes: behind
 * the verdict, whose keys are made of the numbers as they travelled, and before anything that
 * lasts.  Who applies a set does it in the set; the session that commits its own, in the rows that
 * it has written.
 *
 * Invariant: no open number is ever committed.  So nobody but the transaction itself meets one, although all open
 * transactions use the same numbers.  Only a check of uniqueness would see those of others, and wait for them.
 *
 * No state; a crash takes the transaction along.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "executor/tuptable.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "command/command.h"
#include "tables/number.h"
#include "tables/table.h"

bool
paxos_number_is_open(int64 number)
{
	return px_number_is_open(number);
}

int
paxos_number_place(int64 number)
{
	return px_number_place(number);
}

/* CatalogTupleInsert(), except that the primary key is not checked. */
static void
insert_open(Relation rel, HeapTuple row)
{
	CatalogIndexState indexes = CatalogOpenIndexes(rel);
	TupleTableSlot *row_slot = MakeSingleTupleTableSlot(RelationGetDescr(rel), &TTSOpsHeapTuple);

	simple_heap_insert(rel, row);
	(void) ExecStoreHeapTuple(row, row_slot, false);
	for (int i = 0; i < indexes->ri_NumIndices; i++)
	{
		Relation index = indexes->ri_IndexRelationDescs[i];
		IndexInfo *info = indexes->ri_IndexRelationInfo[i];
		bool is_checked = info->ii_Unique && !index->rd_index->indisprimary;
		Datum values[INDEX_MAX_KEYS];
		bool nulls[INDEX_MAX_KEYS];

		if (!info->ii_ReadyForInserts)
			continue;
		FormIndexDatum(info, row_slot, NULL, values, nulls);
		(void) index_insert(index, values, nulls, &row->t_self, rel,
							is_checked ? UNIQUE_CHECK_YES : UNIQUE_CHECK_NO, false, info);
	}
	ExecDropSingleTupleTableSlot(row_slot);
	CatalogCloseIndexes(indexes);
}

void
paxos_number_insert(Relation rel, int64 number, HeapTuple row)
{
	if (paxos_number_is_open(number))
		insert_open(rel, row);
	else
		CatalogTupleInsert(rel, row);
}

void
paxos_number_update(Relation rel, int64 number, ItemPointer old, HeapTuple row)
{
	if (!paxos_number_is_open(number))
	{
		CatalogTupleUpdate(rel, old, row);
		return;
	}
	CatalogTupleDelete(rel, old);
	insert_open(rel, row);
}

static void
number_tables(PaxosWriteSet *set, px_slot slot)
{
	for (int i = 0; i < set->n_tables; i++)
		set->tables[i].table_id = px_number_at(set->tables[i].table_id, slot);
}

void
paxos_number_set(PaxosWriteSet *set, px_slot slot)
{
	number_tables(set, slot);
	for (int i = 0; i < set->n_steps; i++)
	{
		PaxosDdlOp *op = &set->steps[i].ddl;

		number_tables(&set->steps[i].rows, slot);
		for (int j = 0; j < op->n_tables; j++)
		{
			op->table_ids[j] = px_number_at(op->table_ids[j], slot);
			if (op->altered != NULL)
				op->altered[j] = px_number_at(op->altered[j], slot);
		}
		for (int j = 0; j < op->n_objects; j++)
		{
			op->object_ids[j] = px_number_at(op->object_ids[j], slot);
			op->objects_altered[j] = px_number_at(op->objects_altered[j], slot);
		}
	}
}

/* relid: the column that says whose number it is, or 0. */
static void
number_rows(const char *catalog, AttrNumber id, AttrNumber altered, AttrNumber relid, px_slot slot)
{
	Relation rel = table_open(paxos_internal_relid(catalog), RowExclusiveLock);
	TupleDesc desc = RelationGetDescr(rel);
	Datum *values = palloc(sizeof(Datum) * desc->natts);
	bool *nulls = palloc(sizeof(bool) * desc->natts);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, SnapshotSelf, 0, NULL);
	List *open = NIL;
	HeapTuple tuple;
	ListCell *lc;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		heap_deform_tuple(tuple, desc, values, nulls);
		if (paxos_number_is_open(DatumGetInt64(values[id - 1])) ||
			paxos_number_is_open(DatumGetInt64(values[altered - 1])))
			open = lappend(open, heap_copytuple(tuple));
	}
	systable_endscan(scan);
	foreach (lc, open)
	{
		tuple = lfirst(lc);
		heap_deform_tuple(tuple, desc, values, nulls);
		values[id - 1] = Int64GetDatum(px_number_at(DatumGetInt64(values[id - 1]), slot));
		values[altered - 1] = Int64GetDatum(px_number_at(DatumGetInt64(values[altered - 1]), slot));
		CatalogTupleUpdate(rel, &tuple->t_self, heap_form_tuple(desc, values, nulls));
		if (relid != 0)
			CacheInvalidateRelcacheByRelid(DatumGetObjectId(values[relid - 1]));
	}
	if (open != NIL)
		CacheInvalidateRelcache(rel);
	table_close(rel, NoLock);
}

void
paxos_number_catalogs(px_slot slot)
{
	number_rows("tables", 1, 3, 2, slot);
	number_rows("object", 1, 4, 0, slot);
	CommandCounterIncrement();
}
