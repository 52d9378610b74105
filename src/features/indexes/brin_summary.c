/*
 * brin_summary.c
 *	  Rows that fit into a BRIN index, whatever its summaries are.
 *
 * The summary of a range of pages must fit into one page.  Whether a row makes it too large depends on the other rows of the
 * range, and on whether VACUUM has summarized the range yet.  Both differ between nodes.  So there are two rules:
 *
 *	- A row is rejected if a range that holds nothing else could not be summarized.  That depends on the row alone.
 *	- Rows that pass can still be too much together, as when each has a long value in another column.  The learner then
 *	  removes the summary.  A range without one takes any row, and every scan reads it.
 *
 * The operator classes compute the summaries, so this holds for all of them.  indexes/entry.c says when each rule applies.
 *
 * No state.
 */
#include "postgres.h"

#include "access/brin_internal.h"
#include "access/brin_page.h"
#include "access/brin_revmap.h"
#include "access/brin_tuple.h"
#include "access/detoast.h"
#include "access/genam.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "indexes/brin_summary.h"

/* BrinMaxItemSize, which PostgreSQL does not export. */
#define MAX_SUMMARY_BYTES                                                         \
	MAXALIGN_DOWN(BLCKSZ - (MAXALIGN(SizeOfPageHeaderData + sizeof(ItemIdData)) + \
							MAXALIGN(sizeof(BrinSpecialSpace))))

/* Values of this total size always fit by themselves.  Measuring would mean compressing a Bloom filter for each row. */
#define SHORT_ENTRY_BYTES (BLCKSZ / 8)

bool
paxos_brin_can_overflow(Relation index)
{
	BrinDesc *desc;
	bool varies = false;

	if (index->rd_rel->relam != BRIN_AM_OID)
		return false;
	desc = brin_build_desc(index);
	for (int i = 0; i < desc->bd_tupdesc->natts; i++)
	{
		for (int j = 0; j < desc->bd_info[i]->oi_nstored; j++)
			varies |= desc->bd_info[i]->oi_typcache[j]->typlen < 0;
	}
	brin_free_desc(desc);
	return varies;
}

/* As PostgreSQL's add_values_to_range().  Returns whether the summary has changed. */
static bool
add_entry(BrinDesc *desc, BrinMemTuple *summary, const Datum *values, const bool *isnull)
{
	Relation index = desc->bd_index;
	bool changed = false;

	for (int i = 0; i < desc->bd_tupdesc->natts; i++)
	{
		BrinValues *column = &summary->bt_columns[i];

		if (isnull[i] && desc->bd_info[i]->oi_regular_nulls)
		{
			changed |= !column->bv_hasnulls;
			column->bv_hasnulls = true;
			continue;
		}
		changed |= DatumGetBool(
			FunctionCall4Coll(index_getprocinfo(index, (AttrNumber) (i + 1), BRIN_PROCNUM_ADDVALUE),
							  index->rd_indcollation[i], PointerGetDatum(desc),
							  PointerGetDatum(column), values[i], BoolGetDatum(isnull[i])));
	}
	return changed;
}

static Size
size_of_summary(BrinDesc *desc, BrinMemTuple *summary)
{
	Size size;

	(void) brin_form_tuple(desc, 0, summary, &size);
	return size;
}

static bool
is_short(Relation index, const Datum *values, const bool *isnull)
{
	Size bytes = 0;

	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		int length = TupleDescAttr(RelationGetDescr(index), i)->attlen;

		if (!isnull[i])
			bytes += length == -1 ? toast_raw_datum_size(values[i]) : (Size) Max(length, 0);
	}
	return bytes <= SHORT_ENTRY_BYTES;
}

void
paxos_brin_check_entry(Relation index, const Datum *values, const bool *isnull)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos BRIN summary", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	BrinDesc *desc = brin_build_desc(index);
	BrinMemTuple *summary = brin_new_memtuple(desc);
	Size size;

	/* This can fail for a short entry, too: the options can ask for too large a Bloom filter. */
	(void) add_entry(desc, summary, values, isnull);
	size = is_short(index, values, isnull) ? 0 : size_of_summary(desc, summary);
	brin_free_desc(desc);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	if (size > MAX_SUMMARY_BYTES)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("index row size %zu exceeds maximum %zu for index \"%s\"", size,
						(Size) MAX_SUMMARY_BYTES, RelationGetRelationName(index)),
				 errdetail("On any node, the row can be the only one in its range of pages."),
				 errhint("Index a prefix of the value, or use a Bloom operator class.")));
}

/* Returns a copy, or NULL if the range has no summary. */
static BrinTuple *
read_summary(Relation index, BlockNumber block, BlockNumber *first_block)
{
	BlockNumber pages_per_range;
	BrinRevmap *map = PaxosBrinOpenMap(index, &pages_per_range);
	Buffer buffer = InvalidBuffer;
	OffsetNumber offset;
	Size size;
	BrinTuple *tuple;

	*first_block = block - block % pages_per_range;
	tuple = PaxosBrinGetTuple(map, *first_block, &buffer, &offset, &size, BUFFER_LOCK_SHARE);
	if (tuple != NULL)
	{
		tuple = brin_copy_tuple(tuple, size, NULL, NULL);
		LockBuffer(buffer, BUFFER_LOCK_UNLOCK);
	}
	if (BufferIsValid(buffer))
		ReleaseBuffer(buffer);
	brinRevmapTerminate(map);
	return tuple;
}

static bool
would_overflow(Relation index, BrinTuple *stored, const Datum *values, const bool *isnull)
{
	BrinDesc *desc = brin_build_desc(index);
	BrinMemTuple *summary = brin_deform_tuple(desc, stored, NULL);
	bool overflows = add_entry(desc, summary, values, isnull) &&
					 size_of_summary(desc, summary) > MAX_SUMMARY_BYTES;

	brin_free_desc(desc);
	return overflows;
}

/*
 * If a session enlarges the summary before the entry is inserted, the slot fails and is tried again.  A VACUUM that is
 * summarizing the range fails when that is removed, as it would at the row.
 */
void
paxos_brin_make_room(Relation index, const Datum *values, const bool *isnull, ItemPointer tid)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos BRIN summary", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	BlockNumber first_block;
	BrinTuple *stored = read_summary(index, ItemPointerGetBlockNumber(tid), &first_block);

	if (stored != NULL && would_overflow(index, stored, values, isnull))
	{
		while (!brinRevmapDesummarizeRange(index, first_block))
			CHECK_FOR_INTERRUPTS();
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}
