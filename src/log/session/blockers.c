/*
 * blockers.c
 *	  Which of the transactions that block the learner are canceled, and which are terminated.
 *
 * The learner must leave a lock's queue to look for its holders, and those that were behind it get the lock at that moment.
 * They have done no harm, and their sessions may hold advisory locks.  So a session is terminated only if its own
 * transaction has blocked for paxos.yield_timeout.
 *
 * A role could then keep the learner out with one new session after another.  So once a session that came during the wait
 * had to be terminated, the others of its login role are terminated at once.
 *
 * No state.
 */
#include "postgres.h"

#include <signal.h>

#include "postmaster/bgworker.h"
#include "storage/proc.h"

#include "base/compat.h"
#include "base/settings.h"
#include "session/blockers.h"

typedef struct Blocker
{
	int pid;
	LocalTransactionId transaction;
	px_usec since_us; /* of the wait; 0 if the first scan has found it */
} Blocker;

void
paxos_blockers_scan(PaxosBlockers *blockers, px_usec waited_us)
{
	list_free_deep(blockers->previous);
	blockers->previous = blockers->current;
	blockers->current = NIL;
	blockers->waited_us = waited_us;
	blockers->scans++;
}

static const Blocker *
note(PaxosBlockers *blockers, const LockInstanceData *lock)
{
	Blocker *blocker = palloc(sizeof(Blocker));
	ListCell *lc;

	*blocker = (Blocker){lock->pid, PaxosLockTransaction(lock),
						 blockers->scans > 1 ? blockers->waited_us : 0};
	foreach (lc, blockers->previous)
	{
		const Blocker *known = lfirst(lc);

		if (known->pid == blocker->pid && known->transaction == blocker->transaction)
			blocker->since_us = known->since_us;
	}
	blockers->current = lappend(blockers->current, blocker);
	return blocker;
}

int
paxos_blockers_signal(const LockInstanceData *lock, const PGPROC *proc, void *blockers)
{
	PaxosBlockers *all = blockers;
	const Blocker *blocker = note(all, lock);

	if (all->waited_us - blocker->since_us < (px_usec) paxos_yield_timeout_ms * 1000)
		return list_member_oid(all->roles, proc->roleId) ? SIGTERM : SIGINT;

	/* The keeper has no role, and a sweeper can run the triggers of another role than its own. */
	if (blocker->since_us > 0 && OidIsValid(proc->roleId) &&
		GetBackgroundWorkerTypeByPid(proc->pid) == NULL)
		all->roles = list_append_unique_oid(all->roles, proc->roleId);
	return SIGTERM;
}
