/*
 * unreplicated.c
 *	  In a replicated database, DDL that is not replicated is rejected or raises a warning.
 *
 * Creating an object that only this node would have is rejected.  Changing what every node has of its own, such as an
 * extension or a built-in function, is part of many installations, and raises a warning.  With paxos.ddl = tables the
 * user asks for a local effect, and gets neither.  But with any setting, such an object must stay as replicated definitions
 * have found it.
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
#include "commands/extension.h"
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
#include "hooks/unreplicated.h"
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
					errdetail_internal("%s", reason),
					errhint("SET paxos.ddl = tables to do this on one node only.")));
}

/* Migrations edit pg_enum, for example.  Other nodes could then not apply the rows that use the new label. */
void
paxos_unreplicated_check_catalog(Oid relid)
{
	if (!IsCatalogRelationOid(relid) || get_rel_relkind(relid) != RELKIND_RELATION ||
		relid == StatisticRelationId || relid == StatisticExtDataRelationId || !superuser() ||
		!paxos_replicates_all_ddl())
		return;

	/* These also hold what is local by nature, such as reltuples and other databases. */
	if (relid != RelationRelationId && !IsSharedRelation(relid))
		reject(psprintf("changing system catalog %s directly", get_rel_name(relid)),
			   "Only DDL statements are replicated.");
	ereport(WARNING, (errmsg("system catalog %s is changed on this node only", get_rel_name(relid)),
					  errhint("Use DDL statements to change all nodes.")));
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
	Oid extension = other_extension(strVal(stmt->object));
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

bool
paxos_unreplicated_check(Node *stmt)
{
	if (IsA(stmt, GrantStmt))
		check_multiranges((GrantStmt *) stmt);
	if (!paxos_utility_is_ddl(stmt) || !paxos_replicates_all_ddl())
		return false;
	if (paxos_statement_treatment(nodeTag(stmt)) == PAXOS_KIND_REJECTED)
		reject(CreateCommandName(stmt), NEEDS_LIBRARY);
	for (int i = 0; i < lengthof(need_upgrade); i++)
	{
		if (nodeTag(stmt) == need_upgrade[i] && !paxos_replicates_recent_ddl())
			reject(CreateCommandName(stmt), NEEDS_UPGRADE);
	}
	if (IsA(stmt, DefineStmt) && ((DefineStmt *) stmt)->kind == OBJECT_TYPE)
		reject("creating a base type", NEEDS_LIBRARY);
	return changes_extension(stmt) || changes_installed_object(stmt) ||
		   changes_installed_relation(stmt) ||
		   (IsA(stmt, GrantStmt) && changes_lasting_privileges((GrantStmt *) stmt));
}

void
paxos_unreplicated_warn(Node *stmt)
{
	ereport(WARNING,
			(errmsg("%s changes objects that are not replicated, on this node only",
					CreateCommandName(stmt)),
			 errhint("Repeat the change on the other nodes, and on those that join later.")));
}
