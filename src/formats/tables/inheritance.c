/*
 * inheritance.c
 *	  The parents and children of a table, by inheritance or partitioning.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "tables/constraint.h"
#include "tables/inheritance.h"
#include "tables/owned_sequences.h"

/* CONSTRAINT_NOTNULL: tables have such rows from PostgreSQL 18 on. */
#define NOT_NULL 'n'

List *
paxos_parents(Oid relid)
{
	List *parents = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_oid(InheritsRelationId, InheritsRelidSeqnoIndexId,
								Anum_pg_inherits_inhrelid, relid))
		parents = lappend_oid(parents, ((Form_pg_inherits) lfirst_form(lc))->inhparent);
	return parents;
}

List *
paxos_ancestors(Oid relid)
{
	List *ancestors = paxos_parents(relid);

	/* grows on the way */
	for (int i = 0; i < list_length(ancestors); i++)
		ancestors = list_concat_unique_oid(ancestors, paxos_parents(list_nth_oid(ancestors, i)));
	return ancestors;
}

List *
paxos_with_partitions(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE
			   ? find_all_inheritors(relid, NoLock, NULL)
			   : list_make1_oid(relid);
}

Oid
paxos_nearest_sequence(Oid relid, const char *column)
{
	ListCell *lc;

	foreach (lc, lcons_oid(relid, paxos_ancestors(relid)))
	{
		Oid sequence = paxos_sequence_of_column(lfirst_oid(lc), column, false);

		/* Children keep drawing from a serial sequence when their parent gets an identity. */
		if (!OidIsValid(sequence))
			sequence = paxos_sequence_of_column(lfirst_oid(lc), column, true);
		if (OidIsValid(sequence))
			return sequence;
	}
	return InvalidOid;
}

List *
paxos_inheritable_constraints(Oid relid)
{
	static const char types[] = {CONSTRAINT_CHECK, NOT_NULL, '\0'};

	return paxos_constraints_of(relid, types);
}

char *
paxos_inheritable_name(HeapTuple constraint, const char **kind)
{
	Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(constraint);
	bool isnull;
	Datum columns;

	*kind = form->contype == NOT_NULL ? "not_null" : "check";
	if (form->contype != NOT_NULL)
		return NameStr(form->conname);
	columns = SysCacheGetAttr(CONSTROID, constraint, Anum_pg_constraint_conkey, &isnull);
	return get_attname(form->conrelid, *(int16 *) ARR_DATA_PTR(DatumGetArrayTypeP(columns)), false);
}
