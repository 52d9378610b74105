/*
 * not_null.c
 *	  NOT NULL constraints of tables, as text.
 *
 * A valid one is part of its column's definition, with its name.  Servers before PostgreSQL 18 accept that, and ignore
 * the name, so they can load the snapshot of a newer one.
 *
 * State: a flag.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "commands/defrem.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "ddl/deparse/not_null.h"
#include "ddl/deparse/table.h"
#include "tables/not_null.h"
#include "tables/table.h"

bool paxos_omits_default_names = false;

/* CREATE TABLE rejects NO INHERIT where something else implies NOT NULL, but ALTER CONSTRAINT accepts it. */
static bool
is_implied(Relation rel, AttrNumber attnum, bool is_serial)
{
	Oid key;

	return is_serial || TupleDescAttr(RelationGetDescr(rel), attnum - 1)->attidentity != '\0' ||
		   bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber,
						 get_primary_key_attnos(RelationGetRelid(rel), true, &key));
}

static bool
needs_name(Relation rel, const PaxosNotNull *constraint)
{
	char *column = get_attname(constraint->relid, constraint->attnum, false);

	return !paxos_omits_default_names ||
		   strcmp(constraint->name,
				  makeObjectName(RelationGetRelationName(rel), column, "not_null")) != 0;
}

void
paxos_deparse_not_null(StringInfo out, Relation rel, AttrNumber attnum, bool is_serial)
{
	PaxosNotNull *constraint;

	if (!TupleDescAttr(RelationGetDescr(rel), attnum - 1)->attnotnull)
		return;
	constraint = paxos_not_null_of(RelationGetRelid(rel), attnum);
	if (constraint != NULL && !constraint->is_valid)
		return;
	if (constraint != NULL && needs_name(rel, constraint))
		appendStringInfo(out, " CONSTRAINT %s", quote_identifier(constraint->name));
	else if (constraint == NULL && PG_MAJORVERSION_NUM >= PAXOS_NOT_NULL_OF_TABLES &&
			 !paxos_omits_default_names)
		appendStringInfo(out, " CONSTRAINT \"" PAXOS_NOT_NULL_FLAG "%d\"", attnum);
	else if (is_serial)
		return;
	appendStringInfoString(out, " NOT NULL");
	if (constraint != NULL && constraint->no_inherit && !is_implied(rel, attnum, is_serial))
		appendStringInfoString(out, " NO INHERIT");
}

List *
paxos_deparse_late_not_nulls(Relation rel)
{
	Oid relid = RelationGetRelid(rel);
	List *statements = NIL;
	ListCell *lc;

	foreach (lc, paxos_not_nulls(&(ObjectAddress){RelationRelationId, relid, 0}))
	{
		const PaxosNotNull *constraint = lfirst(lc);
		const char *name = quote_identifier(constraint->name);
		bool may_be_serial = OidIsValid(paxos_default_sequence(rel, constraint->attnum));

		if (!constraint->is_valid)
			statements =
				lappend(statements,
						psprintf("ALTER TABLE %s ADD CONSTRAINT %s NOT NULL %s%s NOT VALID",
								 paxos_qualified_name(relid), name,
								 quote_identifier(get_attname(relid, constraint->attnum, false)),
								 constraint->no_inherit ? " NO INHERIT" : ""));
		else if (constraint->no_inherit && is_implied(rel, constraint->attnum, may_be_serial))
			statements =
				lappend(statements, psprintf("ALTER TABLE %s ALTER CONSTRAINT %s NO INHERIT",
											 paxos_qualified_name(relid), name));
	}
	return statements;
}

/* For an inherited constraint, SET NOT NULL does nothing else.  It does not even validate it. */
List *
paxos_deparse_local_not_nulls(Oid relid)
{
	List *statements = NIL;
	ListCell *lc;

	if (!get_rel_relispartition(relid))
		return NIL;
	foreach (lc, paxos_not_nulls(&(ObjectAddress){RelationRelationId, relid, 0}))
	{
		const PaxosNotNull *constraint = lfirst(lc);

		if (constraint->is_local && constraint->n_parents > 0)
			statements = lappend(
				statements,
				psprintf("ALTER TABLE %s ALTER COLUMN %s SET NOT NULL", paxos_qualified_name(relid),
						 quote_identifier(get_attname(relid, constraint->attnum, false))));
	}
	return statements;
}
