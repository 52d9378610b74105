/*
 * px_deadlock.c
 *	  Cycles in the waits-for graph, and which wait of a cycle ends.
 *
 * Nodes report their waits at different moments, so the union of their reports can have a cycle that
 * never existed.  Only edges that two successive collections have in common are used: those were all
 * there at the moment between the two (Ho and Ramamoorthy, 1982).
 *
 * Each node searches by itself, and aborts only its own sessions.  They agree, because the victim of a
 * cycle depends on nothing but its members.  Skew between clocks can change who that is, but not that
 * all nodes name the same one.
 *
 * In PostgreSQL a waiter checks once, after its deadlock_timeout, and fails if it is in a cycle then.  These
 * checks are replayed in their order, each with the waits that had begun by its time.  Of two holders of a
 * lock that wait for each other to upgrade it, the second checks at once.
 *
 * That leaves the cycles that were closed by a wait that cannot be aborted.  Their victim has the smallest
 * deadlock_timeout and, of those, the latest wait.
 *
 * As in PostgreSQL, a cycle through a soft edge costs no transaction: that waiter overtakes its queue.
 * A cycle that lies within one node's lock manager is left to PostgreSQL, which would otherwise abort
 * a second transaction.
 *
 * No state.
 */
#include <stdlib.h>

#include "px_deadlock.h"

#define NONE UINT32_MAX
#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

/* Each takes one step for each vertex. */
typedef enum search_pass
{
	PASS_GRANT,
	PASS_CHECK,
	PASS_LATEST,
	PASSES
} search_pass;

static int
compare_edges(const void *left, const void *right)
{
	const px_wait_edge *a = left;
	const px_wait_edge *b = right;

	if (a->waiter != b->waiter)
		return COMPARE(a->waiter, b->waiter);
	if (a->blocker != b->blocker)
		return COMPARE(a->blocker, b->blocker);
	if (a->since != b->since)
		return COMPARE(a->since, b->since);
	if (a->local_to != b->local_to)
		return COMPARE(a->local_to, b->local_to);
	return COMPARE(a->soft, b->soft);
}

uint32_t
px_deadlock_confirm(px_wait_edge *edges, uint32_t n, px_wait_edge *earlier, uint32_t n_earlier)
{
	uint32_t kept = 0;

	qsort(earlier, n_earlier, sizeof(*earlier), compare_edges);
	for (uint32_t i = 0; i < n; i++)
	{
		if (bsearch(&edges[i], earlier, n_earlier, sizeof(*earlier), compare_edges) != NULL)
			edges[kept++] = edges[i];
	}
	return kept;
}

/* Positive if a's waiter is aborted rather than b's. */
static int
compare_eligibility(const px_wait_edge *a, const px_wait_edge *b)
{
	if ((a->timeout_ms == 0) != (b->timeout_ms == 0))
		return a->timeout_ms == 0 ? -1 : 1;
	if (a->timeout_ms != b->timeout_ms)
		return COMPARE(b->timeout_ms, a->timeout_ms);
	if (a->since != b->since)
		return COMPARE(a->since, b->since);
	return COMPARE(a->waiter, b->waiter);
}

static int
compare_vertices(const void *left, const void *right)
{
	const px_wait_vertex *a = left;
	const px_wait_vertex *b = right;

	if (a->checks_at != b->checks_at)
		return COMPARE(a->checks_at, b->checks_at);
	return compare_eligibility(&a->rank, &b->rank);
}

static int
compare_with_waiter(const void *waiter, const void *edge)
{
	return COMPARE(*(const uint64_t *) waiter, ((const px_wait_edge *) edge)->waiter);
}

static int
compare_parties(const void *left, const void *right)
{
	const px_wait_edge *a = left;
	const px_wait_edge *b = right;

	return a->waiter != b->waiter ? COMPARE(a->waiter, b->waiter) : COMPARE(a->blocker, b->blocker);
}

static int64_t
time_of_check(const px_wait_vertex *vertex, const px_wait_edge *edges, uint32_t n)
{
	int64_t timeout_us = (int64_t) vertex->rank.timeout_ms * 1000;

	for (uint32_t i = vertex->first; i < vertex->end; i++)
	{
		px_wait_edge reverse = {.waiter = edges[i].blocker, .blocker = edges[i].waiter};
		const px_wait_edge *back = bsearch(&reverse, edges, n, sizeof(*edges), compare_parties);

		if (back != NULL && back->object != 0 && back->object == edges[i].object &&
			back->since <= vertex->rank.since)
			return vertex->rank.since;
	}
	return vertex->rank.since + timeout_us;
}

void
px_deadlock_begin(px_deadlock_search *search, px_wait_edge *edges, uint32_t n,
				  px_wait_vertex *vertices)
{
	uint32_t n_vertices = 0;

	qsort(edges, n, sizeof(*edges), compare_edges);
	for (uint32_t i = 0; i < n; i++)
	{
		px_wait_vertex *vertex;

		if (i == 0 || edges[i].waiter != edges[i - 1].waiter)
			vertices[n_vertices++] = (px_wait_vertex){.rank = edges[i], .first = i};
		vertex = &vertices[n_vertices - 1];
		vertex->end = i + 1;
		if (compare_eligibility(&edges[i], &vertex->rank) > 0)
			vertex->rank = edges[i];
	}
	for (uint32_t v = 0; v < n_vertices; v++)
		vertices[v].checks_at = time_of_check(&vertices[v], edges, n);
	qsort(vertices, n_vertices, sizeof(*vertices), compare_vertices);
	for (uint32_t v = 0; v < n_vertices; v++)
	{
		for (uint32_t i = vertices[v].first; i < vertices[v].end; i++)
			edges[i].from = v;
	}
	for (uint32_t i = 0; i < n; i++)
	{
		const px_wait_edge *onward =
			bsearch(&edges[i].blocker, edges, n, sizeof(*edges), compare_with_waiter);

		edges[i].to = onward == NULL ? NONE : onward->from;
	}
	*search = (px_deadlock_search){.edges = edges, .vertices = vertices, .n_vertices = n_vertices};
}

/* A cycle for a grant begins with a soft edge.  One for an abort has none. */
static bool
may_follow(const px_deadlock_search *search, const px_wait_edge *edge, uint32_t start,
		   search_pass pass)
{
	const px_wait_vertex *vertices = search->vertices;

	if (edge->to == NONE)
		return false;
	if (pass == PASS_GRANT)
		return edge->soft || edge->from != start;
	if (edge->soft || vertices[edge->to].removed)
		return false;
	if (pass == PASS_CHECK)
		return edge->since <= vertices[start].checks_at;
	return compare_eligibility(&vertices[edge->to].rank, &vertices[start].rank) <= 0;
}

/* Breadth first.  The last edge of a shortest cycle through 'start', or NONE. */
static uint32_t
find_cycle(px_deadlock_search *search, uint32_t start, search_pass pass)
{
	px_wait_vertex *vertices = search->vertices;
	uint32_t last = start;

	vertices[start].next = NONE;
	for (uint32_t v = start; v != NONE; v = vertices[v].next)
	{
		for (uint32_t i = vertices[v].first; i < vertices[v].end; i++)
		{
			uint32_t to = search->edges[i].to;

			if (!may_follow(search, &search->edges[i], start, pass))
				continue;
			if (to == start)
				return i;
			if (vertices[to].search == search->step)
				continue;
			vertices[to].search = search->step;
			vertices[to].via = i;
			vertices[to].next = NONE;
			vertices[last].next = to;
			last = to;
		}
	}
	return NONE;
}

static uint32_t
trace_cycle(const px_deadlock_search *search, uint32_t last, uint32_t *cycle)
{
	const px_wait_edge *edges = search->edges;
	uint32_t length = 1;

	cycle[0] = last;
	for (uint32_t v = edges[last].from; v != edges[last].to; v = edges[cycle[length++]].from)
		cycle[length] = search->vertices[v].via;
	for (uint32_t i = 0; i < length / 2; i++)
	{
		uint32_t other = cycle[length - 1 - i];

		cycle[length - 1 - i] = cycle[i];
		cycle[i] = other;
	}
	return length;
}

static bool
is_local(const px_wait_edge *edges, const uint32_t *cycle, uint32_t length)
{
	for (uint32_t i = 0; i < length; i++)
	{
		if (edges[cycle[i]].local_to == 0 || edges[cycle[i]].local_to != edges[cycle[0]].local_to)
			return false;
	}
	return true;
}

uint32_t
px_deadlock_next(px_deadlock_search *search, uint32_t *cycle)
{
	while (search->step < PASSES * search->n_vertices)
	{
		search_pass pass = (search_pass) (search->step / search->n_vertices);
		uint32_t start = search->step++ % search->n_vertices;
		uint32_t last;
		uint32_t length;

		if (pass != PASS_GRANT && search->vertices[start].rank.timeout_ms == 0)
			continue;
		last = find_cycle(search, start, pass);
		if (last == NONE)
			continue;
		search->vertices[start].removed = pass != PASS_GRANT;
		length = trace_cycle(search, last, cycle);
		if (!is_local(search->edges, cycle, length))
			return length;
	}
	return 0;
}
