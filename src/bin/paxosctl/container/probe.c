/*
 * probe.c
 *	  paxosctl probe: the checks of a container.
 *
 * A container that fails its startup or liveness probe is restarted, which does not help a node that
 * waits for its peers.  So only readiness depends on the cluster.
 */
#include <unistd.h>

#include "commands.h"
#include "variables.h"
#include "files.h"
#include "further.h"
#include "login.h"
#include "options.h"
#include "report.h"
#include "server.h"
#include "stage.h"

/* A server that recovers from a crash, or shuts down, rejects connections and is alive. */
static void
check_server(bool must_accept)
{
	PGPing answer = ping_server(container.database);

	if (answer != PQPING_OK && (must_accept || answer != PQPING_REJECT))
		fail(EXIT_NO_CONNECTION, NULL, NULL, "the server %s",
			 answer == PQPING_REJECT ? "does not accept connections" : "does not answer");
}

/* NULL if all further databases work. */
static const char *
why_further_cannot_write(void)
{
	if (!replicates_server(server.conn))
		return NULL;
	return query_value(server.conn,
					   "SELECT format('Database \"%s\" is not usable.  %s', name, problem) "
					   "FROM paxos.databases WHERE state = 'ready' AND usable IS NOT TRUE",
					   NO_PARAMETERS);
}

static void
check_can_write(void)
{
	const char *why = "This node has not finished joining its cluster.";
	const char *stage;

	log_in_to_look();
	stage =
		query_value(server.conn, "SELECT nullif(current_setting('" STAGE_SETTING "', true), '')",
					NO_PARAMETERS);
	if (stage == NULL && equal(server.database, container.database) &&
		extension_problem(server.conn) == NULL)
	{
		PGresult *health = query_extension(server.conn, "SELECT * FROM paxos.health()");

		if (!field_is_true(health, 0, "can_write"))
			why = field(health, 0, "why");
		else if ((why = why_further_cannot_write()) == NULL)
			return;
	}
	fail(EXIT_NO_QUORUM, why, NULL, "this node cannot write");
}

void
command_probe(void)
{
	const char *check = options.argument != NULL ? options.argument : "readiness";
	bool is_initializing;

	if (!equal(check, "startup") && !equal(check, "liveness") && !equal(check, "readiness"))
		fail(EXIT_USAGE, NULL, "The checks are startup, liveness and readiness.",
			 "unknown check \"%s\"", check);
	read_login_variables();
	options.pgdata = container.directory;
	options.username = container.superusers.values[0];

	/* The initialization scripts have a server of their own. */
	is_initializing = access(format("%s/" INITIALIZING_FILE, container.directory), F_OK) == 0;
	if (is_initializing && !equal(check, "liveness"))
		fail(EXIT_NO_CONNECTION, NULL, NULL, "the volume is being initialized");
	if (equal(check, "readiness"))
		check_can_write();
	else if (!is_initializing)
		check_server(equal(check, "startup"));
}
