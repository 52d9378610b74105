/*
 * row_hint.c
 *	  Where the learner has put a row, so that its next change needs no index.
 *
 * Redo is told the page of a row.  A learner is told the key, and the way down the index and along the row's old versions
 * is a quarter of what an update costs it.  But rows that are changed are mostly changed again, and by the learner.
 *
 * A hint is never trusted, so nobody has to keep it right: not a rollback, a session's own commit, VACUUM or a new file of the table.
 * What stands at the place is taken only if it is visible and has the key.  Of such rows there is one at most, unless
 * the key is deferrable.
 *
 * State: the hints, each in the one place that its key gives.  Nothing depends on them.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/tableam.h"
#include "storage/bufmgr.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "apply/row_hint.h"
#include "tables/row_key.h"

/* A megabyte. */
#define HINTS (128 * 1024)

typedef struct Hint
{
	uint16 check; /* more bits of the key, so that hardly any page is read for another row's hint */
	ItemPointerData tid;
} Hint;

static Hint hints[HINTS];

static Hint *
hint_of(uint64 key)
{
	return &hints[key % HINTS];
}

static uint16
check_of(uint64 key)
{
	return (uint16) (key >> 48);
}

/* Our lock keeps the table from shrinking, but it may have since the hint was left. */
static bool
has_block(PaxosApplyTable *t, BlockNumber block)
{
	if (block >= t->known_blocks)
		t->known_blocks = RelationGetNumberOfBlocks(t->rel);
	return block < t->known_blocks;
}

static bool
fetch(PaxosApplyTable *t, ItemPointer tid)
{
	Buffer buffer = ReadBuffer(t->rel, ItemPointerGetBlockNumber(tid));

	/* As an index scan does.  Nobody else may come by, and the row's next version would leave the page. */
	heap_page_prune_opt(t->rel, buffer);
	ReleaseBuffer(buffer);
	return table_tuple_fetch_row_version(t->rel, tid, SnapshotSelf, t->found);
}

static bool
found_has_key(PaxosApplyTable *t, ScanKeyData *keys)
{
	for (int i = 0; i < t->info->n_key; i++)
	{
		bool isnull;
		Datum value = slot_getattr(t->found, t->info->key[i], &isnull);

		if (isnull || !DatumGetBool(FunctionCall2Coll(&keys[i].sk_func, keys[i].sk_collation, value,
													  keys[i].sk_argument)))
			return false;
	}
	return true;
}

bool
paxos_row_hint_follow(PaxosApplyTable *t, ScanKeyData *keys)
{
	Datum values[INDEX_MAX_KEYS];
	Hint *hint;

	t->sought = 0;

	/* A key that is not plain may be deferrable, or be the same number for all rows. */
	if (!t->info->plain_keys)
		return false;
	for (int i = 0; i < t->info->n_key; i++)
		values[i] = keys[i].sk_argument;
	t->sought = paxos_key_of_values(t->info->keys, values);
	hint = hint_of(t->sought);
	if (hint->check != check_of(t->sought) || !ItemPointerIsValid(&hint->tid))
		return false;

	/* The pin of the row before would keep its page from being pruned. */
	ExecClearTuple(t->found);
	if (has_block(t, ItemPointerGetBlockNumber(&hint->tid)) && fetch(t, &hint->tid) &&
		found_has_key(t, keys))
		return true;
	ItemPointerSetInvalid(&hint->tid);
	return false;
}

void
paxos_row_hint_leave(const PaxosApplyTable *t)
{
	if (t->sought != 0)
		*hint_of(t->sought) = (Hint){check_of(t->sought), t->fresh->tts_tid};
}
