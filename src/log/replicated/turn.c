/*
 * turn.c
 *	  A session's turn: it writes the replicated state of its own slot.
 *
 * The learner has committed everything below the slot and holds no lock.  It computes the replicated
 * state as it will be behind the slot, leaves it here, and lets the session write it in the session's
 * own transaction, beside what that has changed: both become visible at once, or neither.  There is
 * one turn at a time, so one place.  On the other nodes, a parallel apply worker can take the place of the session.
 *
 * Who writes: the learner before the cell of the queue changes to TURN, the session reads after; the
 * cell's lock orders the two.  'base' is written by whoever commits: one at a time, for its slot is
 * next.
 *
 * A crash clears it, with the session.
 */
#include "postgres.h"

#include "access/table.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "replicated/parts.h"
#include "replicated/request.h"
#include "replicated/set_feature.h"
#include "replicated/turn.h"
#include "replicated/watermark.h"
#include "replicated/window.h"
#include "session/doomed.h"
#include "session/queue.h"
#include "tables/number.h"
#include "tables/table.h"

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

	turn = paxos_shmem_part("paxos turn", paxos_turn_shmem_size(), &found);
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
void
paxos_turn_at_outcome(bool committed)
{
	if (committed && committing != 0)
	{
		pg_atomic_write_u64(&turn->base, committing);
		paxos_doomed_decided();
	}
	committing = 0;
}

void
paxos_turn_commits(px_slot slot)
{
	committing = slot;
}

void
paxos_turn_begin(px_slot applied)
{
	pg_atomic_write_u64(&turn->base, applied);
}

PaxosTurnTables
paxos_turn_open_tables(void)
{
	PaxosTurnTables tables = {0};

	tables.replicated = table_open(paxos_internal_relid("replicated"), RowExclusiveLock);
	tables.window = table_open(paxos_internal_relid("window"), RowExclusiveLock);
	tables.parts = table_open(paxos_internal_relid("set_part"), RowExclusiveLock);
	return tables;
}

void
paxos_turn_close_tables(const PaxosTurnTables *tables)
{
	table_close(tables->parts, NoLock);
	table_close(tables->window, NoLock);
	table_close(tables->replicated, NoLock);
}

px_slot
paxos_turn_write_slot(const PaxosTurnTables *tables, px_node origin, const PaxosWriteSet *set,
					  const uint64 *changed, int n_changed)
{
	px_slot slot = turn->slot;
	PaxosReplicated before = turn->before;
	PaxosReplicated after = turn->after;

	paxos_turn_commits(slot);
	if (PaxosSetDefines(set))
	{
		paxos_number_catalogs(slot);
		paxos_queue_defines(slot);
		pg_atomic_write_u64(&paxos_shared->defined_at, slot);
	}
	paxos_window_row(tables->window, slot, changed, n_changed);
	PAXOS_EACH_FEATURE (f, at_slot)
		f->at_slot(&after, origin, set, slot, true);
	paxos_request_remember_set(set, slot, after.log_time_us, &after.requests);
	if (set->n_parts > 0)
		paxos_part_finish_here(tables->parts, &after, origin, set->parts_of);
	if (!paxos_replicated_write(tables->replicated, &before, &after))
		elog(ERROR, "%s.%s was changed by another process", PAXOS_SCHEMA, "replicated");
	turn->after.tid = after.tid;
	turn->after.requests = after.requests;
	return slot;
}

/* ---- learner ---- */

bool
paxos_turn_committed(px_slot slot, ItemPointer tid, PaxosRequests *requests)
{
	if (pg_atomic_read_u64(&turn->base) < slot)
		return false;
	pg_read_barrier();
	*tid = turn->after.tid;
	*requests = turn->after.requests;
	return true;
}

void
paxos_turn_write(px_slot slot, const PaxosReplicated *before, const PaxosReplicated *after)
{
	turn->slot = slot;
	turn->before = *before;
	turn->after = *after;
}
