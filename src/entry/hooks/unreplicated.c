/*
 * unreplicated.c
 *	  In a replicated database, DDL that is not replicated is rejected.
 *
 * That is DDL which creates an object that only this node would have, or changes what every node has of its own, such as a
 * tablespace or a built-in function.  With paxos.ddl = tables the user asks for a local effect, and gets it.  An object that was
 * created in this way can be altered and dropped without asking again.  With any setting, a built-in object or a member of an
 * extension must stay as replicated definitions have found it.
 *
 * docs/sql-support.md classifies every command, and a test compares it with what happens.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/catalog.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_statistic_ext_data.h"
#include "catalog/pg_type.h"
#include "commands/comment.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "commands/tablespace.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_type.h"
#include "tcop/utility.h"
#include "utils/lsyscache.h"

#include "base/built_in.h"
#include "base/settings.h"
#include "base/utility.h"
#include "ddl/bindings/altered_built_in.h"
#include "ddl/catalog/kinds.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/object_statement.h"
#include "extensions/altered_member.h"
#include "extensions/record.h"
#include "gate/index_code.h"
#include "gate/index_code_check.h"
#include "hooks/statement.h"
#include "hooks/unreplicated.h"
#include "privileges/built_in.h"
#include "replicated/one_node.h"
#include "tables/object.h"
#include "tables/table.h"

#define NEEDS_LIBRARY "It depends on a library that other nodes may lack."
#define NEEDS_UPGRADE \
	"Version 1.2 has replicated the database.  Call paxos_replicate_database() again to replicate such objects."

static const NodeTag need_upgrade[] = {T_CreateFdwStmt, T_CreateForeignServerStmt,
									   T_CreateUserMappingStmt, T_CreateForeignTableStmt,
									   T_ImportForeignSchemaStmt};

static void
reject(const char *what, const char *reason)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("%s is not supported in a replicated database", what),
					errdetail_internal("%s", reason), errhint(PAXOS_HINT_ONE_NODE)));
}

/* Migrations edit pg_enum, for example.  Other nodes could then not apply the rows that use the new label. */
void
paxos_unreplicated_check_catalog(Oid relid)
{
	if (!IsCatalogRelationOid(relid) || get_rel_relkind(relid) != RELKIND_RELATION ||
		relid == StatisticRelationId || relid == StatisticExtDataRelationId || !superuser() ||
		!paxos_expects_all_nodes())
		return;
	reject(psprintf("changing system catalog %s directly", get_rel_name(relid)),
		   "Only DDL statements are replicated.");
}

/* InvalidOid also for this one, which the manual has updated on each node. */
static Oid
other_extension(const char *name)
{
	return strcmp(name, PAXOS_EXTENSION) != 0 ? get_extension_oid(name, true) : InvalidOid;
}

/* A dump repeats the comment that the extension has on every node. */
static bool
changes_comment_on_extension(const CommentStmt *stmt)
{
	Oid extension = get_extension_oid(strVal(stmt->object), true);
	char *old = GetComment(extension, ExtensionRelationId, 0);

	return OidIsValid(extension) &&
		   strcmp(old != NULL ? old : "", stmt->comment != NULL ? stmt->comment : "") != 0;
}

static bool
changes_extension(Node *stmt)
{
	ListCell *lc;

	switch (nodeTag(stmt))
	{
		case T_AlterExtensionContentsStmt:
			return OidIsValid(other_extension(((AlterExtensionContentsStmt *) stmt)->extname));
		case T_CommentStmt:
			return ((CommentStmt *) stmt)->objtype == OBJECT_EXTENSION &&
				   changes_comment_on_extension((CommentStmt *) stmt);
		case T_DropStmt:
			if (((DropStmt *) stmt)->removeType != OBJECT_EXTENSION)
				return false;
			foreach (lc, ((DropStmt *) stmt)->objects)
			{
				if (OidIsValid(other_extension(strVal(lfirst(lc)))))
					return true;
			}
			return false;
		default:
			return false;
	}
}

static bool
replaces(const Node *stmt)
{
	return (IsA(stmt, DefineStmt) && ((const DefineStmt *) stmt)->replace) ||
		   (IsA(stmt, CreateFunctionStmt) && ((const CreateFunctionStmt *) stmt)->replace);
}

/* The object that the statement alters or replaces.  ALTER names a relation in another way. */
static bool
find_object(Node *stmt, ObjectAddress *object)
{
	ObjectType type;
	Node *name;

	if (IsA(stmt, AlterTypeStmt))
		return paxos_object_find(OBJECT_TYPE, (Node *) ((AlterTypeStmt *) stmt)->typeName, object);
	if (replaces(stmt) && paxos_object_made_by(stmt, &type, &name))
		name = paxos_object_rename(type, name, paxos_object_creation_schema(type, name), NULL);
	else if (!paxos_object_changed_by(stmt, &type, &name))
		return false;
	return paxos_object_find(type, name, object);
}

/* One that is built in, or belongs to an extension. */
static bool
changes_installed_object(Node *stmt)
{
	ObjectAddress object;

	return find_object(stmt, &object) &&
		   (object.objectId < FirstNormalObjectId ||
			OidIsValid(getExtensionOfObject(object.classId, object.objectId)));
}

/* NULL if it is about none, or about several. */
static RangeVar *
relation_changed_by(Node *stmt)
{
	List *names;

	switch (nodeTag(stmt))
	{
		case T_AlterTableStmt:
			return ((AlterTableStmt *) stmt)->relation;
		case T_AlterSeqStmt:
			return ((AlterSeqStmt *) stmt)->sequence;
		case T_AlterObjectSchemaStmt:
			return ((AlterObjectSchemaStmt *) stmt)->relation;
		case T_RenameStmt:
			return ((RenameStmt *) stmt)->relation;
		case T_ViewStmt:
			return ((ViewStmt *) stmt)->replace ? ((ViewStmt *) stmt)->view : NULL;
		case T_IndexStmt:
			return ((IndexStmt *) stmt)->relation;
		case T_CommentStmt:
			if (((CommentStmt *) stmt)->objtype != OBJECT_COLUMN)
				return NULL;
			names = list_copy(castNode(List, ((CommentStmt *) stmt)->object));
			names = list_truncate(names, list_length(names) - 1);
			return names != NIL ? makeRangeVarFromNameList(names) : NULL;
		default:
			return paxos_object_created_on(stmt);
	}
}

/* A composite type has the address of the type.  The OID is invalid if there is none. */
static ObjectAddress
find_relation(Node *stmt)
{
	RangeVar *name = relation_changed_by(stmt);
	Oid relid = name != NULL ? RangeVarGetRelid(name, NoLock, true) : InvalidOid;

	if (get_rel_relkind(relid) == RELKIND_COMPOSITE_TYPE)
		return (ObjectAddress){TypeRelationId, get_rel_type_id(relid), 0};
	return (ObjectAddress){RelationRelationId, relid, 0};
}

static bool
is_local_member(const ObjectAddress *object)
{
	int64 id;

	return OidIsValid(paxos_replicated_extension_of(object)) &&
		   paxos_object_place(object, &id) == PAXOS_PLACE_LOCAL;
}

/* A built-in view, or a view, composite type or local table of a replicated extension. */
static bool
changes_installed_relation(Node *stmt)
{
	ObjectAddress relation = find_relation(stmt);

	return OidIsValid(relation.objectId) &&
		   (relation.objectId < FirstNormalObjectId || is_local_member(&relation));
}

/* Does it change the name of an object, or the values of a type? */
static bool
reshapes(const Node *stmt)
{
	return IsA(stmt, RenameStmt) || IsA(stmt, AlterObjectSchemaStmt) || IsA(stmt, AlterEnumStmt) ||
		   IsA(stmt, AlterDomainStmt) ||
		   (IsA(stmt, AlterTableStmt) && ((const AlterTableStmt *) stmt)->objtype == OBJECT_TYPE);
}

static bool
redefines(const Node *stmt)
{
	return reshapes(stmt) || IsA(stmt, AlterFunctionStmt) || IsA(stmt, AlterTSDictionaryStmt) ||
		   IsA(stmt, AlterTSConfigurationStmt) || replaces(stmt);
}

ObjectAddress
paxos_unreplicated_subject(Node *stmt)
{
	ObjectAddress object;

	if (creating_extension || !redefines(stmt))
		return InvalidObjectAddress;
	return find_object(stmt, &object) ? object : find_relation(stmt);
}

/* The body of an index's function can be a string, which has to be parsed again. */
static void
check_built_in(const ObjectAddress *object)
{
	ListCell *lc;

	paxos_require_change_unused(object);
	if (!paxos_built_in_is_redefined(object->classId, object->objectId))
		return;
	foreach (lc, paxos_code_users())
		paxos_code_check(lfirst(lc));
}

/* A node that joins runs the script while it loads its snapshot, so nobody could repeat the change there in time. */
static void
check_member(Node *stmt, const ObjectAddress *member)
{
	paxos_member_require_unused(member);
	if (reshapes(stmt) && paxos_replicates_all_ddl())
		reject(psprintf("this change of %s", getObjectDescription(member, false)),
			   "It is a member of an extension, and a node that joins the cluster gets it from "
			   "the extension's script.");
}

void
paxos_unreplicated_check_result(Node *stmt, const ObjectAddress *subject)
{
	if (!OidIsValid(subject->objectId))
		return;
	CommandCounterIncrement();
	if (subject->objectId < FirstNormalObjectId)
		check_built_in(subject);
	else if (is_local_member(subject))
		check_member(stmt, subject);
}

static bool
changes_lasting_privileges(const GrantStmt *stmt)
{
	ListCell *lc;

	if (stmt->targtype != ACL_TARGET_OBJECT ||
		(stmt->objtype != OBJECT_TABLE && stmt->objtype != OBJECT_SEQUENCE))
		return true;
	foreach (lc, stmt->objects)
	{
		Oid relid = RangeVarGetRelid(lfirst_node(RangeVar, lc), NoLock, true);

		if (OidIsValid(relid) && !paxos_is_temporary_relation(relid))
			return true;
	}
	return false;
}

/* Its privileges are local, so this node alone would refuse the DDL that uses it.  PostgreSQL 17 gives it none of its own. */
static void
check_multiranges(const GrantStmt *stmt)
{
	ListCell *lc;

	foreach (lc,
			 stmt->objtype == OBJECT_TYPE && !stmt->is_grant && !superuser() ? stmt->objects : NIL)
	{
		Oid type = LookupTypeNameOid(NULL, makeTypeNameFromNameList(lfirst(lc)), true);

		if (OidIsValid(type) && type_is_multirange(type) &&
			paxos_object_id(TypeRelationId, get_multirange_range(type)) != 0)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot set privileges of multirange types"),
							errhint("Set the privileges of the range type instead.")));
	}
}

/* Such objects are created on each node, so others of their name are likely to exist. */
static bool
is_per_node(ObjectType type)
{
	return type == OBJECT_TABLESPACE || type == OBJECT_LANGUAGE || type == OBJECT_ACCESS_METHOD ||
		   type == OBJECT_TRANSFORM;
}

/* With IF EXISTS, a statement can have nothing to drop. */
static bool
drops_any(const DropStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		Relation none;

		if (OidIsValid(
				get_object_address(stmt->removeType, lfirst(lc), &none, AccessShareLock, true)
					.objectId))
			return true;
	}
	return false;
}

/* initdb pins most of its objects, but not the views and the text search configurations, for example. */
static bool
drops_built_in(const DropStmt *stmt)
{
	ObjectAddress object;
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		if (paxos_built_in_find(stmt->removeType, lfirst(lc), &object))
			return true;
	}
	return false;
}

/* The row type of a consensus table, for example. */
static bool
is_derived_type(const CommentStmt *stmt)
{
	ObjectAddress type;

	return stmt->objtype == OBJECT_TYPE && paxos_object_find(OBJECT_TYPE, stmt->object, &type) &&
		   paxos_object_place(&type, &(int64){0}) != PAXOS_PLACE_LOCAL;
}

static bool
changes_per_node_object(Node *stmt)
{
	switch (nodeTag(stmt))
	{
		case T_CreateTableSpaceStmt:
		case T_AlterTableSpaceOptionsStmt:
			return true;
		case T_DropTableSpaceStmt:
			return OidIsValid(
				get_tablespace_oid(((DropTableSpaceStmt *) stmt)->tablespacename, true));
		case T_DropStmt:
			return is_per_node(((DropStmt *) stmt)->removeType) ? drops_any((DropStmt *) stmt)
																: drops_built_in((DropStmt *) stmt);
		case T_RenameStmt:
			return is_per_node(((RenameStmt *) stmt)->renameType);
		case T_AlterOwnerStmt:
			return is_per_node(((AlterOwnerStmt *) stmt)->objectType);
		case T_CommentStmt:
			return is_per_node(((CommentStmt *) stmt)->objtype) ||
				   is_derived_type((CommentStmt *) stmt) ||
				   (((CommentStmt *) stmt)->objtype == OBJECT_DATABASE &&
					get_database_oid(strVal(((CommentStmt *) stmt)->object), true) == MyDatabaseId);
		default:
			return false;
	}
}

/* Other databases are local, and so are their privileges. */
static bool
changes_privileges(Node *stmt)
{
	return IsA(stmt, GrantStmt) && ((GrantStmt *) stmt)->objtype != OBJECT_DATABASE &&
		   changes_lasting_privileges((GrantStmt *) stmt);
}

static bool
creates_lasting_object(Node *stmt)
{
	ObjectType type;
	Node *name;

	return !IsA(stmt, CreateTableAsStmt) && paxos_object_made_by(stmt, &type, &name) &&
		   !paxos_changes_nothing_local(stmt);
}

bool
paxos_unreplicated_check(Node *stmt)
{
	if (IsA(stmt, GrantStmt))
		check_multiranges((GrantStmt *) stmt);
	if (!paxos_utility_is_ddl(stmt) || !paxos_expects_all_nodes())
		return false;
	if (paxos_ddl_scope == PAXOS_DDL_TABLES && creates_lasting_object(stmt))
		paxos_refuse_one_node(CreateCommandName(stmt),
							  "The default of paxos.ddl for this database is \"tables\".");
	if (paxos_statement_treatment(nodeTag(stmt)) == PAXOS_KIND_REJECTED)
		reject(CreateCommandName(stmt), NEEDS_LIBRARY);
	for (int i = 0; i < lengthof(need_upgrade); i++)
	{
		if (nodeTag(stmt) == need_upgrade[i] && !paxos_replicates_recent_ddl())
			reject(CreateCommandName(stmt), NEEDS_UPGRADE);
	}
	if (IsA(stmt, DefineStmt) && ((DefineStmt *) stmt)->kind == OBJECT_TYPE)
		reject("creating a base type", NEEDS_LIBRARY);

	/* No rollback would undo what these do to files. */
	if ((IsA(stmt, CreateTableSpaceStmt) || IsA(stmt, DropTableSpaceStmt)) &&
		changes_per_node_object(stmt))
		paxos_unreplicated_refuse(stmt);
	return changes_per_node_object(stmt) || changes_extension(stmt) ||
		   changes_installed_object(stmt) || changes_installed_relation(stmt) ||
		   changes_privileges(stmt);
}

void
paxos_unreplicated_refuse(Node *stmt)
{
	paxos_refuse_one_node(CreateCommandName(stmt),
						  "Such a change of this object is not replicated.");
}

void
paxos_unreplicated_check_table(const RangeVar *name, bool if_not_exists)
{
	Oid nsp;

	if (name->relpersistence == RELPERSISTENCE_TEMP || !paxos_expects_all_nodes())
		return;
	nsp = RangeVarGetCreationNamespace(name);
	if (!isAnyTempNamespace(nsp) &&
		!(if_not_exists && OidIsValid(get_relname_relid(name->relname, nsp))))
		paxos_refuse_one_node(psprintf("creating \"%s\"", name->relname),
							  "Only tables with the access method paxos are replicated.");
}
