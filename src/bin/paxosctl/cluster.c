/*
 * cluster.c
 *	  The members of the cluster, and their state.
 *
 * The list comes from this server.  A survey then connects to each other member as this server's node
 * would: with its connection string, from its data directory, and as its operating system user.  That
 * works with any kind of authentication, and so also in a cluster that was set up by hand.  A user
 * who cannot do it gets paxos.cluster, which has enough for "status" but not for "doctor".
 *
 * The cluster of a further database is a copy of the root's, corrected by what each member says about that database.
 */
#include <stdlib.h>

#include "certificate.h"
#include "cluster.h"
#include "files.h"
#include "further.h"
#include "report.h"
#include "server.h"

static Cluster cluster;

static bool
can_see_conninfos(void)
{
	return query_is_true(server.conn,
						 "SELECT has_function_privilege('paxos.member_conninfos()', 'EXECUTE')",
						 NO_PARAMETERS);
}

static void
ask_member(Member *member, PGconn *conn)
{
	PGresult *status = try_query_extension(
		conn,
		"SELECT s.*, split_part(current_setting('server_version'), ' ', 1) AS server_version, "
		"e.installed_version AS extension_version, e.default_version AS available_version "
		"FROM paxos.status s LEFT JOIN pg_available_extensions e ON e.name = 'paxos_ext'",
		NO_PARAMETERS);
	PGresult *alarms =
		succeeded(status)
			? try_query(conn, "SELECT * FROM paxos.alarms ORDER BY alarm", NO_PARAMETERS)
			: status;

	if (!succeeded(alarms))
		member->error = one_line(PQstatus(conn) == CONNECTION_OK ? PQresultErrorMessage(alarms)
																 : PQerrorMessage(conn));
	else if (field_number(status, 0, "node_id") != member->id ||
			 !equal(field(status, 0, "cluster_id"),
					query_value(server.conn, "SELECT cluster_id FROM paxos.status", NO_PARAMETERS)))
		member->error = NOT_THIS_MEMBER;
	else
	{
		member->conn = conn;
		member->status = status;
		member->alarms = alarms;
		member->applied = field_number(status, 0, "applied");
		if (field_number(status, 0, "chosen") > cluster.chosen)
			cluster.chosen = field_number(status, 0, "chosen");
	}
}

static PGresult *
read_cluster_view(void)
{
	return query(server.conn,
				 "SELECT node_id, address, reachable, to_jsonb(c) AS member FROM paxos.cluster c",
				 NO_PARAMETERS);
}

static void
complete_from_view(Member *member, const PGresult *view)
{
	const char *row = "jsonb_populate_record(NULL::paxos.cluster, $1)";

	for (int i = 0; i < PQntuples(view); i++)
	{
		if (field_number(view, i, "node_id") != member->id)
			continue;
		member->address_text = field(view, i, "address");
		member->is_silent = !member->self && !field_is_true(view, i, "reachable");
		if (member->self || member->is_silent)
			continue;
		member->status = query(server.conn, format("SELECT * FROM %s", row),
							   PARAMETERS(field(view, i, "member")));
		member->alarms = query(server.conn, format("SELECT unnest(alarms) AS alarm FROM %s", row),
							   PARAMETERS(field(view, i, "member")));
	}
}

static void
read_member(Member *member, const PGresult *rows, int i)
{
	member->id = (int) field_number(rows, i, "node_id");
	member->name = field(rows, i, "name");
	member->role = field(rows, i, "role");
	member->conninfo = field(rows, i, "node_conninfo");
	if (member->conninfo != NULL)
		member->address = address_of_conninfo(member->conninfo);
	member->address_text = address_text(member->address);
	member->self = field_is_true(rows, i, "self");
	member->voter = field_is_true(rows, i, "voter");
	member->witness = field_is_true(rows, i, "witness");
	member->connected = field_is_true(rows, i, "connected");
	member->error = field(rows, i, "last_error");
	member->applied = -1;
	if (member->connected && field(rows, i, "applied") != NULL)
		member->applied = field_number(rows, i, "applied");
}

static void
count_vote(Cluster *c, const Member *member)
{
	c->voters_up += member->voter && can_vote(member);
	c->voters_reliable += member->voter && why_no_vote(member) == NULL;
}

static const Cluster *
load_cluster(bool ask_others)
{
	PGresult *rows =
		query(server.conn,
			  can_see_conninfos()
				  ? "SELECT m.*, c.conninfo AS node_conninfo FROM paxos.members m "
					"LEFT JOIN paxos.member_conninfos() c USING (node_id) ORDER BY node_id"
				  : "SELECT * FROM paxos.members ORDER BY node_id",
			  NO_PARAMETERS);
	PGresult *view = ask_others && server.data_directory == NULL ? read_cluster_view() : NULL;

	cluster = (Cluster){.database = server.database};
	for (int i = 0; i < PQntuples(rows) && i < MAX_MEMBERS; i++)
	{
		Member *member = &cluster.members[cluster.n_members++];
		PGconn *conn = NULL;
		const char *missing;

		read_member(member, rows, i);
		if (member->self)
			conn = server.conn;
		else if (ask_others && member->conninfo != NULL && server.data_directory != NULL)
			conn = try_connect(member->conninfo, &member->error);
		member->session = conn;
		missing = conn != NULL ? extension_problem(conn) : NULL;
		if (missing != NULL)
			member->error = missing;
		else if (conn != NULL)
			ask_member(member, conn);

		/* The server may be able to log in where this process is not. */
		if (ask_others && view == NULL && !member->self && member->connected &&
			member->status == NULL)
			view = read_cluster_view();
		if (member->status == NULL || server.data_directory == NULL)
			complete_from_view(member, view);

		cluster.superseded |= has_alarm(member, "superseded");
		cluster.voters += member->voter;
		count_vote(&cluster, member);

		/* A member knows its own role best. */
		if (member->status != NULL && equal(field(member->status, 0, "role"), "leader"))
			member->role = "leader";
		else if (member->status != NULL && equal(member->role, "leader"))
			member->role = field(member->status, 0, "role");
		if (equal(member->role, "leader") && member_is_up(member) &&
			(cluster.leader == NULL || member->status != NULL))
			cluster.leader = member;
	}
	return &cluster;
}

const Cluster *
read_cluster(void)
{
	return load_cluster(false);
}

/* Beyond the last row if the member has not reported that database. */
static int
row_of(const char *database, const Member *member)
{
	const PGresult *rows = cluster.databases;
	int row = 0;

	while (row < PQntuples(rows) && !(equal(field(rows, row, "name"), database) &&
									  equal(field(rows, row, "member"), member->name) &&
									  equal(field(rows, row, "state"), "ready")))
		row++;
	return row;
}

static Cluster *
further_cluster(const char *database)
{
	const PGresult *rows = cluster.databases;
	Cluster *c = calloc(1, sizeof(Cluster));
	const char *leader = NULL;

	if (c == NULL)
		fail_system("could not allocate memory");
	c->database = database;
	for (const Member *root = cluster.members; root < cluster.members + cluster.n_members; root++)
	{
		Member *m = &c->members[c->n_members++];
		int row = row_of(database, root);
		const char *state = field(rows, row, "membership");

		*m = *root;
		m->error = field(rows, row, "problem");
		m->applied = field_number(rows, row, "applied");
		if (member_is_up(root))
			m->state = state != NULL ? state : "without the database";
		if (equal(m->state, "member"))
		{
			m->voter = field_is_true(rows, row, "voter");
			if (field_number(rows, row, "voters") > c->voters)
				c->voters = (int) field_number(rows, row, "voters");
			if (field(rows, row, "leader") != NULL)
				leader = field(rows, row, "leader");
		}
		count_vote(c, m);
	}
	if (c->voters == 0)
		c->voters = cluster.voters;
	for (const Member *m = c->members; m < c->members + c->n_members; m++)
	{
		if (equal(m->name, leader) && member_is_up(m))
			c->leader = m;
	}
	return c;
}

const Cluster *
survey_cluster(void)
{
	PGresult *further;

	(void) load_cluster(true);
	further = further_databases(server.conn);
	if (further == NULL)
		return &cluster;
	cluster.databases = query(
		server.conn, "SELECT * FROM paxos.cluster_databases ORDER BY name, member", NO_PARAMETERS);
	for (int i = PQntuples(further) - 1; i >= 0; i--)
	{
		Cluster *c = further_cluster(field(further, i, "name"));

		/* Unless it has been dropped meanwhile. */
		if (c->leader == NULL && PQntuples(further_database(server.conn, c->database)) == 0)
		{
			free(c);
			continue;
		}
		c->next = cluster.next;
		cluster.next = c;
	}
	return &cluster;
}

const Member *
find_member(const Cluster *c, const char *name)
{
	const Member *by_id = NULL;
	Buffer names = {0};

	for (const Member *m = c->members; m < c->members + c->n_members; m++)
	{
		if (equal(m->name, name))
			return m;
		if (equal(format("%d", m->id), name))
			by_id = m;
		append_item(&names, ", ", m->name);
	}
	if (by_id == NULL)
		fail(EXIT_ERROR, NULL, format("The members are: %s.", contents(&names)),
			 "member \"%s\" does not exist", name);
	return by_id;
}

const Member *
member_with_id(const Cluster *c, int id)
{
	for (const Member *m = c->members; m < c->members + c->n_members; m++)
	{
		if (m->id == id)
			return m;
	}
	return NULL;
}

const Member *
own_member(const Cluster *c)
{
	for (const Member *m = c->members; m < c->members + c->n_members; m++)
	{
		if (m->self)
			return m;
	}
	return NULL;
}

const char *
member_state(const Member *member)
{
	const char *state = member->state != NULL ? member->state : field(member->status, 0, "state");

	if (state == NULL)
		return member->connected ? "reachable" : "unreachable";
	return equal(state, "fenced") ? "quarantined" : state;
}

bool
member_is_up(const Member *member)
{
	return equal(member_state(member), "member") || equal(member_state(member), "reachable");
}

bool
has_alarm(const Member *member, const char *alarm)
{
	for (int i = 0; i < PQntuples(member->alarms); i++)
	{
		if (equal(field(member->alarms, i, "alarm"), alarm))
			return true;
	}
	return false;
}

bool
can_vote(const Member *member)
{
	return member_is_up(member) && !has_alarm(member, "log not written");
}

const char *
why_no_vote(const Member *member)
{
	if (!member_is_up(member))
		return member_state(member);
	if (!can_vote(member))
		return "unable to write its log";
	if (member->is_silent)
		return "not answering";
	return has_alarm(member, "draining") ? "draining" : NULL;
}

Cluster
without_member(const Cluster *c, const Member *member)
{
	return (Cluster){.voters = c->voters - member->voter,
					 .voters_up = c->voters_up - (member->voter && can_vote(member)),
					 .voters_reliable =
						 c->voters_reliable - (member->voter && why_no_vote(member) == NULL)};
}

const char *
missing_votes(const Cluster *c, const Member *except)
{
	Buffer missing = {0};

	for (const Member *m = c->members; m < c->members + c->n_members; m++)
	{
		if (m->voter && m != except && why_no_vote(m) != NULL)
			append(&missing, "  Member \"%s\" is %s.", m->name, why_no_vote(m));
	}
	return contents(&missing);
}

int
majority_of(const Cluster *c)
{
	return c->voters / 2 + 1;
}

int
failures_tolerated(const Cluster *c)
{
	return c->voters_reliable > majority_of(c) ? c->voters_reliable - majority_of(c) : 0;
}

bool
has_quorum(const Cluster *c)
{
	return c->voters_up >= majority_of(c);
}

const Cluster *
weakest_of(const Cluster *c)
{
	const Cluster *weakest = c;

	for (; c != NULL && has_quorum(weakest); c = c->next)
	{
		if (!has_quorum(c) || failures_tolerated(c) < failures_tolerated(weakest))
			weakest = c;
	}
	return weakest;
}

void
require_quorum(const Cluster *c)
{
	if (c->superseded)
		fail(EXIT_NO_QUORUM, NULL, "Run this command on a member of the recovered cluster.",
			 "the cluster has been superseded by a recovery");
	if (!has_quorum(c))
		fail(EXIT_NO_QUORUM,
			 format("Only %d of %d voters are up.%s", c->voters_up, c->voters,
					missing_votes(c, NULL)),
			 "Start the members that are down.  If they are lost for good, see \"A majority is "
			 "lost\" in the manual.",
			 "the cluster has no quorum");
}

bool
is_managed(const Member *member)
{
	return member->conninfo != NULL &&
		   equal(conninfo_value(member->conninfo, "sslcert"), NODE_FILE);
}

const Member *
require_managed_member(const Cluster *c)
{
	const Member *self = own_member(c);

	if (self == NULL)
		fail(EXIT_ERROR, format("Its state is \"%s\".", node_state()),
			 "Run this command on a member.", "this server is not a member of the cluster");
	if (!is_managed(self))
		fail(EXIT_ERROR, "paxosctl does not manage its certificates.",
			 "See \"Setting up a cluster by hand\" in the manual.",
			 "this cluster was not set up by paxosctl");
	if (read_authority() == NULL)
		fail(EXIT_ERROR, NULL,
			 "Copy " AUTHORITY_CERTIFICATE_FILE " and " AUTHORITY_KEY_FILE
			 " from the data directory of another member.",
			 "the certificate authority in \"%s/" OWN_DIRECTORY "\" is missing or damaged",
			 server.data_directory);
	return self;
}
