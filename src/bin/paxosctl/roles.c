/*
 * roles.c
 *	  Copying the cluster's roles to a joining server.
 *
 * Roles are not replicated, but a snapshot cannot be loaded without the owners of its tables.  So a
 * joining server gets the sponsor's roles once, with their attributes, password hashes and
 * memberships, and the owner and privileges of the database.  A role that it has already stays as it
 * is.  All of this is one transaction.
 *
 * Such a role can get new members, so it must not have more rights than its namesake in the cluster.
 */
#include "options.h"
#include "plan.h"
#include "report.h"
#include "roles.h"
#include "server.h"

/*
 * Of the database, and of the schemas that no snapshot creates.  Roles that only this server has keep their privileges, and
 * paxosctl's own keep what prepare.c has granted.
 */
static const char *const privileges_query =
	"SELECT schema, pg_get_userbyid(owner) AS owner,"
	" format('ALTER %s OWNER TO %s; REVOKE ALL ON %1$s FROM PUBLIC, %2$s%3$s CASCADE; %4$s', object, owner::regrole,"
	" (SELECT string_agg(', ' || quote_ident(name), '') FROM unnest($1::text[]) name),"
	" (SELECT string_agg(format('GRANT %s ON %s TO %s%s; ', privilege_type, object,"
	"  coalesce(quote_ident(rolname), 'PUBLIC'), CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), '')"
	"  FROM aclexplode(acl) LEFT JOIN pg_roles r ON r.oid = grantee"
	"  WHERE grantee = 0 OR rolname = ANY ($1) OR rolname ~ '^(pg_|paxos_(peer|node|invited)$)')) AS statements,"
	" (SELECT string_agg(format('REVOKE %s ON %s FROM PUBLIC; ', p, object), '') FROM unnest('{USAGE,CREATE}'::text[]) p"
	"  WHERE NOT has_schema_privilege('public', schema, p)) AS restrictions"
	" FROM (SELECT NULL, format('DATABASE %I', datname), datdba, coalesce(datacl, acldefault('d', datdba))"
	"  FROM pg_database WHERE datname = current_database()"
	"  UNION ALL SELECT nspname, format('SCHEMA %I', nspname), nspowner, coalesce(nspacl, acldefault('n', nspowner))"
	"  FROM pg_namespace WHERE nspname = 'public' OR nspname <> 'pg_catalog'"
	"  AND oid IN (SELECT extnamespace FROM pg_extension WHERE extname = 'paxos_ext')) o(schema, object, owner, acl)"
	" ORDER BY schema NULLS FIRST";

/*
 * Returns a query for what pg_database_owner owns or has been granted in the current database, except for its own schemas.
 * pg_shdepend has no rows for a predefined role.
 */
static const char *const owner_rights_query =
	"SELECT string_agg(format('SELECT pg_describe_object(%s) FROM %s, to_regrole(''pg_database_owner'') r WHERE r = %s %s',"
	"  CASE relname WHEN 'pg_attribute' THEN 'pg_class'::regclass::oid || ', attrelid, attnum'"
	"   WHEN 'pg_largeobject_metadata' THEN 'pg_largeobject'::regclass::oid || ', oid, 0' ELSE 'tableoid, oid, 0' END, relname,"
	"  format(CASE WHEN attname ~ 'acl$' THEN 'ANY (SELECT grantee FROM aclexplode(%s))'"
	"   WHEN attname = 'polroles' THEN 'ANY (%s)' ELSE '%s' END, attname),"
	"  CASE relname WHEN 'pg_namespace' THEN 'AND r <> nspowner' END), ' UNION ')"
	" FROM pg_class c JOIN pg_attribute ON attrelid = c.oid WHERE relnamespace = 'pg_catalog'::regnamespace"
	" AND relkind = 'r' AND NOT relisshared AND attname ~ '(owner|acl|^polroles)$'";

/*
 * What the members of each role can use: an attribute, or its membership in role "target".  Of the options of a membership,
 * each allows what the weaker ones do.  SET and INHERIT exist from PostgreSQL 16 on.
 */
#define RIGHTS_QUERY                                                                                              \
	"SELECT rolname AS role, attribute, NULL::name AS target, 0 AS strength FROM pg_roles, LATERAL (VALUES"       \
	"  ('SUPERUSER', rolsuper), ('CREATEROLE', rolcreaterole), ('CREATEDB', rolcreatedb),"                        \
	"  ('REPLICATION', rolreplication), ('BYPASSRLS', rolbypassrls)) a(attribute, is_set) WHERE is_set"           \
	" UNION ALL SELECT pg_get_userbyid(member), NULL, pg_get_userbyid(roleid), max(CASE WHEN admin_option THEN 3" \
	"  WHEN (j->>'set_option')::boolean IS NOT FALSE THEN 2 ELSE (j->>'inherit_option')::boolean::int END)"       \
	" FROM pg_auth_members m, to_jsonb(m) j GROUP BY member, roleid"

/*
 * The rights that a role would get through a new membership, and that only this server has granted.  $1 has the rights in the
 * cluster, $2 the roles that are copied if they are missing, and $3 the replicated ones.
 *
 * A snapshot also grants roles to those that exist here.  It replaces the attributes of replicated roles, and their
 * memberships in each other and in predefined roles (roles/apply.c).  That comes too late for a copied role.
 */
static const char *const excess_rights_query =
	"WITH RECURSIVE here AS (" RIGHTS_QUERY "),"
	" there AS (SELECT * FROM json_to_recordset($1) t(role name, attribute text, target name, strength int)),"
	" superusers AS (SELECT role FROM there WHERE attribute = 'SUPERUSER'),"
	" copied AS (SELECT unnest($2::name[]) EXCEPT SELECT rolname FROM pg_roles),"
	" replicated AS (SELECT unnest($3::name[]) UNION SELECT rolname FROM pg_roles WHERE rolname ~ '^pg_' AND $3 <> '{}'),"
	" reached(role, is_copy, member) AS ("
	"  SELECT target, role IN (TABLE copied), min(role::text) FROM there"
	"  WHERE target NOT IN (TABLE superusers) AND target IS NOT NULL AND role NOT IN (TABLE superusers)"
	"  AND (role IN (TABLE copied) OR role IN (TABLE replicated) AND target IN (TABLE replicated)"
	"   AND (role, target) NOT IN (SELECT role, target FROM here WHERE target IS NOT NULL)) GROUP BY 1, 2"
	"  UNION SELECT target, is_copy, member FROM reached JOIN here USING (role)"
	"  WHERE target NOT IN (TABLE superusers) AND target IS NOT NULL)"
	"SELECT string_agg(item, '; ') FROM ("
	" SELECT format('role \"%s\" would get %s through role \"%s\"', min(member), coalesce(h.attribute,"
	"  format(CASE WHEN t.role IS NULL THEN 'membership in \"%s\"' ELSE 'more options on \"%s\"' END, h.target)), h.role)"
	" FROM reached JOIN here h USING (role) LEFT JOIN there t ON t.role = h.role"
	"  AND t.attribute IS NOT DISTINCT FROM h.attribute AND t.target IS NOT DISTINCT FROM h.target"
	" WHERE h.strength > coalesce(t.strength, -1)"
	" AND (is_copy OR h.role NOT IN (TABLE replicated) OR coalesce(h.target, h.role) NOT IN (TABLE replicated))"
	" GROUP BY h.role, h.attribute, h.target, t.role ORDER BY 1 LIMIT 20) i(item)";

#define MISSING_ROLES \
	"FROM unnest($1::text[]) r WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = r)"

/* A name from a database with another encoding is left out if no statement can contain it. */
const char *
user_roles(PGconn *conn, const char *condition)
{
	PGresult *roles =
		query(conn,
			  format("SELECT rolname FROM pg_roles WHERE %s "
					 "AND rolname !~ '^(pg_|paxos_(peer$|node$|invited$|invitation_))'",
					 condition),
			  NO_PARAMETERS);
	Buffer names = {0};

	for (int i = 0; i < PQntuples(roles); i++)
	{
		const char *name = field(roles, i, "rolname");

		if (!has_sqlstate(try_query(conn, "SELECT $1::text", PARAMETERS(name)), "22021"))
			append_item(&names, ", ", quote_literal(name));
	}
	return format("ARRAY[%s]::text[]", contents(&names));
}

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

void
expire_invitations(void)
{
	PGresult *roles =
		query(server.conn,
			  "SELECT rolname FROM pg_roles WHERE rolname ~ '^" INVITATION_PREFIX "[0-9a-f]+$'",
			  NO_PARAMETERS);

	for (int i = 0; i < PQntuples(roles); i++)
		execute(server.conn, "ALTER ROLE %s VALID UNTIL '-infinity'", field(roles, i, "rolname"));
}

static const char *
roles_to_copy(const Sponsor *sponsor)
{
	return query_value(sponsor->conn, format("SELECT %s", user_roles(sponsor->conn, "true")),
					   NO_PARAMETERS);
}

void
check_rights_of_namesakes(const Sponsor *sponsor)
{
	const char *roles = roles_to_copy(sponsor);
	const char *replicated = query_value(
		sponsor->conn,
		"SELECT ARRAY(SELECT rolname FROM paxos.replicated_role WHERE rolname = ANY ($1::name[]))",
		PARAMETERS(roles));
	const char *rights;
	const char *excess;

	if (options.no_roles && equal(replicated, "{}"))
		return;
	rights =
		query_value(sponsor->conn,
					"WITH valid AS (SELECT unnest($1::name[]) UNION SELECT rolname FROM pg_roles"
					"  WHERE rolname ~ '^(pg_[a-z_]+|paxos_(peer|node|invited))$')"
					"SELECT json_agg(r) FROM (" RIGHTS_QUERY ") r"
					" WHERE role IN (TABLE valid) AND coalesce(target, role) IN (TABLE valid)",
					PARAMETERS(roles));
	excess = query_value(server.conn, excess_rights_query,
						 PARAMETERS(rights, options.no_roles ? "{}" : roles, replicated));
	if (excess != NULL)
		fail(
			EXIT_ERROR, format("On this server, %s.", excess),
			"Rename the roles of this server, or revoke these rights.  If you trust the members with them, grant them in the cluster instead.",
			"roles of this server have more rights than those of the same names in the cluster");
}

/* Would an ordinary role become pg_database_owner in place of another role? */
static bool
passes_to_ordinary_role(const char *owner, bool is_superuser_if_missing)
{
	return query_is_true(
		server.conn,
		"SELECT pg_get_userbyid(datdba) <> $1 AND NOT coalesce((SELECT rolsuper FROM pg_roles WHERE rolname = $1), $2)"
		" FROM pg_database WHERE datname = current_database()",
		PARAMETERS(owner, json_bool(is_superuser_if_missing)));
}

/*
 * Extensions, with their members, that do not count as local objects of the schema "nspname".  Other extensions are ignored
 * only in public, because the owner of the extension's schema can give that any name.
 */
#define IGNORED_EXTENSIONS                                                        \
	"SELECT o.* FROM pg_extension e, LATERAL (SELECT e.tableoid, e.oid UNION ALL" \
	"  SELECT classid, objid FROM pg_depend"                                      \
	"  WHERE (refclassid, refobjid, deptype) = (e.tableoid, e.oid, 'e')) o"       \
	" WHERE extname = 'paxos_ext' OR nspname = 'public'"

/* The schemas of pg_database_owner that have local objects, as a list for a message; NULL if there are none. */
static const char *
filled_schemas_of_owner(void)
{
	return query_value(
		server.conn,
		"SELECT string_agg('schema ' || n.oid::regnamespace, ', ') FROM pg_namespace n"
		" WHERE nspowner = 'pg_database_owner'::regrole AND EXISTS ("
		"  SELECT classid, objid FROM pg_depend WHERE (refclassid, refobjid) = (n.tableoid, n.oid)"
		"  EXCEPT " IGNORED_EXTENSIONS ")",
		NO_PARAMETERS);
}

void
check_rights_of_database_owner(const char *owner, bool is_superuser)
{
	const char *objects;

	if (!passes_to_ordinary_role(owner, is_superuser))
		return;
	objects =
		query_value(server.conn,
					format("SELECT string_agg(name, ', ') FROM (%s ORDER BY 1 LIMIT 20) o(name)",
						   query_value(server.conn, owner_rights_query, NO_PARAMETERS)),
					NO_PARAMETERS);

	/* Otherwise copy_privileges() leaves them with the present owner. */
	if (objects == NULL && options.no_roles)
		objects = filled_schemas_of_owner();
	if (objects != NULL)
		fail(
			EXIT_ERROR,
			format("Role \"%s\" owns the database in the cluster, and would get them: %s.", owner,
				   objects),
			"Give them to another role.  If you trust that role with them, change the owner of the database instead.",
			"role \"pg_database_owner\" has objects or privileges in database \"%s\" of this server",
			server.database);
}

/* The schemas of pg_database_owner would pass with the database. */
static void
keep_schemas_with_present_owner(void)
{
	PGresult *schemas =
		query(server.conn,
			  "SELECT format('ALTER SCHEMA %I OWNER TO %s', nspname, datdba::regrole) AS statement"
			  " FROM pg_namespace, pg_database"
			  " WHERE nspowner = 'pg_database_owner'::regrole AND datname = current_database()",
			  NO_PARAMETERS);

	for (int i = 0; i < PQntuples(schemas); i++)
		execute(server.conn, "%s", field(schemas, i, "statement"));
}

/*
 * The owner of a schema can drop whatever is in it, so one with other roles' objects passes to no ordinary role.
 *
 * The database already has the cluster's owner, for whom pg_database_owner stands.  NULL if the schema does not exist.
 */
static const char *
may_change_schema(const char *schema, const char *owner)
{
	return query_value(
		server.conn,
		"SELECT r.rolsuper OR r.oid = coalesce(nullif(nspowner, 'pg_database_owner'::regrole), datdba) OR NOT EXISTS ("
		"  SELECT classid, objid FROM pg_depend WHERE (refclassid, refobjid) = (n.tableoid, n.oid)"
		"  EXCEPT SELECT classid, objid FROM pg_shdepend WHERE (dbid, refobjid, deptype) = (d.oid, r.oid, 'o')"
		"  EXCEPT " IGNORED_EXTENSIONS ")"
		" FROM pg_namespace n, pg_database d, pg_roles r WHERE nspname = $1 AND datname = current_database()"
		" AND rolname = coalesce(nullif($2::name, 'pg_database_owner'), pg_get_userbyid(datdba))",
		PARAMETERS(schema, owner));
}

static void
copy_privileges(const Sponsor *sponsor)
{
	PGresult *objects = query(sponsor->conn, privileges_query, PARAMETERS(roles_to_copy(sponsor)));

	if (passes_to_ordinary_role(field(objects, 0, "owner"), false))
		keep_schemas_with_present_owner();
	for (int i = 0; i < PQntuples(objects); i++)
	{
		const char *schema = field(objects, i, "schema");
		const char *owner = field(objects, i, "owner");
		const char *may = schema != NULL ? may_change_schema(schema, owner) : "t";
		const char *sql = field(objects, i, equal(may, "t") ? "statements" : "restrictions");

		if (equal(may, "f"))
			note(
				"paxosctl: warning: schema \"%s\" is not given to its owner in the cluster, role \"%s\", because it has local objects",
				one_line(schema), one_line(owner));
		if (may != NULL && sql != NULL)
			execute(server.conn, "%s", sql);
	}
}

/*
 * CONNECT is checked only when a session starts.  One that has passed the check holds a lock on the database until
 * pg_stat_activity shows its role, which it can delay.  So the locks are read first, and an unknown role counts as refused.
 */
static void
terminate_refused_sessions(void)
{
	const char *starting = query_value(
		server.conn,
		"SELECT array_agg(pid) FROM pg_locks, pg_database d WHERE datname = current_database()"
		" AND (classid, objid, mode) = (d.tableoid, d.oid, 'RowExclusiveLock') AND locktype = 'object'",
		NO_PARAMETERS);

	query(
		server.conn,
		"SELECT pg_terminate_backend(pid) FROM unnest($1::int[]) s(pid)"
		" FULL JOIN (SELECT * FROM pg_stat_activity WHERE datname = current_database()) a USING (pid)"
		" WHERE datid IS NULL OR NOT has_database_privilege(usesysid, datid, 'CONNECT')",
		PARAMETERS(starting));
}

static void
copy_step(const void *argument)
{
	Sponsor *sponsor = (Sponsor *) argument;
	Buffer definitions = {0};
	Buffer memberships = {0};
	PGresult *roles;

	connect_as_node(sponsor);

	/* Roles can have changed since the plan was made. */
	check_rights_of_namesakes(sponsor);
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
	execute(server.conn, "BEGIN; %s%s", contents(&definitions), contents(&memberships));

	/* This fires event triggers, which must not find the hashes in the current query. */
	copy_privileges(sponsor);
	execute(server.conn, "COMMIT");
	terminate_refused_sessions();
}

void
plan_role_copy(Sponsor *sponsor)
{
	const char *missing = missing_roles(server.conn, roles_to_copy(sponsor));

	plan_add(
		copy_step, sponsor,
		"copy the owner and privileges of the database, of schema public and of the extension's schema%s%s; "
		"then terminate the database's sessions whose roles lack CONNECT",
		missing != NULL ? ", and these roles with their passwords: " : "",
		missing != NULL ? missing : "");
}
