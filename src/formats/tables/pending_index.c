/*
 * pending_index.c
 *	  Indexes of consensus tables that are not part of the replicated state.
 *
 * An index is *pending* while CREATE INDEX CONCURRENTLY builds it, and after DROP INDEX CONCURRENTLY until its last
 * user has finished.  Nodes have it at different times, or never, so it must not affect the result of any command
 * (apply/pending_rows.c).
 *
 * Its name is paxos_build_<key>, and it is not valid.  But users can choose such a name, and REINDEX makes an index
 * valid.  So it is also marked by an automatic dependency on the procedure paxos.build_index, which no statement can create.
 *
 * The copy that REINDEX CONCURRENTLY makes of any index is pending, too, and so is the index that it has replaced.  They have
 * the mark (indexes/reindex.c), and the names that PostgreSQL gives them.
 *
 * State: in the catalogs.  After a crash nobody holds the locks of builders, so the learner drops all of them.
 */
#include "postgres.h"

#include <inttypes.h>

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_index.h"
#include "catalog/pg_proc.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/catcache.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/error.h"
#include "base/own_objects.h"
#include "tables/pending_index.h"

#define PREFIX "paxos_build_"
#define COMPLETE_SUFFIX "_done"
#define USABLE_SUFFIX "_old"
#define COPY_SUFFIX "_ccnew"
#define REPLACED_SUFFIX "_ccold"

static Oid
mark_procedure(void)
{
	CatCList *candidates = SearchSysCacheList1(PROCNAMEARGSNSP, CStringGetDatum("build_index"));
	Oid found = InvalidOid;

	for (int i = 0; i < candidates->n_members; i++)
	{
		Form_pg_proc form = (Form_pg_proc) GETSTRUCT(&candidates->members[i]->tuple);

		if (form->pronamespace == paxos_own_schema() &&
			paxos_is_own_object(ProcedureRelationId, form->oid))
			found = form->oid;
	}
	ReleaseSysCacheList(candidates);
	return found;
}

static List *
marked_indexes(void)
{
	Oid procedure = mark_procedure();
	List *indexes = NIL;
	Relation depend;
	ScanKeyData key[2];
	SysScanDesc scan;
	HeapTuple tuple;

	if (!OidIsValid(procedure))
		return NIL;
	depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyInit(&key[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(ProcedureRelationId));
	ScanKeyInit(&key[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(procedure));
	scan = systable_beginscan(depend, DependReferenceIndexId, true, NULL, 2, key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);

		if (d->classid == RelationRelationId && d->deptype == DEPENDENCY_AUTO)
			indexes = lappend_oid(indexes, d->objid);
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	return indexes;
}

char *
paxos_pending_name(uint64 key, bool complete)
{
	return psprintf(PREFIX "%016" PRIx64 "%s", (uint64_t) key, complete ? COMPLETE_SUFFIX : "");
}

bool
paxos_index_is_pending(Oid relid)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	const char *name;
	bool is_index;
	bool of_build;
	bool of_reindex;
	bool invalid;

	if (!HeapTupleIsValid(tuple))
		return false;
	is_index = ((Form_pg_class) GETSTRUCT(tuple))->relkind == RELKIND_INDEX;
	name = NameStr(((Form_pg_class) GETSTRUCT(tuple))->relname);
	of_build = strncmp(name, PREFIX, strlen(PREFIX)) == 0;
	of_reindex = strstr(name, COPY_SUFFIX) != NULL || strstr(name, REPLACED_SUFFIX) != NULL;
	ReleaseSysCache(tuple);
	if (!is_index || !(of_build || of_reindex) ||
		!HeapTupleIsValid(tuple = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(relid))))
		return false;
	invalid = !((Form_pg_index) GETSTRUCT(tuple))->indisvalid;
	ReleaseSysCache(tuple);
	return (of_build && invalid) || list_member_oid(marked_indexes(), relid);
}

void
paxos_refuse_pending_index(Oid relid)
{
	if (paxos_index_is_pending(relid))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_IN_USE),
						errmsg("index \"%s\" is being built or dropped", get_rel_name(relid)),
						errdetail("It exists only on this node."),
						errhint("It is removed automatically when it is no longer needed.")));
}

static List *
add_pending_of_table(List *indexes, Oid table)
{
	Relation catalog = table_open(IndexRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, Anum_pg_index_indrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(table));
	scan = systable_beginscan(catalog, IndexIndrelidIndexId, true, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Oid index = ((Form_pg_index) GETSTRUCT(tuple))->indexrelid;

		if (paxos_index_is_pending(index))
			indexes = list_append_unique_oid(indexes, index);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return indexes;
}

List *
paxos_pending_indexes(void)
{
	List *indexes = NIL;
	ListCell *lc;

	foreach (lc, marked_indexes())
		indexes = add_pending_of_table(indexes, IndexGetRelation(lfirst_oid(lc), true));
	return indexes;
}

bool
paxos_table_has_pending_index(Oid table)
{
	List *indexes = add_pending_of_table(NIL, table);
	ListCell *lc;

	/* The learner drops only what it finds by a mark. */
	foreach (lc, indexes != NIL ? marked_indexes() : NIL)
	{
		if (list_member_oid(indexes, lfirst_oid(lc)))
			return true;
	}
	return false;
}

bool
paxos_pending_is_complete(Oid index)
{
	const char *name = get_rel_name(index);

	return paxos_index_is_pending(index) && strncmp(name, PREFIX, strlen(PREFIX)) == 0 &&
		   strstr(name, COMPLETE_SUFFIX) != NULL;
}

bool
paxos_pending_has_builder(Oid index)
{
	char *name = get_rel_name(index);
	uint64 key;
	LOCKTAG tag;

	if (name == NULL || strncmp(name, PREFIX, strlen(PREFIX)) != 0)
		return false;
	key = strtou64(name + strlen(PREFIX), NULL, 16);
	PaxosSetBuildLockTag(tag, key);
	if (LockAcquire(&tag, ShareLock, false, true) == LOCKACQUIRE_NOT_AVAIL)
		return true;
	(void) LockRelease(&tag, ShareLock, false);
	return false;
}

void
paxos_pending_mark(Oid index)
{
	ObjectAddress object;
	ObjectAddress procedure;

	ObjectAddressSet(object, RelationRelationId, index);
	ObjectAddressSet(procedure, ProcedureRelationId, mark_procedure());
	recordDependencyOn(&object, &procedure, DEPENDENCY_AUTO);
}

void
paxos_pending_unmark(Oid index)
{
	(void) deleteDependencyRecordsForSpecific(RelationRelationId, index, DEPENDENCY_AUTO,
											  ProcedureRelationId, mark_procedure());
}

void
paxos_pending_unmark_table(Oid table)
{
	ListCell *lc;

	foreach (lc, marked_indexes())
	{
		if (IndexGetRelation(lfirst_oid(lc), true) == table)
			paxos_pending_unmark(lfirst_oid(lc));
	}
}

bool
paxos_pending_was_usable(Oid index)
{
	return get_index_isvalid(index) || strstr(get_rel_name(index), USABLE_SUFFIX) != NULL ||
		   strstr(get_rel_name(index), REPLACED_SUFFIX) != NULL;
}

void
paxos_pending_abandon(Oid index)
{
	const char *suffix = paxos_pending_was_usable(index) ? USABLE_SUFFIX : "";
	uint64 key;

	if (!pg_strong_random(&key, sizeof(key)))
		elog(ERROR, "could not generate a random name");
	RenameRelationInternal(index, psprintf("%s%s", paxos_pending_name(key, false), suffix), true,
						   true);
	CommandCounterIncrement();
}

static void
store_state(HeapTuple tuple)
{
	Relation catalog = table_open(IndexRelationId, RowExclusiveLock);

	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
	CacheInvalidateRelcacheByRelid(((Form_pg_index) GETSTRUCT(tuple))->indrelid);
	CommandCounterIncrement();
}

static HeapTuple
copy_state(Oid index)
{
	HeapTuple tuple = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(index));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for index %u", index);
	return tuple;
}

void
paxos_index_set_valid(Oid index, bool valid)
{
	HeapTuple tuple = copy_state(index);

	((Form_pg_index) GETSTRUCT(tuple))->indisvalid = valid;
	store_state(tuple);
}

void
paxos_index_clear_ready(Oid index)
{
	HeapTuple tuple = copy_state(index);

	((Form_pg_index) GETSTRUCT(tuple))->indisready = false;
	store_state(tuple);
}
