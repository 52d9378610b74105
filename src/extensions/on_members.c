/*
 * on_members.c
 *	  CREATE EXTENSION outside the log: with paxos.ddl = all in a database that is not replicated, and in one that
 *	  version 1.2 has replicated.
 *
 * Programs create what they need at their first start, or in a migration beside their tables.  An extension
 * is files of a server, which another one may lack.  So it is no part of the log, whose
 * slots every node must be able to carry out: each member that can be reached is asked to create it by
 * itself, as the same role.  This one, too, over a connection like the others: the user's transaction has
 * no part in it, and may change consensus tables.  ROLLBACK does not undo it.
 *
 * A member that is away, or has no such files, lacks the extension until somebody creates it there, which a
 * WARNING says.  Who has it already does nothing, so the statement can be given again, with IF NOT EXISTS.
 *
 * Not its business: ALTER and DROP EXTENSION (extensions/change.c); whether members have what a definition needs (ddl/origin/members.c asks them).
 *
 * State: none.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "commands/defrem.h"
#include "commands/extension.h"
#include "executor/spi.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/command_text.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "ddl/origin/members.h"
#include "extensions/on_members.h"
#include "net/connection.h"
#include "replicated/database.h"
#include "session/wait.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"

/* The scripts of some take long. */
#define PATIENCE_MS (60 * 1000)

/*
 * Roles are each server's own.  An ordinary role must not gain the privileges of a superuser who has
 * its name there; $10 says whether it is one here.  The test is part of the query, so that members
 * with an older library or script make it, too.
 */
#define REQUEST                                                                              \
	"SELECT CASE WHEN $10::boolean OR NOT EXISTS"                                            \
	"  (SELECT FROM pg_catalog.pg_roles WHERE rolname = $8::text AND rolsuper)"              \
	" THEN paxos.create_extension($1::uuid, $2::int, $3::int, $4::text, $5::text, $6::text," \
	"  $7::text, $8::text, $9::boolean)"                                                     \
	" WHEN NOT EXISTS (SELECT FROM pg_catalog.pg_extension WHERE extname = $4::text)"        \
	" THEN format('role \"%s\" is a superuser there, and not here', $8::text) END"

#define CATCH_UP_US UINT64CONST(5000000)

#define ARGUMENTS 10

PG_FUNCTION_INFO_V1(paxos_sql_create_extension);

static bool for_peer = false; /* this session creates one because it was asked */

/* ------------------------------------------------------------------
 * The member that is asked
 * ------------------------------------------------------------------
 */

/*
 * An event trigger can reach tables of that role.  It must leave nothing behind, such as a deferred trigger, that would
 * later run as the user of this session.
 */
static void
create_as(Oid role, const char *sql, const char *path)
{
	Oid save_user;
	int save_context;
	int restricted = superuser_arg(role) ? 0 : SECURITY_RESTRICTED_OPERATION;
	int nest_level = NewGUCNestLevel();

	(void) set_config_option("search_path", path, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true,
							 ERROR, false);
	/* the transaction that waits for us may have the lock */
	(void) set_config_option("lock_timeout", "2s", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, ERROR, false);
	GetUserIdAndSecContext(&save_user, &save_context);
	SetUserIdAndSecContext(role, save_context | SECURITY_LOCAL_USERID_CHANGE | restricted);
	SPI_connect();
	(void) SPI_execute(sql, false, 0);
	SPI_finish();
	SetUserIdAndSecContext(save_user, save_context);
	AtEOXact_GUC(false, nest_level);
}

typedef struct Creation
{
	Oid role;
	const char *sql;
	const char *path;
} Creation;

static void
run_creation(void *arg)
{
	const Creation *creation = arg;

	for_peer = true;
	paxos_installing_for = superuser_arg(creation->role) ? InvalidOid : creation->role;
	create_as(creation->role, creation->sql, creation->path);
}

/* What is wrong with it; NULL: it has been created. */
static char *
try_to_create(Oid role, const char *sql, const char *path)
{
	ErrorData *error = paxos_catch_error(run_creation, &(Creation){role, sql, path});

	for_peer = false;
	paxos_installing_for = InvalidOid;
	return error != NULL ? error->message : NULL;
}

/* A DROP EXTENSION can still be on its way through the log. */
static bool
has_extension(const char *name)
{
	if (OidIsValid(get_extension_oid(name, true)) && paxos_database_replicated())
	{
		(void) paxos_caught_up_in_time(paxos_now_us() + CATCH_UP_US);
		AcceptInvalidationMessages();
	}
	return OidIsValid(get_extension_oid(name, true));
}

/*
 * paxos.create_extension(cluster, version, sender, name, of_version, schema, path, owner, cascade): what keeps this node
 * from having the extension; null: nothing, it is there.  of_version and schema may be null, as in
 * CREATE EXTENSION; then it belongs into the first schema of the path, or where its files say.
 */
Datum
paxos_sql_create_extension(PG_FUNCTION_ARGS)
{
	char *name;
	char *owner;
	char *lack;
	Oid role;
	StringInfoData sql;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3) || PG_ARGISNULL(6) || PG_ARGISNULL(7))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
						errmsg("name, path and owner must not be null")));
	name = text_to_cstring(PG_GETARG_TEXT_PP(3));
	owner = text_to_cstring(PG_GETARG_TEXT_PP(7));
	if (paxos_witness || has_extension(name)) /* a witness needs none */
		PG_RETURN_NULL();
	role = get_role_oid(owner, true);
	if (!OidIsValid(role))
		PG_RETURN_TEXT_P(cstring_to_text(psprintf("role \"%s\" does not exist", owner)));

	initStringInfo(&sql);
	appendStringInfo(&sql, "CREATE EXTENSION %s", quote_identifier(name));
	if (!PG_ARGISNULL(5))
		appendStringInfo(&sql, " SCHEMA %s",
						 quote_identifier(text_to_cstring(PG_GETARG_TEXT_PP(5))));
	if (!PG_ARGISNULL(4))
		appendStringInfo(&sql, " VERSION %s",
						 quote_literal_cstr(text_to_cstring(PG_GETARG_TEXT_PP(4))));
	if (!PG_ARGISNULL(8) && PG_GETARG_BOOL(8))
		appendStringInfoString(&sql, " CASCADE");
	lack = try_to_create(role, sql.data, text_to_cstring(PG_GETARG_TEXT_PP(6)));
	if (lack == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(lack));
}

/* ------------------------------------------------------------------
 * Where the statement is issued
 * ------------------------------------------------------------------
 */

/* False: there was no answer; '*lack' is NULL if the member has the extension. */
static bool
ask(const PaxosMember *m, const char *request, const char *const *params, char **lack)
{
	char *error = NULL;
	PaxosConn *conn = paxos_conn_open_as(m->conninfo, PAXOS_STATEMENT_APPLICATION "extension",
										 paxos_connect_timeout_ms, false, &error);
	PGresult *result;
	bool answered;

	*lack = NULL;
	if (conn == NULL)
		return false;
	result = paxos_conn_exec(conn, request, ARGUMENTS, params, 0, PATIENCE_MS, &error);
	answered = result != NULL && PQresultStatus(result) == PGRES_TUPLES_OK;
	if (answered && !PQgetisnull(result, 0, 0))
		*lack = pstrdup(PQgetvalue(result, 0, 0));
	PQclear(result);
	paxos_conn_close(conn);
	return answered;
}

/*
 * As any new object, it is not put into a schema that a third role owns there.  That is the 'target' of the statement,
 * unless the extension's files prescribe the 'schema' that it has here.
 */
static void
ask_others(px_node self, const char *name, const char *schema, const char *target,
		   const char *const *params)
{
	const char *owner = GetUserNameFromId(GetUserId(), false);
	char *request =
		psprintf("SELECT coalesce((SELECT coalesce(%s::text, %s::text) WHERE NOT EXISTS"
				 " (SELECT FROM pg_catalog.pg_extension WHERE extname = $4::text)), (%s))",
				 paxos_ddl_schema_objection(schema, owner),
				 paxos_ddl_schema_objection(target, owner), REQUEST);
	ListCell *lc;

	foreach (lc, paxos_node_members())
	{
		const PaxosMember *m = lfirst(lc);
		char *lack;

		if (m->node == self)
			continue;
		if (!ask(m, request, params, &lack))
			lack = "it cannot be reached, or runs an older version";
		if (lack != NULL)
			ereport(WARNING, (errmsg("extension \"%s\" was not created on node \"%s\": %s", name,
									 m->name, lack),
							  errhint("Create it there before a consensus table uses it.")));
	}
}

/* An extension goes where it is here.  Unlike a SCHEMA clause, the path lets its files create their schema. */
static void
copy_to_others(px_node self, const char *name, const char *const *of_statement)
{
	const char *params[ARGUMENTS];
	char *version;
	char *schema;

	if (!paxos_extension_look_up(name, &version, &schema))
		return;
	memcpy(params, of_statement, sizeof(params));
	params[3] = name;
	params[4] = version;
	params[5] = NULL;
	params[6] = quote_identifier(schema);
	params[8] = "f";
	ask_others(self, name, schema, schema, params);
}

/* CASCADE would put those that a member lacks into the schema of the extension that needs them. */
static void
copy_prerequisites(px_node self, Oid extension, const char *const *params)
{
	ListCell *lc;

	check_stack_depth();
	foreach (lc, paxos_dependencies_of(&(ObjectAddress){ExtensionRelationId, extension, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);
		char *name = d->refclassid == ExtensionRelationId ? get_extension_name(d->refobjid) : NULL;

		if (name == NULL)
			continue;
		copy_prerequisites(self, d->refobjid, params);
		copy_to_others(self, name, params);
	}
}

static char *
option(const CreateExtensionStmt *stmt, const char *name)
{
	DefElem *found = paxos_find_option(stmt->options, name);

	return found != NULL ? defGetString(found) : NULL;
}

bool
paxos_extension_create_on_members(const CreateExtensionStmt *stmt, char **failure)
{
	const char *params[ARGUMENTS];
	bool exists = OidIsValid(get_extension_oid(stmt->extname, true));
	List *path = fetch_search_path(false);
	const char *first = path != NIL ? get_namespace_name(linitial_oid(path)) : NULL;
	PaxosMember here;
	char *arguments[3];
	char *version;
	char *schema;
	px_node self;

	if (paxos_ddl_scope == PAXOS_DDL_TABLES || creating_extension || for_peer ||
		(exists && !stmt->if_not_exists) || !paxos_member_here())
		return false;
	PreventCommandIfReadOnly("CREATE EXTENSION");
	self = paxos_caller_arguments(&arguments[0], &arguments[1], &arguments[2]);
	for (int i = 0; i < 3; i++)
		params[i] = arguments[i];
	params[3] = stmt->extname;
	params[4] = option(stmt, "new_version");
	params[5] = option(stmt, "schema");
	params[6] = first != NULL ? quote_identifier(first) : "";
	params[7] = GetUserNameFromId(GetUserId(), false);
	params[8] = option(stmt, "cascade") != NULL ? "t" : "f";
	params[9] = superuser() ? "t" : "f";
	if (!exists)
	{
		if (!paxos_node_member(self, &here) || !ask(&here, REQUEST, params, failure))
			*failure = pstrdup("the connection of this node to itself has failed");
		if (*failure != NULL)
			return false;
		AcceptInvalidationMessages();
	}
	if (exists)
	{
		copy_prerequisites(self, get_extension_oid(stmt->extname, true), params);
		copy_to_others(self, stmt->extname, params);
		return false;
	}
	if (!paxos_extension_look_up(stmt->extname, &version, &schema))
		return false;
	params[4] = version;
	params[8] = "t"; /* what it needs is here, and so belongs there */
	ask_others(self, stmt->extname, schema, params[5] != NULL ? params[5] : first, params);
	return true;
}
