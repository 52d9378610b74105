/*
 * parallel_build.c
 *	  Which index builds of replicated DDL may use parallel workers.
 *
 * Workers do not inherit the limits on users' functions, so such DDL runs without any (base/worker_settings.c).  The exception is a
 * B-tree that can call no function of a user.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "storage/lock.h"
#include "utils/rel.h"

#include "apply/execution.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "base/worker_settings.h"
#include "indexes/parallel_build.h"

/* The comparison of an array, range or row calls that of another type. */
static bool
is_built_in_column(Relation index, int column)
{
	Oid type = index->rd_opcintype[column];

	return index->rd_index->indkey.values[column] != 0 &&
		   index->rd_opfamily[column] < FirstNormalObjectId && type < FirstNormalObjectId &&
		   type != RECORDOID && (type == ANYENUMOID || !IsPolymorphicType(type));
}

int
paxos_parallel_build_limit(Relation index)
{
	if (index->rd_rel->relam != BTREE_AM_OID ||
		!heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL))
		return 0;
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		if (!is_built_in_column(index, i))
			return 0;
	}

	/* A worker would not know that the commands of version 1.1 compress entries in another way (indexes/entry.c). */
	if (paxos_applying && paxos_execution.working != NULL &&
		paxos_execution.version < PAXOS_VERSION_1_2)
		return 0;
	return paxos_configured_maintenance_workers();
}

/*
 * The learner can share a table with a lock's holder (table_locks/bypass.c), for which a worker would wait.  GetLockConflicts()
 * would miss a lock proxy, which has no transaction.
 */
static bool
is_shared(Relation table)
{
	const LockData *all = GetLockStatusData();
	LOCKTAG tag;
	LOCKMASK conflicts;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, RelationGetRelid(table));
	conflicts = GetLockTagsMethodTable(&tag)->conflictTab[ShareLock];
	for (int i = 0; i < all->nelements; i++)
	{
		const LockInstanceData *lock = &all->locks[i];

		if (lock->pid != MyProcPid && (lock->holdMask & conflicts) != 0 &&
			memcmp(&lock->locktag, &tag, sizeof(tag)) == 0)
			return true;
	}
	return false;
}

int
paxos_parallel_build_workers(Relation table, Relation index)
{
	int fixed = max_parallel_maintenance_workers;
	int limit = paxos_parallel_build_limit(index);
	volatile int n = 0;

	if (limit == 0)
		return 0;
	max_parallel_maintenance_workers = limit;
	PG_TRY();
	{
		n = plan_create_index_workers(RelationGetRelid(table), RelationGetRelid(index));
	}
	PG_FINALLY();
	{
		max_parallel_maintenance_workers = fixed;
	}
	PG_END_TRY();
	return n > 0 && !is_shared(table) ? n : 0;
}
