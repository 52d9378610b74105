/*
 * t_lock_keep.c
 *	  When nodes keep a table for keyed operations, and what that costs transactions, counted in messages.
 *	  test/sim/locks.c tests kept locks under faults.
 */
#include <stdlib.h>

#include "px_lock_keep.h"
#include "px_lock_manager.h"
#include "px_table.h"
#include "unit.h"

#define NODES 3
#define MANAGER 1
#define CAPACITY 1024
#define MOST_IN_FLIGHT 256
#define HEARTBEAT_US 100000
#define CALL 1 /* owners */
#define TRANSACTION 2
#define HOT_ROW 1

static px_locks *nodes[NODES + 1];
static px_usec now;
static bool keeps_keyed;
static int n_messages;
static int n_recalls;

/* Delivers what the node has sent, and all that follows from it. */
static void
settle(px_node n)
{
	px_lock_action queue[MOST_IN_FLIGHT];
	px_node from[MOST_IN_FLIGHT];
	int last = 0;

	for (int next = 0;; next++)
	{
		while (px_locks_next(nodes[n], &queue[last]))
		{
			from[last] = n;
			last += queue[last].kind != PX_LOCK_WAKE;
			PX_ASSERT(last < MOST_IN_FLIGHT);
		}
		if (next == last)
			return;
		n = queue[next].to;
		n_messages++;
		n_recalls += queue[next].message.kind == PX_LOCK_MSG_RECALL;
		px_locks_receive(nodes[n], from[next], &queue[next].message);
	}
}

/* The manager stays where it is, because it leads and makes most of the requests. */
static void
pass(px_usec us)
{
	px_config config = {.n_members = NODES, .members = {{1, true}, {2, true}, {3, true}}};
	px_lock_view view = {.leader = MANAGER,
						 .ballot = 1,
						 .timeout_us = 10 * (px_usec) HEARTBEAT_US,
						 .heartbeat_us = HEARTBEAT_US,
						 .keeps_keyed = keeps_keyed,
						 .config = &config,
						 .n_connected = NODES,
						 .connected = {1, 2, 3}};

	for (px_usec end = now + us; now < end;)
	{
		now += HEARTBEAT_US;
		for (px_node n = 1; n <= NODES; n++)
			px_locks_observe(nodes[n], 1, 0, now);
		for (int i = 0; i < 100; i++)
		{
			(void) px_locks_request(nodes[MANAGER], &(px_lock){.table = 1});
			px_locks_release(nodes[MANAGER], 0, 0, 0);
			settle(MANAGER);
		}
		for (px_node n = NODES; n >= 1; n--)
		{
			px_locks_activate(nodes[n]);
			(void) px_locks_tick(nodes[n], &view);
			settle(n);
		}
	}
}

static void
start(bool all_are_new)
{
	keeps_keyed = all_are_new;
	for (px_node n = 1; n <= NODES; n++)
	{
		void *memory = nodes[n] != NULL ? nodes[n] : malloc(px_locks_bytes(CAPACITY));

		PX_ASSERT(memory != NULL);
		nodes[n] = px_locks_init(memory, CAPACITY, n, n, UINT64_C(0x9E3779B97F4A7C15));
	}
	pass(10 * (px_usec) HEARTBEAT_US);
	n_recalls = 0;
}

static px_lock_state
state_of(px_node n, uint32_t owner, px_slot *slot)
{
	return px_locks_state(nodes[n], owner, 0, slot);
}

/* Requests a row with its intent lock; row 0 is none. */
static px_lock_state
lock(px_node n, uint32_t owner, uint64_t row, uint8_t modes)
{
	px_lock request = {.key = px_key_any(0),
					   .owner = owner,
					   .modes = modes,
					   .scope = PX_LOCK_INTENT,
					   .flags = PX_LOCK_RESERVED | (owner == CALL ? PX_LOCK_KEYED : 0)};
	px_slot slot;

	(void) px_locks_request(nodes[n], &request);
	request.key = row;
	request.scope = PX_LOCK_ROW;
	if (row != 0)
		(void) px_locks_request(nodes[n], &request);
	settle(n);
	return state_of(n, owner, &slot);
}

static void
release(px_node n, uint32_t owner, px_slot committed)
{
	px_locks_release(nodes[n], owner, 0, committed);
	settle(n);
}

/* Updates a row, or new ones if that is 0.  Returns the number of messages. */
static int
updates(px_node n, uint32_t owner, uint64_t row, int times)
{
	static uint64_t last_row = 100;

	n_messages = 0;
	for (int i = 0; i < times; i++)
	{
		PX_ASSERT(lock(n, owner, row != 0 ? row : ++last_row, PX_LOCK_NO_KEY_UPDATE) ==
				  PX_LOCK_GRANTED);
		release(n, owner, 0);
	}
	return n_messages;
}

static bool
calls_are_private(px_node n)
{
	(void) updates(n, CALL, 0, PX_KEEP_TABLE_AFTER);
	return updates(n, CALL, 0, 1) == 0;
}

static void
test_recall(px_node n)
{
	px_slot slot;

	start(true);
	ok(calls_are_private(2) && calls_are_private(3), "two nodes keep the table at once");
	(void) lock(2, CALL, HOT_ROW, PX_LOCK_NO_KEY_UPDATE);
	(void) lock(n, TRANSACTION, HOT_ROW, PX_LOCK_KEY_SHARE);
	is(n_recalls, 0, "the check of a foreign key recalls nothing");
	is(lock(n, TRANSACTION, HOT_ROW, PX_LOCK_UPDATE), PX_LOCK_WAITING,
	   "a transaction on node %d waits for a call with a private lock", n);
	release(2, CALL, 7);
	ok(state_of(n, TRANSACTION, &slot) == PX_LOCK_GRANTED && slot == 7, "and for its slot");
	is(lock(2, CALL, HOT_ROW, PX_LOCK_NO_KEY_UPDATE), PX_LOCK_WAITING, "the next call waits");
}

static void
test_mixed(void)
{
	start(true);
	for (int i = 0; i < 10; i++)
	{
		(void) calls_are_private(2);
		(void) updates(3, TRANSACTION, 0, 1);
		pass(PX_KEEP_PAUSE_US / 2);
	}
	is(n_recalls, 1, "of transactions that keep coming, only the first recalls the table");
	pass(PX_KEEP_PAUSE_US / 2);
	ok(calls_are_private(2), "it is kept again after the pause");
}

static void
test_kept_row(void)
{
	start(true);
	(void) updates(3, TRANSACTION, HOT_ROW, PX_KEEP_ROW_AFTER);
	ok(!calls_are_private(2), "a table is not kept beside a kept intent lock");
	(void) updates(3, TRANSACTION, HOT_ROW, 1);
	is(updates(3, TRANSACTION, HOT_ROW, 1), 0, "a row that is in use stays kept");
	for (int i = 0; i < 2; i++)
	{
		pass(PX_KEEP_PAUSE_US);
		ok(!calls_are_private(2), "nor is it kept beside that row");
	}
	pass(PX_KEEP_PAUSE_US);
	ok(calls_are_private(2), "a row that is idle has been recalled");
	(void) lock(2, CALL, HOT_ROW, PX_LOCK_NO_KEY_UPDATE);
	(void) lock(3, TRANSACTION, 0, PX_LOCK_NO_KEY_UPDATE);
	is(lock(3, TRANSACTION, HOT_ROW, PX_LOCK_NO_KEY_UPDATE), PX_LOCK_WAITING,
	   "so its former keeper waits for a call");
}

void
run_tests(void)
{
	for (px_node n = 1; n <= NODES; n++)
		test_recall(n);
	test_mixed();
	test_kept_row();
	start(false);
	ok(!calls_are_private(2) && px_locks_table(nodes[2])->n_kept == 0,
	   "beside an older member, no table is kept for keyed operations");
	for (px_node n = 1; n <= NODES; n++)
		free(nodes[n]);
}
