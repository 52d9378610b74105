/*
 * foreign_key.c
 *	  The foreign keys of a table, and the tables at their other ends.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/dependency.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_trigger.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "tables/cascade.h"
#include "tables/constraint.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/object.h"

/* ------------------------------------------------------------------
 * Where a statement is issued
 * ------------------------------------------------------------------
 */

/* The constraint of an ALTER TABLE ... ADD CONSTRAINT that is one foreign key. */
Constraint *
paxos_fkey_added(AlterTableStmt *stmt)
{
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);

	if (list_length(stmt->cmds) != 1 || cmd->subtype != AT_AddConstraint ||
		!IsA(cmd->def, Constraint) || ((Constraint *) cmd->def)->contype != CONSTR_FOREIGN)
		elog(ERROR, "not a foreign key");
	return (Constraint *) cmd->def;
}

Bitmapset *
paxos_referable_columns(Relation index)
{
	Bitmapset *columns = NULL;

	if (!index->rd_index->indisunique ||
		!heap_attisnull(index->rd_indextuple, Anum_pg_index_indexprs, NULL) ||
		!heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL))
		return NULL;
	for (int i = 0; i < index->rd_index->indnkeyatts; i++)
		columns = bms_add_member(columns, index->rd_index->indkey.values[i]);
	return columns;
}

char *
paxos_fkey_index_note(Oid index)
{
	const char *name = get_rel_name(index);
	char hex[2 * NAMEDATALEN] = {0};

	if (name != NULL)
		(void) hex_encode(name, strlen(name), hex);
	return psprintf(PAXOS_INDEX_NOTE, hex);
}

/* Foreign keys of a table, or to it, in the order in which they were made. */
List *
paxos_fkey_at(Oid relid, bool from)
{
	static const char types[] = {CONSTRAINT_FOREIGN, '\0'};

	return from ? paxos_constraints_of(relid, types) : paxos_constraints_to(relid, types);
}

List *
paxos_fkey_with_column(Oid relid, AttrNumber attnum, bool referencing)
{
	List *keys = NIL;
	ListCell *lc;

	foreach (lc, paxos_fkey_at(relid, referencing))
	{
		AttrNumber from[INDEX_MAX_KEYS];
		AttrNumber to[INDEX_MAX_KEYS];
		int n;

		DeconstructFkConstraintRow(lfirst(lc), &n, from, to, NULL, NULL, NULL, NULL, NULL);
		for (int i = 0; i < n; i++)
		{
			if ((referencing ? from[i] : to[i]) == attnum)
				keys = list_append_unique_ptr(keys, lfirst(lc));
		}
	}
	return keys;
}

bool
paxos_fkey_has_column(Oid relid, AttrNumber attnum)
{
	return paxos_fkey_with_column(relid, attnum, true) != NIL ||
		   paxos_fkey_with_column(relid, attnum, false) != NIL;
}

/* ---- ALTER TABLE that does other things as well ---- */

/* A foreign key of the table by its name; parent: what it refers to. */
Oid
paxos_fkey_named(Oid table, const char *name, Oid *parent)
{
	ListCell *lc;

	foreach (lc, paxos_fkey_at(table, true))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (strcmp(NameStr(con->conname), name) == 0)
		{
			*parent = con->confrelid;
			return con->oid;
		}
	}
	return InvalidOid;
}

/* ------------------------------------------------------------------
 * At its slot
 * ------------------------------------------------------------------
 */

bool
paxos_fkey_any(Oid relid)
{
	return paxos_fkey_at(relid, true) != NIL || paxos_fkey_at(relid, false) != NIL;
}

bool
paxos_is_from_of_trigger(const FormData_pg_depend *d)
{
	return d->classid == TriggerRelationId && d->refclassid == RelationRelationId &&
		   d->deptype == DEPENDENCY_AUTO &&
		   d->refobjid != paxos_object_relation(&(ObjectAddress){d->classid, d->objid, 0});
}

List *
paxos_links_by_triggers(Oid table, bool to_it)
{
	List *links = NIL;
	ListCell *lu;
	ListCell *lc;

	foreach (lu, paxos_dependencies_on(&(ObjectAddress){RelationRelationId, table, 0}))
	{
		const FormData_pg_depend *use = lfirst(lu);
		ObjectAddress user = {use->classid, use->objid, 0};

		foreach (lc, user.classId == TriggerRelationId ? paxos_dependencies_of(&user) : NIL)
		{
			if (paxos_is_from_of_trigger(lfirst(lc)) &&
				(((Form_pg_depend) lfirst(lc))->refobjid == table) == to_it)
				links = lappend(links, lfirst(lc));
		}
	}
	return links;
}

List *
paxos_tables_with_triggers_from(Oid table)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, paxos_links_by_triggers(table, true))
	{
		ObjectAddress trigger = {TriggerRelationId, ((Form_pg_depend) lfirst(lc))->objid, 0};

		tables = list_append_unique_oid(tables, paxos_object_relation(&trigger));
	}
	return list_delete_oid(tables, InvalidOid);
}

static List *
partners_of(Oid relid, bool with_inherited)
{
	List *partners = paxos_tables_with_triggers_from(relid);
	ListCell *lc;

	foreach (lc, list_concat(paxos_fkey_at(relid, true), paxos_fkey_at(relid, false)))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (!with_inherited && con->confrelid != relid && OidIsValid(con->conparentid))
			continue;
		partners = list_concat_unique_oid(
			partners,
			paxos_with_partitions(con->conrelid == relid ? con->confrelid : con->conrelid));
	}
	return list_delete_oid(partners, relid);
}

List *
paxos_fkey_partners(Oid relid)
{
	return partners_of(relid, true);
}

List *
paxos_fkey_own_partners(Oid relid)
{
	return partners_of(relid, false);
}
