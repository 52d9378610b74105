/*
 * orphan.c
 *	  The launcher ends the mixed transactions (roles/mixed.c) that their sessions have left behind.
 *
 * It knows them by their hidden prepared sets, and by the root's rows of commits.  It proposes to abort, finishes the set as the
 * first verdict says, and completes a commit.  Any number of launchers and the session can do so at once.
 *
 * So the waits only decide who is disturbed.  The launcher of the origin acts when the session has gone, the others when its node
 * has.  All act on a transaction that takes long: it may be waiting for the lock of a role whose holder waits for its set.
 *
 * State: since when it knows each transaction.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "base/database_worker.h"
#include "base/error.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/subtransaction.h"
#include "prepared/list.h"
#include "replicated/pins.h"
#include "replicated/server.h"
#include "roles/ddl_pause.h"
#include "roles/delegate.h"
#include "roles/mixed.h"
#include "roles/orphan.h"

#define SECOND UINT64CONST(1000000)

/* So long its node can be unreachable, and a transaction can take. */
#define GONE_US (3 * SECOND)
#define PATIENCE_US (50 * SECOND) /* before the alarm about prepared transactions */

/* The launcher has other work, for which the worker may be waiting. */
#define WORKER_MS 10000
#define PAUSE_US SECOND

typedef struct Orphan
{
	PaxosMixedId of;
	bool seen; /* in this round */
	px_usec since;
	px_usec connected_at; /* of its origin */
	px_usec due;
} Orphan;

typedef struct Finish
{
	int64 id;
	bool commits;
} Finish;

static List *known = NIL;

static void
note(PaxosMixedId of)
{
	MemoryContext caller;
	Orphan *o;
	ListCell *lc;

	foreach (lc, known)
	{
		o = lfirst(lc);
		if (o->of.id == of.id)
		{
			o->seen = true;
			return;
		}
	}
	caller = MemoryContextSwitchTo(TopMemoryContext);
	o = palloc(sizeof(Orphan));
	*o = (Orphan){.of = of, .seen = true, .since = paxos_now_us(), .connected_at = paxos_now_us()};
	known = lappend(known, o);
	MemoryContextSwitchTo(caller);
}

static void
note_all(void)
{
	ListCell *lc;

	for (int cluster = paxos_n_clusters; cluster < PaxosAllClusters(); cluster++)
	{
		PaxosDatabasePlace place;

		if (!paxos_place_get(cluster, &place) || !paxos_has_data_of(cluster))
			continue;
		foreach (lc, paxos_pins_in(cluster))
		{
			const char *gid = ((const PaxosPinned *) lfirst(lc))->gid;

			if (paxos_gid_is_hidden(gid))
				note((PaxosMixedId){paxos_mixed_id_of(gid), place.number});
		}
	}
	foreach (lc, paxos_decisions_to_complete())
		note(((const PaxosDecision *) lfirst(lc))->of);
}

static bool
is_connected(px_node node)
{
	bool connected = false;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
		connected |= paxos_shared->peers[i].node == node && paxos_shared->peers[i].connected;
	LWLockRelease(paxos_proposer_lock);
	return connected;
}

static bool
is_due(Orphan *o)
{
	px_node origin = PaxosMixedOrigin(o->of.id);
	px_usec now = paxos_now_us();

	if (origin == paxos_shared->node_id || is_connected(origin))
		o->connected_at = now;
	return now >= o->due &&
		   (now > o->since + PATIENCE_US || now > o->connected_at + GONE_US ||
			(origin == paxos_shared->node_id && !paxos_mixed_has_session(o->of.id)));
}

/* Returns NULL if the set has gone already. */
static char *
finish(const void *argument)
{
	const Finish *f = argument;

	paxos_prepared_catch_up();
	return paxos_mixed_finish(f->id, f->commits) ? "found" : NULL;
}

static void
resolve(void *arg)
{
	PaxosMixedId of = *(const PaxosMixedId *) arg;
	Finish f = {of.id, paxos_delegate_verdict(PAXOS_DELEGATE_ABORT, of, NIL, NIL, WORKER_MS)};
	int cluster = paxos_place_numbered(of.database);
	bool found = false;

	if (paxos_fate_of(of.database) == PAXOS_NOT_GONE)
	{
		if (!paxos_has_data_of(cluster))
			ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
							errmsg("its database is unavailable on this node")));
		found = paxos_database_worker_call_in(cluster, finish, &f, sizeof(f)) != NULL;
	}
	if (f.commits)
		(void) paxos_delegate_verdict(PAXOS_DELEGATE_COMPLETE, of, NIL, NIL, WORKER_MS);

	/* A node that was behind can abort a transaction that is complete and forgotten.  That has no effect. */
	if (!found && !f.commits)
		return;
	ereport(LOG, (errmsg("paxos steward: a transaction of node %d that changes roles was %s",
						 PaxosMixedOrigin(of.id), f.commits ? "completed" : "rolled back")));
}

/* After a failure it pauses for at least as long as the attempt has taken. */
static void
attempt(Orphan *o)
{
	px_usec began = paxos_now_us();
	ErrorData *error = paxos_catch_error(resolve, &o->of);

	if (error != NULL && o->due == 0)
		ereport(LOG,
				(errmsg("paxos steward: could not end a transaction that changes roles yet: %s",
						error->message)));
	o->due = paxos_now_us() + Max(PAUSE_US, paxos_now_us() - began);
}

bool
paxos_orphans_look_after(void)
{
	bool soon = false;
	ListCell *lc;

	if (paxos_witness || !paxos_has_data_of(PAXOS_ROOT))
		return false;
	note_all();
	foreach (lc, known)
	{
		Orphan *o = lfirst(lc);

		if (!o->seen)
		{
			known = foreach_delete_current (known, lc);
			pfree(o);
			continue;
		}
		o->seen = false;
		if (is_due(o))
			attempt(o);
		soon |= PaxosMixedOrigin(o->of.id) == paxos_shared->node_id && o->due == 0;
	}
	return soon;
}
