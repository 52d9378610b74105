/*
 * replicate.c
 *	  paxosctl replicate, and the step of "init" and "run" that replicates the whole server.
 */
#include "replicate.h"
#include "commands.h"
#include "further.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"

void
replicate_server(void)
{
	PGresult *result = try_query(
		server.conn, format("SELECT %s.paxos_replicate_server()", extension_schema(server.conn)),
		NO_PARAMETERS);

	if (!succeeded(result))
		fail_query(server.conn, result,
				   has_sqlstate(result, "53400")
					   ? format("Run this on each member, then repeat this command: %s",
								paxosctl_command(
									NULL, server.database,
									format("init --max-databases %d", max_databases(server.conn))))
					   : NULL);
}

static PGresult *
try_to_add(const char *database, bool force)
{
	return try_query(server.conn,
					 format("SELECT %s.paxos_add_database($1::text, $2::boolean)",
							extension_schema(server.conn)),
					 PARAMETERS(database, json_bool(force)));
}

/* Programs use it unless they are told otherwise.  If it stays local, the server rejects their tables. */
void
replicate_default_database(void)
{
	PGresult *result;
	const char *detail;

	if (!query_is_true(server.conn,
					   "SELECT bool_and(state IN ('local', 'converting')) FROM paxos.databases "
					   "WHERE name = 'postgres'",
					   NO_PARAMETERS))
		return;
	result = try_to_add("postgres", true);
	if (succeeded(result))
		return;

	/* It has an obstacle, another member has one with contents, or there is no room. */
	if (!has_sqlstate(result, "0A000") && !has_sqlstate(result, "42P04") &&
		!has_sqlstate(result, "53400") && !has_sqlstate(result, "55006"))
		fail_query(server.conn, result, NULL);
	detail = PQresultErrorField(result, PG_DIAG_MESSAGE_DETAIL);
	note("paxosctl: warning: database \"postgres\" stays local: %s.  %s",
		 one_line(PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY)),
		 detail != NULL ? one_line(detail) : "");
}

void
replicate_database(const char *database, bool force)
{
	PGresult *result = try_to_add(database, force);

	if (!succeeded(result))
		fail_query(server.conn, result,
				   has_sqlstate(result, "55006") && !force
					   ? "Stop its clients, or use --force to end their sessions."
					   : NULL);
}

void
note_local_databases(void)
{
	const char *names = query_value(server.conn,
									"SELECT string_agg(format('\"%s\"', name), ', ' ORDER BY name) "
									"FROM paxos.databases WHERE state = 'local'",
									NO_PARAMETERS);

	if (names != NULL)
		note("Not replicated: %s.  \"paxosctl replicate DATABASE\" converts a database.",
			 one_line(names));
}

static void
convert_step(const void *database)
{
	replicate_database(database, options.force);
}

void
command_replicate(void)
{
	const char *database = options.argument;
	const char *state;

	open_cluster_database();
	if (!replicates_server(server.conn))
		fail(EXIT_ERROR, NULL,
			 format("First run: %s", paxosctl_command(server_setting("port"), server.database,
													  "init --replicate-server")),
			 "this cluster replicates only database \"%s\"", server.database);

	/* A local database can have the name of a replicated one.  The function reports that. */
	state = query_value(
		server.conn, "SELECT state FROM paxos.databases WHERE name = $1 ORDER BY state <> 'local'",
		PARAMETERS(database));
	if (state == NULL)
		fail(EXIT_ERROR, NULL, "Run this command on the server that has the database.",
			 "this server has no database \"%s\" that could be replicated", database);
	if (!equal(state, "ready") && !equal(state, "root"))
		plan_add(convert_step, database, "%sconvert database \"%s\", and copy it to all members",
				 options.force ? "end the sessions, " : "", database);
	plan_run();
	note("Database \"%s\" is replicated.", one_line(database));
}
