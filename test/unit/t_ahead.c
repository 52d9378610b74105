/*
 * t_ahead.c
 *	  When a learner may carry a slot out before it is chosen, and when it may commit that (protocol.md § 6, "Ahead").
 */
#include "px_ahead.h"
#include "px_value.h"
#include "unit.h"

#define SLOT 5
#define BALLOT 65537
#define DEADLINE_US 1000
#define ROOM 128

/* It has accepted the slot, and knows all before it chosen. */
static const px_acceptor streaming = {.promised = BALLOT,
									  .open = true,
									  .positioned = true,
									  .first = 1,
									  .next = SLOT + 1,
									  .chosen = SLOT - 1};

static px_entry
entry_with(uint8_t *room, const char *command, bool alone)
{
	uint8_t buffer[ROOM];
	px_batch_writer batch;
	px_value_writer value;

	px_batch_begin(&batch, buffer, sizeof(buffer), 1, 1, 1);
	if (!px_batch_add(&batch, 1, 1, command, (uint32_t) strlen(command)))
		die("no room for a command");
	if (alone)
		px_batch_alone(&batch);
	px_value_begin(&value, room, ROOM, PX_VALUE_BATCHES, 0);
	if (!px_value_add_batch(&value, px_batch_end(&batch)))
		die("no room for a batch");
	return (px_entry){.slot = SLOT, .ballot = BALLOT, .value = px_value_end(&value)};
}

static void
test_begin(void)
{
	uint8_t room[ROOM];
	px_entry entry = entry_with(room, "a", false);
	px_acceptor a = streaming;
	px_value_writer noop;

	ok(px_ahead_may_begin(&a, &entry), "it begins with commands that are being decided");
	a.open = false;
	ok(!px_ahead_may_begin(&a, &entry), "not if their leader is gone");
	room[entry.value.len - 1]++;
	ok(!px_ahead_may_begin(&streaming, &entry), "not with a damaged value");
	entry = entry_with(room, "a", true);
	ok(!px_ahead_may_begin(&streaming, &entry), "not with a write set");
	px_value_begin(&noop, room, ROOM, PX_VALUE_NOOP, 0);
	entry.value = px_value_end(&noop);
	ok(!px_ahead_may_begin(&streaming, &entry), "nor with what holds no commands");
}

static void
test_wait(void)
{
	uint8_t room[ROOM];
	px_entry entry = entry_with(room, "a", false);
	px_acceptor a = streaming;

	is(px_ahead_next(&a, &entry, DEADLINE_US, DEADLINE_US - 1), PX_AHEAD_WAIT,
	   "it waits for the slot");
	is(px_ahead_next(&a, &entry, DEADLINE_US, DEADLINE_US), PX_AHEAD_ROLL_BACK,
	   "until its deadline");
	a.first = SLOT + 1;
	is(px_ahead_next(&a, &entry, DEADLINE_US, 0), PX_AHEAD_ROLL_BACK, "not if it has to fetch");
	a = streaming;
	a.promised++;
	is(px_ahead_next(&a, &entry, DEADLINE_US, 0), PX_AHEAD_ROLL_BACK, "nor for another leader");
	a.chosen = SLOT;
	is(px_ahead_next(&a, &entry, DEADLINE_US, DEADLINE_US), PX_AHEAD_COMPARE,
	   "what is chosen is compared, late or not, and whoever had it chosen");
}

static void
test_commit(void)
{
	uint8_t room[2][ROOM];
	px_entry entry = entry_with(room[0], "a", false);

	ok(px_ahead_commits(&entry, entry_with(room[1], "a", false).value), "the same bytes commit");
	ok(!px_ahead_commits(&entry, entry_with(room[1], "b", false).value),
	   "others of that length do not");
	ok(!px_ahead_commits(&entry, (px_bytes){.data = room[0], .len = 0}),
	   "nor an entry that was lost");
}

void
run_tests(void)
{
	test_begin();
	test_wait();
	test_commit();
}
