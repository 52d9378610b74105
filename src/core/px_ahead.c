/*
 * px_ahead.c
 *	  When a learner may carry a slot out before it is chosen, and when it may commit that (protocol.md § 6, "Ahead").
 *
 * Invariant: the transaction commits only when the slot is known chosen, and the log has the very bytes there that
 * were carried out.
 *
 * Not its business: which commands leave no trace when they are rolled back, and whether it is worth while
 * (learner/ahead.c).
 */
#include <string.h>

#include "px_ahead.h"
#include "px_value.h"

/* Its leader is still there.  Otherwise a candidate may need the learner to fetch. */
static bool
is_under_way(const px_acceptor *a, const px_entry *entry)
{
	return a->open && a->promised == entry->ballot;
}

bool
px_ahead_may_begin(const px_acceptor *a, const px_entry *entry)
{
	px_value_view view;
	px_batch_view batch;
	uint32_t at = 0;

	if (!is_under_way(a, entry) || !px_value_open(entry->value, &view) ||
		view.kind != PX_VALUE_BATCHES)
		return false;

	/* A write set may be committed by its session, in its turn, and that cannot be taken back. */
	while (px_value_next_batch(&view, &at, &batch))
	{
		if (batch.alone)
			return false;
	}
	return true;
}

px_ahead_step
px_ahead_next(const px_acceptor *a, const px_entry *entry, px_usec deadline, px_usec now)
{
	px_slot from;
	px_slot to;

	if (a->chosen >= entry->slot)
		return PX_AHEAD_COMPARE;

	/* Behind a gap nothing becomes known chosen until the learner has fetched. */
	if (!is_under_way(a, entry) || px_acceptor_gap(a, &from, &to) || now >= deadline)
		return PX_AHEAD_ROLL_BACK;
	return PX_AHEAD_WAIT;
}

/* The ballot does not matter: a later one may have proposed the same value again. */
bool
px_ahead_commits(const px_entry *entry, px_bytes chosen)
{
	return chosen.len == entry->value.len &&
		   memcmp(chosen.data, entry->value.data, chosen.len) == 0;
}
