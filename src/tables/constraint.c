/*
 * constraint.c
 *	  The constraints of a table, as the catalog has them.
 *
 * Not its business: what they mean for the cluster (tables/foreign_key.c), and their text
 * (deparse/table.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_constraint.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "tables/constraint.h"

static int
compare_age(const ListCell *a, const ListCell *b)
{
	Oid x = ((Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(a)))->oid;
	Oid y = ((Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(b)))->oid;

	return x < y ? -1 : x > y;
}

static List *
find(AttrNumber column, Oid relid, const char *types)
{
	Relation catalog = table_open(ConstraintRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	List *found = NIL;

	ScanKeyInit(&key, column, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	scan = systable_beginscan(catalog, ConstraintRelidTypidNameIndexId,
							  column == Anum_pg_constraint_conrelid, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		if (strchr(types, ((Form_pg_constraint) GETSTRUCT(tuple))->contype) != NULL)
			found = lappend(found, heap_copytuple(tuple));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	list_sort(found, compare_age);
	return found;
}

List *
paxos_constraints_of(Oid relid, const char *types)
{
	return find(Anum_pg_constraint_conrelid, relid, types);
}

List *
paxos_constraints_to(Oid relid, const char *types)
{
	return find(Anum_pg_constraint_confrelid, relid, types);
}

bool
paxos_constraint_has_index(Oid relid, const char *name)
{
	return OidIsValid(get_constraint_index(get_relation_constraint_oid(relid, name, true)));
}
