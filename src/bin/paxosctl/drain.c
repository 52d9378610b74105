/*
 * drain.c
 *	  paxosctl drain and paxosctl undrain.
 *
 * Both concern all clusters of the server, unless --dbname selects one.  A root drains its further databases, too.
 *
 * A node is drained in order to be stopped, so "drain" checks the majority as "restart" does (rolling_restart.c): before,
 * and again when the others can see that this node is draining.
 */
#include <stdlib.h>

#include "drain.h"
#include "commands.h"
#include "further.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"

static int open_transactions = 0;
static bool handed_over = true;

static const char **databases;
static bool was_draining = false; /* in any of them */
static bool must_undo = false;

static void
check_one_majority(const Cluster *cluster, Purpose purpose)
{
	const Member *self = own_member(cluster);
	const char *missing = missing_votes(cluster, self);
	int left;

	if (options.force || self == NULL || !self->voter || !member_is_up(self))
		return;
	left = without_member(cluster, self).voters_reliable;
	if (left < majority_of(cluster) && (missing[0] != '\0' || purpose == RESTART))
		fail(EXIT_NO_QUORUM,
			 format("Only %d of %d voters would be left.%s", left, cluster->voters, missing),
			 missing[0] != '\0' ? "Bring the other members back first, or use --force."
								: "Use --force, and accept the outage.",
			 "the cluster of database \"%s\" would have no quorum %s", cluster->database,
			 purpose == RESTART ? "during the restart" : "without this server");
}

void
check_majority_stays(const Cluster *cluster, Purpose purpose)
{
	for (const Cluster *c = cluster; c != NULL; c = c->next)
		check_one_majority(c, purpose);
}

static Drained
try_to_drain(PGconn *conn, long seconds)
{
	const char *problem = extension_problem(conn);
	PGresult *result;
	const char *message;

	if (problem != NULL)
		return (Drained){.error = problem};
	result = try_query(conn, "SELECT * FROM paxos.drain($1::interval)",
					   PARAMETERS(format("%ld seconds", seconds)));
	message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	if (!succeeded(result))
		return (Drained){.error = one_line(message != NULL ? message : PQerrorMessage(conn))};
	return (Drained){NULL, (int) field_number(result, 0, "open_transactions"),
					 field_is_true(result, 0, "handed_over")};
}

static void
warn_about(Drained drained)
{
	if (drained.open_transactions > 0)
		note("paxosctl: warning: %d transaction%s did not end in time", drained.open_transactions,
			 plural(drained.open_transactions));
	if (!drained.handed_over)
		note("paxosctl: warning: no other member has taken over from this node");
}

Drained
drain_node(PGconn *conn, long seconds)
{
	Drained drained = try_to_drain(conn, seconds);

	if (drained.error != NULL)
		note("paxosctl: warning: could not drain the node: %s", drained.error);
	else
		warn_about(drained);
	return drained;
}

bool
undrain_node(PGconn *conn)
{
	return extension_problem(conn) == NULL &&
		   field_is_true(try_query(conn, "SELECT paxos.undrain()", NO_PARAMETERS), 0, "undrain");
}

void
undrain_databases(const char **names)
{
	const char *ignored;

	for (; *names != NULL; names++)
	{
		if (try_database(*names, &ignored))
			(void) undrain_node(server.conn);
	}
}

/* ---- the commands ---- */

static void
drain_step(const void *database)
{
	Drained drained;

	use_database(database);
	drained = try_to_drain(server.conn, options.drain_timeout);
	if (drained.error != NULL)
		fail(EXIT_ERROR, drained.error, "Repeat this command, or run \"paxosctl undrain\".",
			 "could not drain the node");
	warn_about(drained);
	open_transactions += drained.open_transactions;
	handed_over &= drained.handed_over;
}

static void
undo_draining(void)
{
	if (must_undo)
		undrain_databases(databases);
}

static void
check_all_majorities(void)
{
	for (const char **database = databases; !options.force && *database != NULL; database++)
	{
		const Cluster *cluster;

		use_database(*database);
		cluster = survey_cluster();
		was_draining |= own_member(cluster) != NULL && has_alarm(own_member(cluster), "draining");
		check_majority_stays(cluster, DRAIN);
	}
}

static void
undrain_step(const void *database)
{
	use_database(database);
	execute(server.conn, "SELECT paxos.undrain()");
}

static void
plan_for_each_cluster(StepFunction step, const char *description)
{
	databases = open_cluster_databases(options.database);
	for (const char **database = databases; *database != NULL; database++)
	{
		use_database(*database);
		plan_add(step, *database, "%s of %s", description, all_databases_text());
	}
}

void
command_drain(void)
{
	plan_for_each_cluster(drain_step, "disconnect the clients, and hand over the roles,");
	check_all_majorities();
	plan_run();
	must_undo = !was_draining;
	(void) atexit(undo_draining);
	check_all_majorities();
	must_undo = false;
	result_add("open_transactions", format("%d", open_transactions));
	result_add("handed_over", json_bool(handed_over));
	note("This server turns clients away until it is restarted, or you run \"paxosctl undrain\".");
	if (open_transactions > 0 || !handed_over)
		finish(EXIT_DEGRADED);
}

void
command_undrain(void)
{
	plan_for_each_cluster(undrain_step, "admit the clients");
	plan_run();
	note("This server admits clients.");
}
