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

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "tables/cascade.h"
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
	List *found = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_oid(ConstraintRelationId, ConstraintRelidTypidNameIndexId,
								Anum_pg_constraint_conrelid, relid))
	{
		if (has_type(lfirst(lc), types))
			found = lappend(found, lfirst(lc));
	}
	list_sort(found, compare_age);
	return found;
}

/* Their OIDs, in ascending order. */
static List *
dependent_constraints(Oid relid)
{
	List *oids = NIL;
	ListCell *lc;

	foreach (lc, paxos_dependencies_on(&(ObjectAddress){RelationRelationId, relid, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->classid == ConstraintRelationId)
			oids = lappend_oid(oids, d->objid);
	}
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
