/*
 * set_index.c
 *	  An index of the keys in the parts of a heavy write set, so that its certification does not grow with its size
 *	  (architecture.md § 6).
 *
 * A set is certified if none of its keys was changed between its base and its slot.  A heavy set has millions of
 * keys, but only a few are changed in that time.  So the origin's session or the parallel apply worker puts the set's
 * keys into a key file beforehand, and the learner looks for the changed ones there.
 *
 * The verdict is the same with and without an index.  If the index is missing or unfinished, or has one of the
 * keys, the learner reads the parts.
 *
 * State: a file for each such set, which goes with the transaction that has made it.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "base/key_file.h"
#include "base/shmem.h"
#include "replicated/parts.h"
#include "replicated/set_index.h"
#include "replicated/window.h"

#define DEPENDS 0x01
#define FINISHED 0x02 /* under the number of the set, which is added last */

/* If more keys have been changed, it is quicker to read the parts. */
#define MOST_SEARCHED 16384

/*
 * A set that is announced again has one more part, and a new worker while the last one may still be running.  The origin
 * keeps one index for all announcements.
 */
static PaxosKeyFileName
name_of(px_node origin, const PaxosWriteSet *set)
{
	char kind[32];

	snprintf(kind, sizeof(kind), "set%u.%u", origin,
			 origin == paxos_shared->node_id ? 0 : set->n_parts);
	return paxos_key_file_name(kind, set->parts_of);
}

/* Steps in parts can name held tables, which the keys do not show. */
static bool
can_be_indexed(const PaxosWriteSet *set)
{
	return set->n_parts > 0 && set->first_steps == 0;
}

void
paxos_set_index_build(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set)
{
	PaxosKeyFile *file;
	MemoryContext cxt;
	MemoryContext old;

	if (!can_be_indexed(set))
		return;
	file = paxos_key_file_create(name_of(origin, set));
	cxt = AllocSetContextCreate(CurrentMemoryContext, "paxos part", ALLOCSET_DEFAULT_SIZES);
	old = MemoryContextSwitchTo(cxt);
	for (uint32 number = 1; number <= set->n_parts; number++)
	{
		PaxosWriteSet body;

		CHECK_FOR_INTERRUPTS();
		if (paxos_part_read(r, origin, set->parts_of, number, true, &body))
		{
			int n;
			int n_read;
			uint64 *keys = paxos_window_checked(&body, &n, &n_read);

			paxos_key_file_add_all(file, keys, n, DEPENDS);
		}
		MemoryContextReset(cxt);
	}
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	pg_write_barrier();
	paxos_key_file_add(file, set->parts_of, FINISHED);
}

void
paxos_set_index_build_own(const PaxosWriteSet *set)
{
	PaxosReplicated r = {0};

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	r.origins = paxos_shared->origins;
	LWLockRelease(paxos_learner_lock);
	paxos_set_index_build(&r, paxos_shared->node_id, set);
}

bool
paxos_set_index_shows_no_conflict(const PaxosReplicated *r, px_slot slot, px_node origin,
								  const PaxosWriteSet *set)
{
	PaxosKeyFileName name = name_of(origin, set);
	px_slot since = set->snapshot != 0 ? Min(set->snapshot, set->base) : set->base;
	uint64 *changed;
	int n;
	bool clear;

	if (!can_be_indexed(set) || paxos_key_file_find(name, &set->parts_of, 1) != FINISHED)
		return false;
	changed = palloc(sizeof(uint64) * (MOST_SEARCHED + 1));
	n = paxos_window_changes(r, slot, since, changed, MOST_SEARCHED);
	if (n >= 0)
		changed[n] = set->parts_of; /* a file that has been removed meanwhile has no keys at all */
	clear = n >= 0 && paxos_key_file_find(name, changed, n + 1) == FINISHED;
	pfree(changed);
	return clear;
}
