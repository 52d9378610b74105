/*
 * lock_delay.c
 *	  Deleting the locks of ended sessions, at once or after their delay.
 *
 * A client that falls silent may still be at work, and what it has sent to others may be on its way.  A fence
 * covers what can be fenced.  For the rest a lock may have a delay: when its session is lost, its row in
 * paxos.lock goes on keeping others out (leases/lock_queue.c) until the keeper deletes it.  So the delay
 * ends at a slot, for all nodes.
 *
 * The keeper counts a fifth more than the delay, by its own clock, from when it has seen the end.  Another
 * process that takes over starts again.  So a delay can take longer, and is never shorter.
 *
 * The rows are deleted by keyed operations, which wait for nobody's locks and fire no triggers.
 *
 * A session can have any number of locks, and the keeper has leases to renew.  So a pass over the locks of a
 * session takes as many calls as it needs.
 *
 * No state but the caller's.
 */
#include "postgres.h"

#include "nodes/pg_list.h"
#include "utils/snapmgr.h"

#include "base/shmem.h"
#include "core/px_keeper.h"
#include "leases/keyed_op.h"
#include "leases/lock_delay.h"
#include "leases/lock_queue.h"
#include "tables/table.h"

/* Of one session in one command, so that a session with many locks does not hold up the others. */
#define RELEASE_AT_ONCE 100

/* The token is a condition because the number of the session can be used again before the command arrives. */
static void
add_deletion(PaxosTxn *txn, const PaxosPlace *place)
{
	PaxosKeyedOp *op = paxos_row_op(&txn->then_ops, PAXOS_VERB_DELETE, PAXOS_LOCK_TABLE_ID);

	paxos_row_key(op, PAXOS_LOCK_SESSION, paxos_row_int(place->session));
	paxos_row_key(op, PAXOS_LOCK_NAME, place->name);
	paxos_row_where(op, PAXOS_LOCK_TOKEN, paxos_row_int(place->token));
}

/* The next locks of the pass, and one more.  A pass begins again if the lock at which it has stopped is gone. */
static List *
next_places(int64 session, PaxosDelay *delay, Snapshot snapshot)
{
	PaxosPlace place;
	bool resumes = delay->resume_token != 0 &&
				   paxos_place_of_token(delay->resume_token, snapshot, &place) &&
				   place.session == session;

	delay->resume_token = 0;
	if (!resumes)
		delay->due_us = 0;
	if (paxos_place_owner(session, snapshot, NULL))
		return NIL;
	return paxos_places_from(session, resumes ? place.name : "", RELEASE_AT_ONCE + 1, snapshot);
}

px_usec
paxos_delay_release(int64 session, PaxosDelay *delay, px_usec deadline, PaxosTxn *txn)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	px_usec now = paxos_now_us(); /* after the snapshot, which shows the end */
	PaxosDelay pass = *delay;     /* an error leaves the caller's as it was */
	List *places = next_places(session, &pass, snapshot);
	ListCell *lc;

	/* A higher token than before may belong to a later session with the same number. */
	foreach (lc, places)
	{
		const PaxosPlace *place = lfirst(lc);

		if (place->token > pass.last_token)
		{
			pass.since_us = now;
			pass.last_token = place->token;
		}
	}
	foreach (lc, places)
	{
		const PaxosPlace *place = lfirst(lc);
		px_usec due = px_delay_ends(pass.since_us, (px_usec) place->delay_ms * 1000);
		int n = foreach_current_index(lc);

		if (n == RELEASE_AT_ONCE || (n > 0 && paxos_now_us() >= deadline))
		{
			pass.resume_token = place->token;
			break;
		}

		/* Only a lock that was held has a delay. */
		if (due <= now || !paxos_place_counts(place, snapshot, NULL) ||
			!paxos_place_holds(place, snapshot))
		{
			add_deletion(txn, place);
			due = now;
		}
		pass.due_us = pass.due_us == 0 ? due : Min(pass.due_us, due);
	}
	UnregisterSnapshot(snapshot);
	*delay = pass;
	if (places == NIL)
		return 0;
	return pass.resume_token != 0 ? now : pass.due_us;
}
