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
 * State: whether the transaction that is being proposed notifies.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_database.h"
#include "catalog/pg_language.h"
#include "commands/async.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "utils/rel.h"

#include "base/catalog_scan.h"
#include "notify/capture.h"
#include "notify/commit_lock.h"
#include "session/late_cancel.h"
#include "writeset/capture.h"

/* The learner stands still so long at most. */
#define MOST_MS 2000

static bool notifies = false;

static bool
is_pending(void)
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

/*
 * Such a trigger may notify by itself, as that of the extension tcn does, and the set does not say so.  A
 * table that was touched in a savepoint, and no more, may have gone with it.
 */
static bool
has_trigger_in_c(const PaxosCapture *set)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		Relation rel = try_table_open(set->tables[i].relid, AccessShareLock);
		TriggerDesc *triggers = rel != NULL ? rel->trigdesc : NULL;
		bool found = false;

		for (int j = 0; triggers != NULL && j < triggers->numtriggers && !found; j++)
			found = !triggers->triggers[j].tgisinternal &&
					paxos_function_language(triggers->triggers[j].tgfoid) == ClanguageId;
		if (rel != NULL)
			table_close(rel, NoLock);
		if (found)
			return true;
	}
	return false;
}

/* The set says what listeners are to hear, those on this node among them. */
void
paxos_notify_before_assembly(bool *may_leave)
{
	notifies = is_pending();
	if (notifies && *may_leave)
		*may_leave = paxos_notified_by_log() && !has_trigger_in_c(paxos_capture_current());
}

void
paxos_notify_look(void)
{
	if (!notifies)
		return;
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
	if (!notifies || LockAcquire(&tag, AccessExclusiveLock, false, true) != LOCKACQUIRE_NOT_AVAIL)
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
