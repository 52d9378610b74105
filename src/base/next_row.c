/*
 * next_row.c
 *	  Finds rows by their key without an index, if they are sought in the order in which they are stored.
 *
 * A large statement inserts rows at the end of its table, or changes them during a sequential scan.  Its write set keeps
 * that order, and the other nodes have mostly stored the rows in the same order.  So the next row that the origin sends,
 * or another node applies, is usually just behind the last one.
 *
 * A row is taken only if it is visible and its key has the same bytes.  In every other case the caller uses the index.
 *
 * State: the caller's.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/htup_details.h"
#include "storage/bufmgr.h"
#include "utils/datum.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/next_row.h"

/* Looking at more rows costs as much as using the index. */
#define MOST_STEPS 16

/* After so many misses in a row, the rows are taken to be in another order. */
#define MOST_MISSES 64

void
paxos_next_row_begin(PaxosNextRow *next, Relation rel)
{
	ItemPointerSetInvalid(&next->last);
	next->blocks = RelationGetNumberOfBlocks(rel);
	next->misses = 0;
}

void
paxos_next_row_after(PaxosNextRow *next, const TupleTableSlot *row)
{
	next->last = row->tts_tid;
}

static bool
has_key(HeapTuple tuple, TupleDesc desc, int n_key, const AttrNumber *key, const Datum *values)
{
	for (int i = 0; i < n_key; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, key[i] - 1);
		bool isnull;
		Datum value = heap_getattr(tuple, key[i], desc, &isnull);

		if (isnull || !datum_image_eq(value, values[i], att->attbyval, att->attlen))
			return false;
	}
	return true;
}

/* Advances tuple->t_self to the next visible row of the page, which the caller's pin keeps in its place. */
static bool
step_in_page(Buffer buffer, HeapTuple tuple)
{
	Page page = BufferGetPage(buffer);
	OffsetNumber offset = ItemPointerGetOffsetNumberNoCheck(&tuple->t_self);
	bool visible = false;

	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	while (!visible && ++offset <= PageGetMaxOffsetNumber(page))
	{
		ItemId item = PageGetItemId(page, offset);

		if (!ItemIdIsNormal(item))
			continue;
		ItemPointerSetOffsetNumber(&tuple->t_self, offset);
		tuple->t_data = (HeapTupleHeader) PageGetItem(page, item);
		tuple->t_len = ItemIdGetLength(item);
		visible = HeapTupleSatisfiesVisibility(tuple, SnapshotSelf, buffer);
	}
	LockBuffer(buffer, BUFFER_LOCK_UNLOCK);
	return visible;
}

bool
paxos_next_row_find(PaxosNextRow *next, Relation rel, int n_key, const AttrNumber *key,
					const Datum *values, TupleTableSlot *row)
{
	HeapTuple tuple = &((BufferHeapTupleTableSlot *) row)->base.tupdata;
	BlockNumber first;
	int steps = 0;
	bool found = false;

	Assert(TTS_IS_BUFFERTUPLE(row));
	if (next->blocks == 0 || !ItemPointerIsValid(&next->last) || next->misses == MOST_MISSES)
		return false;
	ExecClearTuple(row);
	tuple->t_tableOid = RelationGetRelid(rel);
	tuple->t_self = next->last;
	first = ItemPointerGetBlockNumber(&next->last);
	for (BlockNumber block = first;
		 !found && steps < MOST_STEPS && block <= first + 1 && block < next->blocks; block++)
	{
		Buffer buffer = ReadBuffer(rel, block);

		if (block != first)
		{
			/* As an index scan does, so that the new version of a row can stay in the page. */
			heap_page_prune_opt(rel, buffer);
			ItemPointerSet(&tuple->t_self, block, InvalidOffsetNumber);
		}
		while (!found && steps < MOST_STEPS && step_in_page(buffer, tuple))
		{
			steps++;
			found = has_key(tuple, RelationGetDescr(rel), n_key, key, values);
		}
		if (found)
			ExecStorePinnedBufferHeapTuple(tuple, row, buffer);
		else
			ReleaseBuffer(buffer);
	}
	if (!found)
	{
		next->misses++;
		return false;
	}
	next->last = row->tts_tid;
	next->misses = 0;
	return true;
}
