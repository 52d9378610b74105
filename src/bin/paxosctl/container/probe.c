/*
 * probe.c
 *	  paxosctl probe: the checks of a container or a load balancer.
 *
 * A container that fails its startup or liveness probe is restarted, which does not help a node that
 * waits for its peers.  So only readiness depends on the cluster.
 */
#include <unistd.h>

#include "commands.h"
#include "variables.h"
#include "files.h"
#include "further.h"
#include "http.h"
#include "login.h"
#include "options.h"
#include "probe.h"
#include "report.h"
#include "server.h"
#include "stage.h"

#define JOINING "This node has not finished joining its cluster."

const char *const check_names[N_CHECKS] = {"startup", "liveness", "readiness"};

Check
check_named(const char *name)
{
	Check check = 0;

	while (check < N_CHECKS && !equal(name, check_names[check]))
		check++;
	return check;
}

/* A server that recovers from a crash, or shuts down, rejects connections and is alive. */
static void
check_server(const char *database, bool must_accept)
{
	PGPing answer = ping_server(database != NULL ? database : "postgres");

	if (answer != PQPING_OK && (must_accept || answer != PQPING_REJECT))
		fail(EXIT_NO_CONNECTION, NULL, NULL, "the server %s",
			 answer == PQPING_REJECT ? "does not accept connections" : "does not answer");
}

/* A connection to each database would cost too much.  But whatever else stops the writes of a usable one raises an alarm. */
static const char *
why_further_cannot_write(void)
{
	PGresult *doubtful = query(server.conn,
							   "SELECT name, usable, problem FROM paxos.databases "
							   "WHERE state = 'ready' AND (usable IS NOT TRUE OR alarms > 0)",
							   NO_PARAMETERS);

	for (int i = 0; i < PQntuples(doubtful); i++)
	{
		const char *name = field(doubtful, i, "name");
		const char *why = field(doubtful, i, "problem");
		PGconn *conn = NULL;
		bool can_write;

		if (field_is_true(doubtful, i, "usable"))
			conn = try_connect(
				format("%sdbname=%s", conninfo_of(server.conn), quote_conninfo(name)), &why);
		can_write = conn != NULL &&
					field_is_true(query_extension(conn, "SELECT can_write FROM paxos.health()"), 0,
								  "can_write");
		PQfinish(conn);
		if (!can_write)
			return format("A replicated database is not usable: \"%s\".  %s", name,
						  why != NULL ? why : "");
	}
	return NULL;
}

/* Of the cluster of the connection, with its further databases.  NULL if it can. */
static const char *
why_cluster_cannot_write(void)
{
	PGresult *health;

	if (query_value(server.conn, "SELECT nullif(current_setting('" STAGE_SETTING "', true), '')",
					NO_PARAMETERS) != NULL ||
		extension_problem(server.conn) != NULL)
		return JOINING;
	health = query_extension(server.conn, "SELECT * FROM paxos.health()");
	if (!field_is_true(health, 0, "can_write"))
		return format("%s", field(health, 0, "why"));
	return replicates_server(server.conn) ? why_further_cannot_write() : NULL;
}

static const char *
why_server_cannot_write(void)
{
	const char *why = NULL;

	for (const char **database = open_cluster_databases(named_database());
		 *database != NULL && why == NULL; database++)
	{
		if (!equal(*database, server.database))
			use_database(*database);
		why = why_cluster_cannot_write();
	}
	return why;
}

static const char *
check_container(Check check)
{
	options.pgdata = container.directory;
	options.username = container.superusers.values[0];

	/* The initialization scripts have a server of their own. */
	if (access(format("%s/" INITIALIZING_FILE, container.directory), F_OK) == 0)
	{
		if (check != CHECK_LIVENESS)
			fail(EXIT_NO_CONNECTION, NULL, NULL, "the volume is being initialized");
	}
	else if (check != CHECK_READINESS)
		check_server(container.database, check == CHECK_STARTUP);
	else
	{
		log_in_to_look();
		return equal(server.database, container.database) ? why_cluster_cannot_write() : JOINING;
	}
	return NULL;
}

const char *
run_check(Check check)
{
	if (container.directory != NULL)
		return check_container(check);
	if (check == CHECK_READINESS)
		return why_server_cannot_write();
	check_server(named_database(), check == CHECK_STARTUP);
	return NULL;
}

/* A script that calls "run" may set the peers only for that. */
static bool
is_in_container(void)
{
	const char *directory = options.pgdata != NULL ? options.pgdata : variable("PGDATA");

	return variable("PAXOS_PEERS") != NULL ||
		   (directory != NULL && (access(format("%s/" DATABASE_FILE, directory), F_OK) == 0 ||
								  access(format("%s/" INITIALIZING_FILE, directory), F_OK) == 0));
}

void
command_probe(void)
{
	Check check = options.argument != NULL ? check_named(options.argument) : CHECK_READINESS;
	const char *why;

	if (check == N_CHECKS)
		fail(EXIT_USAGE, NULL, "The checks are startup, liveness and readiness.",
			 "unknown check \"%s\"", options.argument);
	if (options.http != NULL && options.argument != NULL)
		fail(EXIT_USAGE, NULL, "The path of a request selects it, as in /liveness.",
			 "cannot specify both a check and --http");
	if (is_in_container())
		read_login_variables();
	if (options.http != NULL)
		serve_http(listen_for_http(parse_http_address(options.http, "--http")));
	if ((why = run_check(check)) != NULL)
		fail(EXIT_NO_QUORUM, why, NULL, "this node cannot write");
}
