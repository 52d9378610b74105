/*
 * lock_sharing.c
 *	  Which of a session's table locks the learner may share for a command.
 *
 * An autocommit statement has done nothing under its locks, so it shares all of them (table_locks/bypass.c).  A function such as
 * paxos_record_changes() runs in the middle of a statement, and shares only the modes that its command needs.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "session/command_lock.h"
#include "table_locks/bypass.h"
#include "table_locks/ddl_locks.h"
#include "table_locks/lock_sharing.h"
#include "table_locks/table_lock.h"
#include "tables/table.h"
#include "writeset/capture.h"

static void
refuse_if_held(Oid relid, LOCKMASK modes)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	for (LOCKMODE mode = AccessShareLock; mode <= AccessExclusiveLock; mode++)
	{
		if ((modes & LOCKBIT_ON(mode)) != 0 && PaxosLockHeldByMe(&tag, mode))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_IN_USE),
					 errmsg("relation \"%s\" is in use by this transaction", get_rel_name(relid)),
					 errhint("Call the function in a statement of its own.")));
	}
}

static LOCKMASK
conflicts_of(const PaxosDdlLock *lock)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, lock->relid);
	return GetLockTagsMethodTable(&tag)->conflictTab[lock->mode];
}

static LOCKMASK
modes_for_function(const PaxosDdlOp *op)
{
	const PaxosCapture *set = paxos_capture_current();
	List *locks = paxos_ddl_locks(op);
	LOCKMASK shared = 0;
	ListCell *lc;

	foreach (lc, locks)
		shared |= LOCKBIT_ON(((PaxosDdlLock *) lfirst(lc))->mode);

	/* The learner would cancel the session, and the outcome would be unknown. */
	foreach (lc, locks)
	{
		const PaxosDdlLock *lock = lfirst(lc);

		refuse_if_held(lock->relid, conflicts_of(lock) & ~shared);
	}

	/* DDL has checked rows under these locks, as for a foreign key. */
	for (int i = 0; set != NULL && i < set->n_steps; i++)
	{
		foreach (lc, paxos_ddl_certified_tables(&set->steps[i].step.ddl))
		{
			if (paxos_is_lockable(paxos_table_id(lfirst_oid(lc))))
				refuse_if_held(lfirst_oid(lc), shared);
		}
	}
	return shared;
}

void
paxos_share_locks_for(const PaxosDdlOp *op)
{
	paxos_share_table_locks(op->uses_locks ? modes_for_function(op) : PAXOS_ALL_LOCK_MODES);
}
