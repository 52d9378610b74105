/*
 * extension_change.c
 *	  ALTER EXTENSION and DROP EXTENSION in a replicated database, where they are issued.
 *
 * The statement is tried, written down with nothing left to defaults, and sent (apply/extension.c).  ALTER is always a
 * transaction: a script that fails must do so on the origin.  Our own extension is updated on each node.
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

#include "apply/extension.h"
#include "apply/object.h"
#include "base/settings.h"
#include "base/trial.h"
#include "command/ddl_option.h"
#include "ddl/extension_change.h"
#include "ddl/object.h"
#include "ddl/retry.h"
#include "session/wait.h"
#include "tables/extension.h"
#include "tables/object_use.h"
#include "writeset/referred.h"

typedef struct Change
{
	List *extensions; /* OIDs */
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

/*
 * CASCADE is replicated as far as it drops other extensions.  If replicated objects depend on one of them, the command
 * will say so.
 */
static void
write_drop(PaxosUtility *u, PaxosDdlOp *op, List *extensions)
{
	bool cascades = ((DropStmt *) u->pstmt->utilityStmt)->behavior == DROP_CASCADE;
	bool is_used = false;
	StringInfoData sql;
	ListCell *lc;

	initStringInfo(&sql);
	for (int i = 0; i < list_length(extensions); i++)
	{
		Oid extension = list_nth_oid(extensions, i);

		appendStringInfo(&sql, "%s%s", i == 0 ? "DROP EXTENSION IF EXISTS " : ", ",
						 quote_identifier(get_extension_name(extension)));
		foreach (lc, paxos_extension_uses(list_make1_oid(extension)))
		{
			const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
			int64 id;

			if (cascades && user->classId == ExtensionRelationId)
				extensions = list_append_unique_oid(extensions, user->objectId);
			is_used |= paxos_object_place(user, &id) != PAXOS_PLACE_LOCAL;
		}
	}
	op->sql = sql.data;

	/* The trial would lock the consensus tables that use it. */
	if (!is_used)
		try_as_typed(u);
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
	op.owner = GetUserNameFromId(GetUserId(), false);
	if (!superuser())
	{
		Oid owner = paxos_object_owner(&(ObjectAddress){ExtensionRelationId, first, 0});

		if (!has_privs_of_role(GetUserId(), owner))
			aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_EXTENSION, op.schema);
		op.flags = PAXOS_DDL_AS_OWNER;
		op.owner = GetUserNameFromId(owner, false);
	}
	PAXOS_TRIAL();
	{
		if (IsA(stmt, DropStmt))
			write_drop(u, &op, list_copy(change->extensions));
		else
			write_alter(u, &op);
	}
	PAXOS_END_TRIAL();

	/* CASCADE that drops local objects is a local statement, with a warning (hooks/unreplicated.c). */
	change->is_local = IsA(stmt, DropStmt) && ((DropStmt *) stmt)->behavior == DROP_CASCADE &&
					   paxos_object_try(&op) != NULL;
	if (change->is_local)
		return true;
	if (!paxos_object_send(u, &op))
		return false;
	paxos_define_depends_on_all(defined);
	return true;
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
