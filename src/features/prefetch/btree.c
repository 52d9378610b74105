/*
 * btree.c
 *	  Where a key is in a B-tree, without reading its leaf.
 *
 * PostgreSQL's search returns only when it has read the leaf, so this one has its own descent.  It ignores concurrent
 * splits and deletions of pages, because a wrong answer costs no more than a read.  Inner pages are few, and are
 * expected to be in memory.
 *
 * No state.
 */
#include "postgres.h"

#include "storage/bufmgr.h"
#include "utils/rel.h"

#include "prefetch/btree.h"

BTScanInsert
paxos_btree_key(Relation index, const NullableDatum *row, bool is_new)
{
	Datum values[INDEX_MAX_KEYS] = {0};
	bool nulls[INDEX_MAX_KEYS];
	IndexTuple entry;
	BTScanInsert key;

	memset(nulls, true, sizeof(nulls));
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		const NullableDatum *column = &row[index->rd_index->indkey.values[i] - 1];

		values[i] = column->value;
		nulls[i] = column->isnull;
	}
	entry = index_form_tuple(RelationGetDescr(index), values, nulls);
	ItemPointerSet(&entry->t_tid, MaxBlockNumber, MaxOffsetNumber);
	key = _bt_mkscankey(index, entry);
	if (!is_new)
		key->scantid = NULL;
	return key;
}

static Buffer
lock_page(Relation index, BlockNumber block)
{
	Buffer buffer = ReadBuffer(index, block);

	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	_bt_checkpage(index, buffer);
	return buffer;
}

static bool
is_at_level(Page page, uint32 level)
{
	BTPageOpaque opaque = BTPageGetOpaque(page);

	return !P_IGNORE(opaque) && opaque->btpo_level == level;
}

/* The first entry that is not below the key.  The first entry of an inner page is below every key. */
static OffsetNumber
lower_bound(Relation index, BTScanInsert key, Page page)
{
	OffsetNumber low = P_FIRSTDATAKEY(BTPageGetOpaque(page));
	OffsetNumber end = OffsetNumberNext(PageGetMaxOffsetNumber(page));

	while (low < end)
	{
		OffsetNumber middle = (low + end) / 2;

		if (_bt_compare(index, key, page, middle) > 0)
			low = OffsetNumberNext(middle);
		else
			end = middle;
	}
	return low;
}

static IndexTuple
entry_at(Page page, OffsetNumber offset)
{
	return (IndexTuple) PageGetItem(page, PageGetItemId(page, offset));
}

BlockNumber
paxos_btree_leaf(Relation index, BTScanInsert key)
{
	Buffer buffer = lock_page(index, BTREE_METAPAGE);
	BlockNumber block = BTPageGetMeta(BufferGetPage(buffer))->btm_fastroot;
	uint32 level = BTPageGetMeta(BufferGetPage(buffer))->btm_fastlevel;

	UnlockReleaseBuffer(buffer);
	for (; level > 0 && block != P_NONE; level--)
	{
		Page page;

		buffer = lock_page(index, block);
		page = BufferGetPage(buffer);
		block = P_NONE;
		if (is_at_level(page, level))
			block = BTreeTupleGetDownLink(
				entry_at(page, OffsetNumberPrev(lower_bound(index, key, page))));
		UnlockReleaseBuffer(buffer);
	}
	return block == P_NONE ? InvalidBlockNumber : block;
}

static int
places_in_leaf(Relation index, BTScanInsert key, Page page, ItemPointerData *places, int most)
{
	int n = 0;

	for (OffsetNumber offset = lower_bound(index, key, page);
		 n < most && offset <= PageGetMaxOffsetNumber(page) &&
		 _bt_compare(index, key, page, offset) == 0;
		 offset++)
	{
		IndexTuple entry = entry_at(page, offset);

		if (ItemIdIsDead(PageGetItemId(page, offset)))
			continue;
		if (!BTreeTupleIsPosting(entry))
			places[n++] = entry->t_tid;
		for (int i = 0; BTreeTupleIsPosting(entry) && i < BTreeTupleGetNPosting(entry) && n < most;
			 i++)
			places[n++] = *BTreeTupleGetPostingN(entry, i);
	}
	return n;
}

int
paxos_btree_places(Relation index, BTScanInsert key, BlockNumber leaf, ItemPointerData *places,
				   int most)
{
	Buffer buffer = lock_page(index, leaf);
	Page page = BufferGetPage(buffer);
	int n = is_at_level(page, 0) ? places_in_leaf(index, key, page, places, most) : 0;

	UnlockReleaseBuffer(buffer);
	return n;
}
