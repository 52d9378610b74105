/*
 * doctor.c
 *	  paxosctl doctor: the problems of all members, each with its fix.
 *
 * It changes nothing.  A member that cannot be asked is one problem, and does not stop the checks of
 * the others.  This file finds the problems, fixes.c knows their commands, and problem.c prints both.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "certificate.h"
#include "cluster.h"
#include "commands.h"
#include "config/compare.h"
#include "config/rules.h"
#include "config/values.h"
#include "files.h"
#include "fixes.h"
#include "handshake.h"
#include "keys/due.h"
#include "options.h"
#include "report.h"
#include "roles.h"
#include "server.h"

#define EXPIRY_WARNING_DAYS 30
#define MAX_CLOCK_SKEW_SECONDS 5
#define MAX_LAG 10000

/* ---- one member ---- */

static void
check_reachable(const Cluster *cluster, const Member *member)
{
	const char *cause = member->error != NULL ? format(": %s", member->error) : "";

	if (!member->connected || member->session != NULL)
	{
		problem(member, "unreachable", "is unreachable%s", cause);
		suggest_for_unreachable(cluster, member);
		return;
	}
	problem(member, "not checked", "could not be checked%s", cause);
	if (server.data_directory != NULL && member->conninfo != NULL)
		suggest_for_connection(own_member(cluster), member, member->error);
	else
		suggest(FIX, NULL, (ShellCommand){member, "paxosctl doctor", true});
}

static void
check_alarms(const Cluster *cluster, const Member *member, bool has_reported_expiry)
{
	for (int i = 0; i < PQntuples(member->alarms); i++)
	{
		const char *alarm = field(member->alarms, i, "alarm");
		const char *detail = field(member->alarms, i, "detail");

		/* Every member raises these two.  check_reachable() and check_quorum() report them once. */
		if (equal(alarm, "member unreachable") || equal(alarm, "no failure tolerated"))
			continue;
		if (equal(alarm, "certificate expires") && has_reported_expiry)
			continue;
		problem(member, "alarm", "has the alarm \"%s\"%s%s", alarm, detail != NULL ? ": " : "",
				detail != NULL ? detail : "");
		suggest_for_alarm(cluster, member, i);
	}
}

static void
check_progress(const Cluster *cluster, const Member *member)
{
	PGresult *snapshot = try_query(
		member->conn, "SELECT last_error FROM paxos.snapshot_progress WHERE state <> 'loaded'",
		NO_PARAMETERS);

	if (field(snapshot, 0, "last_error") != NULL)
	{
		problem(member, "snapshot", "could not load a snapshot: %s",
				field(snapshot, 0, "last_error"));
		if (!suggest_for_local_tables(cluster, member))
			suggest(CHECK, "to see whether the next attempt succeeds",
					sql_on(member, "TABLE paxos.snapshot_progress"));
	}
	else if (!member_is_up(member) && PQntuples(member->alarms) == 0)
	{
		problem(member, "state", "is in state \"%s\"", member_state(member));
		suggest_for_state(member);
	}
	if (field_number(member->status, 0, "lag_slots") > MAX_LAG)
	{
		problem(member, "lag", "lags by %s log entries", field(member->status, 0, "lag_slots"));
		suggest(CHECK, "to see what the apply worker waits for",
				sql_on(member, "SELECT wait_event, pg_blocking_pids(pid) FROM pg_stat_activity "
							   "WHERE backend_type = $$paxos learner$$"));
	}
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
		const Member *to = member_with_id(cluster, (int) field_number(broken, i, "node_id"));
		const char *error = field(broken, i, "last_error");

		if (to == NULL || to->conn == NULL)
			continue;
		problem(member, "connection", "cannot connect to %s: %s", to->name, error);
		suggest_for_connection(member, to, error);
	}
}

static void
check_settings(const Cluster *cluster, const Member *member)
{
	int databases = max_databases(member->conn);

	/* See docs/operations.md. */
	int needed = (databases > 0 ? 2 * (databases + 1) : 4) * (3 * (cluster->n_members - 1) + 1);
	time_t before = time(NULL);
	PGresult *row = try_query(member->conn,
							  "SELECT current_setting('max_connections') AS max_connections, "
							  "extract(epoch FROM clock_timestamp())::bigint AS clock",
							  NO_PARAMETERS);
	long long clock = field_number(row, 0, "clock");
	const char *pending = pending_settings(member->conn, NULL);

	if (!succeeded(row))
		return;
	if (field_number(row, 0, "max_connections") < needed)
	{
		problem(member, "max_connections",
				"has max_connections = %s, too few for the connections between nodes",
				field(row, 0, "max_connections"));
		suggest_setting(member, "max_connections", format("%d", needed));
	}
	if (pending != NULL)
	{
		problem(member, "restart", "has changed settings that need a restart: %s", pending);
		suggest(FIX, NULL, control(member, "restart"));
	}
	if (clock < before - MAX_CLOCK_SKEW_SECONDS || clock > time(NULL) + MAX_CLOCK_SKEW_SECONDS)
	{
		problem(member, "clock", "has a clock that differs from this machine's by %lld seconds",
				llabs(clock - before));
		suggest(FIX, NULL, (ShellCommand){member, "timedatectl set-ntp true", true});
	}
}

static void
check_version(const Cluster *cluster, const Member *member)
{
	const char *installed = field(member->status, 0, "extension_version");
	const char *available = field(member->status, 0, "available_version");

	if (available == NULL || equal(installed, available))
		return;
	problem(member, "version", "has version %s of the extension, but %s is installed", installed,
			available);
	suggest_update(cluster, member);
}

/*
 * Looks at what the server presents, so it also works when an expired certificate prevents logins.  Returns whether it has
 * found a problem.
 */
static bool
check_certificates(const Member *member)
{
	const char *numeric = conninfo_value(member->conninfo, "hostaddr");
	Address address = {numeric != NULL ? numeric : member->address.host, member->address.port};
	Handshake handshake;
	bool found = false;

	if (address.host == NULL || address.host[0] == '/' ||
		!starts_with(conninfo_value(member->conninfo, "sslmode"), "verify"))
		return false;
	handshake = shake_hands(address);

	/* Nodes do not depend on the authorities that paxosctl has replaced. */
	for (int i = 0; i < sk_X509_num(handshake.chain) && (i < 2 || !is_managed(member)); i++)
	{
		const X509 *certificate = sk_X509_value(handshake.chain, i);

		if (days_left(certificate) >= EXPIRY_WARNING_DAYS)
			continue;
		problem(member, "certificate", "has a certificate%s that %s on %s",
				i > 0 ? " of an authority" : "", days_left(certificate) < 0 ? "expired" : "expires",
				expiry_date(certificate));
		suggest_for_certificate(member, i > 0);
		found = true;
	}
	return found;
}

/* ---- members compared ---- */

/* 'column' has a version.  Returns the member whose version is lower, or NULL. */
static const Member *
older_of(const Member *a, const Member *b, const char *column, bool major_only)
{
	const char *x = field(a->status, 0, column);
	const char *y = field(b->status, 0, column);
	long order;

	if (x == NULL || y == NULL)
		return NULL;
	order = major_only ? strtol(x, NULL, 10) - strtol(y, NULL, 10) : strverscmp(x, y);
	return order < 0 ? a : order > 0 ? b : NULL;
}

static void
compare_versions(const Cluster *cluster, const Member *self, const Member *other)
{
	const Member *older = older_of(self, other, "extension_version", false);

	if (older != NULL)
	{
		const Member *newer = older == self ? other : self;

		problem(other, "version", "runs paxos_ext %s, but %s runs %s",
				field(other->status, 0, "extension_version"), self->name,
				field(self->status, 0, "extension_version"));
		if (older_of(older, newer, "available_version", false) == older)
			suggest_installation(older, field(newer->status, 0, "extension_version"));
		suggest_update(cluster, older);
	}

	older = older_of(self, other, "server_version", true);
	if (older != NULL)
	{
		problem(other, "version", "runs PostgreSQL %s, but %s runs %s",
				field(other->status, 0, "server_version"), self->name,
				field(self->status, 0, "server_version"));
		suggest_major_upgrade(older);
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
			append_item(&all, " || ",
						user_roles(m->conn,
								   "oid IN (SELECT refobjid FROM pg_shdepend JOIN pg_database d "
								   "ON d.oid = dbid WHERE datname = current_database())"));
	}
	if (all.length == 0)
		return;
	roles = query_value(server.conn, format("SELECT ARRAY(SELECT DISTINCT unnest(%s))", all.data),
						NO_PARAMETERS);
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		const char *missing = m->conn != NULL && !m->witness ? missing_roles(m->conn, roles) : NULL;

		if (missing == NULL)
			continue;
		problem(m, "roles", "lacks roles that own objects or have privileges on other members: %s",
				missing);
		suggest(FIX, "to create them without the right to log in",
				sql_on(m, "SET paxos.ddl = tables; %s", statement_to_create_roles(m->conn, roles)));
	}
}

/* A witness has nothing to back up.  The nodes' role of a cluster that was set up by hand may not see the command. */
static PGresult *
archiver_of(const Member *member)
{
	const char *sql =
		"SELECT current_setting('archive_mode') <> 'off' AND (SELECT bool_or(setting NOT IN ('', '(disabled)')) "
		"FROM pg_settings WHERE name IN ('archive_command', 'archive_library')) IS NOT FALSE AS is_on, "
		"last_failed_time > coalesce(last_archived_time, '-infinity') AS fails, last_failed_wal "
		"FROM pg_stat_archiver";

	return member->conn != NULL && !member->witness ? try_query(member->conn, sql, NO_PARAMETERS)
													: NULL;
}

static void
check_archiving(const Cluster *cluster)
{
	PGresult *archivers[MAX_MEMBERS];
	const Member *model = NULL;

	for (int i = 0; i < cluster->n_members; i++)
	{
		archivers[i] = archiver_of(&cluster->members[i]);
		if (field_is_true(archivers[i], 0, "is_on"))
			model = &cluster->members[i];
	}
	for (int i = 0; model != NULL && i < cluster->n_members; i++)
	{
		const Member *m = &cluster->members[i];

		if (equal(field(archivers[i], 0, "is_on"), "f"))
		{
			problem(m, "archive", "does not archive its WAL, but %s does", model->name);
			suggest(CHECK, "to see the settings that it needs",
					sql_on(model, "\\dconfig archive_*"));
		}
		else if (field_is_true(archivers[i], 0, "fails"))
		{
			problem(m, "archive", "fails to archive its WAL file %s",
					field(archivers[i], 0, "last_failed_wal"));
			suggest(CHECK, "to see since when; the server log has the cause",
					sql_on(m, "TABLE pg_stat_archiver"));
		}
	}
}

/* ---- the cluster ---- */

static void
check_quorum(const Cluster *cluster)
{
	const Member *self = own_member(cluster);

	if (!has_quorum(cluster))
	{
		problem(NULL, "quorum", "has no quorum: %d of %d voters are up", cluster->voters_up,
				cluster->voters);
		suggest_for_missing_voters(cluster);
		suggest(CHECK, "if they are lost for good, to see what a new cluster would keep",
				paxosctl_on(self, "recover"));
	}
	else if (cluster->leader == NULL)
	{
		problem(NULL, "leader", "has no leader");
		suggest(CHECK, "to watch the election", (ShellCommand){self, "paxosctl status --watch"});
	}
	else if (failures_tolerated(cluster) == 0)
	{
		problem(NULL, "tolerance", "tolerates no further failure: %d of %d voter%s up",
				cluster->voters_up, cluster->voters, plural(cluster->voters));
		if (cluster->voters_reliable < cluster->voters)
			suggest_for_missing_voters(cluster);
		else if (self != NULL && is_managed(self))
			suggest(FIX, "to add a server", (ShellCommand){self, "paxosctl invite"});
		else
			suggest(FIX, "when you have prepared another server, with its connection string",
					sql_on(self, "SELECT paxos.add_member($$host=...$$::text)"));
	}
}

/* Only if the root has one.  The members report the causes by their alarms. */
static void
check_further_quorums(const Cluster *cluster)
{
	for (const Cluster *c = cluster->next; c != NULL && has_quorum(cluster); c = c->next)
	{
		if (has_quorum(c) && c->voters == cluster->voters)
			continue;
		problem(NULL, "database", "has %d of %d voters up in database \"%s\"", c->voters_up,
				cluster->voters, c->database);
		suggest(CHECK, "to see that database on each member",
				sql_on(own_member(cluster), "TABLE paxos.cluster_databases"));
	}
}

static void
check_own_files(const Cluster *cluster, const Member *self)
{
	if (server.data_directory == NULL || !is_managed(self))
		return;
	if (read_authority() == NULL)
	{
		problem(
			self, "authority",
			"has lost the certificate authority, and cannot invite servers or renew its certificate");
		suggest_for_authority(cluster, self);
	}
	else if (!node_certificate_fits(self->address.host))
	{
		problem(self, "certificate", "has no valid key and certificate in " NODE_FILE);
		suggest(FIX, NULL, (ShellCommand){self, "paxosctl renew"});
	}
}

/* Nothing else is reported, because the usual fixes would revive the old cluster. */
static _Noreturn void
report_superseded(const Cluster *cluster)
{
	const Member *self = own_member(cluster);

	problem(NULL, "superseded", "has been superseded by a recovery, and must not be used any more");
	suggest(FIX, "to drop its consensus tables, after you have saved any rows that only it has",
			paxosctl_on(self, "leave --force"));
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (!equal(m->error, NOT_THIS_MEMBER) || self == NULL || self->conninfo == NULL)
			continue;
		suggest(FIX, "to add this server, if that one is in the recovered cluster",
				is_managed(m) ? (ShellCommand){m, "paxosctl invite"}
							  : sql_on(m, "SELECT paxos.add_member($$host=...$$::text)"));
	}
	(void) finish_problems();
	finish(EXIT_NO_QUORUM);
}

/* No other member can be asked, and the usual fixes would not help. */
static _Noreturn void
report_replaced_keys(const Cluster *cluster)
{
	problem(NULL, "keys", "has replaced the keys that this server has, as member %s shows",
			member_with_newer_keys(cluster)->name);
	suggest(FIX, "to drop its consensus tables, after which it can join with a token",
			paxosctl_on(own_member(cluster), "leave --force"));
	(void) finish_problems();
	finish(EXIT_NO_QUORUM);
}

void
command_doctor(void)
{
	const Cluster *cluster;
	const Member *self;
	int n_problems;

	open_database_to_look();
	cluster = survey_cluster();
	self = own_member(cluster);

	if (cluster->superseded)
		report_superseded(cluster);
	if (member_with_newer_keys(cluster) != NULL)
		report_replaced_keys(cluster);
	if (self != NULL)
		check_own_files(cluster, self);
	else
	{
		problem(NULL, "state", "does not include this server, whose state is \"%s\"", node_state());
		if (equal(node_state(), "removed"))
			suggest(FIX, "to join again", paxosctl_on(NULL, "rejoin"));
		else
			suggest(CHECK, "to watch it join", (ShellCommand){NULL, "paxosctl status --watch"});
	}
	check_quorum(cluster);
	check_further_quorums(cluster);
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		bool expires = m->conninfo != NULL && check_certificates(m);

		if (m->conn == NULL)
		{
			check_reachable(cluster, m);
			continue;
		}
		check_alarms(cluster, m, expires);
		check_progress(cluster, m);
		check_links(cluster, m);
		check_settings(cluster, m);
		check_version(cluster, m);
		if (self != NULL && self->conn != NULL && !m->self)
			compare_versions(cluster, self, m);
	}
	compare_settings(cluster);
	compare_rules(cluster);
	check_roles(cluster);
	check_archiving(cluster);
	check_keys_due(cluster);

	n_problems = finish_problems();
	if (!options.json && n_problems == 0)
		printf("No problems found in %d member%s.\n", cluster->n_members,
			   plural(cluster->n_members));
	if (!has_quorum(weakest_of(cluster)) || cluster->leader == NULL)
		finish(EXIT_NO_QUORUM);
	finish(n_problems > 0 ? EXIT_DEGRADED : EXIT_OK);
}
