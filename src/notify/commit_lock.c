/*
 * commit_lock.c
 *	  NOTIFY in a transaction with a write set: the lock that all who notify have to take.
 *
 * PostgreSQL takes it in the commit, behind our callback (PreCommit_Notify()), so that
 * notifications are queued in the order of commits.  There is one for the whole server, and who
 * holds it may wait for a synchronous standby, for ever if that is dead.  Hence:
 *
 *	- it is not held while the set is on its way: without a majority every NOTIFY of the server,
 *	  in databases that have nothing to do with the cluster, would wait for that;
 *	- it is not left to PostgreSQL: in the turn the learner waits for this session, and would wait
 *	  for that standby.
 *
 * So it is waited for twice.  Before the set is sent, where a cancel is heard and says that nothing
 * has happened, and given back at once: whom a dead standby holds up waits there.  Then in the
 * turn, with a bound, and kept until the commit, which flushes nothing.  In front of us are then
 * only commits that were begun meanwhile.  None of them waits for the learner or for us: they have
 * run their callbacks, and a turn is over only when its locks are released.  If the bound
 * is met all the same (a standby that has died in between, or applies to this very cluster), the
 * set is applied without its session, as after any other failure in the turn.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_database.h"
#include "commands/async.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/lock.h"
#include "storage/proc.h"

#include "notify/commit_lock.h"
#include "session/late_cancel.h"

/* The learner stands still so long at most. */
#define MOST_MS 2000

bool
paxos_notify_pending(void)
{
	MemoryContext caller = CurrentMemoryContext;
	volatile bool pending = false;

	PG_TRY();
	{
		AtPrepare_Notify(); /* nothing else tells whether there is any */
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		pending = true;
	}
	PG_END_TRY();
	return pending;
}

void
paxos_notify_look(void)
{
	LockSharedObject(DatabaseRelationId, InvalidOid, 0, AccessExclusiveLock);
	UnlockSharedObject(DatabaseRelationId, InvalidOid, 0, AccessExclusiveLock);
}

/*
 * Interrupts are held; but a lock that is waited for with a bound needs them.  Who does not get
 * it has lost its transaction: at this stage of a commit no subtransaction can be taken back.
 */
void
paxos_notify_lock(void)
{
	MemoryContext caller = CurrentMemoryContext;
	int timeout = LockTimeout;
	LOCKTAG tag;

	SET_LOCKTAG_OBJECT(tag, InvalidOid, DatabaseRelationId, InvalidOid, 0);
	if (LockAcquire(&tag, AccessExclusiveLock, false, true) != LOCKACQUIRE_NOT_AVAIL)
		return;

	/* a cancel that came with the turn came too late */
	paxos_cancel_postpone();
	RESUME_INTERRUPTS();
	PG_TRY();
	{
		LockTimeout = MOST_MS;
		(void) LockAcquire(&tag, AccessExclusiveLock, false, false);
		LockTimeout = timeout;
	}
	PG_CATCH();
	{
		int code = geterrcode();

		LockTimeout = timeout;
		if (code != ERRCODE_LOCK_NOT_AVAILABLE && code != ERRCODE_T_R_DEADLOCK_DETECTED)
			PG_RE_THROW();
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("could not obtain the lock of NOTIFY within %d ms", MOST_MS)));
	}
	PG_END_TRY();
	HOLD_INTERRUPTS();
}
