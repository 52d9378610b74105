/*
 * prepare.c
 *	  What "init", "join" and "recover" do to make a server fit to be a member.
 *
 * The order of the steps matters.  The certificate precedes the settings that name it, so that the
 * server can start at any moment.  The database precedes the restart, because the workers connect to
 * it at once.  The extension needs the library, and so comes last.
 */
#include <ctype.h>
#include <string.h>

#include "certificate.h"
#include "closed.h"
#include "configuration.h"
#include "files.h"
#include "options.h"
#include "plan.h"
#include "prepare.h"
#include "report.h"
#include "restart.h"
#include "server.h"
#include "trial.h"

#define MAX_NAME_LENGTH 63

static void
check_name(const char *kind, const char *name)
{
	bool valid = name[0] != '\0' && strlen(name) <= MAX_NAME_LENGTH;

	for (const char *c = name; *c != '\0'; c++)
		valid = valid && !iscntrl((unsigned char) *c);
	if (!valid)
		fail(EXIT_USAGE,
			 format("A name has 1 to %d bytes, and no control characters.", MAX_NAME_LENGTH), NULL,
			 "invalid %s name \"%s\"", kind, name);
}

bool
is_in_cluster(const char *state)
{
	return !equal(state, "no extension") && !equal(state, "no cluster") && !equal(state, "forming");
}

/* The server has one certificate, so paxosctl can manage only one of its clusters. */
static void
check_no_other_cluster(const char *database)
{
	const char *connected = server.database;
	PGresult *others = databases_with_workers();

	for (int i = 0; i < PQntuples(others); i++)
	{
		if (equal(field(others, i, "datname"), database))
			continue;
		use_database(field(others, i, "datname"));
		if (is_in_cluster(node_state()))
			fail(EXIT_ERROR, "paxosctl sets up one cluster on a server.",
				 "To replicate further databases, give --dbname that one, with --replicate-server.",
				 "database \"%s\" of this server is already in a cluster", server.database);
	}
	if (!equal(server.database, connected))
		use_database(connected);
}

/* Whoever is a member of one of these roles, or can make itself one, could act as a node.  So could a function that one owns. */
static void
check_roles(void)
{
	PGresult *found =
		query(server.conn,
			  "SELECT g.rolname AS role, r.rolname AS member FROM pg_auth_members m "
			  "JOIN pg_roles g ON g.oid = m.roleid JOIN pg_roles r ON r.oid = m.member "
			  "WHERE NOT r.rolsuper AND (g.rolname = '" NODE_ROLE "' OR "
			  "g.rolname = '" INVITED_ROLE "' AND m.admin_option)",
			  NO_PARAMETERS);

	if (PQntuples(found) > 0)
		fail(EXIT_ERROR, format("It is granted to role \"%s\".", field(found, 0, "member")),
			 "Drop the role, then repeat this command.",
			 "role \"%s\" exists, and is not safe to use", field(found, 0, "role"));
	if (query_value(server.conn,
					"SELECT 1 FROM pg_shdepend WHERE refobjid = to_regrole('" NODE_ROLE
					"') AND deptype = 'o' "
					"AND pg_has_role(to_regrole('" NODE_ROLE
					"'), to_regrole('paxos_peer'), 'MEMBER') IS NOT TRUE",
					NO_PARAMETERS) != NULL)
		fail(EXIT_ERROR, "It owns objects.", "Drop the role, then repeat this command.",
			 "role \"%s\" exists, and is not safe to use", NODE_ROLE);
}

static void
check_member_name(void)
{
	if (options.name != NULL)
		check_name("member", options.name);
	if (options.name != NULL && is_number(options.name))
		fail(EXIT_USAGE, "It would be taken for a node id.",
			 format("Use a name such as \"db%s\".", options.name), "invalid member name \"%s\"",
			 options.name);
}

static void
check_server(void)
{
	require_server_files();
	if (query_is_true(server.conn, "SELECT pg_is_in_recovery()", NO_PARAMETERS))
		fail(EXIT_ERROR, NULL, "Use a server that accepts writes.", "this server is a standby");
	if (query_value(server.conn, "SELECT 1 FROM pg_available_extensions WHERE name = 'paxos_ext'",
					NO_PARAMETERS) == NULL)
		fail(EXIT_ERROR, NULL,
			 format("Install the package postgresql-%d-paxos-ext, or run \"make install\".",
					PQserverVersion(server.conn) / 10000),
			 "paxos_ext is not installed for this server");
}

/* A restored server accepts connections while it still replays the archive. */
static void
wait_for_end_of_replay(void)
{
	const char *sql =
		"SELECT CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() END";
	const char *state;
	bool said = false;

	while (server.data_directory != NULL && read_file("standby.signal") == NULL &&
		   (state = query_value(server.conn, sql, NO_PARAMETERS)) != NULL)
	{
		if (equal(state, "paused"))
			fail(
				EXIT_ERROR, NULL,
				"If this is the state that you want, call pg_wal_replay_resume(), and repeat this command.",
				"the replay of the WAL is paused");
		if (!said)
			note("waiting for the end of the WAL replay");
		said = true;
		pause_briefly();
	}
}

bool
open_for_recovery(void)
{
	const char *database = named_database();

	check_member_name();
	open_server(database != NULL ? database : "postgres");
	wait_for_end_of_replay();
	check_server();
	database = database != NULL ? instead_of_further(database) : only_cluster_database();
	if (database == NULL)
		fail(EXIT_USAGE, "This server has not loaded paxos_ext.",
			 "Name the cluster's database with --dbname.", "no database specified");
	use_database(database);
	if (options.address != NULL)
		check_no_other_cluster(database);
	if (extension_schema(server.conn) == NULL ||
		PQntuples(query_extension(server.conn, "SELECT FROM paxos.node")) == 0)
		fail_no_cluster();
	return library_is_loaded() && is_in_cluster(node_state());
}

const char *
open_for_preparation(const char *database)
{
	check_name("database", database);
	if (database[0] == '/')
		fail(EXIT_USAGE, "pg_hba.conf would take it for a regular expression.", NULL,
			 "invalid database name \"%s\"", database);
	check_member_name();
	open_server(database);
	check_server();
	check_no_other_cluster(database);
	check_roles();

	if (!equal(server.database, database) || extension_schema(server.conn) == NULL)
		return "no extension";
	if (!library_is_loaded() &&
		PQntuples(query_extension(server.conn, "SELECT FROM paxos.node")) > 0)
		fail(EXIT_ERROR, NULL, "Add paxos_ext to shared_preload_libraries, and restart the server.",
			 "database \"%s\" is in a cluster, but the server has not loaded paxos_ext", database);
	return library_is_loaded() ? node_state() : "no cluster";
}

static const char *planned_for = NULL; /* database_state(), if the database existed */

static const char *
database_state(void)
{
	return query_value(server.conn,
					   "SELECT (oid, (SELECT oid FROM pg_extension WHERE extname = 'paxos_ext')) "
					   "FROM pg_database WHERE datname = current_database()",
					   NO_PARAMETERS);
}

static void
certificate_step(const void *argument)
{
	const Preparation *p = argument;

	issue_node_certificate(p->address.host);
}

static void
database_step(const void *argument)
{
	const Preparation *p = argument;

	execute(server.conn, "CREATE DATABASE %s TEMPLATE template0 %s", quote_name(p->database),
			p->database_options);
	use_database(p->database);
}

static void
reload_step(const void *argument)
{
	const Preparation *p = argument;

	/* A restart has ended the connection that kept the database in place. */
	if (planned_for != NULL && !equal(planned_for, database_state()))
		fail(EXIT_ERROR, NULL, "Check who has done that, then repeat this command.",
			 "database \"%s\" or its extension has been replaced meanwhile", p->database);
	finish_closing();
	reload_and_verify(p->address);
}

/* Its owner could overload the extension's functions, as the owner of the database can in public.  False if it is missing. */
static bool
check_schema(const Preparation *p, bool warns)
{
	PGresult *found = query(server.conn,
							"SELECT rolname, rolsuper FROM pg_namespace JOIN pg_roles r "
							"ON r.oid = nspowner WHERE nspname = $1",
							PARAMETERS(p->schema));
	const char *owner = field(found, 0, "rolname");

	if (owner == NULL || field_is_true(found, 0, "rolsuper") || equal(p->schema, "public") ||
		equal(owner, p->schema_owner))
		return owner != NULL;
	if (p->schema_owner != NULL)
		fail(EXIT_ERROR,
			 format("In the cluster it belongs to role \"%s\", and contains the extension.",
					p->schema_owner),
			 "Drop or rename it, then repeat this command.",
			 "schema \"%s\" of this server belongs to role \"%s\"", p->schema, owner);
	if (warns)
		note(
			"paxosctl: warning: schema \"%s\" belongs to role \"%s\", which can overload the extension's functions",
			p->schema, one_line(owner));
	return true;
}

static void
extension_step(const void *argument)
{
	const Preparation *p = argument;
	const char *schema = quote_name(p->schema);

	if (!check_schema(p, true))
		execute(server.conn, "CREATE SCHEMA %s; %s", schema,
				p->schema_is_private ? "" : format("GRANT USAGE ON SCHEMA %s TO PUBLIC", schema));
	execute(server.conn, "CREATE EXTENSION paxos_ext SCHEMA %s%s", schema,
			p->extension_version != NULL
				? format(" VERSION %s", quote_literal(p->extension_version))
				: "");
}

static bool
role_exists(const char *role)
{
	return query_value(server.conn, "SELECT to_regrole($1)", PARAMETERS(role)) != NULL;
}

/* pg_monitor lets "doctor" see the errors and settings of other members. */
static void
roles_step(const void *argument)
{
	const Preparation *p = argument;
	bool has_node = role_exists(NODE_ROLE);
	bool has_invited = role_exists(INVITED_ROLE);

	/* Another role can have created them since the plan was made.  If it does so from now on, CREATE ROLE fails. */
	check_roles();
	execute(server.conn,
			"SET LOCAL client_min_messages = warning; %s %s "
			"ALTER ROLE " NODE_ROLE " LOGIN INHERIT PASSWORD NULL; "
			"GRANT paxos_peer, pg_monitor TO " NODE_ROLE "; "
			"GRANT CONNECT ON DATABASE %s TO " NODE_ROLE ", " INVITED_ROLE,
			has_node ? "" : "CREATE ROLE " NODE_ROLE ";",
			has_invited ? "" : "CREATE ROLE " INVITED_ROLE ";", quote_name(p->database));
}

static bool
roles_are_ready(const char *database)
{
	return role_exists(NODE_ROLE) && role_exists(INVITED_ROLE) && role_exists("paxos_peer") &&
		   query_is_true(server.conn,
						 "SELECT rolcanlogin AND pg_has_role(oid, 'paxos_peer', 'USAGE') AND "
						 "has_database_privilege(oid, $1, 'CONNECT') FROM pg_roles "
						 "WHERE rolname = '" NODE_ROLE "'",
						 PARAMETERS(database));
}

static int
databases_wanted(const Preparation *p)
{
	int wanted = options.max_databases > 0 ? options.max_databases : configured_databases();

	return wanted > p->min_databases ? wanted : p->min_databases;
}

void
plan_preparation(const Preparation *p)
{
	bool has_database = equal(server.database, p->database);
	bool has_extension;

	planned_for = has_database ? database_state() : NULL;
	has_extension = has_database && extension_schema(server.conn) != NULL;
	if (has_database && (!has_extension || p->new_authority))
		(void) check_schema(p, false);
	if (p->new_authority || !node_certificate_fits(p->address.host))
		plan_add(certificate_step, p, "create a key and a certificate for %s in %s/" NODE_FILE,
				 p->address.host, server.data_directory);
	if (!has_database)
		plan_add(database_step, p, "create database \"%s\" with %s", p->database,
				 p->database_options);
	if (p->closes)
		plan_closing(p->database);
	if (!is_container() && plan_configuration(p->address, p->database, databases_wanted(p)))
	{
		check_library_loads();
		plan_restart();
	}
	plan_add(reload_step, p, "reload the configuration, and check that %s leads to this server",
			 address_text(p->address));
	if (!has_extension)
		plan_add(extension_step, p, "create extension paxos_ext in database \"%s\"", p->database);
	if (!has_extension || !roles_are_ready(p->database))
		plan_add(roles_step, p, "create the roles " NODE_ROLE " and " INVITED_ROLE);
}
