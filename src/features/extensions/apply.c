/*
 * apply.c
 *	  Commands about extensions at their slot.
 *
 * A command's first statement says what it does:
 *
 *	CREATE, ALTER, DROP EXTENSION	as in PostgreSQL
 *	ALTER TABLE, ALTER SEQUENCE		a member becomes replicated (extensions/table.c)
 *	ALTER EXTENSION ... ADD, DROP	members get a state (extensions/member.c)
 *	REASSIGN OWNED					the extension gets an owner (extensions/owner.c)
 *	SELECT							built-in objects get a state (privileges/built_in.c)
 *
 * A node that lacks the files of a script, or has a local object that depends on a dropped extension, does not get past the slot
 * until that is repaired.  Members are asked about both beforehand (ddl/apply/object.c).
 *
 * A database that version 1.2 has replicated has local extensions, but their ALTER and DROP go through the log, too: a node that lags
 * still needs the old extension for the commands before them.  A node that lacks such an extension has nothing to do.
 *
 * State: whether a script is running.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "commands/extension.h"
#include "miscadmin.h"

#include "base/error.h"
#include "base/flag.h"
#include "base/settings.h"
#include "command/ddl_option.h"
#include "ddl/apply/object.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/temporary.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "extensions/apply.h"
#include "extensions/dependency.h"
#include "extensions/member.h"
#include "extensions/owner.h"
#include "extensions/record.h"
#include "extensions/script.h"
#include "extensions/table.h"
#include "gate/function_names.h"
#include "gate/index_code.h"
#include "gate/index_code_check.h"
#include "privileges/built_in.h"
#include "session/yield.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/table.h"

bool paxos_runs_script = false;

List *
paxos_extension_parts(const List *extensions)
{
	List *parts = NIL;
	ListCell *le;
	ListCell *lc;

	foreach (le, extensions)
	{
		List *itself = paxos_object_parts(&(ObjectAddress){ExtensionRelationId, lfirst_oid(le), 0});

		parts = list_concat(parts, itself);
		foreach (lc, paxos_object_uses(itself))
		{
			const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;

			if (getExtensionOfObject(user->classId, user->objectId) == lfirst_oid(le))
				parts = list_concat(parts, paxos_object_parts(user));
		}
		foreach (lc, paxos_extension_members(lfirst_oid(le)))
		{
			const ObjectAddress *member = lfirst(lc);

			if (member->classId == RelationRelationId)
				parts = list_concat(parts, paxos_table_parts(member->objectId));
		}
	}
	return parts;
}

List *
paxos_extension_uses(const List *extensions)
{
	return paxos_object_uses(paxos_extension_parts(extensions));
}

/* PostgreSQL does not know what the body of a function uses. */
void
paxos_extension_check_not_named(Oid extension)
{
	ListCell *lu;
	ListCell *lc;

	foreach (lu, paxos_code_users())
	{
		const PaxosCodeUser *user = lfirst(lu);

		foreach (lc, OidIsValid(user->table) ? user->named : NIL)
		{
			if (paxos_function_extension_of(lfirst(lc)) == extension)
				ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
								errmsg("a function of %s uses extension \"%s\"",
									   paxos_code_describe(user), get_extension_name(extension)),
								errhint("Drop the index first."), paxos_err_decided()));
		}
	}
}

/* An ordinary role must neither change what belongs to another role here, nor act as a superuser of its name. */
static void
check_issuer(const PaxosDdlOp *op, Oid extension)
{
	Oid role;

	if ((op->flags & PAXOS_DDL_AS_OWNER) == 0)
		return;
	role = paxos_ddl_role_here(op->owner);
	if (superuser_arg(role) ||
		paxos_object_owner(&(ObjectAddress){ExtensionRelationId, extension, 0}) != role)
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("extension \"%s\" does not belong to an ordinary role \"%s\" on "
							   "this node",
							   get_extension_name(extension), op->owner)));
}

void
paxos_extension_check_local(const List *extensions)
{
	ListCell *lc;

	foreach (lc,
			 paxos_extension_parts(list_difference_oid(extensions, paxos_replicated_extensions())))
	{
		int64 id;

		if (paxos_object_place(lfirst(lc), &id) != PAXOS_PLACE_LOCAL)
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("replicated %s belongs to an extension on this node",
								   getObjectDescription(lfirst(lc), false)),
							errhint("Use ALTER EXTENSION ... DROP there.")));
	}
}

List *
paxos_extension_added_members(Oid extension)
{
	List *added = NIL;
	ListCell *lc;

	foreach (lc, paxos_extension_parts(list_make1_oid(extension)))
	{
		ObjectAddress *part = lfirst(lc);

		if (getExtensionOfObject(part->classId, part->objectId) == extension &&
			!paxos_extension_trusted(part->classId, part->objectId))
			added = lappend(added, part);
	}
	return added;
}

/* Whatever its owner, or a former one, has added to it would be moved, too. */
void
paxos_extension_check_move(Oid extension, const char *owner)
{
	ListCell *lc;

	paxos_binding_check(&(ObjectAddress){ExtensionRelationId, extension, 0}, owner);
	paxos_extension_check_local(list_make1_oid(extension));
	foreach (lc,
			 paxos_extension_id(extension) == 0 ? paxos_extension_added_members(extension) : NIL)
		paxos_binding_check(lfirst(lc), owner);
}

/*
 * A replicated object can use a local schema or trigger function, and that can have been added to the extension on this node
 * only.  The error is then no result of the command, because other nodes do not raise it.
 */
static void
check_added_members(const List *extensions)
{
	ListCell *lc;

	foreach (lc,
			 paxos_extension_uses(list_difference_oid(extensions, paxos_replicated_extensions())))
	{
		const PaxosUse *use = lfirst(lc);
		int64 id;

		if (use->used.classId != ExtensionRelationId &&
			!paxos_extension_trusted(use->used.classId, use->used.objectId) &&
			paxos_object_place(&use->user, &id) != PAXOS_PLACE_LOCAL)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("%s belongs to an extension on this node, and replicated %s uses it",
							getObjectDescription(&use->used, false),
							getObjectDescription(&use->user, false)),
					 errhint("Use ALTER EXTENSION ... DROP there.")));
	}
}

Oid
paxos_extension_lock(const char *name)
{
	Oid locked = InvalidOid;
	Oid extension;

	while ((extension = get_extension_oid(name, true)) != locked && OidIsValid(extension))
	{
		paxos_lock_object_for_apply(ExtensionRelationId, extension, AccessExclusiveLock);
		locked = extension;
	}
	return extension;
}

static void
drop(const PaxosDdlOp *op, DropStmt *stmt, bool checking)
{
	List *extensions = NIL;
	List *uses;
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		const char *name = strVal(lfirst(lc));
		Oid extension = checking ? get_extension_oid(name, true) : paxos_extension_lock(name);

		/* Another role can create it at any moment. */
		if (!OidIsValid(extension))
		{
			stmt->objects = foreach_delete_current (stmt->objects, lc);
			continue;
		}
		check_issuer(op, extension);
		extensions = lappend_oid(extensions, extension);
	}
	if (!checking)
		paxos_extension_dependencies_remove();
	paxos_extension_check_local(extensions);
	check_added_members(extensions);

	/* Replicated users are no answer, because earlier steps of the transaction can drop them. */
	if (checking)
		paxos_object_check_users(paxos_extension_parts(extensions));
	foreach (lc, extensions)
		paxos_extension_check_not_named(lfirst_oid(lc));
	uses = paxos_extension_uses(extensions);
	foreach (lc, uses)
	{
		const PaxosUse *use = lfirst(lc);
		int64 id;

		if (paxos_object_place(&use->user, &id) != PAXOS_PLACE_LOCAL)
			ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
							list_length(extensions) == 1
								? errmsg("cannot drop extension %s because other objects depend "
										 "on it",
										 get_extension_name(linitial_oid(extensions)))
								: errmsg("cannot drop desired object(s) because other objects "
										 "depend on them"),
							errdetail("%s depends on %s", getObjectDescription(&use->user, false),
									  getObjectDescription(&use->used, false)),
							errhint("Use DROP ... CASCADE to drop the dependent objects too."),
							checking || !paxos_uses_may_be_local(uses) ? paxos_err_decided() : 0));
	}

	/* The tables are locked at the slot alone. */
	if (checking && op->n_tables > 0)
		return;
	for (int i = 0; i < op->n_tables; i++)
		paxos_drop_temporary_users(paxos_table_relid(op->table_ids[i]));
	foreach (lc, checking ? NIL : extensions)
	{
		if (paxos_extension_id(lfirst_oid(lc)) != 0)
			paxos_object_forget(paxos_extension_id(lfirst_oid(lc)));
	}
	paxos_ddl_run_statement((Node *) stmt, op->sql);
	if (!checking)
		paxos_objects_purge();
}

/* The role whose privileges PostgreSQL checks.  An ordinary one must not act as a superuser that has its name here. */
static Oid
issuer_of(const PaxosDdlOp *op)
{
	Oid role = paxos_ddl_role_here(op->owner);

	if ((op->flags & PAXOS_DDL_AS_OWNER) != 0 && superuser_arg(role))
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("role \"%s\" is a superuser on this node, but not on the node "
							   "where the statement was issued",
							   op->owner)));
	return role;
}

bool
paxos_extension_can_be_replicated(Oid extension)
{
	return extension >= FirstNormalObjectId &&
		   extension != get_extension_oid(PAXOS_EXTENSION, true);
}

const char *
paxos_extension_objection_to_adoption(Oid extension, Oid owner)
{
	if (paxos_object_owner(&(ObjectAddress){ExtensionRelationId, extension, 0}) != owner)
		return "It has another owner.";
	if (paxos_extension_tables(extension) != NIL)
		return "It has tables, whose rows would be lost.";
	return paxos_extension_added_members(extension) != NIL ? "It has members of ordinary roles."
														   : NULL;
}

/* A local one of the same version and schema becomes the replicated one. */
static void
check_existing(const CreateExtensionStmt *stmt, Oid extension, Oid owner)
{
	const char *objection = paxos_extension_objection_to_adoption(extension, owner);
	char *version;
	char *schema;

	if (paxos_extension_id(extension) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_DUPLICATE_OBJECT),
				 errmsg("extension \"%s\" already exists", stmt->extname), paxos_err_decided()));
	if (!paxos_extension_look_up(stmt->extname, &version, &schema) ||
		strcmp(version, strVal(paxos_option_of(stmt->options, "new_version"))) != 0 ||
		strcmp(schema, strVal(paxos_option_of(stmt->options, "schema"))) != 0)
		objection = "It has another version or schema.";
	if (objection != NULL)
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("local extension \"%s\" blocks replication", stmt->extname),
						errdetail_internal("%s", objection),
						errhint("Drop it on this node, after SET paxos.ddl = tables.")));
}

static void
create(const PaxosDdlOp *op, CreateExtensionStmt *stmt, int64 number, bool checking)
{
	Oid role = issuer_of(op);
	Oid existing =
		checking ? get_extension_oid(stmt->extname, true) : paxos_extension_lock(stmt->extname);
	Oid nsp = paxos_ddl_schema_here(strVal(paxos_option_of(stmt->options, "schema")));

	if (OidIsValid(existing))
		check_existing(stmt, existing, role);
	else
	{
		if (paxos_object_id(NamespaceRelationId, nsp) == 0)
			paxos_binding_check_schema(nsp, op->owner,
									   paxos_ddl_option(op, PAXOS_OPTION_SCHEMA_OWNER));
		paxos_script_run((Node *) stmt, op->sql, role);
	}
	if (!checking)
		paxos_object_record(
			number,
			&(ObjectAddress){ExtensionRelationId, get_extension_oid(stmt->extname, false), 0}, 0);
}

/*
 * As the issuer, because the origin's checks prove nothing: it skips most of them if its extension has that version or
 * schema already.  The script of an update then runs as the role that PostgreSQL would choose.
 */
static void
alter(const PaxosDdlOp *op, Node *stmt, bool checking)
{
	Oid extension = get_extension_oid(op->schema, true);
	Oid user;
	int security;
	Oid role;

	if (!OidIsValid(extension))
		return;
	check_issuer(op, extension);
	if (IsA(stmt, AlterObjectSchemaStmt))
	{
		(void) paxos_ddl_schema_here(((AlterObjectSchemaStmt *) stmt)->newschema);
		paxos_extension_check_move(extension, paxos_ddl_option(op, PAXOS_OPTION_EXTENSION_OWNER));
		paxos_extension_check_not_named(extension);
	}
	if (checking && op->n_tables > 0) /* they are locked at the slot alone */
		return;
	GetUserIdAndSecContext(&user, &security);
	role = (op->flags & PAXOS_DDL_AS_OWNER) != 0 ? paxos_ddl_role_here(op->owner) : user;
	if (IsA(stmt, AlterExtensionStmt) && paxos_extension_id(extension) != 0)
	{
		paxos_extension_release_tables(op);
		paxos_script_run(stmt, op->sql, role);
		paxos_objects_purge();
		return;
	}
	SetUserIdAndSecContext(role, security | SECURITY_LOCAL_USERID_CHANGE);
	PAXOS_WITH_FLAG(paxos_runs_script, IsA(stmt, AlterExtensionStmt),
					paxos_ddl_run_statement(stmt, op->sql));
	SetUserIdAndSecContext(user, security);
}

/* An update or a move can reach those that are replicated by themselves. */
static void
note_members_changed(Oid extension, int64 number)
{
	ListCell *lc;

	foreach (lc, paxos_extension_id(extension) != 0 ? paxos_extension_members(extension) : NIL)
	{
		const ObjectAddress *member = lfirst(lc);
		int64 id = paxos_object_id(member->classId, member->objectId);

		if (id != 0)
			paxos_object_changed(id, number);
	}
}

/* DDL that was tried before the command has to be tried again (ddl/bindings/resolution.c). */
static void
note_change(const PaxosDdlOp *op, int64 number)
{
	int64 id = paxos_extension_id(get_extension_oid(op->schema, true));
	Oid relid = paxos_table_relid(PAXOS_EXTENSIONS_CHANGED_IN);

	if (id != 0)
	{
		paxos_object_changed(id, number);
		return;
	}

	/* The lock lets a learner end a transaction that has changed the same row. */
	paxos_lock_object_for_apply(ExtensionRelationId, InvalidOid, AccessExclusiveLock);
	paxos_ddl_note_altered(PAXOS_EXTENSIONS_CHANGED_IN, relid, number);
}

void
paxos_extension_apply(const PaxosDdlOp *op, Node *stmt, int64 number, bool checking)
{
	if (!checking && !IsA(stmt, CreateExtensionStmt) &&
		paxos_extension_id(get_extension_oid(op->schema, true)) != 0)
		(void) paxos_extension_lock(op->schema);
	switch (nodeTag(stmt))
	{
		case T_CreateExtensionStmt:
			create(op, (CreateExtensionStmt *) stmt, number, checking);
			break;
		case T_DropStmt:
			drop(op, (DropStmt *) stmt, checking);
			break;
		case T_AlterTableStmt:
			paxos_extension_adopt_table(op, (AlterTableStmt *) stmt, number);
			break;
		case T_AlterSeqStmt:
			paxos_extension_adopt_sequence(op, (AlterSeqStmt *) stmt, number);
			break;
		case T_AlterExtensionContentsStmt:
			if (!checking || op->n_tables == 0 || (op->flags & PAXOS_DDL_REPLACE) != 0)
				paxos_member_apply(op->sql, (op->flags & PAXOS_DDL_REPLACE) != 0);
			break;
		case T_CommentStmt:
			paxos_ddl_run_statement(stmt, op->sql);
			break;
		case T_SelectStmt:
			paxos_built_ins_apply(op->sql);
			break;
		case T_ReassignOwnedStmt:
			paxos_extension_reassign(op, (ReassignOwnedStmt *) stmt);
			break;
		default:
			alter(op, stmt, checking);
			if (!checking)
				note_members_changed(get_extension_oid(op->schema, true), number);
	}
	if (!checking)
		note_change(op, number);
}
