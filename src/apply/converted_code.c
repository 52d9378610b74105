/*
 * converted_code.c
 *	  Users' code in the indexes and partition keys of converted tables.
 *
 * The entries of a local index prove nothing.  Its function may have been replaced, and has run with the settings of
 * each writer, whereas it runs with fixed ones from now on (hooks/index_function.c).  Queries would miss rows, and a node
 * that joins might be unable to build the index.  So the origin rebuilds it.  For the same reason it checks that each
 * row is in the right partition.
 *
 * No state; all of it is part of the caller's transaction.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "access/transam.h"
#include "catalog/partition.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "apply/converted_code.h"
#include "apply/index_build.h"
#include "session/yield.h"
#include "tables/cascade.h"
#include "tables/extension.h"

/* For an index or a partitioned table, whether it is replicated yet or not. */
static bool
calls_users_code(Oid relid)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(&(ObjectAddress){RelationRelationId, relid, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if ((d->refclassid == ProcedureRelationId || d->refclassid == OperatorRelationId ||
			 d->refclassid == TSConfigRelationId || d->refclassid == TSDictionaryRelationId) &&
			d->refobjid >= FirstNormalObjectId &&
			!paxos_extension_trusted(d->refclassid, d->refobjid))
			return true;
	}
	return false;
}

List *
paxos_converted_code_indexes(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	List *indexes = RELKIND_HAS_STORAGE(rel->rd_rel->relkind) ? RelationGetIndexList(rel) : NIL;
	ListCell *lc;

	table_close(rel, NoLock);
	foreach (lc, indexes)
	{
		if (!calls_users_code(lfirst_oid(lc)))
			indexes = foreach_delete_current (indexes, lc);
	}
	return indexes;
}

static bool
is_routed_by_users_code(Oid relid)
{
	ListCell *lc;

	if (get_rel_relkind(relid) != RELKIND_RELATION || !get_rel_relispartition(relid))
		return false;
	foreach (lc, get_partition_ancestors(relid))
	{
		if (calls_users_code(lfirst_oid(lc)))
			return true;
	}
	return false;
}

static void
check_rows(Relation partition)
{
	EState *estate = CreateExecutorState();
	ExprContext *econtext = GetPerTupleExprContext(estate);
	ExprState *constraint = ExecPrepareCheck(RelationGetPartitionQual(partition), estate);
	TupleTableSlot *row = table_slot_create(partition, NULL);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(partition, snapshot, 0, NULL);

	econtext->ecxt_scantuple = row;
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		CHECK_FOR_INTERRUPTS();
		if (!ExecCheck(constraint, econtext))
			ereport(ERROR,
					(errcode(ERRCODE_CHECK_VIOLATION),
					 errmsg("partition constraint of relation \"%s\" is violated by some row",
							RelationGetRelationName(partition)),
					 errdetail("A function of the partition key has been replaced, or depends on "
							   "settings."),
					 errhint("Move such rows to the right partitions.")));
		ResetExprContext(econtext);
	}
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(row);
	FreeExecutorState(estate);
}

static void
check_partition(Oid relid)
{
	Relation partition = table_open(relid, NoLock);
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(partition->rd_rel->relowner,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	check_rows(partition);
	SetUserIdAndSecContext(user, security);
	table_close(partition, NoLock);
}

void
paxos_converted_code_adopt(Oid relid)
{
	ListCell *lc;

	if (is_routed_by_users_code(relid))
		check_partition(relid);
	foreach (lc, paxos_converted_code_indexes(relid))
	{
		if (paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock))
			paxos_index_rebuild(lfirst_oid(lc));
	}
}
