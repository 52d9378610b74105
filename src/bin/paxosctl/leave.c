/*
 * leave.c
 *	  paxosctl leave and paxosctl rejoin.
 *
 * Both drop this node's consensus tables.  They do that without --force only if a working cluster has the data.
 */
#include "closed.h"
#include "cluster.h"
#include "commands.h"
#include "drain.h"
#include "further.h"
#include "keys/due.h"
#include "open.h"
#include "options.h"
#include "plan.h"
#include "prepare.h"
#include "progress.h"
#include "report.h"
#include "server.h"

/* For a member that is only a moment behind. */
#define CATCH_UP_SECONDS 3

#define NEW_TOKEN_ADVICE                                                                   \
	"Run \"paxosctl leave --force\" here.  Then get a token with \"paxosctl replace\" or " \
	"\"paxosctl invite\" on a member, and run \"paxosctl join\"."

static long long
applied_by(const Cluster *cluster, const Member *member)
{
	PGresult *row =
		!equal(cluster->database, server.database)
			? try_query(server.conn,
						"SELECT applied FROM paxos.cluster_databases "
						"WHERE name = $1 AND member = $2 AND state = 'ready'",
						PARAMETERS(cluster->database, member->name))
		: member->conn != NULL
			? try_query(member->conn, "SELECT applied FROM paxos.status", NO_PARAMETERS)
			: try_query(server.conn, "SELECT applied FROM paxos.cluster WHERE node_id = $1",
						PARAMETERS(format("%d", member->id)));

	return field(row, 0, "applied") != NULL ? field_number(row, 0, "applied") : -1;
}

/* A member that lags may need a snapshot, which a witness cannot give. */
static bool
has_copy(const Cluster *cluster, const Member *self)
{
	double deadline = seconds_now() + CATCH_UP_SECONDS;

	do
	{
		for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
		{
			if (!m->self && m->voter && !m->witness && member_is_up(m) &&
				(options.force ||
				 (!has_alarm(m, "divergence") && applied_by(cluster, m) >= self->applied)))
				return true;
		}
		pause_briefly();
	} while (seconds_now() < deadline);
	return false;
}

/* NULL if the cluster would go on without this member, and has its data.  With --force, NULL if the removal is possible. */
static const char *
why_not_removable_from(const Cluster *cluster, const Member *self)
{
	Cluster rest = without_member(cluster, self);
	const char *missing = missing_votes(cluster, self);

	if (!options.force)
		rest.voters_up = rest.voters_reliable;
	if (!has_copy(cluster, self))
		return format("No other voter has all of its data.%s", missing);
	if (!has_quorum(cluster) || !has_quorum(&rest))
		return format("Only %d of the other %d voters would be left.%s", rest.voters_up,
					  rest.voters, missing);
	return NULL;
}

/* The same for all databases.  With --force, the root decides. */
static const char *
why_not_removable(const Cluster *cluster, const Member *self)
{
	const char *why = member_is_up(self) ? why_not_removable_from(cluster, self)
										 : format("It is %s.", member_state(self));

	for (const Cluster *c = cluster->next; c != NULL && why == NULL && !options.force; c = c->next)
	{
		const Member *there = own_member(c);

		why = equal(member_state(there), "quarantined") ? "It is quarantined."
														: why_not_removable_from(c, there);
		if (why != NULL)
			why = format("In database \"%s\": %s", c->database, why);
	}
	return why;
}

static _Noreturn void
fail_not_removable(const char *why)
{
	fail(EXIT_ERROR, format("%s  This node may have writes that no other node has.", why),
		 "Run \"paxosctl doctor\".  To leave anyway, dump the database if you need those writes, "
		 "and use --force.",
		 "this node cannot remove itself from the cluster");
}

/* As in "restart", the second look follows the draining, so of two such commands at least one sees the other. */
static void
drain_step(const void *argument)
{
	const Cluster *cluster;
	const char *why;

	(void) drain_node(server.conn, options.drain_timeout);
	cluster = survey_cluster();
	why = own_member(cluster) != NULL ? why_not_removable(cluster, own_member(cluster)) : NULL;
	if (why != NULL)
	{
		(void) undrain_node(server.conn);
		fail_not_removable(why);
	}
}

/* This server cannot replace the authority itself, because it would know the new key. */
static void
mark_step(const void *name)
{
	mark_keys_due(name);
}

static void
remove_step(const void *name)
{
	PGresult *result =
		try_query(server.conn, "SELECT paxos.remove_member($1::text, false)", PARAMETERS(name));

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
	execute(server.conn, "SELECT paxos.leave_cluster(force => true)");
}

/* The root has removed this node.  A database that has not followed yet may need its vote for that. */
static void
check_further_have_removed(const Cluster *cluster)
{
	for (const Cluster *c = cluster->next; c != NULL; c = c->next)
	{
		if (equal(field(further_database(server.conn, c->database), 0, "membership"), "member"))
			fail_not_removable(format("It is still a member in database \"%s\".", c->database));
	}
}

static void
plan_leave(const char *state)
{
	const Cluster *cluster = survey_cluster();
	const Member *self = equal(state, "removed") ? NULL : own_member(cluster);
	const char *why = self != NULL ? why_not_removable(cluster, self) : NULL;

	if (!options.force && is_copy_beside_original(self))
		fail(EXIT_ERROR, NULL, open_hint("With --force, this command drops its consensus tables."),
			 "another server runs at this member's address");
	if (why != NULL && !options.force)
		fail_not_removable(why);
	if (self != NULL && why == NULL)
	{
		plan_add(drain_step, NULL, "drain the node, and give open transactions %ld seconds",
				 options.drain_timeout);
		if (is_managed(self) && !options.keep_keys)
			plan_add(mark_step, self->name,
					 "tell the members that this server still has their keys");
		plan_add(remove_step, self->name, "remove member \"%s\" from the cluster", self->name);
		plan_further_removal(cluster, self->name);
	}
	else if (!options.force)
		check_further_have_removed(cluster);
	plan_add(leave_step, NULL, "drop the consensus tables and the cluster's state in %s",
			 all_databases_text());
}

void
command_leave(void)
{
	const char *state = open_node_database();

	if (is_in_cluster(state) || equal(state, "forming"))
		plan_leave(state);
	plan_run();

	/* Also if an interrupted run has done all the rest. */
	(void) undrain_node(server.conn);
	if (has_marked_keys_due())
		note("This server can still log in as a node.  To end that, %s.", how_to_rekey());
	note("This server is in no cluster.  It can join one with \"paxosctl join\".");
	note_if_closed();
}

static void
rejoin_step(const void *argument)
{
	PGresult *result = try_query(server.conn, "CALL paxos.rejoin()", NO_PARAMETERS);

	if (!succeeded(result))
		fail_query(server.conn, result,
				   has_sqlstate(result, "57P03")
					   ? "Start the members that are down.  If a majority is lost for good, run "
						 "\"paxosctl recover\"."
					   : NEW_TOKEN_ADVICE);
}

static bool
is_quarantined_in(const char *database)
{
	PGresult *row =
		query_further(server.conn, database, "SELECT state FROM paxos.status", NO_PARAMETERS);

	return equal(field(row, 0, "state"), "fenced");
}

/* Once the node has left, it adds itself again.  The call fails if it comes second, which is no error. */
static void
rejoin_further_step(const void *database)
{
	const char *sql = "CALL paxos.rejoin()";

	if (query_further(server.conn, database, sql, NO_PARAMETERS) == NULL &&
		is_quarantined_in(database))
		execute_further(server.conn, database, sql);
}

static void
plan_rejoin(void)
{
	plan_add(rejoin_step, NULL, "drop the consensus tables of %s, and join again as a new node",
			 all_databases_text());
}

/* Unless version 1.4 has founded the database, the server has one id there and in the root, and needs a new one. */
static bool
needs_new_id_in(const char *database)
{
	return is_quarantined_in(database) &&
		   query_is_true(server.conn,
						 "SELECT number % 2 = 0 FROM paxos.server_database WHERE name = $1",
						 PARAMETERS(database));
}

static void
plan_new_id(void)
{
	const Cluster *cluster = survey_cluster();

	for (const Cluster *c = cluster; c != NULL; c = c->next)
	{
		const char *why = why_not_removable_from(c, own_member(c));

		if (why != NULL)
			fail(EXIT_ERROR, format("In database \"%s\": %s", c->database, why),
				 "Run \"paxosctl doctor\".", "this node cannot remove itself from the cluster");
	}
	plan_add(remove_step, own_member(cluster)->name, "remove member \"%s\" from the cluster",
			 own_member(cluster)->name);
	plan_rejoin();
}

/* The root works, but these can be quarantined on their own. */
static void
plan_further_rejoins(void)
{
	PGresult *further = further_databases(server.conn);

	for (int i = 0; i < PQntuples(further); i++)
	{
		if (needs_new_id_in(field(further, i, "name")))
		{
			plan_new_id();
			return;
		}
	}
	for (int i = 0; i < PQntuples(further); i++)
	{
		const char *name = field(further, i, "name");

		if (is_quarantined_in(name))
			plan_add(rejoin_further_step, name,
					 "drop the consensus tables of database \"%s\", and join it again", name);
	}
}

/* A node's own row in paxos.members does not show that it is joining, so the others are asked. */
static bool
gets_vote(void)
{
	const Cluster *cluster = survey_cluster();
	const char *id = query_value(server.conn, "SELECT node_id FROM paxos.status", NO_PARAMETERS);

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (m->conn != NULL &&
			PQntuples(try_query(m->conn,
								"SELECT FROM paxos.members "
								"WHERE node_id = $1 AND (voter OR role = 'joining')",
								PARAMETERS(id))) > 0)
			return true;
	}
	return false;
}

static void
wait_step(const void *argument)
{
	wait_until_rejoined(false);
	if (gets_vote())
		wait_until_caught_up(true);
}

void
command_rejoin(void)
{
	const char *state;
	const Member *self;

	open_cluster_database();
	state = node_state();
	if (equal(state, "fenced") && is_copy_beside_original(own_member(read_cluster())))
		fail(EXIT_ERROR, NULL,
			 open_hint("A new member needs an empty server, and \"paxosctl join\"."),
			 "another server runs at this member's address");
	if (equal(state, "fenced") || equal(state, "removed"))
	{
		require_current_keys(survey_cluster(), NEW_TOKEN_ADVICE);
		plan_rejoin();
	}
	else
		plan_further_rejoins();
	plan_add(wait_step, NULL, "wait until this node has the cluster's data");
	plan_run();

	self = find_member(read_cluster(),
					   query_value(server.conn, "SELECT node_id FROM paxos.status", NO_PARAMETERS));
	result_add("node_id", format("%d", self->id));
	result_add("name", quote_json(self->name));
	note("This server is member \"%s\" of the cluster of database \"%s\".", self->name,
		 server.database);
}
