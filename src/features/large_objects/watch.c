/*
 * watch.c
 *	  Notices what PostgreSQL's functions do to large objects.
 *
 * The object access hook reports that an object is created or dropped.  Nothing reports a write: catalogs bypass the table
 * access method, and libpq and pgJDBC call lowrite() through the fast-path interface, with a descriptor that only PostgreSQL
 * can resolve.  But every write scans the index of pg_largeobject from its first page on, and ends that scan when it is done.
 * So this process gives the index another amendscan.  It looks at the pages from there on, and captures those that the current
 * command has changed.
 *
 * The hook announces each function before its first call in a transaction.  The indexes then stay open until the transaction
 * ends, because the entry of an open index keeps its routines.  A write that was not announced makes the commit fail.
 *
 * State: of the transaction.
 */
#include "postgres.h"

#include "access/relscan.h"
#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "tcop/pquery.h"
#include "tcop/tcopprot.h"
#include "utils/fmgroids.h"
#include "utils/guc_tables.h"
#include "utils/memutils.h"
#include "utils/pgstat_internal.h"
#include "utils/rel.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "convert/conversion_lock.h"
#include "ddl/origin/object_statement.h"
#include "large_objects/capture.h"
#include "large_objects/new_oid.h"
#include "large_objects/statement.h"
#include "large_objects/watch.h"
#include "reads/read_consistency.h"
#include "reads/transparent_read.h"
#include "replicated/database.h"
#include "tables/table.h"
#include "writeset/calls.h"

typedef struct WatchedIndex
{
	Oid oid;
	void (*wrap)(IndexAmRoutine *routines);
	Relation rel; /* NULL unless it is open */
	IndexAmRoutine routines;
} WatchedIndex;

static void wrap_pages(IndexAmRoutine *routines);

static WatchedIndex indexes[] = {{LargeObjectLOidPNIndexId, wrap_pages},
								 {LargeObjectMetadataOidIndexId, paxos_new_oid_wrap}};

static amendscan_function next_end_scan = NULL;

/* ---- writes ---- */

/* The last of the consecutive pages that the current command has changed according to 'changed', or -1. */
static int32
last_changed(Oid object, int32 first, Snapshot snapshot, bool (*changed)(HeapTuple, CommandId))
{
	PaxosPageScan pages = paxos_pages_begin(object, first, PG_INT32_MAX, snapshot);
	int32 last = -1;

	while (paxos_pages_next(&pages) && changed(pages.tuple, GetCurrentCommandId(false)))
		last = pages.page;
	paxos_pages_end(&pages);
	return last;
}

/* PostgreSQL lets a descriptor outlive its object.  The pages would turn up in a later object with that OID. */
static void
capture_write(Oid object, int32 first, Snapshot before)
{
	int32 last = last_changed(object, first, SnapshotSelf, paxos_page_created_by);

	if (last < 0)
		return;
	if (paxos_large_object_is_replicated(object) ||
		(paxos_database_replicates_all_kinds() && !LargeObjectExists(object)))
		paxos_large_object_written(
			object, first, Max(last, last_changed(object, first, before, paxos_page_removed_by)));
}

/* The value with which the scan compares a column of the index, or 'otherwise'. */
static Datum
bound_of(IndexScanDesc scan, AttrNumber column, Oid comparison, Datum otherwise)
{
	for (int i = 0; i < scan->numberOfKeys; i++)
	{
		if (scan->keyData[i].sk_attno == column && scan->keyData[i].sk_func.fn_oid == comparison)
			return scan->keyData[i].sk_argument;
	}
	return otherwise;
}

/* Nothing says whether the scan belongs to a write, so the pages are asked. */
static void
end_scan(IndexScanDesc scan)
{
	Oid object = DatumGetObjectId(bound_of(scan, 1, F_OIDEQ, ObjectIdGetDatum(InvalidOid)));

	next_end_scan(scan);
	if (!paxos_ending_own_page_scan && OidIsValid(object) && indexes[0].rel != NULL &&
		scan->heapRelation != NULL && TransactionIdIsValid(GetCurrentTransactionIdIfAny()))
		capture_write(object, DatumGetInt32(bound_of(scan, 2, F_INT4GE, Int32GetDatum(0))),
					  scan->xs_snapshot);
}

static void
wrap_pages(IndexAmRoutine *routines)
{
	next_end_scan = routines->amendscan;
	routines->amendscan = end_scan;
}

/* ---- the transaction ---- */

static bool
has_changed_pages(void)
{
	PgStat_SubXactStatus *top;
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, LargeObjectRelationId);
	if (!PaxosLockHeldByMe(&tag, RowExclusiveLock))
		return false;
	top = pgstat_get_xact_stack_level(GetCurrentTransactionNestLevel());
	for (PgStat_TableXactStatus *t = top->first; t != NULL; t = t->next)
	{
		if (*(const Oid *) t->parent == LargeObjectRelationId) /* as in writeset/commit.c */
			return true;
	}
	return false;
}

static void
reject_unseen_writes(void)
{
	if (!paxos_applying && TransactionIdIsValid(GetTopTransactionIdIfAny()) &&
		has_changed_pages() && paxos_replicates_all_ddl() && paxos_database_replicates_all_kinds())
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("large objects were changed in a way that is not replicated"),
						errhint("Use the functions of schema pg_catalog.")));
}

void
paxos_large_object_watch_before_commit(void)
{
	ResourceOwner caller = CurrentResourceOwner;

	if (indexes[0].rel == NULL)
	{
		reject_unseen_writes();
		return;
	}
	CurrentResourceOwner = TopTransactionResourceOwner;
	for (int i = 0; i < lengthof(indexes); i++)
	{
		if (indexes[i].rel != NULL)
			index_close(indexes[i].rel, NoLock);
		indexes[i].rel = NULL;
	}
	CurrentResourceOwner = caller;
}

void
paxos_large_object_watch_end(void)
{
	for (int i = 0; i < lengthof(indexes); i++)
		indexes[i].rel = NULL;
}

static void
open_index(WatchedIndex *index)
{
	ResourceOwner caller = CurrentResourceOwner;

	CurrentResourceOwner = TopTransactionResourceOwner;
	index->rel = index_open(index->oid, AccessShareLock);
	CurrentResourceOwner = caller;
	if (index->rel->rd_indam == &index->routines)
		return;
	index->routines = *index->rel->rd_indam;
	index->wrap(&index->routines);
	index->rel->rd_indam = &index->routines;
}

static void
watch(void)
{
	for (int i = 0; i < lengthof(indexes); i++)
	{
		if (indexes[i].rel == NULL)
			open_index(&indexes[i]);
	}
}

/* ---- the hook ---- */

/* A query has waited before it took its snapshot (writeset/calls.c). */
static void
catch_up(void)
{
	if (!paxos_large_objects_may_be_replicated() || !paxos_member_here())
		return;
	if (CurrentMemoryContext == MessageContext && ActivePortal == NULL &&
		debug_query_string == NULL && ActiveSnapshotSet())
		paxos_read_before_function_call();
	else if (paxos_reads_are_transparent() && !IsolationUsesXactSnapshot())
		paxos_read_wait();
}

static void
before_function(Oid function)
{
	PaxosLargeObjectUse use = paxos_large_object_use(function);

	if (use == 0 || !paxos_extension_here())
		return;
	if ((use & PAXOS_LARGE_OBJECT_LOOKS_UP) != 0)
		catch_up();
	if ((use & PAXOS_LARGE_OBJECT_CHANGES) != 0)
		watch();
}

/* A transaction that has begun before the database was replicated still has the former default. */
static bool
is_local_on_purpose(void)
{
	int n;
	struct config_generic **settings;

	if (paxos_ddl_scope >= PAXOS_DDL_ALL)
		return false;
	settings = PaxosAllSettings(&n);
	for (int i = 0; i < n; i++)
	{
		if (strcmp(settings[i]->name, "paxos.ddl") == 0)
			return settings[i]->source > PGC_S_DYNAMIC_DEFAULT;
	}
	return false;
}

static void
created(Oid object)
{
	paxos_conversion_await(false);
	paxos_large_objects_will_change();
	if (paxos_database_replicates_all_kinds() && !is_local_on_purpose())
		paxos_large_object_created(object);
	else if (paxos_replicates_all_ddl())
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("large objects are not replicated in this database"),
				 errdetail("It was replicated by a version before 1.3."),
				 errhint("Call paxos_replicate_database() again when all nodes have been "
						 "upgraded, or SET paxos.ddl = tables to do this on one node only.")));
}

static void
dropping(Oid object)
{
	paxos_large_objects_will_change();
	if (paxos_large_object_is_replicated(object) && !(paxos_trying && paxos_dropping_owned))
		paxos_large_object_dropping(object);
}

void
paxos_large_object_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
						  void *arg)
{
	if (paxos_applying || IsBinaryUpgrade)
		return;
	if (access == OAT_FUNCTION_EXECUTE)
		before_function(object_id);
	if (class_id != LargeObjectRelationId || (access != OAT_POST_CREATE && access != OAT_DROP) ||
		!paxos_extension_here())
		return;
	watch();
	if (access == OAT_POST_CREATE)
		created(object_id);
	else
		dropping(object_id);
}
