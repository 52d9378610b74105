/*
 * change.c
 *	  ALTER EXTENSION and DROP EXTENSION where they are issued: for a replicated extension, and for any in a replicated database.
 *
 * The statement is tried, written down with nothing left to defaults, and sent (extensions/apply.c).  ALTER is always a
 * transaction: a script that fails must do so on the origin.  So is a DROP that cascades to replicated objects or parts
 * of consensus tables, which go first (ddl/origin/drop.c).  Our own extension is updated on each node.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "base/settings.h"
#include "base/trial.h"
#include "command/ddl_option.h"
#include "ddl/apply/object.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/drop.h"
#include "ddl/origin/object.h"
#include "ddl/origin/object_statement.h"
#include "ddl/origin/referred.h"
#include "ddl/origin/retry.h"
#include "extensions/adopt.h"
#include "extensions/apply.h"
#include "extensions/change.h"
#include "extensions/create.h"
#include "extensions/owner.h"
#include "extensions/record.h"
#include "extensions/script.h"
#include "extensions/table.h"
#include "session/wait.h"
#include "tables/extension_member.h"
#include "tables/object.h"

typedef struct Change
{
	List *extensions; /* OIDs */
	bool is_used;     /* by something replicated, in this attempt or an earlier one */
	bool is_local;
} Change;

/* The names of the extensions that the statement updates, moves or drops. */
static List *
names_in(const Node *stmt)
{
	if (IsA(stmt, AlterExtensionStmt))
		return list_make1(makeString(((const AlterExtensionStmt *) stmt)->extname));
	if (IsA(stmt, AlterObjectSchemaStmt) &&
		((const AlterObjectSchemaStmt *) stmt)->objectType == OBJECT_EXTENSION)
		return list_make1(((const AlterObjectSchemaStmt *) stmt)->object);
	if (IsA(stmt, DropStmt) && ((const DropStmt *) stmt)->removeType == OBJECT_EXTENSION)
		return ((const DropStmt *) stmt)->objects;
	return NIL;
}

static void
write_alter(PaxosUtility *u, PaxosDdlOp *op)
{
	char *version;
	char *schema;

	if (IsA(u->pstmt->utilityStmt, AlterExtensionStmt))
		paxos_extension_release_tables(op);
	paxos_extension_try(u);
	paxos_loadable_check_extensions();
	if (!paxos_extension_look_up(op->schema, &version, &schema))
		paxos_object_is_gone();
	op->runs_code = true;
	if (IsA(u->pstmt->utilityStmt, AlterExtensionStmt))
	{
		op->sql = psprintf("ALTER EXTENSION %s UPDATE TO %s", quote_identifier(op->schema),
						   quote_literal_cstr(version));
		if (op->n_tables > 0) /* members do not try the script then */
			paxos_extension_ask_for_files(op->schema, version);
	}
	else
	{
		ObjectAddress extension = {ExtensionRelationId, get_extension_oid(op->schema, false), 0};
		int64 target = paxos_object_id(NamespaceRelationId, get_namespace_oid(schema, false));

		if (target != 0)
			paxos_object_need(op, target);
		op->sql = psprintf("ALTER EXTENSION %s SET SCHEMA %s", quote_identifier(op->schema),
						   quote_identifier(schema));
		paxos_ddl_add_option(op, PAXOS_OPTION_EXTENSION_OWNER,
							 GetUserNameFromId(paxos_object_owner(&extension), false));
	}
}

static Oid
check_owner(Oid extension)
{
	Oid owner = paxos_object_owner(&(ObjectAddress){ExtensionRelationId, extension, 0});

	if (!has_privs_of_role(GetUserId(), owner))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_EXTENSION, get_extension_name(extension));
	return owner;
}

/* Adds the extensions that CASCADE drops, too.  Returns whether anything replicated uses one of them. */
static bool
look_at_users(List **extensions, DropBehavior behavior)
{
	bool is_used = false;
	ListCell *lc;

	for (int i = 0; i < list_length(*extensions); i++)
	{
		foreach (lc, paxos_extension_uses(list_make1_oid(list_nth_oid(*extensions, i))))
		{
			const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
			int64 id;

			if (behavior == DROP_CASCADE && user->classId == ExtensionRelationId)
				*extensions = list_append_unique_oid(*extensions, user->objectId);
			is_used |= paxos_object_place(user, &id) != PAXOS_PLACE_LOCAL;
		}
	}
	return is_used;
}

static char *
drop_statement(const List *extensions)
{
	StringInfoData sql;
	ListCell *lc;

	initStringInfo(&sql);
	foreach (lc, extensions)
	{
		char *name = get_extension_name(lfirst_oid(lc));

		if (name == NULL)
			paxos_object_is_gone();
		appendStringInfo(&sql, "%s%s", sql.len == 0 ? "DROP EXTENSION IF EXISTS " : ", ",
						 quote_identifier(name));
	}
	return sql.data;
}

static bool
send_command(PaxosUtility *u, PaxosDdlOp *op, px_slot defined)
{
	if (!paxos_object_send(u, op))
		return false;
	paxos_define_depends_on_all(defined);
	return true;
}

static bool
has_consensus_tables(const List *extensions)
{
	ListCell *lc;

	foreach (lc, extensions)
	{
		if (paxos_extension_has_consensus_tables(lfirst_oid(lc)))
			return true;
	}
	return false;
}

static bool
drop(PaxosUtility *u, PaxosDdlOp *op, Change *change)
{
	const DropStmt *stmt = (DropStmt *) u->pstmt->utilityStmt;
	px_slot defined = paxos_queue_defined();
	List *going = list_copy(change->extensions);
	const PaxosEffect *effect;
	ListCell *lc;

	change->is_used |= look_at_users(&going, stmt->behavior);
	op->sql = drop_statement(going);
	foreach (lc, going)
		paxos_extension_need(op, lfirst_oid(lc));
	effect = paxos_drop_try(u, NIL);
	if (change->is_used || has_consensus_tables(going))
	{
		/* The command itself looks for users that have come while these waited for their locks. */
		if (stmt->behavior == DROP_CASCADE && change->is_used)
		{
			paxos_ddl_continue_as_transaction();
			if (!paxos_drop_replicated(u, effect, paxos_extension_parts(going)))
				return false;
		}
		foreach (lc, going)
			paxos_extension_need_tables(op, lfirst_oid(lc));
		return send_command(u, op, paxos_queue_defined());
	}

	/* CASCADE that drops only local extensions and objects is a local statement (hooks/unreplicated.c). */
	change->is_local =
		stmt->behavior == DROP_CASCADE && op->n_objects == 0 && paxos_object_try(op) != NULL;
	return change->is_local || send_command(u, op, defined);
}

/* Migration tools repeat ALTER EXTENSION ... UPDATE, which need not send the tables again. */
static bool
alter(PaxosUtility *u, PaxosDdlOp *op, Oid extension)
{
	px_slot defined = paxos_queue_defined();
	bool updates =
		IsA(u->pstmt->utilityStmt, AlterExtensionStmt) && paxos_extension_id(extension) != 0;
	char *before = pstrdup(paxos_extension_digest_here(op->schema));
	volatile bool changes = true;

	paxos_extension_need_tables(op, extension);
	op->sql = psprintf("ALTER EXTENSION %s UPDATE", quote_identifier(op->schema));
	if (op->n_tables > 0)
	{
		paxos_ddl_continue_as_transaction();
		if (!paxos_ddl_reserve(op))
			return false;
	}
	PAXOS_TRIAL();
	{
		write_alter(u, op);
		changes = strcmp(before, paxos_extension_digest_here(op->schema)) != 0;
	}
	PAXOS_END_TRIAL();
	if (updates && !changes)
		return true;
	if (!send_command(u, op, defined))
		return false;
	if (updates)
	{
		paxos_script_run_skipped();
		paxos_extension_adopt(extension, op);
	}
	return true;
}

static bool
attempt(PaxosUtility *u, void *arg)
{
	Change *change = arg;
	Node *stmt = u->pstmt->utilityStmt;
	PaxosDdlOp op = {.kind = PAXOS_DDL_EXTENSION};
	Oid first = linitial_oid(change->extensions);

	paxos_ddl_begin_statement(u, IsA(stmt, DropStmt) ? "DROP EXTENSION" : "ALTER EXTENSION");
	op.schema = get_extension_name(first);
	if (op.schema == NULL)
		paxos_object_is_gone();
	op.owner = GetUserNameFromId(superuser() ? GetUserId() : check_owner(first), false);
	if (!superuser())
		op.flags = PAXOS_DDL_AS_OWNER;
	if (IsA(stmt, DropStmt))
		return drop(u, &op, change);
	return alter(u, &op, first);
}

bool
paxos_extension_statement(PaxosUtility *u)
{
	Change change = {NIL};
	bool is_replicated = false;
	ListCell *lc;

	foreach (lc, names_in(u->pstmt->utilityStmt))
	{
		Oid extension = get_extension_oid(strVal(lfirst(lc)), true);

		if (strcmp(strVal(lfirst(lc)), PAXOS_EXTENSION) == 0)
			return false;
		if (OidIsValid(extension))
			change.extensions = list_append_unique_oid(change.extensions, extension);
		is_replicated |= paxos_extension_id(extension) != 0;
	}
	if (change.extensions == NIL || creating_extension ||
		!(is_replicated || paxos_replicates_all_ddl()))
		return false;
	paxos_ddl_until_done(u, attempt, &change);
	return !change.is_local;
}
