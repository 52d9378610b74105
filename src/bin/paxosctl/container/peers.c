/*
 * peers.c
 *	  How a container's server finds its cluster.
 *
 * All nodes derive the certificate authority from their secret, so each can log in to the others as a
 * node, without a token.  A server that is in no cluster asks all listed peers, itself included:
 *
 *		one is a member that can write			it joins, in place of the member that has its address
 *		one is in a cluster, or does not answer	it waits
 *		all are in no cluster					the first of the list forms one, and the others wait
 *
 * Why there is never a second cluster: only the first peer forms one, and only if every peer has the
 * same list and has said that it is in no cluster.  Silence proves nothing.  Clients write only after a
 * majority of the peers votes, so a first peer that loses its volume earlier loses nothing with it.
 *
 * Any step can be interrupted.  The next attempt goes by the node's state and the stage (stage.h).
 */
#include "peers.h"
#include "cluster.h"
#include "databases.h"
#include "variables.h"
#include "files.h"
#include "further.h"
#include "handshake.h"
#include "join.h"
#include "login.h"
#include "options.h"
#include "plan.h"
#include "prepare.h"
#include "report.h"
#include "roles.h"
#include "secret.h"
#include "server.h"
#include "stage.h"

/* paxos.status is not yet filled while the workers start, so the node's own record is read too. */
#define PEER_QUERY                                                                     \
	"SELECT s.state IN ('no cluster', 'forming') AND p.state <> 'member' AS is_free, " \
	"p.state = 'member' AS in_cluster, h.can_write, h.why, "                           \
	"current_setting('" STAGE_SETTING "', true) AS stage, "                            \
	"current_setting('" PEERS_SETTING "', true) AS peers "                             \
	"FROM paxos.status s, paxos.form_probe() p, paxos.health() h"

#define VOTES_IN_MAJORITY "(SELECT voter AND 2 * voters > $1 FROM paxos.status)"

typedef struct Answer
{
	bool listens;         /* with a certificate of our authority */
	bool has_answered;    /* so it has the extension and the roles */
	bool can_add;         /* it is a member, and can add this node */
	bool in_cluster;      /* possibly one that does not work */
	const char *obstacle; /* to forming a cluster; NULL if there is none */
} Answer;

static _Noreturn void
wait_for(const char *what)
{
	note("paxosctl: waiting for %s", one_line(what));
	finish(EXIT_NO_QUORUM);
}

static void
enter_stage(Stage stage)
{
	write_stage(stage);
	execute(server.conn, "SELECT pg_reload_conf()");
}

static void
drop_database(void)
{
	use_database("template1");
	drop_initial_database(container.database);
}

/* ---- asking ---- */

/* Version 1.3 may have formed the cluster, with another reading of the name of its database.  The server is restarted then. */
static void
follow_database_of(Address peer)
{
	const char *error;

	if (container.former_database == NULL || container.database == container.former_database ||
		read_stage() != STAGE_NEW ||
		try_connect(node_conninfo(peer, container.former_database), &error) == NULL)
		return;
	note("paxosctl: the name of the cluster's database has a byte order mark or spaces");
	if (!equal(container.database, "postgres"))
		drop_database();
	write_file(DATABASE_FILE, container.former_database);
	finish(EXIT_OK);
}

/* Neither side can tell whose secret is the wrong one, so both go on trying. */
static Answer
explain_silence(Address peer, const char *login_error)
{
	Handshake handshake = shake_hands(peer);

	if (handshake.chain == NULL)
		return (Answer){.obstacle = handshake.error};
	if (is_of_our_secret(sk_X509_value(handshake.chain, 0)))
	{
		if (follow_authority_of(handshake.chain))
			execute(server.conn, "SELECT pg_reload_conf()");
		else
			follow_database_of(peer);
		return (Answer){.listens = true, .obstacle = login_error};
	}
	note("paxosctl: error: wrong secret: this node and %s do not have the same one\n"
		 "paxosctl: hint: Give all nodes the same secret, and restart the one that differs.",
		 address_text(peer));
	return (Answer){.obstacle = "it has another secret"};
}

static Answer
ask(Address peer)
{
	Answer answer = {.listens = true};
	PGconn *conn = try_connect(node_conninfo(peer, container.database), &answer.obstacle);
	PGresult *row = NULL;

	if (conn == NULL)
		return explain_silence(peer, answer.obstacle);
	answer.obstacle = extension_problem(conn);
	if (answer.obstacle == NULL)
		row = try_query_extension(conn, PEER_QUERY, NO_PARAMETERS);
	if (answer.obstacle == NULL && !succeeded(row))
		answer.obstacle = one_line(PQresultErrorMessage(row));
	PQfinish(conn);
	if (answer.obstacle != NULL)
		return answer;

	answer.has_answered = true;
	answer.in_cluster = field_is_true(row, 0, "in_cluster");
	if (equal(field(row, 0, "stage"), stage_name(STAGE_FORMING)) && answer.in_cluster)
		answer.obstacle = "it is forming the cluster";
	else if (!field_is_true(row, 0, "is_free"))
	{
		answer.can_add = field_is_true(row, 0, "can_write");
		answer.obstacle = answer.can_add ? "it is in a cluster" : field(row, 0, "why");
	}
	else if (!equal_ignoring_case(field(row, 0, "peers"), container.peers_text))
		answer.obstacle = "it has another PAXOS_PEERS";
	else if (container.self == container.peers && read_stage() == STAGE_NEW &&
			 equal(field(row, 0, "stage"), stage_name(STAGE_EXISTING)))
		answer.obstacle =
			"its volume was not empty; to keep its data, list it first in PAXOS_PEERS";
	return answer;
}

/* ---- forming and joining ---- */

/* After this, the peers can log in. */
static void
prepare(void)
{
	static Preparation preparation = {.database_options = "", .schema = "public"};

	preparation.address = *container.self;
	preparation.database = container.database;
	(void) open_for_preparation(container.database);
	plan_preparation(&preparation);
	plan_run();
}

static void
form(void)
{
	const char *name = default_member_name(*container.self);

	prepare_databases_for_forming();
	note("paxosctl: no peer is in a cluster, so this node forms one");
	enter_stage(STAGE_FORMING);
	query(server.conn, "SELECT paxos.create_cluster(ARRAY[$1::text], ARRAY[$2::text])",
		  PARAMETERS(node_conninfo(*container.self, container.database),
					 name != NULL ? name : "node1"));
}

/*
 * The initialization scripts run on every new volume, because they also set up what is not replicated.  What they have
 * made in the databases would be in the way, and their roles may have been changed or dropped in the cluster since.
 */
static void
discard_initial_data(PGconn *member)
{
	PGresult *roles;

	note("paxosctl: replacing the new database \"%s\" and its roles with the cluster's",
		 container.database);
	drop_database();
	discard_initial_databases(member);
	roles = query(
		server.conn,
		format("SELECT unnest(%s) AS name", user_roles(server.conn, "rolname <> session_user")),
		NO_PARAMETERS);
	for (int i = 0; i < PQntuples(roles); i++)
	{
		const char *name = field(roles, i, "name");

		/* It can have objects in another database. */
		if (!succeeded(
				try_query(server.conn, format("DROP ROLE %s", quote_name(name)), NO_PARAMETERS)) &&
			query_value(member, "SELECT 1 FROM pg_roles WHERE rolname = $1", PARAMETERS(name)) ==
				NULL)
			execute(server.conn, "ALTER ROLE %s NOLOGIN", quote_name(name));
	}

	/* CREATE EXTENSION would warn that they exist. */
	(void) try_query(server.conn, "DROP ROLE IF EXISTS " NODE_ROLE ", paxos_peer", NO_PARAMETERS);
}

static void
join(Address address, const char *state)
{
	const char *error;
	PGconn *member = try_connect(node_conninfo(address, container.database), &error);

	if (member == NULL)
		wait_for(error);
	prepare_databases_for_joining(member);
	if (read_stage() == STAGE_NEW && !is_in_cluster(state))
		discard_initial_data(member);
	PQfinish(member);
	enter_stage(STAGE_JOINING);
	join_without_token(address, container.database, open_for_preparation(container.database));
}

static void
become_member(const char *state)
{
	Answer own = ask(*container.self);
	const char *obstacle = NULL;
	bool cluster_exists = is_in_cluster(state);

	if (!own.listens)
		wait_for(format("its own address %s: %s", address_text(*container.self), own.obstacle));
	for (const Address *peer = container.peers; peer->host != NULL; peer++)
	{
		Answer answer = peer == container.self ? (Answer){0} : ask(*peer);

		if (answer.can_add)
		{
			join(*peer, state);
			return;
		}
		if (answer.obstacle != NULL && (obstacle == NULL || answer.in_cluster))
			obstacle = format("%s: %s", address_text(*peer), answer.obstacle);
		cluster_exists |= answer.in_cluster;
	}

	if (cluster_exists)
		wait_for(format("a member that can add this node; %s",
						obstacle != NULL ? obstacle : "no peer is one"));
	if (!own.has_answered)
		prepare();
	if (obstacle != NULL)
		wait_for(obstacle);
	if (container.self != container.peers)
		wait_for(format("%s to form the cluster", address_text(container.peers[0])));
	(void) node_state();
	form();
}

/* ---- a member ---- */

static void
open_to_clients(void)
{
	const char *peers = format("%d", container.n_peers);
	const char *database;

	require_superuser("open this node to clients");
	if (read_stage() == STAGE_FORMING)
	{
		replicate_initial_databases();
		enter_stage(STAGE_JOINING);
	}
	if (!query_is_true(server.conn, "SELECT " VOTES_IN_MAJORITY, PARAMETERS(peers)))
		wait_for("a majority of the peers to become voters");
	database = further_without(server.conn, VOTES_IN_MAJORITY, PARAMETERS(peers));
	if (database != NULL)
		wait_for(format("a majority of the peers to become voters in database \"%s\"", database));
	enter_stage(STAGE_OPEN);
}

/* The update would rule out the old image, so it waits until no member runs that any more. */
static void
update_extension(void)
{
	if (query_is_true(server.conn,
					  "SELECT installed_version = default_version FROM pg_available_extensions "
					  "WHERE name = 'paxos_ext'",
					  NO_PARAMETERS))
		return;
	if (!query_is_true(server.conn, "SELECT protocol_version = protocol_speaks FROM paxos.status",
					   NO_PARAMETERS))
		wait_for("all members to run the new version, before the extension is updated");
	require_superuser("update the extension");
	update_further_extensions();
	execute(server.conn, "SET lock_timeout = '1s'; ALTER EXTENSION paxos_ext UPDATE");
	note("paxosctl: the extension has been updated");
}

/* Unless another member can write, this volume may have the only data that is left. */
static _Noreturn void
report_exclusion(const char *state)
{
	bool is_quarantined = equal(state, "fenced");
	const char *hint =
		is_quarantined
			? "No other member can write, so keep this volume.  If it was copied after the node last stopped, "
			  "and the original stays unused, run \"SELECT paxos_trust_node(true)\" here.  Otherwise start the "
			  "other nodes, or see \"paxosctl recover\"."
			: "No other member can write, so keep this volume.  Start the other nodes.";

	for (const Address *peer = container.peers; peer->host != NULL; peer++)
	{
		if (peer != container.self && ask(*peer).can_add)
			hint = "Run \"paxosctl doctor\", or start the container with an empty volume.";
	}
	fail(EXIT_ERROR, query_value(server.conn, "SELECT why FROM paxos.status", NO_PARAMETERS), hint,
		 "this node has been %s", is_quarantined ? "quarantined" : "removed");
}

/* An interrupted DROP DATABASE leaves one that accepts no connection. */
static void
finish_discarding(void)
{
	if (read_stage() == STAGE_NEW && try_log_in("template1") &&
		query_is_true(server.conn, "SELECT datconnlimit = -2 FROM pg_database WHERE datname = $1",
					  PARAMETERS(container.database)))
		drop_database();
}

void
form_or_join(void)
{
	const Member *self;
	const char *state;

	options.address = address_text(*container.self);
	finish_discarding();
	log_in();
	state = equal(server.database, container.database) ? node_state() : "no extension";
	if (equal(state, "fenced") || equal(state, "removed"))
		report_exclusion(state);
	if (!equal(state, "member"))
	{
		require_superuser("form or join a cluster");

		/* It has left its cluster. */
		if (read_stage() == STAGE_OPEN)
			enter_stage(STAGE_EXISTING);
		become_member(state);
	}

	self = require_managed_member(read_cluster());
	if (!same_address(self->address, *container.self))
		fail(EXIT_ERROR, NULL, "Check PAXOS_NAME, and which volume the container has.",
			 "this volume belongs to the member at %s, not at %s", address_text(self->address),
			 address_text(*container.self));
	if (read_stage() != STAGE_OPEN)
		open_to_clients();
	note("paxosctl: this node is member \"%s\"", one_line(self->name));
	update_extension();
}
