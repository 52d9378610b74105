/*
 * wait_graph.c
 *	  Who waits for whom in the whole cluster.
 *
 * A wait for a row, or by a lock proxy, is reported by another node than the session's, and gets its start and
 * its deadlock_timeout from the session's node.  It ends when the session stops waiting: otherwise the request that
 * a victim is withdrawing would make a second victim.
 *
 * A wait in paxos.lock is reported as a token, and its blockers are read from this node's copy of the table.  They
 * are leases.  A connection's lease stands for its process.  Any other lease is a party of its own, which waits
 * while a process waits in its name.
 *
 * Of a node that does not report, only the rows in paxos.lock are known.  They count as
 * waits, so a cycle of such locks is found as long as a majority is up.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/secret_hash.h"
#include "deadlocks/wait_graph.h"
#include "leases/lock_queue.h"
#include "tables/table.h"

/* A waiter on a node that does not report has so long after deadlock_timeout to abort itself. */
#define UNREPORTED_GRACE_MS 2000

typedef struct Graph
{
	const PaxosWaitReport *report;
	Snapshot snapshot;
	List *waits;
	List *unowned;         /* int64: leases that block somebody and have no known process */
	HTAB *listed;          /* the same, as a set */
	MemoryContext scratch; /* for reading one queue */
} Graph;

static const PaxosClusterWait *
find_cluster_wait(const PaxosWaitReport *report, PaxosParty process, int64 token)
{
	ListCell *lc;

	foreach (lc, report->cluster_waits)
	{
		const PaxosClusterWait *wait = lfirst(lc);

		if (token != 0 ? wait->token == token : wait->process == process)
			return wait;
	}
	return NULL;
}

static PaxosParty
party_of_lease(Graph *graph, int64 lease)
{
	ListCell *lc;

	foreach (lc, graph->report->lease_owners)
	{
		const PaxosLeaseOwner *owner = lfirst(lc);

		if (owner->lease == lease)
			return owner->process;
	}
	return PAXOS_PARTY_LEASE | (uint64) lease;
}

static void
note_unowned(Graph *graph, int64 lease)
{
	bool found;
	int64 *entry = hash_search(graph->listed, &lease, HASH_ENTER, &found);

	if (!found)
		graph->unowned = lappend(graph->unowned, entry);
}

static PaxosLockWait *
add_queue_wait(Graph *graph, PaxosParty waiter, const PaxosPlace *place)
{
	MemoryContext caller = MemoryContextSwitchTo(graph->scratch);
	bool any_one;
	List *blockers = paxos_place_blockers(place, graph->snapshot, &any_one);
	PaxosLockWait *wait;
	ListCell *lc;

	MemoryContextSwitchTo(caller);
	wait = paxos_lock_wait_make(any_one ? PAXOS_LOCK_KIND_SEMAPHORE : PAXOS_LOCK_KIND_QUEUE, waiter,
								list_length(blockers));
	wait->locktype = paxos_lock_is_advisory(place->name) ? "advisory" : "paxos_lock";
	wait->mode = place->places == 1 ? "ExclusiveLock" : "ShareLock";
	wait->object = paxos_lock_upgraded(place->name);
	foreach (lc, blockers)
	{
		PaxosPlace *blocker = lfirst(lc);
		PaxosParty party = party_of_lease(graph, blocker->session);

		CHECK_FOR_INTERRUPTS();
		wait->blockers[wait->n_blockers++] = party;
		if (paxos_party_node(party) == 0)
			note_unowned(graph, blocker->session);
	}
	MemoryContextReset(graph->scratch);
	graph->waits = lappend(graph->waits, wait);
	return wait;
}

static void
add_reported_queue_wait(Graph *graph, const PaxosClusterWait *reported)
{
	PaxosPlace place;
	PaxosLockWait *wait;
	PaxosParty lease;

	if (!paxos_place_of_token(reported->token, graph->snapshot, &place))
		return;
	wait = add_queue_wait(graph, reported->process, &place);
	wait->since = reported->since;
	wait->timeout_ms = reported->timeout_ms;

	lease = party_of_lease(graph, place.session);
	if (lease == reported->process)
		return;
	wait = paxos_lock_wait_make(PAXOS_LOCK_KIND_LEASE, lease, 1);
	wait->since = reported->since;
	wait->blockers[wait->n_blockers++] = reported->process;
	graph->waits = lappend(graph->waits, wait);
}

static void
add_unreported_queue_waits(Graph *graph, int64 lease)
{
	ListCell *lc;

	foreach (lc, paxos_places_of_session(lease, graph->snapshot))
	{
		const PaxosPlace *place = lfirst(lc);
		MemoryContext caller = MemoryContextSwitchTo(graph->scratch);
		bool waits = !place->stays && !paxos_place_holds(place, graph->snapshot);
		PaxosLockWait *wait;

		MemoryContextSwitchTo(caller);
		MemoryContextReset(graph->scratch);
		CHECK_FOR_INTERRUPTS();
		if (!waits || find_cluster_wait(graph->report, 0, place->token) != NULL)
			continue;
		wait = add_queue_wait(graph, PAXOS_PARTY_LEASE | (uint64) lease, place);
		wait->since = place->since;
		if (GetCurrentTimestamp() <
			TimestampTzPlusMilliseconds(place->since,
										(int64) DeadlockTimeout + UNREPORTED_GRACE_MS))
			wait->timeout_ms = DeadlockTimeout;
	}
}

/* While its proxies wait, a session can itself be waiting for the same table on its own node. */
static bool
may_wait_locally(const PaxosWaitReport *report, PaxosParty session)
{
	ListCell *lc;

	foreach (lc, report->lock_waits)
	{
		if (((const PaxosLockWait *) lfirst(lc))->sleeper == session)
			return true;
	}
	return list_member_int(report->missing, (int) paxos_party_node(session));
}

static void
add_reported_wait(Graph *graph, PaxosLockWait *wait)
{
	if (wait->timeout_ms == 0)
	{
		const PaxosClusterWait *session = find_cluster_wait(graph->report, wait->waiter, 0);

		if (session != NULL && session->token == 0)
		{
			wait->since = session->since;
			wait->timeout_ms = session->timeout_ms;
		}
		else if (wait->kind == PAXOS_LOCK_KIND_ROW ||
				 !may_wait_locally(graph->report, wait->waiter))
			return; /* the manager or proxy has not heard yet that the session has given up */
	}
	graph->waits = lappend(graph->waits, wait);
}

List *
paxos_wait_graph(const PaxosWaitReport *report)
{
	HASHCTL ctl = {.keysize = sizeof(int64),
				   .entrysize = sizeof(int64),
				   .hash = paxos_secret_hash,
				   .hcxt = CurrentMemoryContext};
	Graph graph = {.report = report};
	ListCell *lc;

	foreach (lc, report->lock_waits)
		add_reported_wait(&graph, lfirst(lc));

	graph.listed =
		hash_create("paxos blocking leases", 64, &ctl, HASH_ELEM | HASH_FUNCTION | HASH_CONTEXT);
	graph.scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos lock queue", ALLOCSET_DEFAULT_SIZES);
	graph.snapshot = RegisterSnapshot(GetLatestSnapshot());
	foreach (lc, report->cluster_waits)
	{
		const PaxosClusterWait *wait = lfirst(lc);

		if (wait->token != 0)
			add_reported_queue_wait(&graph, wait);
	}

	/* The list grows meanwhile. */
	for (int i = 0; report->missing != NIL && i < list_length(graph.unowned); i++)
		add_unreported_queue_waits(&graph, *(int64 *) list_nth(graph.unowned, i));
	UnregisterSnapshot(graph.snapshot);
	MemoryContextDelete(graph.scratch);
	hash_destroy(graph.listed);
	return graph.waits;
}
