/*
 * placeholder.c
 *	  Local roles, schemas and trigger functions that a replicated definition names, and that this node lacks.
 *
 * Any role can name any other in a policy or in its default privileges, and any schema in the latter.  The members
 * that are up are asked whether they have it.  One that was down, or that joins later, must not be held up by that.
 * It cannot skip the definition either, because later commands refer to it.  So it creates a role that cannot log in
 * and has no members, or a schema that only superusers can use.
 *
 * Owners get no placeholder.  Outside of a replicated database only the invitations of paxosctl do, since
 * all other roles are the administrator's.
 *
 * Before version 1.5, the definition of a trigger's local function comes along, but PostgreSQL may reject it here, for a SET clause in
 * particular.  The origin has the function and does not notice.  The placeholder rejects what fires the trigger.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/catalog.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "base/error.h"
#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_name.h"
#include "replicated/database.h"
#include "roles/catalog_write.h"
#include "tables/acl.h"

void
paxos_placeholder_schema(const char *name)
{
	char *sql = psprintf("CREATE SCHEMA %s", quote_identifier(name));
	ObjectAddress schema;

	if (OidIsValid(get_namespace_oid(name, true)))
		return;
	paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_CreateSchemaStmt), sql);
	ObjectAddressSet(schema, NamespaceRelationId, get_namespace_oid(name, false));
	paxos_acl_reset(&schema); /* default privileges */

	/* By this lock, snapshot/functions.c tells it from a schema that was here before. */
	LockDatabaseObject(NamespaceRelationId, schema.objectId, 0, AccessExclusiveLock);
	ereport(WARNING,
			(errmsg("schema \"%s\" was created, because a replicated definition names it", name),
			 errhint("Give it the owner and privileges that it has on the other nodes.")));
}

static bool
may_provide(const char *role)
{
	return paxos_database_replicated()
			   ? !IsReservedName(role)
			   : strncmp(role, PAXOS_INVITATION_PREFIX, strlen(PAXOS_INVITATION_PREFIX)) == 0;
}

void
paxos_placeholder_role(const char *name)
{
	if (!may_provide(name) || OidIsValid(paxos_role_holding_name(name)))
		return;
	(void) paxos_role_create(name);
	ereport(WARNING,
			(errmsg("role \"%s\" was created, because a replicated definition names it", name),
			 errhint("Give it the attributes and members that it has on the other nodes.")));
}

static void
provide_roles(const List *specs)
{
	ListCell *lc;

	foreach (lc, specs)
	{
		if (lfirst_node(RoleSpec, lc)->roletype == ROLESPEC_CSTRING)
			paxos_placeholder_role(lfirst_node(RoleSpec, lc)->rolename);
	}
}

void
paxos_placeholders_for(const Node *stmt)
{
	ListCell *lc;

	if (!paxos_applying)
		return;
	if (IsA(stmt, AlterDefaultPrivilegesStmt))
	{
		const AlterDefaultPrivilegesStmt *s = (const AlterDefaultPrivilegesStmt *) stmt;

		foreach (lc, (List *) paxos_option_of(s->options, "schemas"))
			paxos_placeholder_schema(strVal(lfirst(lc)));
		provide_roles(s->action->grantees);
	}
	else if (IsA(stmt, CreatePolicyStmt))
		provide_roles(((const CreatePolicyStmt *) stmt)->roles);
	else if (IsA(stmt, AlterPolicyStmt))
		provide_roles(((const AlterPolicyStmt *) stmt)->roles);
	else if (IsA(stmt, GrantStmt))
		provide_roles(((const GrantStmt *) stmt)->grantees);
}

char *
paxos_placeholder_function_sql(const char *name)
{
	char *body =
		psprintf("BEGIN RAISE object_not_in_prerequisite_state USING MESSAGE = %s, HINT = %s; END",
				 quote_literal_cstr(psprintf(PAXOS_NOT_COPIED, name)),
				 quote_literal_cstr(PAXOS_NOT_COPIED_HINT));

	return psprintf("CREATE FUNCTION %s RETURNS trigger LANGUAGE plpgsql AS %s", name,
					quote_literal_cstr(body));
}

/* A snapshot catches the same classes (snapshot/functions.c).  Others are troubles of this node. */
static bool
is_of_definition(int sqlstate)
{
	int category = ERRCODE_TO_CATEGORY(sqlstate);

	if (sqlstate == ERRCODE_DUPLICATE_FUNCTION)
		return false;
	return category == ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION ||
		   category == ERRCODE_DATA_EXCEPTION || category == ERRCODE_INVALID_TRANSACTION_STATE ||
		   category == ERRCODE_FEATURE_NOT_SUPPORTED;
}

typedef struct Definition
{
	Node *stmt;
	const char *sql;
} Definition;

static void
run_definition(void *definition)
{
	paxos_ddl_run_statement(((Definition *) definition)->stmt, ((Definition *) definition)->sql);
}

void
paxos_function_or_placeholder(CreateFunctionStmt *stmt, const char *sql)
{
	char *name = psprintf("%s()", quote_qualified_identifier(strVal(linitial(stmt->funcname)),
															 strVal(llast(stmt->funcname))));
	ErrorData *error;

	paxos_ddl_only_create((Node *) stmt);
	error = paxos_catch_error(run_definition, &(Definition){(Node *) stmt, sql});
	if (error == NULL)
		return;
	if (!is_of_definition(error->sqlerrcode))
		ReThrowError(error);
	paxos_err_forget();
	sql = paxos_placeholder_function_sql(name);
	paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_CreateFunctionStmt), sql);
	ereport(WARNING, (errmsg(PAXOS_NOT_COPIED, name), errdetail("%s.", error->message),
					  errhint(PAXOS_NOT_COPIED_HINT)));
}
