/*
 * config.c
 *	  paxosctl config set, reset and show.
 *
 * The nodes do the work (src/features/config).  This program asks each member whether it would take the value, stores it on this
 * server, and lets the others fetch it at once.  If it is interrupted then, they do so by themselves.
 */
#include <stdio.h>
#include <string.h>

#include "commands.h"
#include "config.h"
#include "files.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "rules.h"
#include "server.h"
#include "table.h"
#include "values.h"

#define RELOAD_SECONDS 15

/* Members' names, for a message and for JSON. */
typedef struct Names
{
	Buffer text;
	Buffer json;
} Names;

static const char *name;
static const char *value; /* NULL for a reset */

static Names to_restart;
static Names to_follow;

static void
add_name(Names *names, const Member *member)
{
	append_item(&names->text, ", ", one_line(member->name));
	append_item(&names->json, ", ", quote_json(member->name));
}

static bool
can_be_changed(const Member *member)
{
	return member->conn != NULL && member_is_up(member);
}

static const char *
how_to_restart(void)
{
	return is_container() ? "restart the container" : "run \"paxosctl restart\"";
}

/* ---- set and reset ---- */

/* Returns when the server's sessions have what it has adopted. */
static void
reload(PGconn *conn)
{
	const char *sql = "SELECT pg_conf_load_time() AS at";
	const char *before =
		field(try_query(conn, "SELECT pg_conf_load_time() AS at, pg_reload_conf()", NO_PARAMETERS),
			  0, "at");
	double deadline = seconds_now() + RELOAD_SECONDS;

	while (seconds_now() < deadline &&
		   equal(before, field(try_query(conn, sql, NO_PARAMETERS), 0, "at")))
		pause_briefly();
}

static void
check_on(const Member *member)
{
	PGresult *checked;

	checked = try_query(member->conn, "SELECT paxos.check_setting($1, $2) AS name",
						PARAMETERS(name, value));
	if (!succeeded(checked))
	{
		note("Member \"%s\" objects, so no server has been changed.", member->name);
		fail_query(member->conn, checked, NULL);
	}
	if (member->self)
		name = field(checked, 0, "name");
}

/* Returns whether the member has stored the version. */
static bool
pass_on(const Member *member, const Member *self, long long version)
{
	PGresult *rows;
	int row;

	if (can_be_changed(member) && !member->self)
		(void) try_query(member->conn, "SELECT paxos.fetch_settings($1)",
						 PARAMETERS(format("%d", self->id)));
	rows = can_be_changed(member) ? shared_settings(member->conn) : NULL;
	row = row_named(rows, name);
	if (row < 0 || field_number(rows, row, "version") < version)
	{
		add_name(&to_follow, member);
		return false;
	}
	reload(member->conn);
	if (field(rows, row, "error") != NULL)
		note("paxosctl: warning: member \"%s\" has not adopted the value: %s", member->name,
			 field(rows, row, "error"));
	else if (pending_settings(member->conn, name) != NULL)
		add_name(&to_restart, member);
	return true;
}

static void
change_step(const void *argument)
{
	const Cluster *cluster = argument;
	PGresult *stored = query(server.conn, "SELECT paxos.share_setting($1, $2) AS version",
							 PARAMETERS(name, value));
	int voters = 0;

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
		voters += pass_on(m, own_member(cluster), field_number(stored, 0, "version")) && m->voter;
	if (voters < majority_of(cluster))
		fail(EXIT_NO_QUORUM, format("These members lack it: %s.", contents(&to_follow.text)),
			 "Repeat this command.", "a majority of the voters does not have the change yet");
}

static void
change_setting(void)
{
	const Cluster *cluster = survey_cluster();
	const Member *self = own_member(cluster);
	bool is_known =
		value != NULL || is_rules(name) || row_named(shared_settings(server.conn), name) >= 0;

	require_server_files();
	require_quorum(cluster);
	if (self == NULL || !can_be_changed(self))
		fail(EXIT_ERROR, format("Its state is \"%s\".", node_state()),
			 "Run this command on a member.", "this server is not a member of the cluster");
	hide_statements(server.conn);
	check_on(self);
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (!m->self && can_be_changed(m))
			check_on(m);
		is_known = is_known || value_on(m, name).name != NULL;
	}
	if (!is_known)
		fail(EXIT_ERROR, NULL, NULL, "unrecognized configuration parameter \"%s\"", name);

	if (is_rules(name))
		plan_add(change_step, cluster,
				 "%s the clients' rules in pg_hba.conf on all members, and reload them",
				 value != NULL ? "set" : "remove");
	else
		plan_add(change_step, cluster, "run ALTER SYSTEM %s %s%s on all members, and reload them",
				 value != NULL ? "SET" : "RESET", name,
				 value == NULL || is_secret(name) ? "" : format(" = %s", quote_setting(value)));
	plan_run();

	result_add("name", quote_json(name));
	result_add("needs_restart", format("[%s]", contents(&to_restart.json)));
	result_add("not_reached", format("[%s]", contents(&to_follow.json)));
	note("%s has been %s.", name, value != NULL ? "set" : "reset");
	if (to_restart.text.length > 0)
		note("It takes effect after a restart of %s.  On one after the other, %s.",
			 to_restart.text.data, how_to_restart());
	if (to_follow.text.length > 0)
		note("These members were not reached, and adopt it when they are back%s: %s.",
			 to_restart.text.length > 0 ? ", after which they need a restart, too" : "",
			 to_follow.text.data);
}

void
adopt_shared_settings(void)
{
	PGresult *rows;
	const char *pending;

	if (shared_settings(server.conn) == NULL)
		return;
	(void) try_query(server.conn, "SELECT paxos.fetch_settings(0)", NO_PARAMETERS);
	rows = shared_settings(server.conn);
	for (int i = 0; i < PQntuples(rows); i++)
	{
		if (field(rows, i, "error") != NULL)
			note("paxosctl: warning: could not adopt the cluster's value of %s: %s",
				 field(rows, i, "name"), field(rows, i, "error"));
	}
	if (PQntuples(rows) == 0)
		return;
	reload(server.conn);
	pending = pending_settings(server.conn, NULL);
	if (pending != NULL)
		note("This server has adopted settings that need a restart: %s.  Now %s.", pending,
			 how_to_restart());
}

/* ---- show ---- */

/* A secret is shown only if it is asked for by name. */
static const char *
shown(const char *setting, const char *text)
{
	if (text != NULL && name == NULL && is_rules(setting))
		return "(rules)";
	return text != NULL && name == NULL && is_secret(setting) ? "(hidden)" : text;
}

static void
show_setting(const Cluster *cluster, const char *setting, const char *shared, Table *table,
			 Buffer *json, Buffer *remarks)
{
	Buffer members = {0};

	add_cell(table, setting);
	add_cell(table, shown(setting, shared));
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		const PGresult *rows = shared_settings(m->conn);
		int row = row_named(rows, setting);
		const char *text = shown(setting, value_on(m, setting).text);
		const char *error = row >= 0 ? shown(setting, field(rows, row, "error")) : NULL;
		bool needs_restart = m->conn != NULL && pending_settings(m->conn, setting) != NULL;

		if (is_rules(setting) && row >= 0 && error == NULL)
			text = shown(setting, field(rows, row, "value"));
		add_cell(table, text != NULL || (is_rules(setting) && rows != NULL) ? text : "unknown");
		if (error != NULL)
			append(remarks, "\n%s has not adopted %s: %s", one_line(m->name), setting,
				   one_line(error));
		else if (needs_restart)
			append(remarks, "\n%s needs a restart for %s.", one_line(m->name), setting);
		append_item(&members, ", ",
					format("{\"name\": %s, \"value\": %s, \"needs_restart\": %s, \"error\": %s}",
						   quote_json(m->name), quote_json(text),
						   m->conn != NULL ? json_bool(needs_restart) : "null", quote_json(error)));
	}
	append_item(json, ", ",
				format("{\"name\": %s, \"value\": %s, \"members\": [%s]}", quote_json(setting),
					   quote_json(shown(setting, shared)), contents(&members)));
}

static void
show_settings(void)
{
	const Cluster *cluster = survey_cluster();
	const PGresult *shared = shared_settings(server.conn);
	Table table = {2 + cluster->n_members};
	Buffer json = {0};
	Buffer remarks = {0};
	int row = name != NULL ? row_named(shared, name) : -1;
	const char *spelled = row >= 0         ? field(shared, row, "name")
						  : is_rules(name) ? RULES_SETTING
										   : NULL;

	add_cell(&table, "NAME");
	add_cell(&table, "CLUSTER");
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		add_cell(&table, m->name);
		if (name != NULL && spelled == NULL)
			spelled = value_on(m, name).name;
	}
	if (name != NULL && spelled == NULL)
		fail(EXIT_ERROR, NULL, NULL, "unrecognized configuration parameter \"%s\"", name);
	if (name != NULL)
		show_setting(cluster, spelled, row >= 0 ? field(shared, row, "value") : NULL, &table, &json,
					 &remarks);
	for (int i = 0; name == NULL && i < PQntuples(shared); i++)
		show_setting(cluster, field(shared, i, "name"), field(shared, i, "value"), &table, &json,
					 &remarks);

	result_add("settings", format("[%s]", contents(&json)));
	if (options.json)
		return;
	if (is_rules(name))
	{
		/* Only what "config set" would take again. */
		if (row >= 0 && field(shared, row, "value") != NULL)
			printf("%s\n", field(shared, row, "value"));
		if (remarks.length > 0)
			note("%s", trimmed(remarks.data));
		return;
	}
	print_table(&table);
	if (remarks.length > 0)
		printf("%s\n", remarks.data);
}

/* ---- the command ---- */

static const char *
read_value_file(void)
{
	Buffer bytes = read_bytes(options.value_file);
	const char *text = bytes.data != NULL ? saved_text(bytes) : NULL;

	if (bytes.data == NULL)
		fail_system("could not open file \"%s\"", options.value_file);
	if (text == NULL)
		fail(EXIT_USAGE, NULL, NULL, "file \"%s\" does not contain text", options.value_file);
	return text;
}

void
command_config(void)
{
	const char *action = options.argument != NULL ? options.argument : "show";
	bool sets = equal(action, "set");
	int n = 0;

	while (options.operands[n] != NULL)
		n++;
	if (sets ? n != (options.value_file != NULL ? 1 : 2)
			 : options.value_file != NULL ||
				   !(equal(action, "reset") ? n == 1 : equal(action, "show") && n <= 1))
		fail(EXIT_USAGE, NULL,
			 "Use \"config set NAME VALUE\", \"config reset NAME\" or \"config show [NAME]\".",
			 "invalid arguments for \"config\"");
	name = options.operands[0];
	if (sets)
		value = options.value_file != NULL
					? read_value_file()
					: options.operands[1] + starts_with(options.operands[1], " -");
	if (sets && is_rules(name))
		value = saved_text((Buffer){format("%s", value), strlen(value)});
	if (sets && is_rules(name) && (value == NULL || trimmed(value)[0] == '\0'))
		fail(EXIT_USAGE, NULL,
			 "To remove the shared rules, use \"config reset " RULES_SETTING "\".",
			 "no rules were given");

	open_cluster_database();
	if (!server.superuser)
		fail(EXIT_ERROR, NULL,
			 "Run paxosctl as root or as the user that runs the server, or use --username.",
			 "role \"%s\" is not a superuser", PQuser(server.conn));
	if (equal(action, "show"))
		show_settings();
	else
		change_setting();
}
