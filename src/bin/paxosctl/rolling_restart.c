/*
 * rolling_restart.c
 *	  paxosctl restart: restarts this server while its clusters go on.
 *
 * A member that is draining is about to stop, and counts as down.  The majority is checked again after this node has
 * begun to drain.  If the command is run on two servers at once, at least one of them therefore sees the other.
 *
 * If the command ends between draining and the restart, it undoes the draining.
 */
#include <stdlib.h>

#include "cluster.h"
#include "commands.h"
#include "configuration.h"
#include "drain.h"
#include "further.h"
#include "interrupt.h"
#include "options.h"
#include "plan.h"
#include "progress.h"
#include "report.h"
#include "restart.h"
#include "server.h"
#include "trial.h"

static const char **databases;
static bool has_drained = false;

static void
undo_draining(void)
{
	if (has_drained)
		undrain_databases(databases);
}

/* Otherwise the shutdown has to write everything, and the cluster lacks a member for longer. */
static void
checkpoint_step(const void *argument)
{
	execute(server.conn, "CHECKPOINT");
}

static void
drain_step(const void *database)
{
	use_database(database);
	if (!equal(node_state(), "member"))
		return;
	hold_interrupts(server.conn);
	has_drained = true;
	(void) drain_node(server.conn, options.drain_timeout);
	hold_interrupts(NULL);
	if (!is_interrupted())
		check_majority_stays(survey_cluster(), RESTART);
	if (is_interrupted())
	{
		undo_draining();
		resume_interrupts();
	}
}

static _Noreturn void
fail_not_reached(const Member *member)
{
	fail(EXIT_ERROR, NULL, "Run \"paxosctl doctor\".",
		 "member \"%s\" does not reach this server after its restart", member->name);
}

/* Until then, the restart of another member could still cost the majority. */
static void
wait_until_reached(void)
{
	const Cluster *cluster = survey_cluster();
	const Member *self = own_member(cluster);
	double deadline = seconds_now() + (double) options.timeout;

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		while (
			self != NULL && !m->self && m->conn != NULL && member_is_up(m) &&
			equal(field(try_query(m->conn, "SELECT connected FROM paxos.members WHERE node_id = $1",
								  PARAMETERS(format("%d", self->id))),
						0, "connected"),
				  "f"))
		{
			if (seconds_now() > deadline)
				fail_not_reached(m);
			pause_briefly();
		}
		if (self != NULL && !m->self && m->conn != NULL && member_is_up(m) &&
			await_further(
				m->conn, "NOT EXISTS (SELECT FROM paxos.members WHERE name = $1 AND NOT connected)",
				PARAMETERS(self->name)) != NULL)
			fail_not_reached(m);
	}
}

static void
catch_up_step(const void *database)
{
	has_drained = false;
	use_database(database);
	(void) node_state();
	wait_until_caught_up(false);
	wait_until_reached();
}

static void
update_step(const void *database)
{
	has_drained = false;
	use_database(database);
	(void) node_state();

	/* The root comes last, because a repeated command goes by its version. */
	update_further_extensions();
	execute(server.conn, "ALTER EXTENSION paxos_ext UPDATE");
}

/* What follows the restart.  Without a quorum there is nothing to catch up with. */
static void
plan_return(const char *database)
{
	const char *version;
	const Cluster *cluster;

	use_database(database);
	cluster = survey_cluster();
	if (has_quorum(cluster) && !cluster->superseded)
		plan_add(catch_up_step, database, "wait until the node of %s has caught up",
				 all_databases_text());
	version = query_value(server.conn,
						  "SELECT default_version FROM pg_available_extensions "
						  "WHERE name = 'paxos_ext' AND installed_version <> default_version",
						  NO_PARAMETERS);
	if (version != NULL && !options.no_update)
		plan_add(update_step, database, "update the extension in %s to version %s",
				 all_databases_text(), version);
}

/* The others would not talk to this server after its restart. */
static void
check_rolling_upgrade(const Cluster *cluster)
{
	if (!options.force && cluster->n_members > 1 &&
		query_is_true(server.conn, "SELECT protocol_speaks < 6 FROM paxos.status", NO_PARAMETERS))
		fail(EXIT_ERROR, "A rolling upgrade starts from version 1.4.",
			 "Stop all servers, and then start them with the new version.",
			 "this server runs a version of paxos_ext before 1.4");
}

void
command_restart(void)
{
	databases = open_cluster_databases(NULL);
	require_server_files();
	check_configuration_files();
	check_settings_are_valid();
	check_library_loads();
	check_list_of_libraries();

	plan_add(checkpoint_step, NULL, "run a checkpoint");
	for (const char **database = databases; *database != NULL; database++)
	{
		use_database(*database);
		check_rolling_upgrade(survey_cluster());
		check_majority_stays(survey_cluster(), RESTART);
		plan_add(drain_step, *database,
				 "drain the node of %s, and give open transactions %ld seconds",
				 all_databases_text(), options.drain_timeout);
	}
	options.restart = true;
	plan_restart();
	for (const char **database = databases; *database != NULL; database++)
		plan_return(*database);

	(void) atexit(undo_draining);
	plan_run();
	has_drained = false;
	note("This server has been restarted.");
}
