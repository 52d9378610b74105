/*
 * t_history.c
 *	  A key counts as unchanged only if all changes since the slot are known.
 */
#include "px_history.h"
#include "unit.h"

#define WORDS 16

static uint64_t ring[WORDS];
static px_history history = {ring, WORDS, 0};
static uint64_t oldest;

static void
add(px_slot slot, uint64_t key)
{
	px_history_add(&history, slot, (px_keys){&key, 1});
}

static px_history_answer
search(px_slot since, px_slot until, uint64_t key)
{
	uint64_t keys[] = {key, 900, 1, 800};

	return px_history_search(&history, since, until, keys, 4, &oldest);
}

static void
test_slots(void)
{
	is(search(10, 11, 5), PX_HISTORY_UNKNOWN, "an empty history knows nothing");
	px_history_gap(&history, 10);
	add(11, 5);
	add(13, UINT64_MAX);
	is(search(10, 13, 6), PX_HISTORY_UNCHANGED, "other keys do not count");
	is(search(10, 13, 5), PX_HISTORY_CHANGED, "the first slot of the range does");
	is(search(10, 13, UINT64_MAX), PX_HISTORY_CHANGED, "and the last");
	is(search(10, 12, UINT64_MAX), PX_HISTORY_UNCHANGED, "a later one does not");
	is(search(11, 13, 5), PX_HISTORY_UNCHANGED, "nor does the snapshot's own");
	is(oldest, 2, "where the search ends");

	add(14, 6);
	add(15, 7);
	add(14, 6);
	add(15, 8);
	is(search(14, 15, 8), PX_HISTORY_CHANGED, "a slot that is applied again counts");
	is(search(10, 15, 5), PX_HISTORY_CHANGED, "and hides no earlier one");
}

static void
test_limits(void)
{
	px_history_gap(&history, 20);
	is(search(19, 20, 9), PX_HISTORY_UNKNOWN, "nothing is known of a gap");
	add(21, 5);
	for (px_slot slot = 22; slot <= 29; slot++)
		add(slot, 100 + slot);
	is(search(20, 29, 5), PX_HISTORY_UNKNOWN, "nor of what has been overwritten");
	is(search(22, 29, 5), PX_HISTORY_UNCHANGED, "the rest is known");
	is(search(22, 29, 123), PX_HISTORY_CHANGED, "with its changes");
}

void
run_tests(void)
{
	test_slots();
	test_limits();
}
