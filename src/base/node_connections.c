/*
 * node_connections.c
 *	  How many connections of this server its clusters may want for their nodes.
 *
 * Nodes come in by the same door as clients, and guard/reserve.c keeps so many free for them.  Never more
 * than a quarter of max_connections: a server with few connections is there for its clients too.  With one
 * cluster that is the operator's own affair.  A further one, for which there is no room left in that
 * quarter, would take it from the others, and is not formed.
 *
 * A server with places for further databases lets them have half.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "miscadmin.h"

#include "base/clusters.h"
#include "base/node_connections.h"
#include "base/places.h"
#include "base/shmem.h"

#define SHARE (paxos_n_places > 0 ? 2 : 4)
#define MOST (MaxConnections / SHARE)

/*
 * Of each other member a stream, one for forwarding and one for fetching or the mailbox, and our own stream.  Those that
 * are connected are not subtracted.  Dead ones would be, until keepalives notice, and for so long the
 * same node could not come back.
 */
static int
wanted(int members)
{
	return members > 0 ? 3 * (members - 1) + 1 : 0;
}

/*
 * Until the workers have read who we are, nobody knows how many there will be, and all clients come
 * back in the first moments after a start: then it is all that nodes can get.  On a physical standby they
 * never read it, and no node comes.
 */
int
paxos_node_connections(int cluster, bool *known)
{
	PaxosShared *shared = paxos_shared_of(cluster);
	LWLock *lock = paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY);
	PaxosMembership membership;
	PaxosDatabasePlace place;
	int members;

	/* It has the members of its root, or is about to. */
	if (PaxosIsFurther(cluster))
		return paxos_place_get(cluster, &place) ? paxos_node_connections(PAXOS_ROOT, known) : 0;
	LWLockAcquire(lock, LW_SHARED);
	membership = shared->membership;
	members = shared->config.n_members;
	LWLockRelease(lock);

	if (membership == PAXOS_NO_DATABASE)
	{
		*known = false;
		return RecoveryInProgress() ? 0 : MOST;
	}
	return paxos_takes_part(membership) ? Min(wanted(members), MOST) : 0;
}

int
paxos_all_node_connections(bool *known)
{
	int n = 0;

	for (int i = 0; i < PaxosAllClusters(); i++)
		n += paxos_node_connections(i, known);
	return Min(n, MOST);
}

int
paxos_clusters_with_connections(int members)
{
	return MOST / Max(wanted(members), 1);
}

void
paxos_require_node_connections(int members)
{
	int n = wanted(members);

	if (paxos_n_clusters == 1)
		return;
	for (int i = 0; i < paxos_n_clusters; i++)
	{
		bool known = true;
		int of_other = i == paxos_cluster ? 0 : paxos_node_connections(i, &known);

		if (known)
			n += of_other;
	}
	if (n > MOST)
		ereport(
			ERROR,
			(errcode(ERRCODE_TOO_MANY_CONNECTIONS),
			 errmsg("max_connections = %d is too low for one more cluster", MaxConnections),
			 errdetail("The nodes of all clusters of this server may need %d connections, and get "
					   "a quarter of max_connections at most.",
					   n),
			 errhint("Set max_connections to %d at least, and restart the server.", 4 * n)));
}
