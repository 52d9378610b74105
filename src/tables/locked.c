/*
 * locked.c
 *	  The relations that this process has locked.
 *
 * PostgreSQL does not export its list, so this reads the server's whole lock table.  It is not for frequent use.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/rel.h"

#include "tables/locked.h"
#include "tables/table.h"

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

bool
paxos_has_open_table(void)
{
	bool is_open = false;
	ListCell *lc;

	foreach (lc, paxos_locked_relations())
	{
		Relation rel = paxos_is_consensus_table(lfirst_oid(lc))
						   ? try_relation_open(lfirst_oid(lc), NoLock)
						   : NULL;

		if (rel == NULL)
			continue;
		is_open |= rel->rd_refcnt > 1;
		relation_close(rel, NoLock);
	}
	return is_open;
}
