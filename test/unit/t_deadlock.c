/*
 * t_deadlock.c
 *	  Which cycles of waits count, and who ends them.
 */
#include "px_deadlock.h"
#include "unit.h"

#define MAX_EDGES 64
#define PARTIES 8
#define BIT(party) (1U << (party))
#define LENGTH(array) ((uint32_t) (sizeof(array) / sizeof((array)[0])))

/* By default, a party with a higher number has begun to wait later, after the checks of the others. */
#define WAITS(a, b) .waiter = (a), .blocker = (b), .since = INT64_C(2000000) * (a)
#define EDGE(a, b)                      \
	{                                   \
		WAITS(a, b), .timeout_ms = 1000 \
	}

typedef struct Verdict
{
	unsigned aborted;
	unsigned granted;
	bool cycles_are_closed;
} Verdict;

static Verdict
judge(px_wait_edge *edges, uint32_t n)
{
	px_wait_vertex vertices[MAX_EDGES];
	uint32_t cycle[MAX_EDGES];
	px_deadlock_search search;
	Verdict verdict = {.cycles_are_closed = true};
	uint32_t length;

	px_deadlock_begin(&search, edges, n, vertices);
	while ((length = px_deadlock_next(&search, cycle)) > 0)
	{
		*(edges[cycle[0]].soft ? &verdict.granted : &verdict.aborted) |=
			BIT(edges[cycle[0]].waiter);
		for (uint32_t i = 0; i < length; i++)
			verdict.cycles_are_closed &=
				edges[cycle[i]].blocker == edges[cycle[(i + 1) % length]].waiter;
	}
	return verdict;
}

#define JUDGE(edges) judge(edges, LENGTH(edges))

static void
test_victims(void)
{
	px_wait_edge chain[] = {EDGE(1, 2), EDGE(2, 3), EDGE(1, 3)};
	px_wait_edge ring[] = {EDGE(1, 2), EDGE(2, 3), EDGE(3, 1), EDGE(4, 1)};
	px_wait_edge lease[] = {EDGE(1, 2), {WAITS(2, 1)}};
	px_wait_edge itself[] = {EDGE(1, 1)};
	px_wait_edge nested[] = {EDGE(1, 2), EDGE(2, 1), EDGE(2, 3), EDGE(3, 1)};
	px_wait_edge two[] = {EDGE(1, 2), EDGE(2, 1), EDGE(3, 4), EDGE(4, 3)};

	is(judge(chain, 0).aborted, 0, "an empty graph has no victim");
	is(JUDGE(chain).aborted, 0, "nor has one without a cycle");
	is(JUDGE(ring).aborted, BIT(3),
	   "the latest waiter of a cycle is aborted, not a later one outside");
	is(JUDGE(lease).aborted, BIT(1), "a party that cannot be aborted is not chosen");
	is(JUDGE(itself).aborted, BIT(1), "a party can wait for itself");
	is(JUDGE(nested).aborted, BIT(2), "a waiter is spared if another victim breaks its cycle");
	is(JUDGE(two).aborted, BIT(2) | BIT(4), "separate cycles have a victim each");
}

#define AT(a, b, ms, timeout) \
	.waiter = (a), .blocker = (b), .since = INT64_C(1000) * (ms), .timeout_ms = (timeout)

static void
test_victims_of_postgresql(void)
{
	px_wait_edge soon[] = {{AT(1, 2, 0, 1000)}, {AT(2, 1, 500, 1000)}};
	px_wait_edge late[] = {{AT(1, 2, 0, 1000)}, {AT(2, 1, 1001, 1000)}};
	px_wait_edge ring[] = {{AT(1, 2, 0, 1000)}, {AT(2, 3, 600, 1000)}, {AT(3, 1, 1200, 1000)}};
	px_wait_edge impatient[] = {{AT(1, 2, 0, 1000)}, {AT(2, 1, 500, 10)}};
	px_wait_edge checked[] = {{AT(1, 2, 0, 10)}, {AT(2, 1, 500, 1000)}};
	px_wait_edge lease[] = {{AT(1, 2, 0, 1000)}, {AT(2, 1, 2000, 0)}};
	px_wait_edge upgrade[] = {{AT(1, 2, 0, 1000), .object = 7}, {AT(2, 1, 500, 1000), .object = 7}};

	is(JUDGE(soon).aborted, BIT(1), "the first waiter finds a cycle that is closed in time");
	is(JUDGE(late).aborted, BIT(2), "but it checks only once");
	is(JUDGE(ring).aborted, BIT(2), "so the victim can be neither the first nor the last");
	is(JUDGE(impatient).aborted, BIT(2), "a smaller deadlock_timeout can expire first");
	is(JUDGE(checked).aborted, BIT(2), "or too early");
	is(JUDGE(lease).aborted, BIT(1), "a cycle that no check finds is broken, too");
	is(JUDGE(upgrade).aborted, BIT(2), "the second of two upgrades fails");
	upgrade[0].object++;
	is(JUDGE(upgrade).aborted, BIT(1), "waits for different locks are no upgrades");
}

static void
test_kinds_of_edges(void)
{
	px_wait_edge soft[] = {{WAITS(1, 2), .timeout_ms = 1000, .soft = true}, EDGE(2, 3), EDGE(3, 1)};
	px_wait_edge queue[] = {{WAITS(1, 2), .timeout_ms = 1000, .soft = true}, EDGE(2, 3)};
	px_wait_edge local[] = {{WAITS(1, 2), .timeout_ms = 1000, .local_to = 1},
							{WAITS(2, 1), .timeout_ms = 1000, .local_to = 1}};

	is(JUDGE(soft).granted, BIT(1), "a soft edge in a cycle is granted");
	is(JUDGE(soft).aborted, 0, "and nobody is aborted");
	is(JUDGE(queue).granted, 0, "outside of a cycle it keeps its turn");
	is(JUDGE(local).aborted, 0, "a cycle within one lock manager is left to PostgreSQL");
	local[0].local_to = 2;
	is(JUDGE(local).aborted, BIT(2), "one through two lock managers is not");
}

static unsigned
aborted_after(px_wait_edge one, px_wait_edge other)
{
	px_wait_edge earlier[] = {one, other};
	px_wait_edge now[] = {EDGE(2, 1), EDGE(1, 2)};

	return judge(now, px_deadlock_confirm(now, LENGTH(now), earlier, LENGTH(earlier))).aborted;
}

static void
test_confirmation(void)
{
	px_wait_edge first = EDGE(1, 2);
	px_wait_edge second = EDGE(2, 1);
	px_wait_edge other_blocker = EDGE(2, 3);

	is(aborted_after(first, second), BIT(2), "a cycle that is seen twice is a deadlock");
	is(aborted_after(first, other_blocker), 0, "not if a blocker has changed");
	second.since--;
	is(aborted_after(first, second), 0, "nor if a wait has ended and begun again");
}

/* By transitive closure: does a cycle remain without these parties? */
static bool
has_cycle(const px_wait_edge *edges, uint32_t n, unsigned without)
{
	unsigned reaches[PARTIES] = {0};

	for (int pass = 0; pass < PARTIES; pass++)
	{
		for (uint32_t i = 0; i < n; i++)
		{
			if ((without & BIT(edges[i].waiter)) == 0)
				reaches[edges[i].waiter] |= BIT(edges[i].blocker) | reaches[edges[i].blocker];
		}
	}
	for (int party = 0; party < PARTIES; party++)
	{
		if ((reaches[party] & BIT(party)) != 0)
			return true;
	}
	return false;
}

static uint32_t
draw(uint32_t below)
{
	static uint64_t state = 1;

	state = state * 6364136223846793005U + 1442695040888963407U;
	return (uint32_t) (state >> 33) % below;
}

static void
test_random_graphs(void)
{
	int with_victims = 0;
	bool broken = true;
	bool agreed = true;
	bool closed = true;

	for (int round = 0; round < 5000; round++)
	{
		px_wait_edge edges[MAX_EDGES];
		px_wait_edge shuffled[MAX_EDGES];
		uint32_t n = 1 + draw(16);
		Verdict verdict;

		for (uint32_t i = 0; i < n; i++)
		{
			uint32_t other = draw(i + 1);

			edges[i] = (px_wait_edge){.waiter = draw(PARTIES)};
			edges[i].blocker = draw(PARTIES);
			edges[i].since = INT64_C(1000) * draw(4);
			edges[i].timeout_ms = 1 + draw(2);
			shuffled[i] = other == i ? edges[i] : shuffled[other];
			shuffled[other] = edges[i];
		}
		verdict = judge(edges, n);
		with_victims += verdict.aborted != 0;
		broken &= !has_cycle(edges, n, verdict.aborted);
		agreed &= judge(shuffled, n).aborted == verdict.aborted;
		closed &= verdict.cycles_are_closed;
	}
	ok(with_victims > 1000, "many random graphs have cycles");
	ok(broken, "no cycle remains without the victims");
	ok(agreed, "the order of the edges does not matter");
	ok(closed, "what is reported as a cycle is one");
}

void
run_tests(void)
{
	test_victims();
	test_kinds_of_edges();
	test_confirmation();
	test_victims_of_postgresql();
	test_random_graphs();
}
