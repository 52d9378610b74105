/*
 * history.c
 *	  This node's history of changed keys (core/px_history.c), in shared memory.
 *
 * It gets the same keys as the window, but also while no window is kept.
 *
 * State: a ring that only the learner writes.  Sessions read it without a lock, so that a long search does not delay
 * the learner, and check afterwards that nothing they have read was overwritten.  A crash clears it, with the sessions.
 */
#include "postgres.h"

#include "port/atomics.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "replicated/history.h"

/* 16 MB.  An update on the fast path takes 4 words, and a transaction of TPC-B 8. */
#define RING_WORDS (UINT64CONST(1) << 21)

typedef struct History
{
	pg_atomic_uint64 claimed; /* the end of the record that is being written */
	pg_atomic_uint64 end;     /* of the last complete record */
	uint64 ring[RING_WORDS];
} History;

static History *history = NULL;

Size
paxos_history_shmem_size(void)
{
	return MAXALIGN(sizeof(History));
}

void
paxos_history_shmem_init(void)
{
	bool found;

	history = paxos_shmem_part("paxos history", sizeof(History), &found);
	if (found)
		return;
	pg_atomic_init_u64(&history->claimed, 0);
	pg_atomic_init_u64(&history->end, 0);
}

static px_history
current(void)
{
	return (px_history){history->ring, RING_WORDS, pg_atomic_read_u64(&history->end)};
}

static px_history
begin_record(int n_keys)
{
	px_history h = current();

	pg_atomic_write_u64(&history->claimed, h.end + n_keys + 1);
	pg_write_barrier();
	return h;
}

static void
end_record(const px_history *h)
{
	pg_write_barrier();
	pg_atomic_write_u64(&history->end, h->end);
	pg_write_barrier(); /* before the base */
}

void
paxos_history_add(px_slot slot, const uint64 *keys, int n)
{
	px_history h = begin_record(n);

	px_history_add(&h, slot, (px_keys){keys, n});
	end_record(&h);
}

void
paxos_history_gap(px_slot applied)
{
	px_history h = begin_record(0);

	px_history_gap(&h, applied);
	end_record(&h);
}

px_history_answer
paxos_history_search(px_slot since, px_slot until, uint64 *keys, int n)
{
	px_history h;
	px_history_answer answer;
	uint64 oldest;

	pg_read_barrier(); /* after the base */
	h = current();
	pg_read_barrier();
	answer = px_history_search(&h, since, until, keys, n, &oldest);
	pg_read_barrier();
	if (pg_atomic_read_u64(&history->claimed) - oldest > RING_WORDS)
		return PX_HISTORY_UNKNOWN;
	return answer;
}
