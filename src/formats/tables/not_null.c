/*
 * not_null.c
 *	  NOT NULL constraints, as the catalog has them.
 *
 * Not its business: their text (ddl/deparse/not_null.c), and how they stay equal on all nodes (ddl/apply/not_null.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "tables/constraint.h"
#include "tables/inheritance.h"
#include "tables/not_null.h"

/* CONSTRAINT_NOTNULL, which older servers lack. */
#define NOT_NULL 'n'

#define ANY_COLUMN (-1)

static AttrNumber
column_of(HeapTuple row)
{
	bool isnull;
	Datum columns = SysCacheGetAttr(CONSTROID, row, Anum_pg_constraint_conkey, &isnull);
	ArrayType *array;
	AttrNumber attnum;

	if (isnull)
		return 0;
	array = DatumGetArrayTypePCopy(columns);
	attnum = *(int16 *) ARR_DATA_PTR(array);
	pfree(array);
	return attnum;
}

static PaxosNotNull *
read_row(HeapTuple row)
{
	Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);
	PaxosNotNull *constraint = palloc(sizeof(PaxosNotNull));

	*constraint = (PaxosNotNull){.oid = form->oid,
								 .relid = form->conrelid,
								 .domain = form->contypid,
								 .attnum = column_of(row),
								 .name = pstrdup(NameStr(form->conname)),
								 .is_valid = form->convalidated,
								 .no_inherit = form->connoinherit,
								 .is_local = form->conislocal,
								 .n_parents = form->coninhcount};
	return constraint;
}

/* Copies only what it returns, because it is called for each column of wide tables. */
static List *
find(Oid relid, Oid domain, int attnum)
{
	List *found = NIL;
	ScanKeyData key[2];
	Relation catalog;
	SysScanDesc scan;
	HeapTuple row;

	if (PG_MAJORVERSION_NUM <
		(OidIsValid(relid) ? PAXOS_NOT_NULL_OF_TABLES : PAXOS_NOT_NULL_OF_DOMAINS))
		return NIL;
	ScanKeyInit(&key[0], Anum_pg_constraint_conrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	ScanKeyInit(&key[1], Anum_pg_constraint_contypid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(domain));
	catalog = table_open(ConstraintRelationId, AccessShareLock);
	scan = systable_beginscan(catalog, ConstraintRelidTypidNameIndexId, true, NULL, 2, key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		if (((Form_pg_constraint) GETSTRUCT(row))->contype == NOT_NULL &&
			(attnum == ANY_COLUMN || column_of(row) == attnum))
			found = lappend(found, read_row(row));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

static int
compare_columns(const ListCell *a, const ListCell *b)
{
	return ((PaxosNotNull *) lfirst(a))->attnum - ((PaxosNotNull *) lfirst(b))->attnum;
}

List *
paxos_not_nulls(const ObjectAddress *holder)
{
	List *found = NIL;

	if (holder->classId == RelationRelationId)
		found = find(holder->objectId, InvalidOid, ANY_COLUMN);
	else if (holder->classId == TypeRelationId)
		found = find(InvalidOid, holder->objectId, ANY_COLUMN);
	list_sort(found, compare_columns);
	return found;
}

PaxosNotNull *
paxos_not_null_of(Oid relid, AttrNumber attnum)
{
	List *found = attnum > 0 ? find(relid, InvalidOid, attnum) : NIL;

	return found != NIL ? linitial(found) : NULL;
}

PaxosNotNull *
paxos_not_null_named(Oid relid, const char *name)
{
	HeapTuple row = SearchSysCacheCopy1(
		CONSTROID, ObjectIdGetDatum(get_relation_constraint_oid(relid, name, true)));

	return row != NULL && ((Form_pg_constraint) GETSTRUCT(row))->contype == NOT_NULL ? read_row(row)
																					 : NULL;
}

List *
paxos_not_nulls_above(const PaxosNotNull *constraint)
{
	char *column = get_attname(constraint->relid, constraint->attnum, true);
	List *above = NIL;
	ListCell *lc;

	foreach (lc, column != NULL ? paxos_parents(constraint->relid) : NIL)
	{
		PaxosNotNull *other = paxos_not_null_of(lfirst_oid(lc), get_attnum(lfirst_oid(lc), column));

		if (other != NULL && !other->no_inherit)
			above = lappend(above, other);
	}
	return above;
}

bool
paxos_not_null_is_invalid(const FormData_pg_attribute *att)
{
	PaxosNotNull *constraint =
		att->attnotnull ? paxos_not_null_of(att->attrelid, att->attnum) : NULL;

	return constraint != NULL && !constraint->is_valid;
}

bool
paxos_is_not_null_clause(Oid relid, const AlterTableCmd *cmd)
{
	if (cmd->subtype == AT_AddConstraint)
		return castNode(Constraint, cmd->def)->contype == CONSTR_NOTNULL;
	if (cmd->subtype == AT_AlterConstraint)
		return paxos_not_null_named(relid, ((PaxosAlterConstraint *) cmd->def)->conname) != NULL;
	return cmd->subtype == AT_ValidateConstraint && paxos_not_null_named(relid, cmd->name) != NULL;
}

char *
paxos_column_losing_not_null(Oid relid, const AlterTableCmd *cmd)
{
	PaxosNotNull *constraint =
		cmd->subtype == AT_DropConstraint ? paxos_not_null_named(relid, cmd->name) : NULL;

	if (constraint != NULL)
		return get_attname(relid, constraint->attnum, true);
	return cmd->subtype == AT_DropNotNull ? cmd->name : NULL;
}

static void
update_row(HeapTuple row)
{
	Relation catalog = table_open(ConstraintRelationId, RowExclusiveLock);
	Oid relid = ((Form_pg_constraint) GETSTRUCT(row))->conrelid;

	CatalogTupleUpdate(catalog, &row->t_self, row);
	table_close(catalog, RowExclusiveLock);
	if (OidIsValid(relid))
		CacheInvalidateRelcacheByRelid(relid);
	CommandCounterIncrement();
}

static HeapTuple
row_of(Oid constraint)
{
	HeapTuple row = paxos_object_row(ConstraintRelationId, constraint);

	if (row == NULL)
		elog(ERROR, "cache lookup failed for constraint %u", constraint);
	return row;
}

static void
set_aside(HeapTuple row)
{
	Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);

	namestrcpy(&form->conname, ChooseConstraintName(NameStr(form->conname), NULL, "moved",
													form->connamespace, NIL));
	update_row(row);
}

void
paxos_not_null_set_aside(const PaxosNotNull *constraint)
{
	set_aside(row_of(constraint->oid));
}

static bool
free_name(const PaxosNotNull *wanted)
{
	Oid other = OidIsValid(wanted->relid)
					? get_relation_constraint_oid(wanted->relid, wanted->name, true)
					: get_domain_constraint_oid(wanted->domain, wanted->name, true);
	HeapTuple row;
	Form_pg_constraint form;

	if (!OidIsValid(other))
		return true;
	row = row_of(other);
	form = (Form_pg_constraint) GETSTRUCT(row);
	if (form->contype != NOT_NULL && !paxos_constraint_is_derived(form))
		return false;
	set_aside(row);
	return true;
}

void
paxos_not_null_store(const PaxosNotNull *wanted)
{
	HeapTuple row = row_of(wanted->oid);
	Form_pg_constraint form = (Form_pg_constraint) GETSTRUCT(row);
	bool renames = namestrcmp(&form->conname, wanted->name) != 0 && free_name(wanted);

	if (!renames && form->convalidated == wanted->is_valid &&
		form->connoinherit == wanted->no_inherit && form->conislocal == wanted->is_local &&
		form->coninhcount == wanted->n_parents)
		return;
	if (renames)
		namestrcpy(&form->conname, wanted->name);
	form->convalidated = wanted->is_valid;
	form->connoinherit = wanted->no_inherit;
	form->conislocal = wanted->is_local;
	form->coninhcount = (int16) wanted->n_parents;
	update_row(row);
}
