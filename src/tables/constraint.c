/*
 * constraint.c
 *	  The constraints of a table, as the catalog has them.
 *
 * Not its business: what they mean for the cluster (tables/foreign_key.c), and their text
 * (ddl/deparse/table.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "tables/constraint.h"

static int
compare_age(const ListCell *a, const ListCell *b)
{
	Oid x = ((Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(a)))->oid;
	Oid y = ((Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(b)))->oid;

	return x < y ? -1 : x > y;
}

static bool
has_type(HeapTuple constraint, const char *types)
{
	return strchr(types, ((Form_pg_constraint) GETSTRUCT(constraint))->contype) != NULL;
}

List *
paxos_constraints_of(Oid relid, const char *types)
{
	Relation catalog = table_open(ConstraintRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	List *found = NIL;

	ScanKeyInit(&key, Anum_pg_constraint_conrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	scan = systable_beginscan(catalog, ConstraintRelidTypidNameIndexId, true, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		if (has_type(tuple, types))
			found = lappend(found, heap_copytuple(tuple));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	list_sort(found, compare_age);
	return found;
}

/* Their OIDs, in ascending order. */
static List *
dependent_constraints(Oid relid)
{
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyData key[2];
	SysScanDesc scan;
	HeapTuple tuple;
	List *oids = NIL;

	ScanKeyInit(&key[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(RelationRelationId));
	ScanKeyInit(&key[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	scan = systable_beginscan(depend, DependReferenceIndexId, true, NULL, 2, key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		if (((Form_pg_depend) GETSTRUCT(tuple))->classid == ConstraintRelationId)
			oids = lappend_oid(oids, ((Form_pg_depend) GETSTRUCT(tuple))->objid);
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	list_sort(oids, list_oid_cmp);
	list_deduplicate_oid(oids);
	return oids;
}

/* pg_constraint has no index for this.  Any role can bloat it, and the keeper must not be held up by a scan. */
List *
paxos_constraints_to(Oid relid, const char *types)
{
	Relation catalog = table_open(ConstraintRelationId, AccessShareLock);
	List *found = NIL;
	ListCell *lc;

	foreach (lc, dependent_constraints(relid))
	{
		HeapTuple tuple =
			get_catalog_object_by_oid(catalog, Anum_pg_constraint_oid, lfirst_oid(lc));

		if (tuple != NULL && ((Form_pg_constraint) GETSTRUCT(tuple))->confrelid == relid &&
			has_type(tuple, types))
			found = lappend(found, tuple);
	}
	table_close(catalog, AccessShareLock);
	return found;
}

bool
paxos_constraint_has_index(Oid relid, const char *name)
{
	return OidIsValid(get_constraint_index(get_relation_constraint_oid(relid, name, true)));
}

bool
paxos_constraint_is_derived(const FormData_pg_constraint *con)
{
	HeapTuple parent;
	bool derived;

	if (con->contype != CONSTRAINT_FOREIGN || !OidIsValid(con->conparentid))
		return false;
	parent = SearchSysCache1(CONSTROID, ObjectIdGetDatum(con->conparentid));
	if (!HeapTupleIsValid(parent))
		return false;
	derived = ((Form_pg_constraint) GETSTRUCT(parent))->conrelid == con->conrelid;
	ReleaseSysCache(parent);
	return derived;
}

bool
paxos_constraint_name_is_derived(Oid relid, const char *name)
{
	HeapTuple tuple = SearchSysCacheCopy1(
		CONSTROID, ObjectIdGetDatum(get_relation_constraint_oid(relid, name, true)));

	return HeapTupleIsValid(tuple) &&
		   paxos_constraint_is_derived((Form_pg_constraint) GETSTRUCT(tuple));
}

bool
paxos_constraint_name_is_taken(Oid relid, const char *name)
{
	return ConstraintNameIsUsed(CONSTRAINT_RELATION, relid, name) &&
		   !paxos_constraint_name_is_derived(relid, name);
}
