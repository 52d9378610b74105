/*
 * turn.c
 *	  A session's turn: it writes the replicated state of its own slot.
 *
 * The learner has committed everything below the slot and holds no lock.  It computes the replicated
 * state as it will be behind the slot, leaves it here, and lets the session write it in the session's
 * own transaction, beside what that has changed: both become visible at once, or neither.  There is
 * one turn at a time, so one place.
 *
 * Who writes: the learner before the cell of the queue changes to TURN, the session reads after; the
 * cell's lock orders the two.  'base' is written by whoever commits: one at a time, for its slot is
 * next.
 *
 * A crash clears it, with the session.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "replicated/turn.h"
#include "replicated/watermark.h"
#include "session/doomed.h"

typedef struct Turn
{
	pg_atomic_uint64 base; /* written by who commits: one at a time, for its slot is next */
	px_slot slot;
	PaxosReplicated before;
	PaxosReplicated after;
} Turn;

static Turn *turn = NULL;
static px_slot committing = 0;

Size
paxos_turn_shmem_size(void)
{
	return MAXALIGN(sizeof(Turn));
}

void
paxos_turn_shmem_init(void)
{
	bool found;

	turn = ShmemInitStruct(paxos_shmem_name("paxos turn"), paxos_turn_shmem_size(), &found);
	if (found)
		return;
	memset(turn, 0, sizeof(Turn));
	pg_atomic_init_u64(&turn->base, 0);
}

/* ---- session ---- */

px_slot
paxos_turn_base(void)
{
	return pg_atomic_read_u64(&turn->base);
}

px_slot
paxos_turn_last_slot(void)
{
	return px_max64(paxos_turn_base(), committing);
}

/*
 * Before the locks of the transaction are released: who has waited for one of its rows
 * reads the base after this.
 */
static void
at_transaction_end(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_COMMIT && committing != 0)
	{
		pg_atomic_write_u64(&turn->base, committing);
		paxos_doomed_decided();
	}
	if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT)
		committing = 0;
}

void
paxos_turn_commits(px_slot slot)
{
	static bool watching = false;

	if (!watching)
		RegisterXactCallback(at_transaction_end, NULL);
	watching = true;
	committing = slot;
}

void
paxos_turn_begin(px_slot applied)
{
	pg_atomic_write_u64(&turn->base, applied);
}

void
paxos_turn_read(px_slot *slot, PaxosReplicated *before, PaxosReplicated *after)
{
	*slot = turn->slot;
	*before = turn->before;
	*after = turn->after;
}

void
paxos_turn_wrote(const PaxosReplicated *after)
{
	turn->after.tid = after->tid;
}

/* ---- learner ---- */

bool
paxos_turn_committed(px_slot slot, ItemPointer tid)
{
	if (pg_atomic_read_u64(&turn->base) < slot)
		return false;
	pg_read_barrier();
	*tid = turn->after.tid;
	return true;
}

void
paxos_turn_write(px_slot slot, const PaxosReplicated *before, const PaxosReplicated *after)
{
	turn->slot = slot;
	turn->before = *before;
	turn->after = *after;
}
