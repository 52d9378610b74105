/*
 * status.c
 *	  paxosctl status: the whole cluster, as a table or as JSON.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster.h"
#include "commands.h"
#include "config/values.h"
#include "options.h"
#include "report.h"
#include "server.h"
#include "table.h"

#define WATCH_SECONDS 2

static const char *const headings[] = {"ID",  "NAME",       "ADDRESS",   "ROLE",  "STATE",
									   "LAG", "POSTGRESQL", "PAXOS_EXT", "ALARMS"};

#define N_COLUMNS lengthof(headings)

/* In log entries.  Members are asked one after another, so each reports its own. */
static const char *
lag(const Cluster *cluster, const Member *member)
{
	if (member->status != NULL && member_is_up(member) && cluster->leader != NULL)
		return field(member->status, 0, "lag_slots");
	if (member->applied < 0)
		return NULL;
	return format("%lld",
				  cluster->chosen > member->applied ? cluster->chosen - member->applied : 0);
}

static const char *
role(const Member *member)
{
	if (equal(member_state(member), "unreachable"))
		return NULL;
	if (!member->voter && !equal(member->role, "joining"))
		return "learner";
	return member->witness && equal(member->role, "follower") ? "witness" : member->role;
}

static const char *
alarm_list(const Member *member, bool json)
{
	Buffer list = {0};

	for (int i = 0; i < PQntuples(member->alarms); i++)
	{
		const char *alarm = field(member->alarms, i, "alarm");

		append_item(&list, ", ", json ? quote_json(alarm) : alarm);
	}
	if (member->alarms == NULL)
		return NULL;
	return json ? format("[%s]", contents(&list)) : list.length > 0 ? list.data : "none";
}

static const char *
or_else(const char *value, const char *otherwise)
{
	return value != NULL ? value : otherwise;
}

/* NULL if there is none, or if the member cannot be asked. */
static const char *
pending_on(const Member *member)
{
	return member->conn != NULL ? pending_settings(member->conn, NULL) : NULL;
}

static const char *
databases_json(const PGresult *rows)
{
	Buffer list = {0};

	for (int i = 0; i < PQntuples(rows); i++)
	{
		if (field(rows, i, "name") != NULL)
			append_item(
				&list, ", ",
				format("{\"name\": %s, \"member\": %s, \"state\": %s, \"leader\": %s, "
					   "\"usable\": %s, \"problem\": %s}",
					   quote_json(field(rows, i, "name")), quote_json(field(rows, i, "member")),
					   quote_json(field(rows, i, "state")), quote_json(field(rows, i, "leader")),
					   json_bool(field_is_true(rows, i, "usable")),
					   quote_json(field(rows, i, "problem"))));
	}
	return format("[%s]", contents(&list));
}

static void
add_json(const Cluster *cluster)
{
	const Cluster *weakest = weakest_of(cluster);
	Buffer members = {0};

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
		append_item(
			&members, ", ",
			format(
				"{\"node_id\": %d, \"name\": %s, \"address\": %s, \"self\": %s, \"voter\": %s, "
				"\"role\": %s, \"state\": %s, \"lag\": %s, \"server_version\": %s, "
				"\"extension_version\": %s, \"alarms\": %s, \"needs_restart\": %s, \"error\": %s}",
				m->id, quote_json(m->name), quote_json(m->address_text), json_bool(m->self),
				json_bool(m->voter), quote_json(role(m)), quote_json(member_state(m)),
				or_else(lag(cluster, m), "null"), quote_json(field(m->status, 0, "server_version")),
				quote_json(field(m->status, 0, "extension_version")),
				or_else(alarm_list(m, true), "null"),
				m->conn != NULL ? json_bool(pending_on(m) != NULL) : "null", quote_json(m->error)));

	result_add("database", quote_json(server.database));
	result_add("leader", quote_json(cluster->leader != NULL ? cluster->leader->name : NULL));
	result_add("voters", format("%d", cluster->voters));
	result_add("voters_up", format("%d", cluster->voters_up));
	result_add("failures_tolerated",
			   has_quorum(weakest) ? format("%d", failures_tolerated(weakest)) : "null");
	result_add("members", format("[%s]", contents(&members)));
	if (cluster->databases != NULL)
		result_add("databases", databases_json(cluster->databases));
}

static void
print_members(const Cluster *cluster)
{
	Table table = {N_COLUMNS};

	for (int column = 0; column < N_COLUMNS; column++)
		add_cell(&table, headings[column]);
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		const char *row[N_COLUMNS] = {format("%d", m->id),
									  m->name,
									  m->address_text,
									  role(m),
									  member_state(m),
									  lag(cluster, m),
									  field(m->status, 0, "server_version"),
									  field(m->status, 0, "extension_version"),
									  alarm_list(m, false)};

		for (int column = 0; column < N_COLUMNS; column++)
			add_cell(&table, row[column]);
	}
	print_table(&table);
}

static void
print_votes(const Cluster *cluster)
{
	int tolerated = failures_tolerated(cluster);

	printf("Database \"%s\": %d of %d voter%s up.  ", one_line(cluster->database),
		   cluster->voters_up, cluster->voters, plural(cluster->voters));
	if (cluster->superseded)
		printf("The cluster has been superseded by a recovery.\n");
	else if (!has_quorum(cluster))
		printf("The cluster has no quorum.\n");
	else if (cluster->leader == NULL)
		printf("The cluster has no leader.\n");
	else if (tolerated == 0)
		printf("The cluster tolerates no further failure.\n");
	else
		printf("The cluster tolerates %d more failure%s.\n", tolerated, plural(tolerated));
}

/* Only what the table of members does not show. */
static void
print_further_problems(const Cluster *cluster)
{
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (m->state != NULL && !member_is_up(m))
			printf("  Member \"%s\" is %s%s%s\n", one_line(m->name), member_state(m),
				   m->error != NULL ? ": " : ".", m->error != NULL ? one_line(m->error) : "");
	}
}

static void
print_local_databases(const PGresult *rows)
{
	Buffer members = {0};

	for (int i = 0; i < PQntuples(rows); i++)
	{
		const char *name = field(rows, i, "name");

		if (equal(field(rows, i, "state"), "local"))
			append_item(&members, ", ", field(rows, i, "member"));
		if (members.length == 0 || equal(name, field(rows, i + 1, "name")))
			continue;
		printf("Database \"%s\" is not replicated.  It is on %s.\n", one_line(name),
			   one_line(members.data));
		members = (Buffer){0};
	}
}

static void
print_summary(const Cluster *cluster, ExitCode health)
{
	printf("\n");
	for (const Cluster *c = cluster; c != NULL; c = c->next)
	{
		print_votes(c);
		print_further_problems(c);
	}
	print_local_databases(cluster->databases);
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (m->voter && member_is_up(m) && why_no_vote(m) != NULL)
			printf("Member \"%s\" does not count, because it is %s.\n", one_line(m->name),
				   why_no_vote(m));
		if (pending_on(m) != NULL)
			printf("Member \"%s\" needs a restart for %s.\n", one_line(m->name), pending_on(m));
	}
	if (own_member(cluster) == NULL)
		printf("This server is not a member, so the list may be out of date.\n");
	if (health != EXIT_OK)
		printf("Run \"paxosctl doctor\" for causes and fixes.\n");
}

static ExitCode
health_of(const Cluster *cluster)
{
	bool is_degraded = own_member(cluster) == NULL;

	for (const Cluster *c = cluster; c != NULL; c = c->next)
	{
		if (!has_quorum(c) || c->leader == NULL)
			return EXIT_NO_QUORUM;
		is_degraded |= c->voters != cluster->voters;
		for (const Member *m = c->members; m < c->members + c->n_members; m++)
			is_degraded |= why_no_vote(m) != NULL || PQntuples(m->alarms) > 0;
	}
	return is_degraded ? EXIT_DEGRADED : EXIT_OK;
}

static _Noreturn void
show_status(void)
{
	const Cluster *cluster;
	ExitCode health;

	open_database_to_look();
	cluster = survey_cluster();
	health = health_of(cluster);
	if (options.json)
		add_json(cluster);
	else
	{
		if (options.watch)
			fputs(isatty(STDOUT_FILENO) ? "\033[H\033[2J" : "\n", stdout);
		print_members(cluster);
		print_summary(cluster, health);
	}
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
		PQfinish(m->session);
	finish(health);
}

/* Each round is a process, so that watching survives any error, such as a restart of the server. */
void
command_status(void)
{
	if (!options.watch)
		show_status();
	for (;;)
	{
		pid_t child = fork();
		int status;

		if (child == 0)
			show_status();
		if (child < 0 || waitpid(child, &status, 0) != child)
			fail_system("could not run a child process");
		if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_USAGE)
			exit(EXIT_USAGE);

		/* Sleeps, unless the reader of a pipe goes away. */
		if (poll(&(struct pollfd){.fd = STDOUT_FILENO}, 1, WATCH_SECONDS * 1000) > 0)
			exit(EXIT_OK);
	}
}
