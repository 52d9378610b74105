/*
 * t_rotation.c
 *	  Nodes that want the same rows have them one after the other (protocol.md § 6.1, "Rotation").
 */
#include "px_rotation.h"
#include "unit.h"

#define START_US UINT64_C(1000000)
#define CHANGE_US UINT64_C(5000)

static const uint64_t rows[] = {11, 12};
static const px_keys row = {&rows[0], 1};
static const px_keys other_row = {&rows[1], 1};
static px_rotation r;
static px_usec now;

static void
begin(void)
{
	memset(&r, 0, sizeof(r));
	now = START_US;
}

static bool
rests(px_node node, px_keys keys)
{
	return px_rotation_waits_until(&r, node, keys, now) != 0 ||
		   px_rotation_yields(&r, node, keys, now);
}

/* It changes the row again and again, as long as it may; how long that was. */
static px_usec
hold(px_node node)
{
	px_usec began = now;

	for (; !rests(node, row) && now < began + 10 * PX_TENURE_US; now += CHANGE_US)
		px_rotation_won(&r, node, row, now);
	return now - began;
}

/* It is served, and loses again. */
static void
busy_claim(px_node node)
{
	px_rotation_lost(&r, node, row, now);
	px_rotation_won(&r, node, row, now);
	px_rotation_lost(&r, node, row, now);
}

static void
test_turns(void)
{
	bool in_order = true;

	begin();
	busy_claim(2);
	busy_claim(3);
	ok(rests(2, row) && !rests(2, other_row), "who has lost leaves that row alone");
	is(hold(1), PX_TENURE_US, "the holder keeps it for a while");
	ok(!rests(2, row) && rests(1, row) && rests(3, row),
	   "then it is the turn of the first claim alone");
	ok(!rests(1, other_row), "at that row");
	for (int turn = 0; turn < 30; turn++)
		in_order = in_order && hold((px_node) ((turn + 1) % 3 + 1)) == PX_TENURE_US;
	ok(in_order, "busy nodes have it in turns, each as long, and none has to lose again");
	ok(r.n <= 4, "claims do not pile up");
}

static void
test_holder_leaves(void)
{
	begin();
	busy_claim(2);
	px_rotation_won(&r, 1, row, now + CHANGE_US);
	is(px_rotation_waits_until(&r, 2, row, now), now + CHANGE_US + PX_UNUSED_US,
	   "a row that nobody uses is not waited for long");
	now += CHANGE_US + PX_UNUSED_US;
	px_rotation_won(&r, 2, row, now);
	is(hold(2), PX_TENURE_US, "the holder that has left gets a turn");
	now += PX_RESERVATION_US;
	is(hold(2), 10 * PX_TENURE_US, "and no second one");
}

static void
test_now_and_then(void)
{
	begin();
	for (int i = 0; i < 3; i++, now += PX_TENURE_US)
	{
		px_rotation_lost(&r, 2, row, now);
		(void) hold(1);
		px_rotation_won(&r, 2, row, now);
		ok(!rests(1, row), "after a node that comes now and then the holder goes on at once");
	}
}

static void
test_claimant_leaves(void)
{
	begin();
	px_rotation_lost(&r, 2, row, now);
	px_rotation_lost(&r, 3, row, now);
	(void) hold(1);
	now += PX_RESERVATION_US - 1;
	ok(rests(1, row) && rests(3, row), "a turn is waited for");
	px_rotation_won(&r, 1, row, now); /* it was under way */
	now++;
	ok(rests(1, row) && !rests(3, row), "but not for ever: the next one begins");
	now += PX_RESERVATION_US;
	ok(!rests(1, row) && !rests(2, row) && !rests(3, row), "and ends");
	px_rotation_lost(&r, 2, row, now);
	ok(px_rotation_waits_until(&r, 2, row, now) != 0,
	   "who has missed its turn and loses has a new claim");
}

static void
test_place_is_kept(void)
{
	begin();
	px_rotation_lost(&r, 2, row, now);
	px_rotation_lost(&r, 3, row, now);
	px_rotation_lost(&r, 2, row, now + CHANGE_US);
	px_rotation_won(&r, 2, other_row, now + CHANGE_US);
	now += PX_UNUSED_US;
	ok(r.n == 2 && !rests(2, row) && rests(3, row),
	   "neither losing again nor changing another row costs the place");
}

static void
test_limits(void)
{
	uint64_t many[PX_MAX_CLAIMS + 1];

	begin();
	for (int i = 0; i <= PX_MAX_CLAIMS; i++)
	{
		many[i] = 100 + (uint64_t) i;
		px_rotation_lost(&r, 2, (px_keys){&many[i], 1}, now);
	}
	is(r.n, PX_MAX_CLAIMS, "claims are bounded");
	now = r.over_at;
	px_rotation_lost(&r, 3, (px_keys){many, PX_MAX_CLAIMS}, now);
	ok(r.n == 1 && r.claims[0].n == PX_CLAIM_KEYS, "old ones make room, and keys are bounded");
}

/* Whatever the others do, no node is kept from a row for longer than all reservations take. */
static void
test_nobody_starves(void)
{
	uint64_t seed = 1;
	px_usec may_at[6] = {0};
	px_usec longest = 0;

	begin();
	for (int step = 0; step < 200000; step++)
	{
		px_node node = (px_node) (1 + px_random(&seed) % 5);

		now += px_random(&seed) % 2000;
		for (px_node i = 1; i <= 5; i++)
		{
			if (!rests(i, row) || may_at[i] == 0)
				may_at[i] = now;
			longest = px_max64(longest, now - may_at[i]);
		}
		if (rests(node, row))
			continue;
		if (px_random(&seed) % 4 == 0)
			px_rotation_lost(&r, node, row, now);
		else if (px_random(&seed) % 2 == 0)
			px_rotation_won(&r, node, row, now);
	}
	ok(longest > PX_TENURE_US && longest <= 6 * (PX_TENURE_US + PX_RESERVATION_US),
	   "nobody starves");
}

/* The leader's wall clock is 'ahead' of this node's clock, and the slot comes so late.  How late does it seem? */
static px_usec
seems_late(int64_t ahead, px_usec late)
{
	now += CHANGE_US;
	return now - px_rotation_due_at(&r, now - late + (uint64_t) ahead, now);
}

static void
test_late_news(int64_t ahead)
{
	begin();
	is(seems_late(ahead, 300), 0, "the first slot is in time");
	is(seems_late(ahead, 8300), 8000, "a later one is compared with it");
	is(seems_late(ahead, 100), 0, "one that comes sooner is in time");
	is(seems_late(ahead, 8300), 8200, "and the measure from then on");
	for (int i = 0; i < 110; i++)
		(void) seems_late(ahead, 5100);
	is(seems_late(ahead, 5100), 5000, "for longer than the other nodes' turns last");
	is(seems_late(ahead - 400000, 100), PX_LATE_US,
	   "a wall clock that is set back does little harm");
	for (int i = 0; i < 200; i++)
		(void) seems_late(ahead - 400000, 100);
	is(seems_late(ahead - 400000, 100), 0, "and none after a second");
	now += 10 * START_US;
	is(seems_late(ahead - 400000, 9000), 0, "what was measured long ago does not count");
}

void
run_tests(void)
{
	test_late_news(INT64_C(1800000000000000));
	test_late_news(-500000);
	test_turns();
	test_holder_leaves();
	test_now_and_then();
	test_claimant_leaves();
	test_place_is_kept();
	test_limits();
	test_nobody_starves();
}
