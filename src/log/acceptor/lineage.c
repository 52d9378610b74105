/*
 * lineage.c
 *	  Which cluster has been recovered from which.
 *
 * A recovery from the loss of a majority (admin/recover.c) makes a new cluster.  Should the lost members return,
 * they must not accept writes beside it.  So the new ID is derived from the old one:
 *
 *		bytes 0 to 6	random
 *		bytes 7 to 13	unchanged
 *		bytes 14, 15	one more, modulo 2^16
 *
 * Every member of the new cluster, even one that joins later, thus recognizes the messages of an old member, and
 * answers them with PAXOS_SUPERSEDED_ERROR (acceptor/caller.c).  The proposer that gets this answer quarantines
 * its node durably (proposer/peer_events.c), and from then on that node gives the same answer to the other old
 * members.  Proposers keep connecting to all members, so the news spreads within a second.
 *
 * It travels only in answers, and so comes from the address of a member.  A recovery that is rehearsed on a copy
 * elsewhere cannot stop the original cluster.  For old members that hear nothing, see proposer/split_brain.c.
 *
 * No state.
 */
#include "postgres.h"

#include "acceptor/lineage.h"

#define LINEAGE_AT 7
#define GENERATION_AT 14

static uint16
generation_of(const pg_uuid_t *id)
{
	return (uint16) (id->data[GENERATION_AT] << 8 | id->data[GENERATION_AT + 1]);
}

void
paxos_lineage_continue(pg_uuid_t *id, const pg_uuid_t *former)
{
	uint16 generation = (uint16) (generation_of(former) + 1);

	memcpy(id->data + LINEAGE_AT, former->data + LINEAGE_AT, GENERATION_AT - LINEAGE_AT);
	id->data[GENERATION_AT] = (uint8) (generation >> 8);
	id->data[GENERATION_AT + 1] = (uint8) generation;
}

bool
paxos_lineage_shared(const pg_uuid_t *a, const pg_uuid_t *b)
{
	return memcmp(a->data + LINEAGE_AT, b->data + LINEAGE_AT, GENERATION_AT - LINEAGE_AT) == 0;
}

bool
paxos_lineage_supersedes(const pg_uuid_t *id, const pg_uuid_t *other)
{
	return paxos_lineage_shared(id, other) &&
		   (int16) (generation_of(id) - generation_of(other)) > 0;
}
