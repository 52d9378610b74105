/*
 * change.c
 *	  ALTER EXTENSION and DROP EXTENSION in a replicated database, where they are issued.
 *
 * The statement is tried, written down with nothing left to defaults, and sent (extensions/apply.c).  ALTER is always a
 * transaction: a script that fails must do so on the origin.  So is a DROP that cascades to replicated objects or parts
 * of consensus tables, which go first (ddl/origin/object.c).  Our own extension is updated on each node.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "base/address_list.h"
#include "base/settings.h"
#include "command/ddl_option.h"
#include "ddl/apply/object.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/cascade.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/object.h"
#include "ddl/origin/retry.h"
#include "ddl/trial/trial.h"
#include "extensions/apply.h"
#include "extensions/catalog.h"
#include "extensions/change.h"
#include "extensions/owner.h"
#include "session/wait.h"
#include "writeset/referred.h"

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
try_as_typed(PaxosUtility *u)
{
	PaxosUtility trial_u = *u;

	(void) paxos_utility_copy(&trial_u);
	paxos_updating_extension = true;
	PG_TRY();
	{
		paxos_utility_next(&trial_u);
	}
	PG_FINALLY();
	{
		paxos_updating_extension = false;
	}
	PG_END_TRY();
	CommandCounterIncrement();
}

static void
write_alter(PaxosUtility *u, PaxosDdlOp *op)
{
	char *version;
	char *schema;

	try_as_typed(u);
	paxos_loadable_check_extensions();
	if (!paxos_extension_look_up(op->schema, &version, &schema))
		paxos_object_is_gone();
	op->runs_code = true;
	if (IsA(u->pstmt->utilityStmt, AlterExtensionStmt))
		op->sql = psprintf("ALTER EXTENSION %s UPDATE TO %s", quote_identifier(op->schema),
						   quote_literal_cstr(version));
	else
	{
		ObjectAddress extension = {ExtensionRelationId, get_extension_oid(op->schema, false), 0};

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

/* In place of the trial, which would lock the consensus tables that use the extensions.  Returns their addresses. */
static List *
check_drop(const DropStmt *stmt, const List *extensions)
{
	List *named = NIL;
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		if (!OidIsValid(get_extension_oid(strVal(lfirst(lc)), stmt->missing_ok)))
			ereport(NOTICE,
					(errmsg("extension \"%s\" does not exist, skipping", strVal(lfirst(lc)))));
	}
	foreach (lc, extensions)
	{
		(void) check_owner(lfirst_oid(lc));
		named = paxos_append_address(named, ExtensionRelationId, lfirst_oid(lc));
	}
	if (stmt->behavior == DROP_RESTRICT)
		paxos_cascade_restrict(named);
	return named;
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
drop(PaxosUtility *u, PaxosDdlOp *op, Change *change)
{
	const DropStmt *stmt = (DropStmt *) u->pstmt->utilityStmt;
	px_slot defined = paxos_queue_defined();
	List *going = list_copy(change->extensions);

	change->is_used |= look_at_users(&going, stmt->behavior);
	op->sql = drop_statement(going);
	if (change->is_used)
	{
		List *cascade = paxos_cascade_from(check_drop(stmt, change->extensions));

		/* The command itself looks for users that have come while these waited for their locks. */
		if ((stmt->behavior == DROP_CASCADE &&
			 !paxos_object_drop_users(u, paxos_extension_parts(going))) ||
			!send_command(u, op, paxos_queue_defined()))
			return false;
		paxos_ddl_notice_cascade(cascade);
		return true;
	}
	PAXOS_TRIAL();
	{
		try_as_typed(u);
	}
	PAXOS_END_TRIAL();

	/* CASCADE that drops only local objects is a local statement, with a warning (hooks/unreplicated.c). */
	change->is_local = stmt->behavior == DROP_CASCADE && paxos_object_try(op) != NULL;
	return change->is_local || send_command(u, op, defined);
}

static bool
attempt(PaxosUtility *u, void *arg)
{
	Change *change = arg;
	Node *stmt = u->pstmt->utilityStmt;
	PaxosDdlOp op = {.kind = PAXOS_DDL_EXTENSION};
	px_slot defined = paxos_queue_defined();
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
	PAXOS_TRIAL();
	{
		write_alter(u, &op);
	}
	PAXOS_END_TRIAL();
	return send_command(u, &op, defined);
}

bool
paxos_extension_statement(PaxosUtility *u)
{
	Change change = {NIL};
	ListCell *lc;

	foreach (lc, names_in(u->pstmt->utilityStmt))
	{
		Oid extension = get_extension_oid(strVal(lfirst(lc)), true);

		if (strcmp(strVal(lfirst(lc)), PAXOS_EXTENSION) == 0)
			return false;
		if (OidIsValid(extension))
			change.extensions = list_append_unique_oid(change.extensions, extension);
	}
	if (change.extensions == NIL)
		return false;
	paxos_ddl_until_done(u, attempt, &change);
	return !change.is_local;
}

static bool
attempt_reassign(PaxosUtility *u, void *arg)
{
	const ReassignOwnedStmt *stmt = castNode(ReassignOwnedStmt, u->pstmt->utilityStmt);
	Oid extension = *(Oid *) arg;
	PaxosDdlOp op = {.kind = PAXOS_DDL_EXTENSION, .schema = get_extension_name(extension)};
	px_slot defined = paxos_queue_defined();
	Oid former;

	paxos_ddl_begin_statement(u, "REASSIGN OWNED");
	if (op.schema == NULL)
		paxos_object_is_gone();
	former = check_owner(extension);
	op.owner = get_rolespec_name(stmt->newrole);
	op.sql =
		psprintf("REASSIGN OWNED BY %s TO %s", quote_identifier(GetUserNameFromId(former, false)),
				 quote_identifier(op.owner));
	if (!superuser())
		op.flags = PAXOS_DDL_AS_OWNER;
	paxos_ddl_add_option(&op, PAXOS_OPTION_EXTENSION_DIGEST,
						 paxos_extension_digest_here(op.schema));
	return send_command(u, &op, defined);
}

void
paxos_extension_send_owner(const PaxosUtility *u, Oid extension)
{
	PaxosUtility step = *u;

	step.context = PROCESS_UTILITY_QUERY;
	step.qc = NULL;
	paxos_ddl_until_done(&step, attempt_reassign, &extension);
}
