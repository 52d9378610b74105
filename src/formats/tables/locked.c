/*
 * locked.c
 *	  The relations that this process has locked.
 *
 * PostgreSQL does not export its list, so this reads the server's whole lock table.  It is not for frequent use.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lock.h"

#include "tables/locked.h"

List *
paxos_locked_relations(void)
{
	const LockData *data = GetLockStatusData();
	List *relids = NIL;

	for (int i = 0; i < data->nelements; i++)
	{
		const LockInstanceData *lock = &data->locks[i];

		if (lock->pid == MyProcPid && lock->holdMask != 0 &&
			lock->locktag.locktag_type == LOCKTAG_RELATION &&
			lock->locktag.locktag_field1 == MyDatabaseId)
			relids = lappend_oid(relids, lock->locktag.locktag_field2);
	}
	return relids;
}
