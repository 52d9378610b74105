/*
 * trial_locks.c
 *	  The table locks of a trial do not hold up the learner.
 *
 * DDL is tried on the tables themselves, so PostgreSQL locks them, and waits for local sessions to do so.  Meanwhile the
 * learner has to go on applying rows, or it would cancel the statement.  It may: the trial touches no row, and is rolled
 * back.  So the learner shares these locks (table_locks/bypass.c), but not those that the transaction had before.
 *
 * State: the transaction that has too many locks to be told apart.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "ddl/catalog/object_use.h"
#include "table_locks/bypass.h"
#include "table_locks/trial_locks.h"
#include "tables/number.h"

/* The locks are read for each statement, which would take quadratic time in a large migration. */
#define MOST_LOCKS 1000

static LocalTransactionId has_many_locks = InvalidLocalTransactionId;

/* The learner reaches indexes and TOAST tables through their table, and does not know what is not committed. */
static bool
may_be_needed(Oid relid)
{
	char kind = get_rel_relkind(relid);
	int64 id;

	return kind != RELKIND_INDEX && kind != RELKIND_TOASTVALUE &&
		   (paxos_object_place(&(ObjectAddress){RelationRelationId, relid, 0}, &id) ==
				PAXOS_PLACE_LOCAL ||
			!paxos_number_is_open(id));
}

/* The relations that the transaction keeps writers out of.  Returns false if it has too many locks. */
static bool
find_kept(List **kept)
{
	LockData *data = GetLockStatusData();
	int n_locks = 0;

	for (int i = 0; i < data->nelements && n_locks <= MOST_LOCKS; i++)
	{
		const LockInstanceData *lock = &data->locks[i];

		if (lock->pid != MyProcPid || lock->locktag.locktag_type != LOCKTAG_RELATION)
			continue;
		n_locks++;
		if (lock->holdMask >= LOCKBIT_ON(ShareLock) && may_be_needed(lock->locktag.locktag_field2))
			*kept = lappend_oid(*kept, lock->locktag.locktag_field2);
	}
	pfree(data->locks);
	return n_locks <= MOST_LOCKS;
}

static void
end_trial(void *arg)
{
	if (MyProc != NULL)
		paxos_bypass_end();
}

void
paxos_trial_share_locks(void)
{
	MemoryContextCallback *callback;
	List *kept = NIL;

	if (paxos_shared == NULL)
		return;
	if (has_many_locks != PaxosMyTransaction() && !find_kept(&kept))
		has_many_locks = PaxosMyTransaction();
	callback = MemoryContextAllocZero(CurTransactionContext, sizeof(MemoryContextCallback));
	callback->func = end_trial;
	MemoryContextRegisterResetCallback(CurTransactionContext, callback);
	paxos_bypass_trial(kept, has_many_locks == PaxosMyTransaction());
}
