/*
 * px_deadlock.h
 *	  Cycles in the waits-for graph, and which wait of a cycle ends (px_deadlock.c).
 */
#ifndef PX_DEADLOCK_H
#define PX_DEADLOCK_H

#include "px_base.h"

/* 'waiter' cannot go on before 'blocker' has released a lock, or has left the queue for it. */
typedef struct px_wait_edge
{
	uint64_t waiter;
	uint64_t blocker;
	int64_t since;       /* when the wait began, by the waiter's clock; identifies the wait */
	uint32_t timeout_ms; /* the waiter's deadlock_timeout; 0: it cannot be aborted */
	px_node local_to;    /* the node whose PostgreSQL sees this edge by itself, or 0 */
	bool soft;           /* no holder conflicts: the lock could be granted out of turn */
	uint64_t object;     /* identifies a lock that has modes and is no row lock; else 0 */
	uint32_t wait;       /* for the caller */

	uint32_t from; /* private: the two vertices */
	uint32_t to;
} px_wait_edge;

/* Private.  A vertex is a waiter. */
typedef struct px_wait_vertex
{
	px_wait_edge rank; /* its edge that is most eligible for abort */
	int64_t checks_at; /* when PostgreSQL would look for its deadlock */
	uint32_t first;    /* its edges */
	uint32_t end;
	bool removed;
	uint32_t search; /* the last search that has reached it ... */
	uint32_t via;    /* ... over this edge */
	uint32_t next;   /* in the queue of that search */
} px_wait_vertex;

typedef struct px_deadlock_search
{
	px_wait_edge *edges;
	px_wait_vertex *vertices;
	uint32_t n_vertices;
	uint32_t step;
} px_deadlock_search;

/*
 * Keeps the edges that 'earlier' has too, as part of the same wait, and returns their number.  All of
 * 'earlier' must have been observed before any of 'edges'.  Both arrays are reordered.
 */
extern uint32_t px_deadlock_confirm(px_wait_edge *edges, uint32_t n, px_wait_edge *earlier,
									uint32_t n_earlier);

/* 'vertices' has room for n.  The edges are reordered; their order does not affect the victims. */
extern void px_deadlock_begin(px_deadlock_search *search, px_wait_edge *edges, uint32_t n,
							  px_wait_vertex *vertices);

/*
 * Stores the next cycle as indexes of its edges, and returns its length, or 0 at the end.  'cycle' has
 * room for n.  Its first edge says how to break it: a soft one is granted, else its waiter is aborted.
 */
extern uint32_t px_deadlock_next(px_deadlock_search *search, uint32_t *cycle);

#endif /* PX_DEADLOCK_H */
