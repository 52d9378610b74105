/*
 * index_entry.c
 *	  Index entries that fit on every node.
 *
 * Whether a value fits into an index entry depends on how it is compressed, and that differs between nodes.  A value
 * keeps its compression when it is copied from another table, or when its column gets another method or storage.  The
 * log and snapshots carry it uncompressed.  So a row that one node has stored could be refused by all others.
 *
 * The values of an entry that might be too large are therefore given their smallest form, whatever the column's
 * settings are.  That form depends on the value alone, so a composite value is first put into the form that other
 * nodes have (tables/composite.c).  This covers the columns that an index stores as they are: all plain columns of a
 * B-tree, and those of INCLUDE.
 *
 * No state.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/heaptoast.h"
#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/toast_compression.h"
#include "access/toast_internals.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "apply/execution.h"
#include "apply/index_entry.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "locks/access_method.h"
#include "tables/composite.h"

/* Values of this total size fit into a B-tree uncompressed, with the entry's header and their alignment. */
#define FITTING_BYTES (BLCKSZ / 3 - 128)

static const char methods[] = {
	TOAST_PGLZ_COMPRESSION,
#ifdef USE_LZ4
	TOAST_LZ4_COMPRESSION,
#endif
};

/* Version 1.1 compresses as PostgreSQL does, and must reach the same result. */
static bool
all_nodes_recompress(void)
{
	if (paxos_applying)
		return paxos_execution.working == NULL || paxos_execution.version >= PAXOS_VERSION_1_2;
	return IsParallelWorker() || paxos_version_reached(PAXOS_VERSION_1_2);
}

static bool
holds_rows(const FormData_pg_attribute *att)
{
	return att->attlen == -1 && !att->attisdropped && paxos_type_holds_rows(att->atttypid);
}

/* The larger of its two forms. */
static Size
composite_bytes(Oid type, Datum value)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos index entry", ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	Size bytes = toast_raw_datum_size(paxos_value_as_read(type, value));

	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	return Max(bytes, toast_raw_datum_size(value));
}

static Size
raw_bytes(const FormData_pg_attribute *att, Datum value, bool isnull)
{
	if (isnull)
		return 0;
	if (holds_rows(att))
		return composite_bytes(att->atttypid, value);
	return att->attlen == -1 ? toast_raw_datum_size(value) : (Size) Max(att->attlen, 0);
}

/* Like PostgreSQL, we leave small values alone, and those of a type that cannot be compressed. */
static bool
is_compressible(const FormData_pg_attribute *att, Datum value)
{
	return att->attlen == -1 && toast_raw_datum_size(value) > TOAST_INDEX_TARGET &&
		   get_typstorage(att->atttypid) != TYPSTORAGE_PLAIN;
}

static Datum
smallest_form(const FormData_pg_attribute *att, Datum value)
{
	Datum raw;
	Datum smallest;

	if (holds_rows(att))
		value = paxos_value_as_read(att->atttypid, value);
	if (!is_compressible(att, value))
		return value;
	smallest = raw = PointerGetDatum(PG_DETOAST_DATUM(value));
	for (int i = 0; i < lengthof(methods); i++)
	{
		Datum compressed = toast_compress_datum(raw, methods[i]);

		if (DatumGetPointer(compressed) != NULL &&
			VARSIZE(DatumGetPointer(compressed)) < VARSIZE(DatumGetPointer(smallest)))
			smallest = compressed;
	}
	return smallest;
}

static bool
stores_column(const FormData_pg_index *index, Oid access_method, int i)
{
	return index->indkey.values[i] > 0 &&
		   (access_method == BTREE_AM_OID || i >= index->indnkeyatts);
}

/* ---- rows that are stored ---- */

static Oid
access_method_of(Oid index)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(index));
	Oid access_method;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", index);
	access_method = ((Form_pg_class) GETSTRUCT(tuple))->relam;
	ReleaseSysCache(tuple);
	return access_method;
}

/* The columns that the index stores, counted from 0, if the row's entry might be too large. */
static Bitmapset *
columns_of_large_entry(Oid index, const TupleTableSlot *row)
{
	HeapTuple tuple = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(index));
	Oid access_method = access_method_of(index);
	Bitmapset *columns = NULL;
	Form_pg_index form;
	Size bytes = 0;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for index %u", index);
	form = (Form_pg_index) GETSTRUCT(tuple);
	for (int i = 0; i < form->indnatts; i++)
	{
		int column = form->indkey.values[i] - 1;

		if (!stores_column(form, access_method, i))
			continue;
		bytes += raw_bytes(TupleDescAttr(row->tts_tupleDescriptor, column), row->tts_values[column],
						   row->tts_isnull[column]);
		columns = bms_add_member(columns, column);
	}
	ReleaseSysCache(tuple);
	return bytes > FITTING_BYTES ? columns : NULL;
}

/* Composite values are expensive to measure, so that is left until they are known to be in an index. */
static bool
may_be_large(TupleTableSlot *row)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	Size bytes = 0;

	slot_getallattrs(row);
	for (int i = 0; i < desc->natts; i++)
	{
		if (!row->tts_isnull[i] && holds_rows(TupleDescAttr(desc, i)))
			return true;
		bytes += raw_bytes(TupleDescAttr(desc, i), row->tts_values[i], row->tts_isnull[i]);
	}
	return bytes > FITTING_BYTES;
}

static HeapTuple
recompressed(const TupleTableSlot *row, const Bitmapset *columns)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	Datum *values = palloc_array(Datum, desc->natts);

	for (int i = 0; i < desc->natts; i++)
		values[i] = bms_is_member(i, columns) && !row->tts_isnull[i]
						? smallest_form(TupleDescAttr(desc, i), row->tts_values[i])
						: row->tts_values[i];
	return heap_form_tuple(desc, values, row->tts_isnull);
}

static Bitmapset *
columns_to_recompress(Relation rel, const TupleTableSlot *row)
{
	Bitmapset *columns = NULL;
	List *indexes = RelationGetIndexList(rel);
	ListCell *lc;

	foreach (lc, indexes)
		columns = bms_join(columns, columns_of_large_entry(lfirst_oid(lc), row));
	list_free(indexes);
	return columns != NULL && all_nodes_recompress() ? columns : NULL;
}

bool
paxos_index_entry_may_compress(Relation rel, TupleTableSlot *row, int column)
{
	const FormData_pg_attribute *att = TupleDescAttr(RelationGetDescr(rel), column);

	return (is_compressible(att, row->tts_values[column]) || holds_rows(att)) &&
		   may_be_large(row) && bms_is_member(column, columns_to_recompress(rel, row));
}

/* The executor takes the values of the index entries from the slot, after the row has been stored. */
static void
prepare_row(Relation rel, TupleTableSlot *row)
{
	Bitmapset *columns;
	MemoryContext scratch;
	MemoryContext caller;

	if (!may_be_large(row))
		return;
	scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos index entry", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(scratch);
	columns = columns_to_recompress(rel, row);
	if (columns != NULL)
	{
		ItemPointerData place = row->tts_tid;

		ExecForceStoreHeapTuple(recompressed(row, columns), row, false);
		ExecMaterializeSlot(row);
		row->tts_tid = place;
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

/* ---- index builds ---- */

static void
build_entry(Relation index, ItemPointer tid, Datum *values, bool *isnull, bool alive, void *arg)
{
	const PaxosIndexBuild *build = arg;
	const FormData_pg_attribute *stored[INDEX_MAX_KEYS];
	int n = index->rd_index->indnatts;
	Datum smallest[INDEX_MAX_KEYS];
	MemoryContext scratch;
	MemoryContext caller;
	Size bytes = 0;

	for (int i = 0; i < n; i++)
	{
		stored[i] = NULL;
		if (isnull[i] || !stores_column(index->rd_index, index->rd_rel->relam, i))
			continue;
		stored[i] =
			TupleDescAttr(RelationGetDescr(build->table), index->rd_index->indkey.values[i] - 1);
		bytes += raw_bytes(stored[i], values[i], false);
	}
	if (bytes <= FITTING_BYTES || !all_nodes_recompress())
	{
		build->callback(index, tid, values, isnull, alive, build->state);
		return;
	}
	scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos index entry", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(scratch);
	for (int i = 0; i < n; i++)
		smallest[i] = stored[i] != NULL ? smallest_form(stored[i], values[i]) : values[i];
	MemoryContextSwitchTo(caller);
	build->callback(index, tid, smallest, isnull, alive, build->state);
	MemoryContextDelete(scratch);
}

void
paxos_index_entry_install_hooks(void)
{
	paxos_row_store_hook = prepare_row;
	paxos_index_build_hook = build_entry;
}
