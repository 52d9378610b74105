/*
 * apply.c
 *	  ALTER EXTENSION and DROP EXTENSION at their slot.
 *
 * Unlike CREATE EXTENSION (extensions/create.c), these must keep their place among other DDL: a node that lags still needs
 * the old extension for the commands before them.
 *
 * An extension is no replicated object, because a node can lack its files.  Such a node has nothing to do here.  One
 * that lacks only the script of an update, or has a local object that depends on a dropped extension, does not get past
 * the slot until that is repaired.  Members are asked about both beforehand (ddl/apply/object.c).
 *
 * State: whether an update is running.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "miscadmin.h"

#include "base/error.h"
#include "command/ddl_option.h"
#include "ddl/apply/object.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/object_use.h"
#include "extensions/apply.h"
#include "extensions/catalog.h"
#include "extensions/dependency.h"
#include "extensions/owner.h"
#include "gate/function_names.h"
#include "gate/index_code.h"
#include "gate/index_code_check.h"
#include "session/yield.h"
#include "tables/table.h"

bool paxos_updating_extension = false;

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

	foreach (lc, paxos_extension_parts(extensions))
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
	foreach (lc, paxos_extension_added_members(extension))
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

	foreach (lc, paxos_extension_uses(extensions))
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
	paxos_ddl_run_statement((Node *) stmt, op->sql);
}

/*
 * As the issuer, because the origin's checks prove nothing: it skips most of them if its extension has that version or
 * schema already.  The script of an update then runs as the role that PostgreSQL would choose.
 */
static void
alter(const PaxosDdlOp *op, Node *stmt)
{
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	if ((op->flags & PAXOS_DDL_AS_OWNER) != 0)
		SetUserIdAndSecContext(paxos_ddl_role_here(op->owner),
							   security | SECURITY_LOCAL_USERID_CHANGE);
	paxos_updating_extension = IsA(stmt, AlterExtensionStmt);
	PG_TRY();
	{
		paxos_ddl_run_statement(stmt, op->sql);
	}
	PG_FINALLY();
	{
		paxos_updating_extension = false;
	}
	PG_END_TRY();
	SetUserIdAndSecContext(user, security);
}

void
paxos_extension_apply(const PaxosDdlOp *op, Node *stmt, bool checking)
{
	Oid extension;

	if (IsA(stmt, DropStmt))
	{
		drop(op, (DropStmt *) stmt, checking);
		return;
	}
	if (IsA(stmt, ReassignOwnedStmt))
	{
		paxos_extension_reassign(op, (ReassignOwnedStmt *) stmt);
		return;
	}
	extension = get_extension_oid(op->schema, true);
	if (!OidIsValid(extension))
		return;
	check_issuer(op, extension);
	if (IsA(stmt, AlterObjectSchemaStmt))
	{
		(void) paxos_ddl_schema_here(((AlterObjectSchemaStmt *) stmt)->newschema);
		paxos_extension_check_move(extension, paxos_ddl_option(op, PAXOS_OPTION_EXTENSION_OWNER));
		paxos_extension_check_not_named(extension);
	}
	alter(op, stmt);
}

/* The lock lets a learner end a transaction that has changed the same row. */
void
paxos_extension_note_change(int64 number)
{
	Oid relid = paxos_table_relid(PAXOS_EXTENSIONS_CHANGED_IN);

	paxos_lock_object_for_apply(ExtensionRelationId, InvalidOid, AccessExclusiveLock);
	paxos_ddl_forget_table(PAXOS_EXTENSIONS_CHANGED_IN, relid);
	CommandCounterIncrement();
	paxos_ddl_record_table(PAXOS_EXTENSIONS_CHANGED_IN, relid, number);
	CommandCounterIncrement();
}
