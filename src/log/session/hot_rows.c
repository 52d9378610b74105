/*
 * hot_rows.c
 *	  Sessions wait for their node's reservation at rows that several nodes want.
 *
 * The reservations are computed by core/px_rotation.c, from what the learner tells it.  A session waits before it goes to a
 * row, for there it would only be ended again; and before it proposes its set, if another node's reservation has begun
 * meanwhile.  When that node has changed the row, such a session has lost.
 *
 * Not its business: which client of a node is next.  That is PostgreSQL's queue for the row.
 *
 * State: in shared memory, under paxos_queue_lock; 'over_at' is read without, to find that there is nothing.
 * A crash clears it.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "core/px_rotation.h"
#include "session/doomed.h"
#include "session/hot_rows.h"

/* Who changes more than so many rows does not look for claims. */
#define MOST_KEYS 256

static px_rotation *rotation = NULL;

Size
paxos_rotation_shmem_size(void)
{
	return MAXALIGN(sizeof(px_rotation));
}

void
paxos_rotation_shmem_init(void)
{
	bool found;

	rotation = paxos_shmem_part("paxos rotation", paxos_rotation_shmem_size(), &found);
	if (!found)
		memset(rotation, 0, sizeof(px_rotation));
}

bool
paxos_rotation_is_active(void)
{
	px_usec over_at = *(volatile px_usec *) &rotation->over_at;

	return over_at != 0 && paxos_now_us() < over_at;
}

/* ---- session ---- */

static void
nap(long ms)
{
	static uint32 wait_event = 0;

	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, ms,
					 paxos_wait_event(&wait_event, "PaxosLetPass"));
	ResetLatch(MyLatch);
	if (paxos_is_doomed() == PAXOS_NOT_DOOMED)
		CHECK_FOR_INTERRUPTS();
}

static bool
is_reserved_for_other(px_keys keys)
{
	bool yields;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	yields = px_rotation_yields(rotation, paxos_shared->node_id, keys, paxos_now_us());
	LWLockRelease(paxos_queue_lock);
	return yields;
}

void
paxos_rotation_let_pass(const uint64 *keys, int n)
{
	px_usec until;

	if (n > MOST_KEYS || !paxos_rotation_is_active())
		return;

	/* Only as long as one reservation lasts, because among many rows one may always be reserved. */
	until = paxos_now_us() + PX_RESERVATION_US;
	while (paxos_is_doomed() == PAXOS_NOT_DOOMED && is_reserved_for_other((px_keys){keys, n}) &&
		   paxos_now_us() < until)
		nap(1);
}

/* How long to leave the row alone before looking again; 0: not at all. */
static long
rest_ms(uint64 key)
{
	px_keys keys = {&key, 1};
	px_usec now = paxos_now_us();
	px_usec until;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	until = px_rotation_waits_until(rotation, paxos_shared->node_id, keys, now);
	LWLockRelease(paxos_queue_lock);

	/* A reservation that ends early lets the next one begin when the row has been unused, at the soonest. */
	if (until != 0)
		return (long) ((Min(until - now, PX_UNUSED_US) + 999) / 1000);
	return is_reserved_for_other(keys) ? 1 : 0;
}

bool
paxos_rotation_rests(uint64 key)
{
	return rest_ms(key) != 0;
}

void
paxos_rotation_rest(uint64 key)
{
	long ms;

	while (paxos_is_doomed() == PAXOS_NOT_DOOMED && (ms = rest_ms(key)) != 0)
		nap(ms);
}

/* ---- learner ---- */

void
paxos_rotation_lost(px_node node, const uint64 *keys, int n, uint64 log_time_us)
{
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	px_rotation_lost(rotation, node, (px_keys){keys, n},
					 px_rotation_due_at(rotation, log_time_us, paxos_now_us()));
	LWLockRelease(paxos_queue_lock);
}

void
paxos_rotation_won(px_node node, const uint64 *keys, int n, uint64 log_time_us)
{
	if (n > MOST_KEYS || !paxos_rotation_is_active())
		return;
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	px_rotation_won(rotation, node, (px_keys){keys, n},
					px_rotation_due_at(rotation, log_time_us, paxos_now_us()));
	LWLockRelease(paxos_queue_lock);
}
