/*
 * temporary.c
 *	  Temporary views, functions and defaults that depend on a consensus table.
 *
 * Such a view exists on one node, and must not make DDL fail there that succeeds on the others.  It therefore gives
 * way, as its session's open transaction would.  DDL that is issued on the view's own node sees the view, and is
 * rejected beforehand, as in PostgreSQL.
 *
 * A view may depend on the table, its columns and the sequences that they own, and a default of a temporary table on these
 * sequences (hooks/dependents.c).  A temporary function gives way if it uses the row type and has parsed expressions.
 * A temporary table loses a column that has the row type, if the table is dropped or has to be rewritten.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_type.h"
#include "parser/parse_type.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "ddl/apply/temporary.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/row_type.h"
#include "session/yield.h"
#include "tables/cascade.h"
#include "tables/object.h"
#include "tables/table.h"

/* Every object of a user depends on something, if only on its schema. */
static bool
exists(const ObjectAddress *object)
{
	return paxos_dependencies_of(object) != NIL;
}

static void
lock_object(const ObjectAddress *object)
{
	Oid relid = object->classId == RelationRelationId ? object->objectId
				: object->classId == AttrDefaultRelationId
					? GetAttrDefaultColumnAddress(object->objectId).objectId
					: InvalidOid;

	if (OidIsValid(relid))
		(void) paxos_lock_for_apply(relid, AccessExclusiveLock);
	else
		paxos_lock_object_for_apply(object->classId, object->objectId, AccessExclusiveLock);
}

/* Their session can hold a lock on any dependent, or drop it meanwhile. */
static void
drop_objects(const List *objects)
{
	ListCell *lc;

	foreach (lc, paxos_cascade_all(objects))
		lock_object(lfirst(lc));
	foreach (lc, objects)
	{
		if (!exists(lfirst(lc)))
			continue;
		performDeletion(lfirst(lc), DROP_CASCADE,
						PERFORM_DELETION_QUIETLY | PERFORM_DELETION_INTERNAL |
							PERFORM_DELETION_SKIP_EXTENSIONS);
		CommandCounterIncrement();
	}
}

/* The temporary table of a default, or InvalidOid.  The expression of a generated column cannot be dropped like one. */
static Oid
temporary_table_of(const ObjectAddress *object)
{
	ObjectAddress column = object->classId == AttrDefaultRelationId
							   ? GetAttrDefaultColumnAddress(object->objectId)
							   : InvalidObjectAddress;

	return OidIsValid(column.objectId) && paxos_is_temporary_relation(column.objectId) &&
				   paxos_cascade_whole(object).classId == AttrDefaultRelationId
			   ? column.objectId
			   : InvalidOid;
}

bool
paxos_is_temporary_column(const ObjectAddress *user)
{
	return user->classId == RelationRelationId && user->objectSubId != 0 &&
		   get_rel_relkind(user->objectId) == RELKIND_RELATION &&
		   paxos_is_temporary_relation(user->objectId);
}

bool
paxos_temporary_gives_way(const ObjectAddress *user)
{
	ObjectAddress view = paxos_cascade_whole(user);

	return user->classId == RewriteRelationId
			   ? view.classId == RelationRelationId && paxos_is_temporary_view(view.objectId)
			   : OidIsValid(temporary_table_of(user));
}

static void
drop_dependents(ObjectAddress used, bool functions)
{
	List *users = NIL;
	ListCell *lc;

	foreach (lc, paxos_cascade_all(list_make1(&used)))
	{
		const ObjectAddress *user = lfirst(lc);

		if ((user->classId == RelationRelationId && paxos_is_temporary_view(user->objectId)) ||
			OidIsValid(temporary_table_of(user)) ||
			(functions && paxos_is_temporary_function(user->classId, user->objectId)))
			users = paxos_append_address(users, user->classId, user->objectId);
		else if (functions && paxos_is_temporary_column(user))
			users = lappend(users, lfirst(lc));
	}
	drop_objects(users);
}

void
paxos_drop_temporary_views(const ObjectAddress *used)
{
	drop_dependents(*used, false);
}

void
paxos_drop_temporary_users(Oid table)
{
	drop_dependents((ObjectAddress){RelationRelationId, table, 0}, true);
}

/* A new type is no matter for what uses the column's sequence. */
static void
drop_readers_of(Oid relid, AttrNumber attnum)
{
	ObjectAddress table = {RelationRelationId, relid, 0};
	List *users = NIL;
	ListCell *lc;

	foreach (lc, paxos_object_uses(list_make1(&table)))
	{
		const PaxosUse *use = lfirst(lc);
		ObjectAddress view = paxos_cascade_whole(&use->user);

		if (use->used.objectSubId == attnum && view.classId == RelationRelationId &&
			paxos_is_temporary_view(view.objectId))
			users = paxos_append_address(users, view.classId, view.objectId);
	}
	drop_objects(users);
}

/* A new column needs values if it has a default or is generated, or if a domain has to be checked.  "serial" is no type. */
static bool
computes_values(const AlterTableCmd *cmd)
{
	const ColumnDef *column = (const ColumnDef *) cmd->def;
	Oid type;
	ListCell *lc;

	if (cmd->subtype != AT_AddColumn)
		return PaxosRebuildsColumn(cmd);
	foreach (lc, column->constraints)
	{
		ConstrType kind = lfirst_node(Constraint, lc)->contype;

		if (kind == CONSTR_DEFAULT || kind == CONSTR_GENERATED || kind == CONSTR_IDENTITY)
			return true;
	}
	type = LookupTypeNameOid(NULL, column->typeName, true);
	return !OidIsValid(type) || get_typtype(type) == TYPTYPE_DOMAIN;
}

List *
paxos_row_type_uses(Oid table)
{
	List *uses = NIL;
	ListCell *lc;

	foreach (lc, find_all_inheritors(table, NoLock, NULL))
		uses = list_concat(
			uses, paxos_object_uses(paxos_object_containers(get_rel_type_id(lfirst_oid(lc)))));
	return uses;
}

/* Recent releases of PostgreSQL refuse to change a row type that a stored expression names. */
static void
drop_users_of_row_type(const AlterTableStmt *stmt, Oid table)
{
	List *users = NIL;
	bool computes = false;
	ListCell *lc;

	foreach (lc, stmt->cmds)
		computes |= computes_values(lfirst_node(AlterTableCmd, lc));
	foreach (lc, computes ? paxos_row_type_uses(table) : NIL)
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		ObjectAddress view = paxos_cascade_whole(user);

		if (user->classId == RewriteRelationId && view.classId == RelationRelationId &&
			paxos_is_temporary_view(view.objectId))
			users = paxos_append_address(users, view.classId, view.objectId);
		else if (paxos_is_temporary_function(user->classId, user->objectId) &&
				 paxos_needs_parsing(user))
			users = paxos_append_address(users, user->classId, user->objectId);
		else if (paxos_is_temporary_column(user) &&
				 paxos_table_id(paxos_row_type_source(((PaxosUse *) lfirst(lc))->used.objectId)) !=
					 0)
			users = lappend(users, &((PaxosUse *) lfirst(lc))->user);
	}
	drop_objects(users);
}

void
paxos_drop_temporary_views_for(const AlterTableStmt *stmt, Oid table)
{
	ListCell *lc;
	ListCell *lt;

	drop_users_of_row_type(stmt, table);
	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype != AT_DropColumn && cmd->subtype != AT_AlterColumnType)
			continue;
		foreach (lt, find_all_inheritors(table, NoLock, NULL))
		{
			AttrNumber attnum = get_attnum(lfirst_oid(lt), cmd->name);

			if (attnum == InvalidAttrNumber)
				continue;
			if (cmd->subtype == AT_DropColumn)
				paxos_drop_temporary_views(
					&(ObjectAddress){RelationRelationId, lfirst_oid(lt), attnum});
			else
				drop_readers_of(lfirst_oid(lt), attnum);
		}
	}
}
