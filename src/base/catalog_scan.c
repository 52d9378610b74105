/*
 * catalog_scan.c
 *	  Reading and changing rows of PostgreSQL's catalogs.
 *
 * No state.  No lock on a catalog outlasts a call.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_index.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_shdepend.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/primary_key.h"

static List *
scan(Oid catalog, Oid index, Snapshot snapshot, int n_keys, ScanKey keys)
{
	Relation rel = table_open(catalog, AccessShareLock);
	SysScanDesc desc = systable_beginscan(rel, index, OidIsValid(index), snapshot, n_keys, keys);
	List *rows = NIL;
	HeapTuple row;

	while (HeapTupleIsValid(row = systable_getnext(desc)))
		rows = lappend(rows, heap_copytuple(row));
	systable_endscan(desc);
	table_close(rel, AccessShareLock);
	return rows;
}

static ScanKeyData
equals(AttrNumber column, Oid value)
{
	ScanKeyData key;

	ScanKeyInit(&key, column, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(value));
	return key;
}

List *
paxos_scan_all(Oid catalog, Snapshot snapshot)
{
	return scan(catalog, InvalidOid, snapshot, 0, NULL);
}

List *
paxos_scan_created(Oid catalog, Snapshot snapshot)
{
	ScanKeyData key;

	ScanKeyInit(&key, get_object_attnum_oid(catalog), BTGreaterEqualStrategyNumber, F_OIDGE,
				ObjectIdGetDatum(FirstNormalObjectId));
	return scan(catalog, get_object_oid_index(catalog), snapshot, 1, &key);
}

List *
paxos_scan_oid(Oid catalog, Oid index, AttrNumber column, Oid value)
{
	ScanKeyData key = equals(column, value);

	return scan(catalog, index, NULL, 1, &key);
}

List *
paxos_scan_dependencies_of(Oid class_id, Oid object_id)
{
	ScanKeyData keys[] = {equals(Anum_pg_depend_classid, class_id),
						  equals(Anum_pg_depend_objid, object_id)};

	return scan(DependRelationId, DependDependerIndexId, NULL, 2, keys);
}

List *
paxos_scan_dependencies_on(Oid class_id, Oid object_id, Snapshot snapshot)
{
	ScanKeyData keys[] = {equals(Anum_pg_depend_refclassid, class_id),
						  equals(Anum_pg_depend_refobjid, object_id)};

	return scan(DependRelationId, DependReferenceIndexId, snapshot, OidIsValid(object_id) ? 2 : 1,
				keys);
}

List *
paxos_scan_role_dependents(Oid role, char kind)
{
	ScanKeyData keys[] = {equals(Anum_pg_shdepend_refclassid, AuthIdRelationId),
						  equals(Anum_pg_shdepend_refobjid, role)};
	List *found = NIL;
	ListCell *lc;

	foreach (lc, scan(SharedDependRelationId, SharedDependReferenceIndexId, NULL, 2, keys))
	{
		Form_pg_shdepend d = lfirst_form(lc);

		if (d->dbid == MyDatabaseId && d->deptype == kind)
			found = lappend(found, d);
	}
	return found;
}

HeapTuple
paxos_object_row(Oid class_id, Oid object_id)
{
	Relation catalog = table_open(class_id, AccessShareLock);
	HeapTuple row = get_catalog_object_by_oid(catalog, get_object_attnum_oid(class_id), object_id);

	table_close(catalog, AccessShareLock);
	return row;
}

/* The catalog is locked first, because VACUUM FULL would move the row. */
bool
paxos_object_set(Oid class_id, Oid object_id, int column, Datum value, bool missing_ok)
{
	Relation catalog = table_open(class_id, RowExclusiveLock);
	HeapTuple row = get_catalog_object_by_oid(catalog, get_object_attnum_oid(class_id), object_id);
	bool isnull = false;

	if (row != NULL)
		CatalogTupleUpdate(
			catalog, &row->t_self,
			heap_modify_tuple_by_cols(row, RelationGetDescr(catalog), 1, &column, &value, &isnull));
	else if (!missing_ok)
		elog(ERROR, "cache lookup failed for %s %u", get_object_class_descr(class_id), object_id);
	table_close(catalog, RowExclusiveLock);
	return row != NULL;
}

Oid
paxos_function_language(Oid function)
{
	HeapTuple row = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	Oid language;

	if (!HeapTupleIsValid(row))
		return InvalidOid;
	language = ((Form_pg_proc) GETSTRUCT(row))->prolang;
	ReleaseSysCache(row);
	return language;
}

char *
paxos_function_symbol(Oid function)
{
	HeapTuple row = function >= FirstNormalObjectId
						? SearchSysCache1(PROCOID, ObjectIdGetDatum(function))
						: NULL;
	char *symbol = NULL;
	bool isnull;

	if (!HeapTupleIsValid(row))
		return NULL;
	if (((Form_pg_proc) GETSTRUCT(row))->prolang == ClanguageId)
		symbol = TextDatumGetCString(SysCacheGetAttr(PROCOID, row, Anum_pg_proc_prosrc, &isnull));
	ReleaseSysCache(row);
	return symbol;
}

/* get_database_oid() needs an index, which a login can use only while global/pg_internal.init exists. */
HeapTuple
paxos_database_row_at_login(const char *name)
{
	Oid index = criticalSharedRelcachesBuilt ? DatabaseNameIndexId : InvalidOid;
	ScanKeyData key;
	List *rows;

	ScanKeyInit(&key, Anum_pg_database_datname, BTEqualStrategyNumber, F_NAMEEQ,
				CStringGetDatum(name));
	rows = scan(DatabaseRelationId, index, NULL, 1, &key);
	return rows != NIL ? linitial(rows) : NULL;
}

Form_pg_database
paxos_database_at_login(const char *name)
{
	HeapTuple row = paxos_database_row_at_login(name);

	return row != NULL ? (Form_pg_database) GETSTRUCT(row) : NULL;
}

/* Rows are identified by equal values in a B-tree.  A key WITHOUT OVERLAPS is in a GiST index, and counts as no primary key. */
Oid
paxos_unless_exclusion(Oid index)
{
	HeapTuple row = OidIsValid(index) ? SearchSysCache1(INDEXRELID, ObjectIdGetDatum(index)) : NULL;

	if (row == NULL)
		return index;
	if (((Form_pg_index) GETSTRUCT(row))->indisexclusion)
		index = InvalidOid;
	ReleaseSysCache(row);
	return index;
}
