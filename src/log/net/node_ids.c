/*
 * node_ids.c
 *	  The ids by which users know the nodes.
 *
 * A further database of version 1.4 has given its members ids of its own, and its ballots, entries and sequences contain them.
 * Users see those of the root instead.  A node that the root does not know, such as a former member, keeps its id.
 *
 * State: the pairs, in each cluster's shared memory.  The launcher finds them anew after a start.
 */
#include "postgres.h"

#include "base/clusters.h"
#include "base/shmem.h"
#include "net/node_ids.h"

#define PAIR(member, in_root) ((uint32) (member) << 16 | (in_root))
#define MEMBER_OF(pair) ((px_node) ((pair) >> 16))
#define ROOT_OF(pair) ((px_node) (pair))

static uint32
pair_at(int i)
{
	return *(volatile uint32 *) &paxos_shared->shown_ids[i];
}

int
paxos_shown_id(px_node node)
{
	for (int i = 0; PaxosIsFurther(paxos_cluster) && i < PX_MAX_MEMBERS; i++)
	{
		uint32 pair = pair_at(i);

		if (MEMBER_OF(pair) == node)
			return ROOT_OF(pair);
	}
	return node;
}

px_node
paxos_node_shown_as(int id)
{
	if (id != (px_node) id)
		return 0;
	for (int i = 0; PaxosIsFurther(paxos_cluster) && i < PX_MAX_MEMBERS; i++)
	{
		uint32 pair = pair_at(i);

		if (ROOT_OF(pair) == id)
			return MEMBER_OF(pair);
	}
	return paxos_shown_id((px_node) id) == id ? (px_node) id : 0;
}

void
paxos_shown_ids_set(int cluster, const px_node *members, const px_node *in_root, int n)
{
	volatile uint32 *pairs = paxos_shared_of(cluster)->shown_ids;

	for (int i = 0; i < PX_MAX_MEMBERS; i++)
		pairs[i] = i < n ? PAIR(members[i], in_root[i]) : 0;
}
