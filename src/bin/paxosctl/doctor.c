/*
 * doctor.c
 *	  paxosctl doctor: the problems of all members, each with its fix.
 *
 * It changes nothing.  A member that cannot be asked is one problem, and does not stop the checks of
 * the others.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "certificate.h"
#include "cluster.h"
#include "commands.h"
#include "files.h"
#include "handshake.h"
#include "options.h"
#include "report.h"
#include "roles.h"
#include "server.h"

#define EXPIRY_WARNING_DAYS 30
#define MAX_CLOCK_SKEW_SECONDS 5
#define MAX_LAG 10000

/* The settings that docs/settings.md marks "same on all nodes", unless sessions can set them. */
#define SHARED_SETTINGS                                                   \
	"{paxos.election_timeout,paxos.heartbeat_interval,paxos.lease_reads," \
	"paxos.request_retention}"

/* Alarms that one statement fixes.  For the others, the fix is the alarm's hint. */
static const struct
{
	const char *alarm;
	const char *statement;
} alarm_fixes[] = {
	{"amnesia", "CALL paxos_rejoin()"},
	{"divergence", "SELECT paxos_resync()"},
	{"library changed", "SELECT paxos_rebuild_text()"},
};

static Buffer json;
static int n_problems;

/* 'member' is NULL for a problem of the whole cluster.  'check' names the kind, for scripts. */
static void PRINTF_LIKE(4, 5)
	problem(const Member *member, const char *check, const char *fix, const char *fmt, ...)
{
	va_list args;
	const char *text;

	va_start(args, fmt);
	text = one_line(vformat(fmt, args));
	va_end(args);

	n_problems++;
	append_item(&json, ", ",
				format("{\"member\": %s, \"check\": %s, \"problem\": %s, \"fix\": %s}",
					   quote_json(member != NULL ? member->name : NULL), quote_json(check),
					   quote_json(text), quote_json(fix)));
	if (!options.json)
		printf("%s: %s\n  fix: %s\n", member != NULL ? one_line(member->name) : "cluster", text,
			   one_line(fix));
}

static const char *
run_on(const Member *member, const char *command)
{
	return format("on %s, run: %s", member->name, command);
}

static const char *
run_sql_on(const Member *member, const char *statement)
{
	return run_on(member,
				  format("psql -d %s -c %s", quote_shell(server.database), quote_shell(statement)));
}

/* ---- one member ---- */

static void
check_reachable(const Member *member)
{
	if (member->connected)
		problem(
			member, "not checked",
			server.data_directory == NULL
				? "run paxosctl on a member's machine, as root or as the user that runs the server"
			: member->conninfo == NULL ? "run \"paxosctl doctor\" on that member"
									   : "correct the cause before this node has to reconnect",
			"could not be checked%s%s", member->error != NULL ? ": " : "",
			member->error != NULL ? member->error : "");
	else
		problem(member, "unreachable",
				format("start its server or, if it is lost, run: paxosctl %s %s",
					   is_managed(member) ? "replace" : "remove", quote_shell(member->name)),
				"is unreachable%s%s", member->error != NULL ? ": " : "",
				member->error != NULL ? member->error : "");
}

static void
check_alarms(const Member *member)
{
	for (int i = 0; i < PQntuples(member->alarms); i++)
	{
		const char *alarm = field(member->alarms, i, "alarm");
		const char *detail = field(member->alarms, i, "detail");
		const char *fix = field(member->alarms, i, "hint");

		/* Every member raises these two.  check_reachable() and check_quorum() report them once. */
		if (equal(alarm, "member unreachable") || equal(alarm, "no failure tolerated"))
			continue;
		for (int j = 0; j < lengthof(alarm_fixes); j++)
		{
			if (equal(alarm, alarm_fixes[j].alarm))
				fix = run_sql_on(member, alarm_fixes[j].statement);
		}
		problem(member, "alarm", fix != NULL ? fix : "see the server log",
				"has the alarm \"%s\"%s%s", alarm, detail != NULL ? ": " : "",
				detail != NULL ? detail : "");
	}
}

static void
check_progress(const Member *member)
{
	PGresult *snapshot = try_query(
		member->conn, "SELECT last_error FROM paxos.snapshot_progress WHERE state <> 'loaded'",
		NO_PARAMETERS);

	if (field(snapshot, 0, "last_error") != NULL)
		problem(member, "snapshot", "correct the cause; the node then tries again",
				"could not load a snapshot: %s", field(snapshot, 0, "last_error"));
	else if (!member_is_up(member) && PQntuples(member->alarms) == 0)
		problem(member, "state", "wait, and watch it with: paxosctl status --watch",
				"is in state \"%s\"", member_state(member));
	if (field_number(member->status, 0, "lag_slots") > MAX_LAG)
		problem(member, "lag", run_sql_on(member, "SELECT * FROM paxos.activity"),
				"lags by %s log entries", field(member->status, 0, "lag_slots"));
}

/* A member that is down is reported once, not by everyone who misses it. */
static void
check_links(const Cluster *cluster, const Member *member)
{
	PGresult *broken = try_query(
		member->conn,
		"SELECT node_id, last_error FROM paxos.members WHERE NOT connected AND last_error IS NOT NULL",
		NO_PARAMETERS);

	for (int i = 0; i < PQntuples(broken); i++)
	{
		for (const Member *to = cluster->members; to < cluster->members + cluster->n_members; to++)
		{
			if (to->id == field_number(broken, i, "node_id") && to->conn != NULL)
				problem(
					member, "connection",
					format("check the network, and pg_hba.conf and the server log on %s", to->name),
					"cannot connect to %s: %s", to->name, field(broken, i, "last_error"));
		}
	}
}

static void
check_settings(const Cluster *cluster, const Member *member)
{
	int needed = 4 * (3 * (cluster->n_members - 1) + 1); /* see docs/operations.md */
	time_t before = time(NULL);
	PGresult *row = try_query(
		member->conn,
		"SELECT current_setting('max_connections') AS max_connections, "
		"extract(epoch FROM clock_timestamp())::bigint AS clock, "
		"(SELECT string_agg(name, ', ') FROM pg_settings WHERE pending_restart) AS pending",
		NO_PARAMETERS);
	long long clock = field_number(row, 0, "clock");

	if (!succeeded(row))
		return;
	if (field_number(row, 0, "max_connections") < needed)
		problem(member, "max_connections",
				format("%s, and restart the server",
					   run_sql_on(member, format("ALTER SYSTEM SET max_connections = %d", needed))),
				"has max_connections = %s, too few for the connections between nodes",
				field(row, 0, "max_connections"));
	if (field(row, 0, "pending") != NULL)
		problem(member, "restart", format("restart the server of %s", member->name),
				"has changed settings that need a restart: %s", field(row, 0, "pending"));
	if (clock < before - MAX_CLOCK_SKEW_SECONDS || clock > time(NULL) + MAX_CLOCK_SKEW_SECONDS)
		problem(member, "clock", run_on(member, "timedatectl set-ntp true"),
				"has a clock that differs from this machine's by %lld seconds",
				llabs(clock - before));
}

static void
check_version(const Member *member)
{
	const char *installed = field(member->status, 0, "extension_version");
	const char *available = field(member->status, 0, "available_version");

	if (available != NULL && !equal(installed, available))
		problem(member, "version",
				format("restart the server if it has not been since the upgrade; then, %s",
					   run_sql_on(member, "ALTER EXTENSION paxos_ext UPDATE")),
				"has version %s of the extension, but %s is installed", installed, available);
}

/* Looks at what the server presents, so it also works when an expired certificate prevents logins. */
static void
check_certificates(const Member *member)
{
	const char *numeric = conninfo_value(member->conninfo, "hostaddr");
	Address address = {numeric != NULL ? numeric : member->address.host, member->address.port};
	Handshake handshake;

	if (address.host == NULL || address.host[0] == '/' ||
		!starts_with(conninfo_value(member->conninfo, "sslmode"), "verify"))
		return;
	handshake = shake_hands(address);
	for (int i = 0; i < sk_X509_num(handshake.chain); i++)
	{
		const X509 *certificate = sk_X509_value(handshake.chain, i);

		if (days_left(certificate) < EXPIRY_WARNING_DAYS)
			problem(
				member, "certificate",
				i == 0 && is_managed(member)
					? run_on(member, "paxosctl renew")
					: format("replace the certificate on %s, and reload its server", member->name),
				"has a certificate%s that %s on %s", i > 0 ? " of an authority" : "",
				days_left(certificate) < 0 ? "expired" : "expires", expiry_date(certificate));
	}
}

/* ---- members compared ---- */

static void
compare_with_self(const Member *self, const Member *other)
{
	static const char *const versions[][2] = {{"extension_version", "paxos_ext"},
											  {"server_version", "PostgreSQL"}};
	const char *sql = "SELECT name, current_setting(name) AS value FROM pg_settings "
					  "WHERE name = ANY ('" SHARED_SETTINGS "') ORDER BY name";
	PGresult *ours = try_query(self->conn, sql, NO_PARAMETERS);
	PGresult *theirs = try_query(other->conn, sql, NO_PARAMETERS);

	/* Minor versions of PostgreSQL may differ. */
	for (int i = 0; i < lengthof(versions); i++)
	{
		const char *a = field(self->status, 0, versions[i][0]);
		const char *b = field(other->status, 0, versions[i][0]);

		if (a != NULL && b != NULL &&
			(i == 0 ? !equal(a, b) : strtol(a, NULL, 10) != strtol(b, NULL, 10)))
			problem(other, "version", "finish the upgrade; see \"Upgrade\" in the manual",
					"runs %s %s, but %s runs %s", versions[i][1], b, self->name, a);
	}
	for (int i = 0; i < PQntuples(ours); i++)
	{
		const char *name = field(ours, i, "name");
		const char *value = field(ours, i, "value");

		if (equal(name, field(theirs, i, "name")) && !equal(value, field(theirs, i, "value")))
			problem(other, "setting",
					format("%s -c 'SELECT pg_reload_conf()'",
						   run_sql_on(other,
									  format("ALTER SYSTEM SET %s = %s", name, quote_name(value)))),
					"has %s = %s, but %s has %s", name, field(theirs, i, "value"), self->name,
					value);
	}
}

/* A role that owns nothing and has no privileges in the database may well be local. */
static void
check_roles(const Cluster *cluster)
{
	Buffer all = {0};
	const char *roles;

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (m->conn != NULL)
			append_item(
				&all, " || ",
				format("%s::text[]",
					   quote_literal(query_value(
						   m->conn,
						   USER_ROLES_QUERY
						   " AND oid IN (SELECT refobjid FROM pg_shdepend JOIN pg_database d "
						   "ON d.oid = dbid WHERE datname = current_database())",
						   NO_PARAMETERS))));
	}
	if (all.length == 0)
		return;
	roles = query_value(server.conn, format("SELECT ARRAY(SELECT DISTINCT unnest(%s))", all.data),
						NO_PARAMETERS);
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		const char *missing = m->conn != NULL && !m->witness ? missing_roles(m->conn, roles) : NULL;

		if (missing != NULL)
			problem(
				m, "roles",
				format(
					"create them on %s as \"pg_dumpall --roles-only\" shows them on another member",
					m->name),
				"lacks roles that own objects or have privileges on other members: %s", missing);
	}
}

/* ---- the cluster ---- */

static void
check_quorum(const Cluster *cluster)
{
	const char *add = "add a server with: paxosctl invite";

	if (!has_quorum(cluster))
		problem(
			NULL, "quorum",
			"start the members that are down or, if they are lost for good, see \"A majority is "
			"lost\" in the manual",
			"has no quorum: %d of %d voters are up", cluster->voters_up, cluster->voters);
	else if (cluster->leader == NULL)
		problem(NULL, "leader", "wait a few seconds for an election; then see the server logs",
				"has no leader");
	else if (failures_tolerated(cluster) == 0)
		problem(NULL, "tolerance",
				cluster->voters_up < cluster->voters
					? "bring back or replace the members that are down"
					: add,
				"tolerates no further failure: %d of %d voter%s up", cluster->voters_up,
				cluster->voters, plural(cluster->voters));
}

static void
check_own_files(const Member *self)
{
	if (server.data_directory == NULL || !is_managed(self))
		return;
	if (read_authority() == NULL)
		problem(
			self, "authority",
			"copy " AUTHORITY_CERTIFICATE_FILE " and " AUTHORITY_KEY_FILE
			" from the data directory of another member",
			"has lost the certificate authority, and cannot invite servers or renew its certificate");
	else if (!node_certificate_fits(self->address.host))
		problem(self, "certificate", run_on(self, "paxosctl renew"),
				"has no valid key and certificate in " NODE_FILE);
}

void
command_doctor(void)
{
	const Cluster *cluster;
	const Member *self;

	open_cluster_database();
	cluster = survey_cluster();
	self = own_member(cluster);

	if (self != NULL)
		check_own_files(self);
	else
		problem(NULL, "state", "run \"paxosctl doctor\" on a member",
				"does not include this server, whose state is \"%s\"", node_state());
	check_quorum(cluster);
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (m->conninfo != NULL)
			check_certificates(m);
		if (m->conn == NULL)
		{
			check_reachable(m);
			continue;
		}
		check_alarms(m);
		check_progress(m);
		check_links(cluster, m);
		check_settings(cluster, m);
		check_version(m);
		if (self != NULL && self->conn != NULL && !m->self)
			compare_with_self(self, m);
	}
	check_roles(cluster);

	result_add("problems", format("[%s]", contents(&json)));
	if (!options.json && n_problems == 0)
		printf("No problems found in %d member%s.\n", cluster->n_members,
			   plural(cluster->n_members));
	if (!has_quorum(cluster) || cluster->leader == NULL)
		finish(EXIT_NO_QUORUM);
	finish(n_problems > 0 ? EXIT_DEGRADED : EXIT_OK);
}
