/*
 * index_build.c
 *	  Index builds that do not depend on the dead rows of this node.
 *
 * PostgreSQL also indexes deleted rows that some snapshot can still see.  Which rows those are
 * differs between nodes.  If one of them is too large for the index, or makes an index expression
 * fail, CREATE INDEX would fail on one node and succeed on the others.
 *
 * So if a table has such rows, the index is built from an MVCC snapshot, as the first phase of CREATE
 * INDEX CONCURRENTLY does.  The table is locked against writers, so no later phase is needed.  The
 * index is then marked like one that has met broken HOT chains (pg_index.indcheckxmin), which keeps
 * older snapshots from using it.
 *
 * The snapshot of a REPEATABLE READ transaction can lack live rows, so that builds as usual.  It is the origin, where an
 * error keeps the command from being sent.
 *
 * Before version 17, PostgreSQL syncs the file of every new B-tree, and the whole log would wait for that.  So a plain
 * B-tree on an empty table gets its metapage through the buffer pool and WAL instead.  Any other index is built as
 * usual, because the build can raise an error.
 *
 * PostgreSQL has no hook between creating an index and building it.  The relation cache entry of the
 * new index has its own copy of the access method's callbacks, and the build callback is replaced
 * there.
 */
#include "postgres.h"

#include "access/amapi.h"
#include "access/htup_details.h"
#include "access/nbtree.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/transam.h"
#include "access/xact.h"
#include "access/xloginsert.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_am.h"
#include "catalog/pg_class.h"
#include "executor/tuptable.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "storage/bufmgr.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "apply/index_build.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "tables/index_code.h"

static int depth = 0;

static bool
has_recently_dead_rows(Relation table)
{
	TupleTableSlot *row = table_slot_create(table, NULL);
	SnapshotData not_removable;
	TableScanDesc scan;
	bool found = false;

	InitNonVacuumableSnapshot(not_removable, GlobalVisTestFor(table));
	scan = table_beginscan(table, &not_removable, 0, NULL);
	while (!found && table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		CHECK_FOR_INTERRUPTS();
		found = !table_tuple_satisfies_snapshot(table, row, SnapshotSelf);
	}
	ExecDropSingleTupleTableSlot(row);
	table_endscan(scan);
	return found;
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

static IndexBuildResult *
build_empty_btree(Relation index)
{
	bool all_equal_image = _bt_allequalimage(index, false);
	Buffer buffer = ReadBuffer(index, P_NEW);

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

static IndexBuildResult *
build_from_live_rows(Relation table, Relation index, IndexInfo *info)
{
	ambuild_function build = GetIndexAmRoutineByAmId(index->rd_rel->relam, false)->ambuild;
	IndexBuildResult *result;

	index->rd_indam->ambuild = build;
	if (is_plain_btree(index, info) && RelationGetNumberOfBlocks(table) == 0)
		return build_empty_btree(index);
	if (IsolationUsesXactSnapshot() || !has_recently_dead_rows(table))
		return build(table, index, info);
	info->ii_Concurrent = true;
	result = build(table, index, info);
	info->ii_Concurrent = false;
	info->ii_BrokenHotChain = true;
	return result;
}

void
paxos_index_build_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
						 void *arg)
{
	Relation rel;

	if (depth == 0 || access != OAT_POST_CREATE || class_id != RelationRelationId || sub_id != 0)
		return;
	rel = relation_open(object_id, NoLock);
	if (rel->rd_rel->relkind == RELKIND_INDEX)
	{
		/* This completes the cache entry; index_create() would do it next. */
		CommandCounterIncrement();
		rel->rd_indam->ambuild = build_from_live_rows;
	}
	relation_close(rel, NoLock);
}

void
paxos_index_builds_begin(void)
{
	depth++;
}

void
paxos_index_builds_end(void)
{
	depth--;
}

/* Unlike CREATE INDEX, REINDEX does not set the mark. */
static void
hide_from_older_snapshots(Oid index)
{
	Relation catalog = table_open(IndexRelationId, RowExclusiveLock);
	HeapTuple tuple = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(index));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for index %u", index);
	((Form_pg_index) GETSTRUCT(tuple))->indcheckxmin = true;
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
}

void
paxos_index_rebuild(Oid index)
{
	Relation rel;

	/* The relation cache has the expressions with their constant parts evaluated, and with functions inlined. */
	CacheInvalidateRelcacheByRelid(index);
	CommandCounterIncrement();

	/* The lock keeps the entry from being invalidated before the build has opened it. */
	rel = relation_open(index, NoLock);
	rel->rd_indam->ambuild = build_from_live_rows;

	/*
	 * The expressions of an index that this transaction has built survive invalidations.  So a session must not put the
	 * new body there, which a rollback to a savepoint would leave behind.
	 */
	rel->rd_indexprs = rel->rd_indpred = NIL;
	relation_close(rel, NoLock);
	paxos_code_keeps_calls = !paxos_applying;
	PG_TRY();
	{
		PaxosReindexIndex(index);
	}
	PG_FINALLY();
	{
		paxos_code_keeps_calls = false;
	}
	PG_END_TRY();
	CommandCounterIncrement();
	hide_from_older_snapshots(index);
	CommandCounterIncrement();
}
