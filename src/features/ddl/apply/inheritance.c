/*
 * inheritance.c
 *	  Links a table to its parents, as ddl/deparse/inheritance.c describes it.
 *
 * The catalogs are written directly, as pg_upgrade does.  ALTER TABLE ... INHERIT would leave all columns and
 * constraints local to the child.  It would also reject states that PostgreSQL allows, such as a child that has dropped
 * the NOT NULL of its parent, and no node could then load a snapshot.
 *
 * No state; all of it is part of the caller's transaction.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "utils/inval.h"
#include "utils/syscache.h"

#include "ddl/apply/inheritance.h"
#include "ddl/deparse/inheritance.h"
#include "tables/inheritance.h"

static List *
options_of(const Node *stmt)
{
	return castNode(List, linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds)->def);
}

bool
paxos_links_parents(const Node *stmt)
{
	const DefElem *first;

	/* paxos_origin_only_validate() can have removed all its clauses. */
	if (!IsA(stmt, AlterTableStmt) || ((AlterTableStmt *) stmt)->cmds == NIL ||
		linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds)->subtype != AT_SetRelOptions)
		return false;
	first = linitial_node(DefElem, options_of(stmt));
	return first->defnamespace != NULL &&
		   strcmp(psprintf("%s.%s", first->defnamespace, first->defname), PAXOS_INHERITS_OPTION) ==
			   0;
}

bool
paxos_links_not_null(const Node *stmt)
{
	ListCell *lc;

	foreach (lc, paxos_links_parents(stmt) ? options_of(stmt) : NIL)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defnamespace, "not_null") == 0)
			return true;
	}
	return false;
}

static HeapTuple
find_constraint(Oid relid, const DefElem *option)
{
	ListCell *lc;

	foreach (lc, paxos_inheritable_constraints(relid))
	{
		const char *kind;
		const char *name = paxos_inheritable_name(lfirst(lc), &kind);

		if (strcmp(kind, option->defnamespace) == 0 && strcmp(name, option->defname) == 0)
			return lfirst(lc);
	}
	return NULL;
}

static void
mark_inherited(Oid relid, DefElem *option)
{
	bool is_column = strcmp(option->defnamespace, "column") == 0;
	HeapTuple tuple = is_column ? SearchSysCacheCopyAttName(relid, option->defname)
								: find_constraint(relid, option);
	char *rest;
	int16 n_parents = (int16) strtol(defGetString(option), &rest, 10);
	Relation catalog;

	/* Before PostgreSQL 18, NOT NULL is no constraint of its own. */
	if (!HeapTupleIsValid(tuple) && strcmp(option->defnamespace, "not_null") == 0)
		return;
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "relation %u has no %s \"%s\"", relid, option->defnamespace, option->defname);
	if (is_column)
	{
		((Form_pg_attribute) GETSTRUCT(tuple))->attinhcount = n_parents;
		((Form_pg_attribute) GETSTRUCT(tuple))->attislocal = *rest != '\0';
	}
	else
	{
		((Form_pg_constraint) GETSTRUCT(tuple))->coninhcount = n_parents;
		((Form_pg_constraint) GETSTRUCT(tuple))->conislocal = *rest != '\0';
	}
	catalog = table_open(is_column ? AttributeRelationId : ConstraintRelationId, RowExclusiveLock);
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
}

void
paxos_link_parents(const AlterTableStmt *stmt)
{
	ObjectAddress child = {RelationRelationId,
						   RangeVarGetRelid(stmt->relation, ShareUpdateExclusiveLock, false), 0};
	ListCell *lc;

	for_each_from(lc, options_of((const Node *) stmt), 1)
		mark_inherited(child.objectId, lfirst_node(DefElem, lc));
	for_each_from(lc, stmt->cmds, 1)
	{
		const RangeVar *name = castNode(RangeVar, lfirst_node(AlterTableCmd, lc)->def);
		ObjectAddress parent = {RelationRelationId,
								RangeVarGetRelid(name, ShareUpdateExclusiveLock, false), 0};

		StoreSingleInheritance(child.objectId, parent.objectId, foreach_current_index(lc));
		recordDependencyOn(&child, &parent, DEPENDENCY_NORMAL);
		SetRelationHasSubclass(parent.objectId, true);
	}
	CacheInvalidateRelcacheByRelid(child.objectId);
	CommandCounterIncrement();
}
