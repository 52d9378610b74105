/*
 * leave.c
 *	  paxosctl leave and paxosctl rejoin.
 *
 * Both drop this node's consensus tables.  They do that without --force only if a working cluster has the data.
 */
#include "cluster.h"
#include "commands.h"
#include "drain.h"
#include "options.h"
#include "plan.h"
#include "prepare.h"
#include "progress.h"
#include "report.h"
#include "server.h"

static void
drain_step(const void *argument)
{
	(void) drain_node(server.conn, options.drain_timeout);
}

static void
remove_step(const void *name)
{
	PGresult *result =
		try_query(server.conn,
				  format("SELECT %sremove_member($1::text, false)", function_prefix(server.conn)),
				  PARAMETERS(name));

	if (!succeeded(result))
	{
		(void) undrain_node(server.conn);
		fail_query(server.conn, result, NULL);
	}
}

/* The node may not have heard of its own removal yet. */
static void
leave_step(const void *argument)
{
	execute(server.conn, "SELECT %sleave_cluster(force => true)", function_prefix(server.conn));
	(void) undrain_node(server.conn);
}

/* NULL if the cluster would go on without this member, and has its data. */
static const char *
why_not_removable(const Cluster *cluster, const Member *self)
{
	Cluster rest = {.voters = cluster->voters - self->voter,
					.voters_up = cluster->voters_up - self->voter};
	bool has_copy = false;

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
		has_copy |= !m->self && m->voter && !m->witness && member_is_up(m);
	if (!member_is_up(self))
		return format("It is %s.", member_state(self));
	if (!has_copy)
		return "No other voter that has the tables can be reached.";
	if (!has_quorum(cluster) || !has_quorum(&rest))
		return format("Only %d of the other %d voters can be reached.", rest.voters_up,
					  rest.voters);
	return NULL;
}

static void
plan_leave(const char *state)
{
	const Cluster *cluster = survey_cluster();
	const Member *self = equal(state, "removed") ? NULL : own_member(cluster);
	const char *why = self != NULL ? why_not_removable(cluster, self) : NULL;

	if (why != NULL && !options.force)
		fail(EXIT_ERROR, format("%s  Its tables may have writes that no other node has.", why),
			 "Dump the database if you need them, then use --force.",
			 "this node cannot remove itself from the cluster");
	if (self != NULL && why == NULL)
	{
		plan_add(drain_step, NULL, "drain the node, and give open transactions %ld seconds",
				 options.drain_timeout);
		plan_add(remove_step, self->name, "remove member \"%s\" from the cluster", self->name);
	}
	plan_add(leave_step, NULL,
			 "drop the consensus tables and the cluster's state in database \"%s\"",
			 server.database);
}

void
command_leave(void)
{
	const char *state = open_node_database();

	if (is_in_cluster(state) || equal(state, "forming"))
		plan_leave(state);
	plan_run();
	note("This server is in no cluster.  It can join one with \"paxosctl join\".");
}

static void
rejoin_step(const void *argument)
{
	PGresult *result = try_query(
		server.conn, format("CALL %srejoin()", function_prefix(server.conn)), NO_PARAMETERS);

	if (!succeeded(result))
		fail_query(
			server.conn, result,
			has_sqlstate(result, "57P03")
				? "Start the members that are down.  If a majority is lost for good, run "
				  "\"paxosctl recover\"."
				: "Run \"paxosctl leave --force\" here.  Then get a token with \"paxosctl "
				  "replace\" or \"paxosctl invite\" on a member, and run \"paxosctl join\".");
}

static void
wait_step(const void *argument)
{
	wait_until_caught_up(
		query_is_true(server.conn, "SELECT voter OR role = 'joining' FROM paxos.members WHERE self",
					  NO_PARAMETERS));
}

void
command_rejoin(void)
{
	const char *state;
	const Member *self;

	open_cluster_database();
	state = node_state();
	if (equal(state, "fenced") || equal(state, "removed"))
		plan_add(rejoin_step, NULL,
				 "drop the consensus tables of database \"%s\", and join again as a new node",
				 server.database);
	plan_add(wait_step, NULL, "wait until this node has the cluster's data");
	plan_run();

	self = find_member(read_cluster(),
					   query_value(server.conn, "SELECT node_id FROM paxos.status", NO_PARAMETERS));
	result_add("node_id", format("%d", self->id));
	result_add("name", quote_json(self->name));
	note("This server is member \"%s\" of the cluster of database \"%s\".", self->name,
		 server.database);
}
