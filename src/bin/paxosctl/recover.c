/*
 * recover.c
 *	  paxosctl recover: makes a survivor, or a restored backup, a cluster of one node.
 *
 * A backup may be restored on another machine, and on Debian it lacks the configuration files.  The server is therefore
 * first prepared like a new one (prepare.c), with the certificate authority that is in its data directory.
 *
 * The old members quarantine themselves when they hear of a recovery.  So the command refuses while they have a quorum:
 * a trial of a backup must not stop the cluster that it was taken from.
 */
#include <stdlib.h>
#include <unistd.h>

#include "certificate.h"
#include "cluster.h"
#include "commands.h"
#include "configuration.h"
#include "further.h"
#include "keys/due.h"
#include "open.h"
#include "options.h"
#include "plan.h"
#include "prepare.h"
#include "progress.h"
#include "report.h"
#include "restart.h"
#include "server.h"

/* The library keeps it in the data directory of a server that has further databases. */
#define PLACES_FILE "paxos_places"

static Preparation preparation;

/* A backup's list of members is outdated if some have been replaced since. */
static bool
successor_can_write(const Member *member)
{
	const char *id = query_value(server.conn, "SELECT cluster_id FROM paxos.status", NO_PARAMETERS);

	return equal(member->error, NOT_THIS_MEMBER) &&
		   field_is_true(try_query(member->session,
								   "SELECT can_write FROM paxos.status, paxos.health() "
								   "WHERE cluster_id = $1",
								   PARAMETERS(id)),
						 0, "can_write");
}

static void
check_majority_is_lost(const Cluster *cluster)
{
	const char *proof = NULL;
	int reached = 0; /* a voter whose disk is full is not lost */

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
		reached += m->voter && member_is_up(m);
	if (reached >= majority_of(cluster) && cluster->n_members > 1)
		proof = format("%d of %d voters can be reached.", reached, cluster->voters);
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (proof == NULL && successor_can_write(m))
			proof = format("Its member at %s accepts writes.", m->address_text);
	}
	if (proof != NULL)
		fail(
			EXIT_ERROR, proof,
			is_copy_beside_original(own_member(cluster))
				? open_hint("To give the cluster up, stop its servers first.")
				: "To add a restored or quarantined server to it, run \"paxosctl rejoin\".  To give the "
				  "cluster up, stop its other servers first.",
			"the cluster has a quorum");

	/* It would not admit this server, and so would seem lost. */
	require_current_keys(
		cluster,
		"To give the cluster up, stop its servers first.  To read this copy, use \"paxosctl open\".");
}

/* The survivor that has the most of the root need not have the most of another database. */
static void
note_further_databases(void)
{
	PGresult *further = further_databases(server.conn);

	for (int i = 0; i < PQntuples(further); i++)
	{
		const char *name = field(further, i, "name");
		long long applied = field_number(further_database(server.conn, name), 0, "applied");

		if (applied > 0)
			note("In database \"%s\", this node has applied the slots up to %lld.", one_line(name),
				 applied);
		else
			note("This node has no data of database \"%s\".", one_line(name));
	}
}

/* The function answers with an error, whose detail says what would be kept. */
static _Noreturn void
ask_for_consent(void)
{
	const char *hint =
		"Stop the other servers for good.  If several have survived, choose the one that keeps the "
		"most.  Then repeat this command with --accept-loss.";
	PGresult *result;

	if (!library_is_loaded())
		fail(EXIT_ERROR, NULL, hint,
			 "a new cluster made from this node alone may lack committed writes");
	note_further_databases();
	result = try_query(server.conn, "SELECT paxos.recover_from_majority_loss()", NO_PARAMETERS);
	fail_query(server.conn, result,
			   starts_with(PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY), "a new cluster")
				   ? hint
				   : NULL);
}

static PGresult *
recover_at_new_address(const Member *self)
{
	const char *name =
		options.name != NULL ? options.name : default_member_name(preparation.address);

	return query(server.conn, "SELECT * FROM paxos.recover_as(true, $1, $2)",
				 PARAMETERS(node_conninfo(preparation.address, server.database),
							name != NULL ? name : self->name));
}

static void
recover_step(const void *argument)
{
	const Cluster *cluster;
	const Member *self;
	PGresult *result;

	(void) node_state();
	cluster = survey_cluster();
	self = own_member(cluster);
	check_majority_is_lost(cluster);
	if (self != NULL && preparation.address.host != NULL &&
		(!same_address(self->address, preparation.address) || options.name != NULL))
		result = recover_at_new_address(self);
	else
		result = query(server.conn, "SELECT * FROM paxos.recover_from_majority_loss(true)",
					   NO_PARAMETERS);
	result_add("applied", field(result, 0, "applied"));
	result_add("kept", field(result, 0, "kept"));
}

static void
wait_step(const void *argument)
{
	PGresult *further = further_databases(server.conn);

	for (int i = 0; i < PQntuples(further); i++)
	{
		const char *name = field(further, i, "name");

		if (field_is_true(
				query_further(server.conn, name,
							  "SELECT applied = 0 AND (SELECT count(*) FROM paxos.members) > 1 "
							  "AS is_empty FROM paxos.status",
							  NO_PARAMETERS),
				0, "is_empty"))
			fail(EXIT_ERROR, "This node has no data of it.  The other databases are recovered.",
				 "Drop it, restore it from a backup, and repeat this command.",
				 "database \"%s\" is not recovered", one_line(name));
	}
	wait_until_caught_up(true);
}

static void
verify_step(const void *argument)
{
	reload_and_verify(preparation.address);
}

/* Without its configuration, a backup shows only that it has had further databases.  Any of its databases can be one. */
static int
databases_of_backup(void)
{
	long long n;

	if (configured_databases() > 0 || access(PLACES_FILE, F_OK) != 0)
		return 0;
	n = field_number(query(server.conn, "SELECT count(*) - 3 AS n FROM pg_database", NO_PARAMETERS),
					 0, "n");
	return n > MOST_DATABASES          ? MOST_DATABASES
		   : n > DEFAULT_MAX_DATABASES ? (int) n
									   : DEFAULT_MAX_DATABASES;
}

/* 'self' is NULL if the server cannot say who it is yet. */
static void
plan_server(const Member *self)
{
	Preparation *p = &preparation;

	if (read_authority() == NULL || (self != NULL && !is_managed(self)))
	{
		if (self == NULL || options.address != NULL || options.name != NULL)
			fail(EXIT_ERROR, "paxosctl does not manage its certificates, or they are missing.",
				 "Start the server with its former configuration, and omit --address and --name.",
				 "cannot configure this server");
		return;
	}
	p->database = server.database;
	if (self != NULL && options.address == NULL)
	{
		p->address = self->address;
		plan_add(verify_step, NULL, "check that %s leads to this server", address_text(p->address));
		return;
	}
	p->address = chosen_address((int) strtol(server_setting("port"), NULL, 10));
	p->min_databases = databases_of_backup();
	plan_preparation(p);
}

void
command_recover(void)
{
	const Cluster *cluster = open_for_recovery() ? survey_cluster() : NULL;
	const Member *self = cluster != NULL ? own_member(cluster) : NULL;
	bool recovered = self != NULL && cluster->n_members == 1 && member_is_up(self) &&
					 (options.address == NULL ||
					  same_address(chosen_address(self->address.port), self->address));

	if (cluster != NULL)
		check_majority_is_lost(cluster);
	if (!recovered && (!options.accept_loss || (cluster != NULL && self == NULL)))
		ask_for_consent();
	if (!recovered)
	{
		plan_server(self);
		plan_add(recover_step, NULL,
				 "make this server a new cluster, without the writes that only other members have");
	}
	plan_add(wait_step, NULL, "wait until it accepts writes");
	plan_run();

	note("This server is a cluster of one node.  To add a server, run \"paxosctl invite\" here.");
	note("A former member must first run \"paxosctl leave --force\".");
	if (read_authority() != NULL)
		note("The lost servers still have valid keys.  When none of them can start again, %s.",
			 how_to_rekey());
}
