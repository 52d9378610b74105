/*
 * build.c
 *	  Index builds that do not depend on the dead rows of this node.
 *
 * PostgreSQL also indexes deleted rows that some snapshot can still see.  Which rows those are
 * differs between nodes.  If one of them is too large for the index, or makes an index expression
 * fail, CREATE INDEX would fail on one node and succeed on the others.
 *
 * So if a build fails, it is repeated with an MVCC snapshot, as in the first phase of CREATE
 * INDEX CONCURRENTLY.  The table is locked against writers, so no later phase is needed.  The
 * index is then marked like one that has met broken HOT chains (pg_index.indcheckxmin), which keeps
 * older snapshots from using it.  That includes the transaction that has built it, so this is not the first choice.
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
#include "access/transam.h"
#include "access/xact.h"
#include "access/xloginsert.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_am.h"
#include "catalog/pg_class.h"
#include "catalog/storage.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "storage/bufmgr.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "gate/index_code.h"
#include "indexes/build.h"
#include "indexes/parallel_build.h"
#include "row_locks/access_method.h"

typedef struct Build
{
	Relation table;
	Relation index;
	IndexInfo *info;
	IndexBuildResult *result;
} Build;

static int depth = 0;

/* The last index that was built from live rows alone. */
static Oid lacks_dead_rows = InvalidOid;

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
build_empty_btree(Relation index, IndexInfo *info)
{
	IndexBuildResult *result = palloc0(sizeof(IndexBuildResult));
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
	if (paxos_rows_are_hidden)
		result->heap_tuples = paxos_hidden_build(info);
	return result;
}

static void
run_build(void *arg)
{
	Build *build = arg;

	build->result = build->index->rd_indam->ambuild(build->table, build->index, build->info);
}

/* Dead rows are not checked for uniqueness. */
static bool
may_be_of_dead_row(const ErrorData *error, Relation index)
{
	if (error->sqlerrcode == ERRCODE_UNIQUE_VIOLATION && error->constraint_name != NULL)
		return strcmp(error->constraint_name, RelationGetRelationName(index)) != 0;
	return !paxos_error_is_transient(error);
}

/* Hash and SP-GiST remember pages of the index in its cache entry. */
static void
discard_failed_build(Relation index, IndexInfo *info)
{
	paxos_err_forget();
	RelationTruncate(index, 0);
	if (index->rd_amcache != NULL)
		pfree(index->rd_amcache);
	index->rd_amcache = NULL;
	info->ii_ExpressionsState = NIL;
	info->ii_PredicateState = NULL;
}

/* A worker cannot assign the ID that its lock on the index needs. */
static void
run_parallel_build(void *arg)
{
	(void) GetCurrentTransactionId();
	run_build(arg);
}

/* False if there is no result.  A failure of the workers themselves must not become that of the command. */
static bool
build_in_parallel(Build *build)
{
	int planned = build->info->ii_ParallelWorkers;
	int workers = paxos_parallel_build_workers(build->table, build->index);
	ErrorData *error;

	if (workers == 0)
		return false;
	build->info->ii_ParallelWorkers = workers;
	error = paxos_catch_error(run_parallel_build, build);
	build->info->ii_ParallelWorkers = planned;
	if (error == NULL)
		return true;
	if (!may_be_of_dead_row(error, build->index))
		ReThrowError(error);
	discard_failed_build(build->index, build->info);
	return false;
}

static IndexBuildResult *
build_despite_dead_rows(Relation table, Relation index, IndexInfo *info)
{
	Build build = {table, index, info};
	bool is_empty = (paxos_rows_are_hidden && paxos_reports_row_changes(table)) ||
					RelationGetNumberOfBlocks(table) == 0;
	ErrorData *error;

	index->rd_indam->ambuild = GetIndexAmRoutineByAmId(index->rd_rel->relam, false)->ambuild;
	if (is_plain_btree(index, info) && is_empty)
		return build_empty_btree(index, info);
	if (!is_empty && !paxos_rows_are_hidden && build_in_parallel(&build))
		return build.result;
	if (IsolationUsesXactSnapshot() || is_empty)
		return index->rd_indam->ambuild(table, index, info);
	error = paxos_catch_error(run_build, &build);
	if (error == NULL)
		return build.result;
	if (!may_be_of_dead_row(error, index))
		ReThrowError(error);
	discard_failed_build(index, info);
	info->ii_Concurrent = true;
	run_build(&build);
	info->ii_Concurrent = false;
	info->ii_BrokenHotChain = true;
	lacks_dead_rows = RelationGetRelid(index);
	return build.result;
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
		rel->rd_indam->ambuild = build_despite_dead_rows;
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
	rel->rd_indam->ambuild = build_despite_dead_rows;

	/*
	 * The expressions of an index that this transaction has built survive invalidations.  So a session must not put the
	 * new body there, which a rollback to a savepoint would leave behind.
	 */
	rel->rd_indexprs = rel->rd_indpred = NIL;
	relation_close(rel, NoLock);
	paxos_code_keeps_calls = !paxos_applying;
	lacks_dead_rows = InvalidOid;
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
	if (lacks_dead_rows == index)
		hide_from_older_snapshots(index);
	CommandCounterIncrement();
}
