/*
 * scratch_storage.c
 *	  Cheap storage for the empty tables on which DDL is tried.
 *
 * A trial creates tables and indexes only to roll them back.  Creating their files, and syncing each index, takes
 * most of its time.  So these tables get no TOAST table, and a plain B-tree index gets its metapage through the
 * buffer pool.  Any other index is built as usual, because the build can raise an error that the trial must find.
 *
 * State: whether such a trial is running.  It ends with the memory of the trial's subtransaction.
 */
#include "postgres.h"

#include "access/nbtree.h"
#include "access/transam.h"
#include "access/xloginsert.h"
#include "catalog/pg_am.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "apply/index_build.h"
#include "apply/scratch_storage.h"
#include "locks/access_method.h"

static bool active = false;

/* PostgreSQL checks and stores the parameters of a TOAST table only if there is one. */
static bool
has_storage_parameters(const Node *stmt)
{
	ListCell *lc;

	if (IsA(stmt, CreateStmt))
		return ((const CreateStmt *) stmt)->options != NIL;
	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, lc)->subtype;

		if (type == AT_SetRelOptions || type == AT_ResetRelOptions)
			return true;
	}
	return false;
}

static void
end_trial(void *arg)
{
	active = paxos_without_toast = false;
	paxos_index_builds_end();
}

void
paxos_scratch_storage_begin(const Node *stmt)
{
	MemoryContextCallback *callback;

	if (active)
		return;
	callback = MemoryContextAllocZero(CurTransactionContext, sizeof(MemoryContextCallback));
	callback->func = end_trial;
	MemoryContextRegisterResetCallback(CurTransactionContext, callback);
	paxos_index_builds_begin();
	paxos_without_toast = !has_storage_parameters(stmt);
	active = true;
}

static bool
is_plain_btree(Relation index, const IndexInfo *info)
{
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		if (index->rd_opfamily[i] >= FirstNormalObjectId)
			return false;
	}
	return index->rd_rel->relam == BTREE_AM_OID && info->ii_Expressions == NIL &&
		   info->ii_Predicate == NIL;
}

IndexBuildResult *
paxos_scratch_index_build(Relation table, Relation index, const IndexInfo *info)
{
	Buffer buffer;
	bool all_equal_image;

	if (!active || !is_plain_btree(index, info) || RelationGetNumberOfBlocks(table) > 0)
		return NULL;
	all_equal_image = _bt_allequalimage(index, false);
	buffer = ReadBuffer(index, P_NEW);
	LockBuffer(buffer, BUFFER_LOCK_EXCLUSIVE);
	START_CRIT_SECTION();
	_bt_initmetapage(BufferGetPage(buffer), P_NONE, 0, all_equal_image);
	MarkBufferDirty(buffer);
	if (RelationNeedsWAL(index))
		(void) log_newpage_buffer(buffer, true);
	END_CRIT_SECTION();
	UnlockReleaseBuffer(buffer);
	return palloc0(sizeof(IndexBuildResult));
}
