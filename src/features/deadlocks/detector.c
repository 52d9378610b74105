/*
 * detector.c
 *	  The keeper detects deadlocks across nodes.
 *
 * A cycle that PostgreSQL cannot see enters and leaves a node through a session that waits outside of its lock
 * manager, or through a lock proxy.  While this node has either, the keeper watches all lock waits.  When one has
 * lasted deadlock_timeout, it collects the waits of all nodes (deadlocks/wait_exchange.c).  It repeats that while such
 * a wait goes on, since any node can close a cycle later.
 *
 * If it is up to this node to break a cycle (core/px_deadlock.c), the waits are collected a second time, and only
 * those count that have not changed.  Waits in paxos.lock count only once this node has applied as much as any
 * node had the first time: before that it may not know of a release.
 *
 * A release that is still on its way to the row lock manager, a proxy or the log looks like a lock that is held.
 * That could feign a cycle only if it took longer than the victim's deadlock_timeout.
 *
 * State: the first collection, in this process.  After a restart or an error the detection begins again.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/procarray.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "base/digest.h"
#include "base/secret_hash.h"
#include "base/shmem.h"
#include "core/px_deadlock.h"
#include "deadlocks/detector.h"
#include "deadlocks/local_waits.h"
#include "deadlocks/session.h"
#include "deadlocks/wait_exchange.h"
#include "deadlocks/wait_graph.h"
#include "net/node_ids.h"
#include "tables/readable.h"
#include "tables/table.h"

/* Waits are looked at so often, and collected no more often. */
#define WATCH_MS 100

/* They are collected again after deadlock_timeout, or this if it is less. */
#define REPEAT_MS 1000

typedef struct Edges
{
	px_wait_edge *edges;
	uint32 n;
} Edges;

static uint64 awaited_round = 0; /* 0: none */
static TimestampTz requested_at = 0;

/* The first collection, while a cycle awaits confirmation. */
static Edges suspected = {NULL, 0};
static px_slot suspected_applied = 0;

/* ------------------------------------------------------------------
 * When to look
 * ------------------------------------------------------------------
 */

/* When the waits should be collected for one that began at 'since'. */
static TimestampTz
collection_due(TimestampTz since, int timeout_ms)
{
	TimestampTz first = TimestampTzPlusMilliseconds(since, timeout_ms);

	if (first > requested_at)
		return first;
	return TimestampTzPlusMilliseconds(requested_at, Min(timeout_ms, REPEAT_MS));
}

/* The same for all waits: DT_NOEND if there are none, 0 if none can be in a cycle across nodes. */
static TimestampTz
next_collection(void)
{
	TimestampTz due = DT_NOEND;
	bool involved = false;

	for (int i = 0; i < MaxBackends; i++)
	{
		PGPROC *proc = &ProcGlobal->allProcs[i];
		PaxosBackendWait wait;
		TimestampTz sleeps_since;

		if (proc->databaseId != MyDatabaseId)
			continue;
		wait = paxos_deadlock_wait_of(proc);
		involved = involved || wait.since != 0 || wait.for_node != 0;
		if (wait.since != 0)
			due = Min(due, collection_due(wait.since, wait.timeout_ms));

		/* It need not be overdue to be granted its lock out of turn. */
		sleeps_since = paxos_local_wait_start(proc);
		if (sleeps_since != 0)
			due = Min(due, collection_due(sleeps_since, Min(wait.timeout_ms, DeadlockTimeout)));
	}
	return involved ? Max(due, TimestampTzPlusMilliseconds(requested_at, WATCH_MS)) : 0;
}

static void
forget_suspicion(void)
{
	if (suspected.edges != NULL)
		pfree(suspected.edges);
	suspected = (Edges){NULL, 0};
}

px_usec
paxos_deadlock_detect_at(void)
{
	px_usec poll_at;
	TimestampTz now;
	TimestampTz due;

	if (paxos_wait_exchange_asked())
		return paxos_now_us();
	if (awaited_round != 0)
		return paxos_wait_exchange_done(awaited_round, &poll_at) ? paxos_now_us() : poll_at;
	now = GetCurrentTimestamp();
	requested_at = Min(requested_at, now); /* the clock may have been set back */
	due = next_collection();
	if (due == 0)
	{
		forget_suspicion();
		return 0;
	}
	due = Min(due, TimestampTzPlusMilliseconds(now, WATCH_MS));
	return paxos_now_us() + (px_usec) (Max(due, now) - now);
}

/* ------------------------------------------------------------------
 * Breaking cycles
 * ------------------------------------------------------------------
 */

/*
 * The search cannot be interrupted, and any number of leases can share a lock.  So blockers that wait for nothing,
 * and are in no cycle, are removed.  One stays, because every wait counts when a victim is chosen.
 */
static void
remove_idle_blockers(List *waits)
{
	HASHCTL ctl = {.keysize = sizeof(PaxosParty),
				   .entrysize = sizeof(PaxosParty),
				   .hash = paxos_secret_hash,
				   .hcxt = CurrentMemoryContext};
	HTAB *waiters =
		hash_create("paxos waiters", 64, &ctl, HASH_ELEM | HASH_FUNCTION | HASH_CONTEXT);
	ListCell *lc;

	foreach (lc, waits)
		(void) hash_search(waiters, &((PaxosLockWait *) lfirst(lc))->waiter, HASH_ENTER, NULL);
	foreach (lc, waits)
	{
		PaxosLockWait *wait = lfirst(lc);
		int n = 0;

		for (int i = 0; i < wait->n_blockers; i++)
		{
			CHECK_FOR_INTERRUPTS();
			if (i == 0 || hash_search(waiters, &wait->blockers[i], HASH_FIND, NULL) != NULL)
				wait->blockers[n++] = wait->blockers[i];
		}
		wait->n_blockers = n;
	}
	hash_destroy(waiters);
}

/* The same on all nodes.  0 if the wait cannot be the upgrade of a lock on a table or of an advisory lock. */
static uint64
object_of(const PaxosLockWait *wait)
{
	if (wait->kind == PAXOS_LOCK_KIND_QUEUE)
		return paxos_digest_text(wait->kind, wait->object);
	if (wait->kind == PAXOS_LOCK_KIND_LOCAL && wait->relation[0] != '\0' &&
		strcmp(wait->locktype, "tuple") != 0)
		return paxos_digest_text(wait->kind, wait->relation);
	return 0;
}

static Edges
make_edges(List *waits, bool with_queues)
{
	Edges graph = {NULL, 0};
	Size room = 0;
	ListCell *lc;

	remove_idle_blockers(waits);
	foreach (lc, waits)
		room += ((PaxosLockWait *) lfirst(lc))->n_blockers;
	graph.edges = palloc_array(px_wait_edge, room);
	foreach (lc, waits)
	{
		const PaxosLockWait *wait = lfirst(lc);
		uint64 object = object_of(wait);

		if (wait->kind == PAXOS_LOCK_KIND_SEMAPHORE ||
			(wait->kind == PAXOS_LOCK_KIND_QUEUE && !with_queues))
			continue;
		for (int i = 0; i < wait->n_blockers; i++)
			graph.edges[graph.n++] = (px_wait_edge){.waiter = wait->waiter,
													.blocker = wait->blockers[i],
													.since = wait->since,
													.timeout_ms = (uint32) wait->timeout_ms,
													.local_to = paxos_party_node(wait->sleeper),
													.soft = wait->soft,
													.object = object,
													.wait = (uint32) foreach_current_index(lc)};
	}
	return graph;
}

static void
append_party(StringInfo text, PaxosParty party, bool capital, bool lease_numbers)
{
	if (paxos_party_node(party) == 0 && !lease_numbers)
		appendStringInfoString(text, capital ? "A lease" : "a lease");
	else if (paxos_party_node(party) == 0)
		appendStringInfo(text, "%s " INT64_FORMAT, capital ? "Lease" : "lease",
						 (int64) (party & ~PAXOS_PARTY_LEASE));
	else
		appendStringInfo(text, "%s %d on node %d", capital ? "Process" : "process", (int) party,
						 paxos_shown_id(paxos_party_node(party)));
}

/* Of the names that users have chosen, a victim sees only that of its own request. */
static const char *
describe_lock(const PaxosLockWait *wait, bool own)
{
	if (wait->kind == PAXOS_LOCK_KIND_ROW)
		return psprintf("a row lock (%s)%s%s", wait->mode,
						wait->relation[0] == '\0' ? "" : " in relation ", wait->relation);
	if (wait->relation[0] != '\0')
		return psprintf("%s on %srelation %s", wait->mode,
						strcmp(wait->locktype, "tuple") == 0 ? "a tuple of " : "", wait->relation);
	if (paxos_lock_wait_is_named(wait))
		return own ? psprintf("lock \"%s\"", wait->object) : "a named lock";
	return psprintf("%s on %s", wait->mode, wait->object);
}

/* Only the role that has logged in is known of another process. */
static bool
may_list_leases(PaxosParty victim)
{
	const PGPROC *proc = BackendPidGetProc((int) victim);
	Oid role = proc != NULL ? proc->roleId : InvalidOid;

	return OidIsValid(role) &&
		   paxos_role_reads_table(paxos_table_relid(PAXOS_SESSION_TABLE_ID), role);
}

static char *
describe_cycle(List *waits, const px_wait_edge *edges, const uint32 *cycle, uint32 length)
{
	bool lease_numbers = may_list_leases(edges[cycle[0]].waiter);
	StringInfoData text;

	initStringInfo(&text);
	for (uint32 i = 0; i < length; i++)
	{
		const px_wait_edge *edge = &edges[cycle[i]];
		const PaxosLockWait *wait = list_nth(waits, (int) edge->wait);

		if (i > 0)
			appendStringInfoChar(&text, '\n');
		append_party(&text, edge->waiter, true, lease_numbers);
		if (wait->kind == PAXOS_LOCK_KIND_LEASE)
			appendStringInfoString(&text, " is used by ");
		else
			appendStringInfo(&text, " waits for %s; blocked by ", describe_lock(wait, i == 0));
		append_party(&text, edge->blocker, false, lease_numbers);
		appendStringInfoChar(&text, '.');
	}
	return text.data;
}

/* The wait of a session that can be aborted now, or NULL.  It need not be the one in the cycle. */
static const PaxosLockWait *
find_overdue_wait(List *waits, PaxosParty session)
{
	ListCell *lc;

	foreach (lc, waits)
	{
		const PaxosLockWait *wait = lfirst(lc);

		if (wait->waiter == session && wait->timeout_ms != 0 &&
			TimestampDifferenceExceeds(wait->since, GetCurrentTimestamp(), wait->timeout_ms))
			return wait;
	}
	return NULL;
}

static void
abort_wait(const PaxosLockWait *wait, const char *detail)
{
	PGPROC *proc;

	if (paxos_party_node(wait->sleeper) == paxos_party_node(wait->waiter))
		paxos_local_wait_abort(wait, detail);
	else if ((proc = BackendPidGetProc((int) wait->waiter)) != NULL)
		paxos_deadlock_choose(proc, wait->since, detail);
}

/* Is it up to this node to break a cycle?  If the edges are confirmed, it does so. */
static bool
break_cycles(List *waits, Edges graph, bool confirmed)
{
	px_node self = paxos_shared->node_id;
	uint32 *cycle = palloc_array(uint32, graph.n);
	px_deadlock_search search;
	uint32 length;
	bool found = false;

	px_deadlock_begin(&search, graph.edges, graph.n, palloc_array(px_wait_vertex, graph.n));
	while ((length = px_deadlock_next(&search, cycle)) > 0)
	{
		const px_wait_edge *edge = &graph.edges[cycle[0]];
		const PaxosLockWait *wait;

		if (edge->soft ? edge->local_to != self : paxos_party_node(edge->waiter) != self)
			continue;
		wait =
			edge->soft ? list_nth(waits, (int) edge->wait) : find_overdue_wait(waits, edge->waiter);
		if (wait == NULL)
			continue;
		found = true;
		if (!confirmed)
			break;
		if (edge->soft)
			paxos_local_wait_grant(wait);
		else
			abort_wait(wait, describe_cycle(waits, graph.edges, cycle, length));
	}
	return found;
}

static void
request_round(void)
{
	requested_at = GetCurrentTimestamp();
	awaited_round = paxos_wait_exchange_request();
}

static void
examine_round(void)
{
	bool caught_up = suspected.edges == NULL || paxos_applied_here() >= suspected_applied;
	PaxosWaitReport report = paxos_wait_exchange_result();
	List *waits = paxos_wait_graph(&report);
	Edges graph = make_edges(waits, caught_up);

	if (suspected.edges != NULL)
	{
		graph.n = px_deadlock_confirm(graph.edges, graph.n, suspected.edges, suspected.n);
		if (caught_up)
			forget_suspicion();
		(void) break_cycles(waits, graph, true);
	}
	else if (break_cycles(waits, graph, false))
	{
		Size size = sizeof(px_wait_edge) * graph.n;

		suspected.edges = memcpy(MemoryContextAlloc(TopMemoryContext, size), graph.edges, size);
		suspected.n = graph.n;
		suspected_applied = report.applied;
		request_round();
	}
}

void
paxos_deadlock_detect(void)
{
	px_usec poll_at;
	TimestampTz due;

	if (paxos_wait_exchange_asked())
		paxos_wait_exchange_answer();
	if (awaited_round == 0 && (due = next_collection()) != 0 && due <= GetCurrentTimestamp())
		request_round();
	else if (awaited_round != 0 && paxos_wait_exchange_done(awaited_round, &poll_at))
	{
		awaited_round = 0;
		examine_round();
	}
}
