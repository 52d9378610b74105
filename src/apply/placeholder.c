/*
 * placeholder.c
 *	  Local roles and schemas that a replicated definition names, and that this node lacks.
 *
 * Any role can name any other in a policy or in its default privileges, and any schema in the latter.  The members
 * that are up are asked whether they have it.  One that was down, or that joins later, must not be held up by that.
 * It cannot skip the definition either, because later commands refer to it.  So it creates a role that cannot log in
 * and has no members, or a schema that only superusers can use.
 *
 * Owners get no placeholder.  Outside of a replicated database no role does, since all are the administrator's.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/catalog.h"
#include "catalog/namespace.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "apply/placeholder.h"
#include "apply/role_catalog.h"
#include "apply/statement.h"
#include "base/stand_aside.h"
#include "replicated/database.h"
#include "tables/object_name.h"

void
paxos_placeholder_schema(const char *name)
{
	char *sql = psprintf("CREATE SCHEMA %s", quote_identifier(name));

	if (OidIsValid(get_namespace_oid(name, true)))
		return;
	paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_CreateSchemaStmt), sql);
	ereport(WARNING,
			(errmsg("schema \"%s\" was created, because a replicated definition names it", name),
			 errhint("Give it the owner and privileges that it has on the other nodes.")));
}

static void
provide_roles(const List *specs)
{
	ListCell *lc;

	foreach (lc, paxos_database_replicated() ? specs : NIL)
	{
		const RoleSpec *spec = lfirst_node(RoleSpec, lc);

		if (spec->roletype != ROLESPEC_CSTRING || IsReservedName(spec->rolename) ||
			OidIsValid(paxos_role_holding_name(spec->rolename)))
			continue;
		(void) paxos_role_create(spec->rolename);
		ereport(WARNING,
				(errmsg("role \"%s\" was created, because a replicated definition names it",
						spec->rolename),
				 errhint("Give it the attributes and members that it has on the other nodes.")));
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
