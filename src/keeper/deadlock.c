/*
 * deadlock.c
 *	  Sessions that wait for locks of one another.
 *
 * A session that waits looks whether who holds the lock waits, too, and for whom, until it comes to
 * itself, or to nobody.  All nodes have the same tables, so no node has to ask another.  One of the
 * circle has to give way: that with the highest token, and each finds for itself whether it is the one.
 * So it follows only those who wait at lower tokens.
 *
 * A connection of this node may wait in PostgreSQL's lock manager instead, for a row perhaps, or for an
 * advisory lock that another one here has.  PostgreSQL says for whom, and does not see the circle, because
 * we do not wait there.  So it is followed, too.  Other nodes do not see that part: the one with the highest
 * token may be among those who find nothing.  So after a while whoever finds the circle gives way.
 *
 * Not followed are
 *	- waits for a semaphore, to which it is the same who leaves;
 *	- places that stay when a call is over: nobody may be waiting there;
 *	- waits in the lock managers of other nodes: a circle with such waits on two nodes ends with the time
 *	  that its locks are given.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/array.h"
#include "utils/fmgrprotos.h"
#include "utils/snapmgr.h"

#include "keeper/lease_table.h"
#include "keeper/deadlock.h"

/* Those whom a session waits for, directly or not: sessions, and processes of this node. */
typedef struct Path
{
	List *sessions; /* int64 * */
	List *processes;
} Path;

static void
add_session(Path *path, int64 *session)
{
	int process = paxos_kept_process(*session);
	ListCell *lc;

	foreach (lc, path->sessions)
	{
		if (*(int64 *) lfirst(lc) == *session)
			return;
	}
	path->sessions = lappend(path->sessions, session);
	if (process != 0)
		path->processes = list_append_unique_int(path->processes, process);
}

/* Those who have to leave before the place gets its lock. */
static void
add_holders(Path *path, const PaxosPlace *place, Snapshot snapshot)
{
	ListCell *lc;

	foreach (lc, paxos_lock_holders(place->name, snapshot))
	{
		PaxosPlace *holder = lfirst(lc);

		if (holder->session != place->session && (place->places == 1 || holder->places == 1))
			add_session(path, &holder->session);
	}
}

static void
follow_session(Path *path, int64 session, int64 below, Snapshot snapshot)
{
	ListCell *lc;

	foreach (lc, paxos_places_of_session(session, snapshot))
	{
		PaxosPlace *other = lfirst(lc);

		if (other->token < below && !other->stays && !paxos_place_holds(other, snapshot))
			add_holders(path, other, snapshot);
	}
}

/* Without the lock: a look that comes too early is followed by another. */
static void
follow_process(Path *path, int process)
{
	PGPROC *proc = BackendPidGetProc(process);
	ArrayType *blockers;

	if (proc == NULL || *(LOCK *volatile *) &proc->waitLock == NULL)
		return;
	blockers = DatumGetArrayTypeP(DirectFunctionCall1(pg_blocking_pids, Int32GetDatum(process)));
	for (int i = 0; i < ArrayGetNItems(ARR_NDIM(blockers), ARR_DIMS(blockers)); i++)
	{
		int blocker = ((int32 *) ARR_DATA_PTR(blockers))[i];
		ListCell *lc;

		path->processes = list_append_unique_int(path->processes, blocker);
		foreach (lc, paxos_kept_of_process(blocker))
			add_session(path, lfirst(lc));
	}
}

bool
paxos_lock_deadlock(const PaxosPlace *place, bool any)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	Path path = {NIL, NIL};
	int sessions = 0;
	int processes = 0;
	bool found = false;

	add_holders(&path, place, snapshot);
	while (!found)
	{
		if (sessions < list_length(path.sessions))
		{
			int64 session = *(int64 *) list_nth(path.sessions, sessions++);

			found = session == place->session;
			if (!found)
				follow_session(&path, session, any ? PG_INT64_MAX : place->token, snapshot);
		}
		else if (processes < list_length(path.processes))
		{
			int process = list_nth_int(path.processes, processes++);

			found = process == MyProcPid;
			if (!found)
				follow_process(&path, process);
		}
		else
			break;
	}
	UnregisterSnapshot(snapshot);
	return found;
}
