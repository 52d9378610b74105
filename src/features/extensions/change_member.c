/*
 * change_member.c
 *	  Statements about the members of a replicated extension, where they are issued.
 *
 * The statement is tried as it was typed, so PostgreSQL checks the privileges.  The command has the resulting state of each member
 * that has changed (extensions/member.c).  Changes that no state describes, such as RENAME, are not replicated
 * (hooks/unreplicated.c).
 *
 * A node that joins runs the script, so an object can be added only if it is replicated by itself, and one that is taken out
 * becomes so.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "commands/comment.h"
#include "commands/extension.h"
#include "commands/proclang.h"
#include "foreign/foreign.h"
#include "catalog/pg_foreign_data_wrapper.h"
#include "catalog/pg_language.h"
#include "miscadmin.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "base/trial.h"
#include "convert/apply.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/object.h"
#include "ddl/origin/object_statement.h"
#include "ddl/origin/retry.h"
#include "extensions/change_member.h"
#include "extensions/member.h"
#include "extensions/member_settings.h"
#include "extensions/record.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/table.h"

typedef struct Change
{
	Oid extension;
	List *members; /* that the statement names */
	bool of_settings;
} Change;

/* ---- what a statement names ---- */

static bool
find(ObjectType type, Node *name, ObjectAddress *object)
{
	if (IsA(name, RangeVar))
		ObjectAddressSet(*object, RelationRelationId,
						 RangeVarGetRelid((RangeVar *) name, NoLock, true));
	else if (type == OBJECT_TABLE || type == OBJECT_FOREIGN_TABLE)
		return find(type, (Node *) makeRangeVarFromNameList(castNode(List, name)), object);
	else if (type == OBJECT_FDW)
		ObjectAddressSet(*object, ForeignDataWrapperRelationId,
						 get_foreign_data_wrapper_oid(strVal(name), true));
	else if (type == OBJECT_LANGUAGE)
		ObjectAddressSet(*object, LanguageRelationId, get_language_oid(strVal(name), true));
	else
		return paxos_object_find(type, name, object);
	return OidIsValid(object->objectId);
}

static void
note_member(Change *change, ObjectType type, Node *name)
{
	ObjectAddress object;
	int64 id;

	if (!find(type, name, &object) || !OidIsValid(paxos_replicated_extension_of(&object)) ||
		paxos_object_place(&object, &id) != PAXOS_PLACE_LOCAL)
		return;
	change->extension = paxos_replicated_extension_of(&object);
	change->members = paxos_append_address(change->members, object.classId, object.objectId);
}

static bool
has_only_clause(const AlterTableStmt *stmt, AlterTableType type)
{
	return list_length(stmt->cmds) == 1 &&
		   linitial_node(AlterTableCmd, stmt->cmds)->subtype == type;
}

/* A GRANT has been split, so that it names either the members of one extension or none (ddl/origin/object_split.c). */
static Change
members_named(Node *stmt)
{
	Change change = {InvalidOid};
	ObjectType type;
	Node *name;
	ListCell *lc;

	if (IsA(stmt, GrantStmt) && ((GrantStmt *) stmt)->targtype == ACL_TARGET_OBJECT)
	{
		foreach (lc, ((GrantStmt *) stmt)->objects)
			note_member(&change, ((GrantStmt *) stmt)->objtype, lfirst(lc));
	}
	else if (IsA(stmt, CreateFunctionStmt) && ((CreateFunctionStmt *) stmt)->replace &&
			 paxos_object_made_by(stmt, &type, &name))
		note_member(
			&change, type,
			paxos_object_rename(type, name, paxos_object_creation_schema(type, name), NULL));
	else if (IsA(stmt, AlterTableStmt) && has_only_clause((AlterTableStmt *) stmt, AT_ChangeOwner))
		note_member(&change, OBJECT_TABLE, (Node *) ((AlterTableStmt *) stmt)->relation);
	else if (IsA(stmt, AlterOwnerStmt) && ((AlterOwnerStmt *) stmt)->object != NULL)
		note_member(&change, ((AlterOwnerStmt *) stmt)->objectType,
					((AlterOwnerStmt *) stmt)->object);
	else if (IsA(stmt, AlterFunctionStmt))
		note_member(&change, ((AlterFunctionStmt *) stmt)->objtype,
					(Node *) ((AlterFunctionStmt *) stmt)->func);
	else if (IsA(stmt, CommentStmt) && ((CommentStmt *) stmt)->objtype != OBJECT_DOMCONSTRAINT)
		note_member(&change, ((CommentStmt *) stmt)->objtype, ((CommentStmt *) stmt)->object);
	else if (paxos_changes_settings(stmt, &type, &name))
	{
		note_member(&change, type, name);
		change.of_settings = true;
	}
	return change;
}

/* ---- sending ---- */

static PaxosDdlOp
begin(PaxosUtility *u, Oid extension)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_EXTENSION,
					 .schema = get_extension_name(extension),
					 .owner = PAXOS_DDL_SUPERUSER};

	paxos_ddl_begin_statement(u, CreateCommandName(u->pstmt->utilityStmt));
	if (op.schema == NULL)
		paxos_object_is_gone();
	paxos_extension_need(&op, extension);
	return op;
}

static void
try_as_typed(const PaxosUtility *u)
{
	PaxosUtility trial_u = *u;

	(void) paxos_utility_copy(&trial_u);
	paxos_utility_next(&trial_u);
	CommandCounterIncrement();
}

typedef struct Before
{
	char *state;
	bool is_trusted;
	bool is_immutable;
} Before;

static Before
look_at(const Change *change, const ObjectAddress *member)
{
	int nest_level = paxos_deparse_begin();
	Before before = {paxos_member_state(change->extension, member, change->of_settings),
					 paxos_belongs_to_superuser(member->classId, member->objectId),
					 member->classId == ProcedureRelationId &&
						 func_volatile(member->objectId) == PROVOLATILE_IMMUTABLE};

	AtEOXact_GUC(true, nest_level);
	if (before.state == NULL)
		paxos_object_is_gone();
	return before;
}

/* A node that joins could no longer create what uses it. */
static void
check_users(const ObjectAddress *member, const Before *before, const Before *after)
{
	bool loses_trust =
		before->is_trusted && !after->is_trusted && member->classId != NamespaceRelationId;
	ListCell *lc;

	if (!loses_trust && !(before->is_immutable && !after->is_immutable))
		return;
	foreach (lc, paxos_object_uses(paxos_object_parts(member)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;
		PaxosPlace place = paxos_object_place(user, &id);

		if (loses_trust ? place != PAXOS_PLACE_LOCAL : place == PAXOS_PLACE_TABLE)
			ereport(
				ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 loses_trust
					 ? errmsg("%s must belong to a superuser", getObjectDescription(member, false))
					 : errmsg("%s must remain immutable", getObjectDescription(member, false)),
				 errdetail("Replicated %s uses it.", getObjectDescription(user, false))));
	}
}

static bool
attempt_change(PaxosUtility *u, void *arg)
{
	Change change = members_named(u->pstmt->utilityStmt);
	Before *before = palloc_array(Before, list_length(change.members));
	bool redefines = change.of_settings || IsA(u->pstmt->utilityStmt, CreateFunctionStmt) ||
					 IsA(u->pstmt->utilityStmt, AlterFunctionStmt);
	StringInfoData sql;
	PaxosDdlOp op = begin(u, change.extension);
	ListCell *lc;

	initStringInfo(&sql);
	PAXOS_TRIAL();
	{
		foreach (lc, change.members)
			before[foreach_current_index(lc)] = look_at(&change, lfirst(lc));
		try_as_typed(u);
		foreach (lc, change.members)
		{
			const ObjectAddress *member = lfirst(lc);
			Before after = look_at(&change, member);

			if (strcmp(before[foreach_current_index(lc)].state, after.state) == 0)
				continue;
			check_users(member, &before[foreach_current_index(lc)], &after);
			if (change.of_settings)
				paxos_settings_check_order(change.extension, member);
			if (redefines)
				paxos_object_needs(&op, member);
			appendStringInfo(&sql, "%s%s", sql.len > 0 ? ";\n" : "", after.state);
		}
	}
	PAXOS_END_TRIAL();
	op.sql = sql.data;
	if (redefines)
		op.flags |= PAXOS_DDL_REPLACE;
	return sql.len == 0 || paxos_object_send(u, &op);
}

static bool
attempt_comment(PaxosUtility *u, void *arg)
{
	const CommentStmt *stmt = castNode(CommentStmt, u->pstmt->utilityStmt);
	PaxosDdlOp op = begin(u, get_extension_oid(strVal(stmt->object), false));
	char *old = GetComment(get_extension_oid(op.schema, false), ExtensionRelationId, 0);

	paxos_utility_try(u);
	op.sql = psprintf("COMMENT ON EXTENSION %s IS %s", quote_identifier(op.schema),
					  stmt->comment != NULL ? quote_literal_cstr(stmt->comment) : "NULL");

	/* A dump repeats the one that the extension has. */
	return (old != NULL && stmt->comment != NULL && strcmp(old, stmt->comment) == 0) ||
		   paxos_object_send(u, &op);
}

/* ---- ALTER EXTENSION ... ADD and DROP ---- */

/* A node that joins creates the members before the replicated objects, and drops these without asking. */
static void
check_no_member_uses(const ObjectAddress *object, const char *what)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(paxos_object_parts(object)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;

		if (paxos_object_place(user, &id) == PAXOS_PLACE_LOCAL &&
			OidIsValid(paxos_extension_of(user->classId, user->objectId)))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("%s is not supported for %s in a replicated database", what,
								   getObjectDescription(object, false)),
							errdetail("The extension's %s depends on it.",
									  getObjectDescription(user, false))));
	}
}

static bool
attempt_membership(PaxosUtility *u, void *arg)
{
	const AlterExtensionContentsStmt *stmt =
		castNode(AlterExtensionContentsStmt, u->pstmt->utilityStmt);
	Oid extension = get_extension_oid(stmt->extname, false);
	PaxosDdlOp op = begin(u, extension);
	ObjectAddress *object = palloc(sizeof(ObjectAddress));
	PaxosPlace place;
	int64 id;

	PAXOS_TRIAL();
	{
		Relation relation;
		int nest_level;

		try_as_typed(u);
		*object =
			get_object_address(stmt->objtype, stmt->object, &relation, AccessShareLock, false);
		if (relation != NULL)
			table_close(relation, NoLock);
		nest_level = paxos_deparse_begin();
		op.sql = paxos_member_statement(extension, object, stmt->action > 0);
		AtEOXact_GUC(true, nest_level);
	}
	PAXOS_END_TRIAL();
	place = paxos_object_place(object, &id);
	if (op.sql == NULL || (place == PAXOS_PLACE_TABLE && PaxosTableIsOwn(id)) ||
		(place == PAXOS_PLACE_LOCAL &&
		 (stmt->action > 0 || paxos_converted_kind(object) != PAXOS_CONVERTED_OBJECT)))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot change the membership of %s in replicated extension \"%s\"",
							   getObjectDescription(object, false), stmt->extname),
						errdetail("A node that joins the cluster would not have it.")));
	if (stmt->action < 0)
		check_no_member_uses(object, "ALTER EXTENSION ... DROP");
	if (place == PAXOS_PLACE_TABLE)
		paxos_object_need_table(&op, id);
	else if (place == PAXOS_PLACE_OBJECT)
		paxos_object_need(&op, id);
	else
		paxos_ddl_continue_as_transaction();
	if (!paxos_object_send(u, &op))
		return false;
	if (place == PAXOS_PLACE_LOCAL && !paxos_object_adopt(u, object))
		paxos_object_is_gone();
	return true;
}

/* ---- consensus tables ---- */

static ObjectAddress
member_table(RangeVar *name)
{
	ObjectAddress table = InvalidObjectAddress;

	if (name == NULL || !find(OBJECT_TABLE, (Node *) name, &table) ||
		!OidIsValid(paxos_replicated_extension_of(&table)) ||
		paxos_object_place(&table, &(int64){0}) == PAXOS_PLACE_LOCAL ||
		!PaxosOwnsRelation(table.objectId, GetUserId()))
		table.objectId = InvalidOid;
	return table;
}

/* A node that joins finds the script's table by its name, and binds the other members to its columns. */
static void
check_table_statement(Node *stmt)
{
	RangeVar *name = IsA(stmt, RenameStmt)              ? ((RenameStmt *) stmt)->relation
					 : IsA(stmt, AlterObjectSchemaStmt) ? ((AlterObjectSchemaStmt *) stmt)->relation
					 : IsA(stmt, AlterTableStmt)        ? ((AlterTableStmt *) stmt)->relation
														: NULL;
	ObjectAddress table = member_table(name);
	ListCell *lc;

	if (!OidIsValid(table.objectId))
		return;
	if (!IsA(stmt, AlterTableStmt))
	{
		check_no_member_uses(&table, IsA(stmt, RenameStmt) ? "RENAME" : "SET SCHEMA");
		return;
	}
	foreach (lc, ((AlterTableStmt *) stmt)->cmds)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, lc)->subtype;

		if (type == AT_SetAccessMethod)
			paxos_refuse(table.objectId, "SET ACCESS METHOD on a member of an extension", NULL);
		if (type == AT_DropColumn || type == AT_AlterColumnType)
			check_no_member_uses(&table, "dropping or retyping a column");
	}
}

static bool
is_replicated(const char *extension)
{
	return paxos_extension_id(get_extension_oid(extension, true)) != 0;
}

bool
paxos_member_change(PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	PaxosDdlAttempt attempt = NULL;

	if (creating_extension || !paxos_utility_is_ddl(stmt) || paxos_replicated_extensions() == NIL)
		return false;
	check_table_statement(stmt);
	if (IsA(stmt, AlterExtensionContentsStmt))
		attempt = is_replicated(((AlterExtensionContentsStmt *) stmt)->extname) ? attempt_membership
																				: NULL;
	else if (!paxos_replicates_all_ddl())
		return false;
	else if (IsA(stmt, CommentStmt) && ((CommentStmt *) stmt)->objtype == OBJECT_EXTENSION)
		attempt = is_replicated(strVal(((CommentStmt *) stmt)->object)) ? attempt_comment : NULL;
	else if (members_named(stmt).members != NIL)
		attempt = attempt_change;
	if (attempt != NULL)
		paxos_ddl_until_done(u, attempt, NULL);
	return attempt != NULL;
}
