/*
 * drain.c
 *	  paxosctl drain and paxosctl undrain.
 *
 * Both concern all clusters of the server, unless --dbname selects one.
 */
#include "drain.h"
#include "commands.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"

#define CAN_DRAIN_QUERY "SELECT to_regprocedure('paxos.drain(interval)') IS NOT NULL AS can_drain"

/* What an extension before 1.3 can do instead. */
#define TRANSFER_QUERY                                                                    \
	"SELECT 0 AS open_transactions, CASE WHEN role <> 'leader' THEN true "                \
	"WHEN NOT EXISTS (SELECT FROM paxos.members WHERE voter AND connected AND NOT self) " \
	"THEN false ELSE paxos.transfer_leadership(NULL) IS NOT NULL END AS handed_over FROM paxos.status"

static int open_transactions = 0;
static bool handed_over = true;

static bool
can_drain(PGconn *conn)
{
	return field_is_true(try_query(conn, CAN_DRAIN_QUERY, NO_PARAMETERS), 0, "can_drain");
}

static Drained
try_to_drain(PGconn *conn, long seconds)
{
	const char *problem = extension_problem(conn);
	PGresult *result;
	const char *message;

	if (problem != NULL)
		return (Drained){.error = problem};
	result = can_drain(conn) ? try_query(conn, "SELECT * FROM paxos.drain($1::interval)",
										 PARAMETERS(format("%ld seconds", seconds)))
							 : try_query(conn, TRANSFER_QUERY, NO_PARAMETERS);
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
	return extension_problem(conn) == NULL && can_drain(conn) &&
		   field_is_true(try_query(conn, "SELECT paxos.undrain()", NO_PARAMETERS), 0, "undrain");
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
undrain_step(const void *database)
{
	use_database(database);
	execute(server.conn, "SELECT paxos.undrain()");
}

static void
plan_for_each_cluster(StepFunction step, const char *description)
{
	for (const char **database = open_cluster_databases(options.database); *database != NULL;
		 database++)
	{
		use_database(*database);
		if (!can_drain(server.conn))
			fail(EXIT_ERROR, "Version 1.3 is the first that can.",
				 "\"paxosctl restart\" works with older versions, too.",
				 "the extension in database \"%s\" cannot drain a node", *database);
		plan_add(step, *database, "%s of database \"%s\"", description, *database);
	}
}

void
command_drain(void)
{
	plan_for_each_cluster(drain_step, "disconnect the clients, and hand over the roles,");
	plan_run();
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
