/*
 * px_history.c
 *	  The keys that one node has seen change, in the order of their slots.
 *
 * The window (px_window.c) is replicated, and therefore short.  The history is long, and is each node's own.  No verdict
 * depends on it: it only tells a session that what it has read is still valid at a later slot.
 *
 * A record is some keys, followed by their slot, and is read backwards.  The low bits of a word say what it is.
 *
 * A slot whose transaction is rolled back is added again, so slots can decrease.  But no slot is added once it is
 * committed.  What later slots have committed therefore follows its last record, and a search can stop there.  Records
 * that were rolled back can only make a key look changed.
 */
#include <stdlib.h>

#include "px_history.h"

#define KIND_BITS 2
#define KIND_MASK UINT64_C(3)

typedef enum word_kind
{
	WORD_KEY,
	WORD_SLOT,
	WORD_GAP
} word_kind;

static void
append(px_history *h, word_kind kind, uint64_t value)
{
	h->ring[h->end++ & (h->size - 1)] = value << KIND_BITS | kind;
}

void
px_history_add(px_history *h, px_slot slot, px_keys keys)
{
	for (size_t i = 0; i < keys.n; i++)
		append(h, WORD_KEY, keys.at[i]);
	append(h, WORD_SLOT, slot);
}

void
px_history_gap(px_history *h, px_slot applied)
{
	append(h, WORD_GAP, applied);
}

/* By the bits that a word has room for. */
static int
compare_keys(const void *left, const void *right)
{
	uint64_t a = *(const uint64_t *) left << KIND_BITS;
	uint64_t b = *(const uint64_t *) right << KIND_BITS;

	return (a > b) - (a < b);
}

px_history_answer
px_history_search(const px_history *h, px_slot since, px_slot until, uint64_t *keys, size_t n,
				  uint64_t *oldest)
{
	bool counts = false;

	qsort(keys, n, sizeof(*keys), compare_keys);
	for (*oldest = h->end; *oldest > 0 && h->end - *oldest < h->size;)
	{
		uint64_t word = h->ring[--*oldest & (h->size - 1)];
		uint64_t value = word >> KIND_BITS;

		if ((word & KIND_MASK) == WORD_KEY)
		{
			if (counts && bsearch(&value, keys, n, sizeof(*keys), compare_keys) != NULL)
				return PX_HISTORY_CHANGED;
		}
		else if (value <= since)
			return PX_HISTORY_UNCHANGED;
		else if ((word & KIND_MASK) == WORD_GAP)
			break;
		else
			counts = value <= until;
	}
	return PX_HISTORY_UNKNOWN;
}
