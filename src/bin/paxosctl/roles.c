/*
 * roles.c
 *	  Copying the cluster's roles to a joining server.
 *
 * Roles are not replicated, but a snapshot cannot be loaded without the owners of its tables.  So a
 * joining server gets the sponsor's roles once, with their attributes, password hashes and
 * memberships, and the owner and privileges of the database.  A role that it has already stays as it
 * is.  All of this is one transaction.
 */
#include "plan.h"
#include "roles.h"
#include "server.h"

/* paxosctl's own roles keep the privileges that prepare.c has granted. */
#define DATABASE_PRIVILEGES_QUERY                                                                  \
	"SELECT format('ALTER DATABASE %I OWNER TO %s; REVOKE ALL ON DATABASE %1$I FROM PUBLIC; ', "   \
	"datname, datdba::regrole) || (SELECT string_agg(format('GRANT %s ON DATABASE %I TO %s%s', "   \
	"privilege_type, datname, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, " \
	"CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), '; ') "                                \
	"FROM aclexplode(coalesce(datacl, acldefault('d', datdba)))) "                                 \
	"FROM pg_database WHERE datname = current_database()"

#define MISSING_ROLES \
	"FROM unnest($1::text[]) r WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = r)"

const char *
missing_roles(PGconn *conn, const char *roles)
{
	return query_value(conn, "SELECT string_agg(quote_ident(r), ', ' ORDER BY r) " MISSING_ROLES,
					   PARAMETERS(roles));
}

const char *
statement_to_create_roles(PGconn *conn, const char *roles)
{
	return query_value(
		conn, "SELECT string_agg(format('CREATE ROLE %I', r), '; ' ORDER BY r) " MISSING_ROLES,
		PARAMETERS(roles));
}

static void
copy_step(const void *argument)
{
	Sponsor *sponsor = (Sponsor *) argument;
	Buffer definitions = {0};
	Buffer memberships = {0};
	PGresult *roles;

	connect_as_node(sponsor);
	roles = query(sponsor->conn, "SELECT * FROM paxos.role_definitions()", NO_PARAMETERS);
	for (int i = 0; i < PQntuples(roles); i++)
	{
		if (query_value(server.conn, "SELECT 1 FROM pg_roles WHERE rolname = $1",
						PARAMETERS(field(roles, i, "name"))) != NULL)
			continue;
		append(&definitions, "%s; ", field(roles, i, "definition"));
		if (field(roles, i, "memberships") != NULL)
			append(&memberships, "%s; ", field(roles, i, "memberships"));
	}
	hide_statements(server.conn);
	execute(server.conn, "%s%s%s", contents(&definitions), contents(&memberships),
			query_value(sponsor->conn, DATABASE_PRIVILEGES_QUERY, NO_PARAMETERS));
}

void
plan_role_copy(Sponsor *sponsor)
{
	const char *missing =
		missing_roles(server.conn, query_value(sponsor->conn, USER_ROLES_QUERY, NO_PARAMETERS));

	plan_add(copy_step, sponsor, "copy the owner and privileges of the database%s%s",
			 missing != NULL ? ", and these roles with their passwords: " : "",
			 missing != NULL ? missing : "");
}
