/*
 * object_split.c
 *	  Statements about several objects, as a list of statements that can each be one command.
 *
 * A command creates one object, or changes privileges as one grantor.  These statements can do more:
 *
 *	- GRANT and REVOKE ON ALL ... IN SCHEMA.  Which objects those are is decided here, because each node has
 *	  local ones, too.
 *	- GRANT and REVOKE on objects with several grantors, such as their owners, or on tables together with views.
 *	- DROP of replicated objects together with others: temporary ones or, with IF EXISTS, missing ones.
 *	- ALTER DEFAULT PRIVILEGES for several roles or schemas.
 *	- CREATE OPERATOR CLASS, which creates a family if it names none.
 *	- DROP SCHEMA with extensions in it (extensions/schema.c).
 *
 * Not its business: executing the parts.  Each is routed like any statement (hooks/route.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"

#include "base/own_objects.h"
#include "base/restricted.h"
#include "ddl/catalog/object_name.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/object_split.h"
#include "ddl/origin/object_statement.h"
#include "extensions/record.h"
#include "extensions/schema.h"
#include "privileges/built_in.h"
#include "privileges/grantor.h"
#include "replicated/database.h"
#include "replicated/one_node.h"
#include "tables/acl.h"
#include "tables/object.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * GRANT and REVOKE
 * ------------------------------------------------------------------
 */

/* What one statement can name. */
typedef struct GrantGroup
{
	PaxosPlace place;
	Oid grantor;   /* invalid for local objects */
	Oid extension; /* of local objects that are members of a replicated one */
	bool built_in;
	GrantStmt *stmt;
} GrantGroup;

/* The OIDs of what the statement means in schema $1. */
static const char *
query_for_all(ObjectType type)
{
	switch (type)
	{
		case OBJECT_TABLE:
			return "SELECT oid FROM pg_class WHERE relnamespace = $1::oid"
				   " AND relkind IN ('r', 'p', 'v', 'm', 'f') ORDER BY relname";
		case OBJECT_SEQUENCE:
			return "SELECT oid FROM pg_class WHERE relnamespace = $1::oid AND relkind = 'S'"
				   " ORDER BY relname";
		case OBJECT_FUNCTION:
			return "SELECT oid FROM pg_proc WHERE pronamespace = $1::oid AND prokind <> 'p'"
				   " ORDER BY proname, oid";
		case OBJECT_PROCEDURE:
			return "SELECT oid FROM pg_proc WHERE pronamespace = $1::oid AND prokind = 'p'"
				   " ORDER BY proname, oid";
		default:
			return "SELECT oid FROM pg_proc WHERE pronamespace = $1::oid ORDER BY proname, oid";
	}
}

static Node *
name_in_grant(const ObjectAddress *object, char *schema)
{
	ObjectWithArgs *function;
	char *name;
	Oid *types;
	int n_types;

	name = object->classId == RelationRelationId ? get_rel_name(object->objectId)
												 : get_func_name(object->objectId);
	if (name == NULL)
		paxos_object_is_gone();
	if (object->classId == RelationRelationId)
		return (Node *) makeRangeVar(schema, name, -1);
	function = makeNode(ObjectWithArgs);
	function->objname = list_make2(makeString(schema), makeString(name));
	(void) get_func_signature(object->objectId, &types, &n_types);
	for (int i = 0; i < n_types; i++)
		function->objargs = lappend(function->objargs, makeTypeNameFromOid(types[i], -1));
	return (Node *) function;
}

static GrantGroup *
group_for(List **groups, const GrantStmt *stmt, const ObjectAddress *object)
{
	PaxosPlace place = PAXOS_PLACE_LOCAL;
	Oid grantor = InvalidOid;
	Oid extension = InvalidOid;
	bool built_in = paxos_expects_all_nodes() && paxos_is_built_in(object);
	GrantGroup *group;
	ListCell *lc;

	if (object->classId == RelationRelationId && OidIsValid(object->objectId) &&
		OidIsValid(paxos_consensus_owner(object->objectId)))
		place = PAXOS_PLACE_TABLE;
	else if (paxos_object_id(object->classId, object->objectId) != 0)
		place = PAXOS_PLACE_OBJECT;
	if (place != PAXOS_PLACE_LOCAL)
		grantor = paxos_grantor(stmt, object);
	else if (paxos_replicates_all_ddl())
		extension = paxos_replicated_extension_of(object);
	foreach (lc, *groups)
	{
		group = lfirst(lc);
		if (group->place == place && group->grantor == grantor && group->extension == extension &&
			group->built_in == built_in)
			return group;
	}
	group = palloc(sizeof(GrantGroup));
	*group = (GrantGroup){place, grantor, extension, built_in,
						  copyObject(unconstify(GrantStmt *, stmt))};
	group->stmt->targtype = ACL_TARGET_OBJECT;
	group->stmt->objects = NIL;
	*groups = lappend(*groups, group);
	return group;
}

/* The parts look up their objects by name, so the schema must keep its own. */
static Oid
lock_schema(const char *name)
{
	Oid locked = InvalidOid;
	Oid nsp;

	while ((nsp = LookupExplicitNamespace(name, false)) != locked)
	{
		paxos_schema_keep_name(nsp);
		locked = nsp;
	}
	return nsp;
}

/*
 * Whoever may execute an administrative function can become a superuser, so these are revoked, but not granted.  The extension's
 * other functions are not meant if they are in the application's schema.
 */
static bool
is_left_out(const GrantStmt *stmt, const ObjectAddress *object, Oid nsp)
{
	if (!paxos_is_own_object(object->classId, object->objectId))
		return false;
	if (object->classId != ProcedureRelationId || !paxos_function_is_restricted(object->objectId))
		return nsp != paxos_own_schema();
	return stmt->is_grant ||
		   (nsp != paxos_own_schema() &&
			!(superuser() && paxos_grantee_has(stmt, paxos_acl_of(object), ~(AclMode) 0)));
}

static List *
group_all(const GrantStmt *stmt, bool *left_out)
{
	bool relations = stmt->objtype == OBJECT_TABLE || stmt->objtype == OBJECT_SEQUENCE;
	List *groups = NIL;
	ListCell *ls;
	ListCell *lc;

	foreach (ls, stmt->objects)
	{
		char *schema = strVal(lfirst(ls));
		Oid nsp = lock_schema(schema);

		foreach (lc, paxos_ddl_texts_of(query_for_all(stmt->objtype), nsp))
		{
			ObjectAddress object = {relations ? RelationRelationId : ProcedureRelationId,
									atooid(lfirst(lc)), 0};
			GrantStmt *part;

			if (is_left_out(stmt, &object, nsp))
			{
				*left_out = true;
				continue;
			}
			part = group_for(&groups, stmt, &object)->stmt;
			part->objects = lappend(part->objects, name_in_grant(&object, schema));
		}
	}
	return groups;
}

/* A name that means nothing counts as local, so that PostgreSQL reports it. */
static List *
group_named(const GrantStmt *stmt)
{
	List *groups = NIL;
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		ObjectAddress object = {RelationRelationId, InvalidOid, 0};
		GrantStmt *part;

		if (IsA(lfirst(lc), RangeVar))
			object.objectId = RangeVarGetRelid(lfirst_node(RangeVar, lc), NoLock, true);
		else if (stmt->objtype == OBJECT_LANGUAGE)
			(void) paxos_built_in_find(stmt->objtype, lfirst(lc), &object);
		else
			(void) paxos_object_find(stmt->objtype, lfirst(lc), &object);
		part = group_for(&groups, stmt, &object)->stmt;
		part->objects = lappend(part->objects, lfirst(lc));
	}
	return groups;
}

static bool
split_grant(const GrantStmt *stmt, List **parts)
{
	bool all = stmt->targtype == ACL_TARGET_ALL_IN_SCHEMA;
	GrantStmt *local = NULL;
	bool left_out = false;
	ListCell *lc;

	if (!all && list_length(stmt->objects) == 1)
		return false;
	foreach (lc, all ? group_all(stmt, &left_out) : group_named(stmt))
	{
		GrantGroup *group = lfirst(lc);

		if (group->place == PAXOS_PLACE_LOCAL && !OidIsValid(group->extension) && !group->built_in)
			local = group->stmt;
		else
			*parts = lappend(*parts, group->stmt);
	}

	/* The owner of the database can change paxos.ddl for a superuser. */
	if ((*parts == NIL || (!all && local != NULL)) && !paxos_replicates_all_ddl() &&
		!(left_out && stmt->is_grant && paxos_database_replicated()))
	{
		if (left_out && stmt->is_grant && superuser())
			ereport(
				WARNING,
				(errmsg("the grant includes the administrative functions of paxos_ext"),
				 errdetail("A role that may execute them can become a superuser."),
				 errhint(
					 "Unless that is intended, revoke it, and name the functions that the role needs.")));
		return false;
	}
	if (left_out)
		ereport(NOTICE, (errmsg("some functions of paxos_ext are left out"),
						 errhint("Name these functions to change their privileges.")));
	if (local != NULL)
		*parts = lappend(*parts, local);
	return all || list_length(*parts) > 1;
}

/* ------------------------------------------------------------------
 * The others
 * ------------------------------------------------------------------
 */

static bool
is_replicated(ObjectType type, Node *name)
{
	ObjectAddress object;
	Oid relid;

	/* It becomes replicated with the first statement about it (ddl/origin/object_statement.c). */
	if (type == OBJECT_SCHEMA && strcmp(strVal(name), "public") == 0 && paxos_replicates_all_ddl())
		return true;
	if (type != OBJECT_TABLE && type != OBJECT_INDEX)
		return paxos_object_find(type, name, &object) &&
			   paxos_object_id(object.classId, object.objectId) != 0;
	relid = RangeVarGetRelid(makeRangeVarFromNameList(castNode(List, name)), NoLock, true);
	return OidIsValid(relid) && OidIsValid(paxos_consensus_owner(relid));
}

/*
 * The others go first, because they can depend on replicated objects, but not the other way round.  Outside of a
 * replicated database, only names that do not exist are split off, and commands for tables skip those by themselves.
 */
static bool
split_drop(DropStmt *stmt, List **parts)
{
	DropStmt *replicated = copyObject(stmt);
	DropStmt *others = copyObject(stmt);
	bool all = paxos_replicates_all_ddl();
	ObjectAddress object;
	ListCell *lc;

	if (stmt->concurrent || list_length(stmt->objects) == 1)
		return false;
	if (!all &&
		(stmt->removeType == OBJECT_MATVIEW || !OidIsValid(paxos_object_class(stmt->removeType))))
		return false;
	replicated->objects = others->objects = NIL;
	foreach (lc, stmt->objects)
	{
		DropStmt *part = is_replicated(stmt->removeType, lfirst(lc)) ? replicated : others;

		if (!all && part == others && paxos_object_find(stmt->removeType, lfirst(lc), &object))
			return false;
		part->objects = lappend(part->objects, lfirst(lc));
	}
	*parts = list_make2(others, replicated);
	return replicated->objects != NIL && others->objects != NIL;
}

/* One list of options for each element of that option; itself if it has none. */
static List *
split_option(List *options, const char *name)
{
	List *result = NIL;
	ListCell *le;
	ListCell *lc;

	foreach (le, (List *) paxos_option_of(options, name))
	{
		List *copy = copyObject(options);

		foreach (lc, copy)
		{
			if (strcmp(lfirst_node(DefElem, lc)->defname, name) == 0)
				lfirst_node(DefElem, lc)->arg = (Node *) list_make1(lfirst(le));
		}
		result = lappend(result, copy);
	}
	return result != NIL ? result : list_make1(options);
}

static bool
split_default_privileges(AlterDefaultPrivilegesStmt *stmt, List **parts)
{
	bool replicated = paxos_replicates_all_ddl();
	ListCell *lr;
	ListCell *ls;

	foreach (lr, split_option(stmt->options, "roles"))
	{
		foreach (ls, split_option(lfirst(lr), "schemas"))
		{
			AlterDefaultPrivilegesStmt *part = copyObject(stmt);
			ObjectAddress object;

			part->options = lfirst(ls);
			*parts = lappend(*parts, part);
			replicated |= paxos_object_find(OBJECT_DEFACL, (Node *) part, &object) &&
						  paxos_object_id(object.classId, object.objectId) != 0;
		}
	}
	return replicated && list_length(*parts) > 1;
}

static bool
split_operator_class(CreateOpClassStmt *stmt, List **parts)
{
	CreateOpFamilyStmt *family = makeNode(CreateOpFamilyStmt);
	ObjectAddress object;
	ObjectType type;
	Node *name;
	Oid nsp;

	if (stmt->opfamilyname != NIL || !paxos_replicates_all_ddl())
		return false;
	family->amname = stmt->amname;
	family->opfamilyname = stmt->opclassname;
	(void) paxos_object_made_by((Node *) family, &type, &name);
	nsp = paxos_object_creation_schema(type, name);
	if (isAnyTempNamespace(nsp))
		return false;
	name = paxos_object_rename(type, name, nsp, NULL);
	if (!paxos_object_find(type, name, &object))
		*parts = list_make1(family);
	stmt = copyObject(stmt);
	stmt->opfamilyname = list_copy_tail(castNode(List, name), 1);
	*parts = lappend(*parts, stmt);
	return true;
}

/* A replicated sequence is always logged, so nothing is left of SET LOGGED and SET UNLOGGED. */
static bool
sets_persistence(const AlterTableStmt *stmt)
{
	AlterTableType clause = linitial_node(AlterTableCmd, stmt->cmds)->subtype;
	Oid relid;

	if (list_length(stmt->cmds) != 1 || (clause != AT_SetLogged && clause != AT_SetUnLogged))
		return false;
	relid = RangeVarGetRelid(stmt->relation, NoLock, true);
	if (get_rel_relkind(relid) != RELKIND_SEQUENCE || !PaxosOwnsRelation(relid, GetUserId()) ||
		(paxos_object_id(RelationRelationId, relid) == 0 &&
		 !OidIsValid(paxos_consensus_owner(relid))))
		return false;
	if (clause == AT_SetUnLogged)
		ereport(NOTICE, (errmsg("UNLOGGED is ignored for replicated sequence \"%s\"",
								stmt->relation->relname)));
	return true;
}

bool
paxos_split_statement(Node *stmt, List **parts)
{
	*parts = NIL;
	if (creating_extension)
		return false;
	switch (nodeTag(stmt))
	{
		case T_GrantStmt:
			return split_grant((GrantStmt *) stmt, parts);
		case T_DropStmt:
			if (((DropStmt *) stmt)->removeType == OBJECT_SCHEMA && paxos_replicates_all_ddl())
				*parts = paxos_split_drop_schema((DropStmt *) stmt);
			return *parts != NIL || split_drop((DropStmt *) stmt, parts);
		case T_CreateSchemaStmt:
			if (paxos_replicates_all_ddl())
				*parts = paxos_split_recreate_schema((CreateSchemaStmt *) stmt);
			return *parts != NIL;
		case T_AlterDefaultPrivilegesStmt:
			return split_default_privileges((AlterDefaultPrivilegesStmt *) stmt, parts);
		case T_AlterTableStmt:
			return sets_persistence((AlterTableStmt *) stmt);
		case T_CreateOpClassStmt:
			return split_operator_class((CreateOpClassStmt *) stmt, parts);
		default:
			return false;
	}
}
