/*
 * position.c
 *	  Positions as users have them: up to where in the log, and in whose.
 *
 * A program remembers one number, up to where it knows a table.  It may come back to a cluster that was
 * made from a dump, or from what a lost majority has left.  That one has a log of its own, which may have come
 * to the same number with other changes, and the program would miss them without a word.  So the number also
 * says which cluster has given it.
 *
 * What programs remember is the end of a slot.  Operations of a slot have the places 0 to
 * PAXOS_PLACES_OF_SLOT - 1, and the end of it could be any number above.  Here it is the highest there is; users
 * get one that follows from the cluster's id, its *mark*.  Numbers stay as small, and in the same order, as
 * without it.  Two clusters have the same mark in one of 16,383 cases.
 *
 * The place of an operation has no mark, for it can be the value of a column or a token.  Nor has the highest
 * place, which stands in tables of the extension.
 *
 * No state.
 */
#include "postgres.h"

#include "fmgr.h"
#include "storage/lwlock.h"

#include "base/shmem.h"
#include "core/px_table.h"
#include "core/px_value.h"
#include "feed/position.h"
#include "tables/recorded.h"
#include "values/position.h"

PG_FUNCTION_INFO_V1(paxos_own_position);

#define LAST_PLACE ((int64) 0xffff)

/* Of this cluster, from PAXOS_PLACES_OF_SLOT to LAST_PLACE - 1. */
static int64
mark(void)
{
	pg_uuid_t cluster;

	paxos_require_preload();
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	cluster = paxos_shared->cluster_id;
	LWLockRelease(paxos_identity_lock);
	return PAXOS_PLACES_OF_SLOT +
		   px_crc32c(0, cluster.data, UUID_LEN) % (LAST_PLACE - PAXOS_PLACES_OF_SLOT);
}

int64
paxos_position_of_end(px_slot slot)
{
	return paxos_leap() + px_number(slot, LAST_PLACE);
}

px_slot
paxos_position_slot(int64 position)
{
	int64 leap = paxos_leap();

	return position < leap ? 0 : (px_slot) ((position - leap) / (LAST_PLACE + 1));
}

bool
paxos_position_same_slot(int64 a, int64 b)
{
	return (a | LAST_PLACE) == (b | LAST_PLACE);
}

int64
paxos_position_say(int64 position)
{
	return (position & LAST_PLACE) == LAST_PLACE ? position - LAST_PLACE + mark() : position;
}

bool
paxos_position_hear(int64 *position)
{
	int64 place = *position & LAST_PLACE;

	if (place < PAXOS_PLACES_OF_SLOT || place == LAST_PLACE)
		return true;
	if (place != mark())
		return false;
	*position |= LAST_PLACE;
	return true;
}

/* paxos.own_position(position bigint): as users get it; null: another cluster has given it */
Datum
paxos_own_position(PG_FUNCTION_ARGS)
{
	int64 position = PG_GETARG_INT64(0);

	if (!paxos_position_hear(&position))
		PG_RETURN_NULL();
	PG_RETURN_INT64(paxos_position_say(position));
}
