/*
 * fixes.c
 *	  The commands that fix the problems which "doctor" finds.
 *
 * A command has the member's own port, paths and names, so that it runs as printed.  A member that
 * cannot be asked is assumed to be installed like this server.  Whatever a server has said is quoted
 * for the shell, and no command has a secret.
 */
#include <stdlib.h>
#include <string.h>

#include "config/values.h"
#include "files.h"
#include "fixes.h"
#include "local_tables.h"
#include "restart.h"
#include "open.h"
#include "server.h"

/* Those that raise the alarm "fsync off" unless they have their default values. */
#define DURABILITY_SETTINGS                                                            \
	"{fsync,full_page_writes,data_sync_retry,ignore_invalid_pages,zero_damaged_pages," \
	"ignore_checksum_failure}"

/* ---- building commands ---- */

static PGconn *
session_of(const Member *member)
{
	return member != NULL && member->session != NULL ? member->session : server.conn;
}

/* NULL if the query fails, as it may for a role without privileges. */
static const char *
ask(const Member *member, const char *sql, Parameters parameters)
{
	return field(try_query(session_of(member), sql, parameters), 0, "value");
}

static const char *
setting_of(const Member *member, const char *name)
{
	return ask(member, "SELECT current_setting($1) AS value", PARAMETERS(name));
}

static const char *
port_of(const Member *member)
{
	return member != NULL && member->session == NULL && member->conninfo != NULL
			   ? format("%d", member->address.port)
			   : setting_of(member, "port");
}

ShellCommand
paxosctl_on(const Member *member, const char *arguments)
{
	return (ShellCommand){member,
						  paxosctl_command(port_of(member), PQdb(session_of(member)), arguments)};
}

ShellCommand
sql_on(const Member *member, const char *fmt, ...)
{
	const char *port = port_of(member);
	va_list args;
	const char *statement;

	va_start(args, fmt);
	statement = vformat(fmt, args);
	va_end(args);
	return (ShellCommand){member, psql_command(port, PQdb(session_of(member)), statement)};
}

/* A meta-command cannot share its -c with a statement. */
static ShellCommand
set_password_on(const Member *member, const char *role)
{
	ShellCommand set = sql_on(member, "SET paxos.ddl = tables");

	return (ShellCommand){member, format("%s -c %s", set.text,
										 quote_shell(format("\\password %s", quote_name(role))))};
}

/* This server's directory is no guess for another one's, because both may be on one machine. */
static const char *
data_directory_word(const Member *member)
{
	const char *directory = member->session != NULL ? setting_of(member, "data_directory") : NULL;

	return directory != NULL ? quote_shell(directory) : "\"$PGDATA\"";
}

static const char *
config_file_of(const Member *member)
{
	const char *path = setting_of(member, "config_file");

	return path != NULL ? path : server_setting("config_file");
}

static bool
in_container(const Member *member)
{
	return ask(member, "SELECT current_setting($1, true) AS value", PARAMETERS(PEERS_SETTING)) !=
		   NULL;
}

/* Kubernetes sets this variable in every pod. */
static bool
in_kubernetes(void)
{
	return getenv("KUBERNETES_SERVICE_HOST") != NULL;
}

/* Members are named after their services or pods.  The drain refuses if the restart would cost the majority. */
static ShellCommand
control_container(const Member *member, const char *action)
{
	const char *name = quote_shell(member->name);
	const char *text = format("docker compose %s %s", action, name);

	if (in_kubernetes())
		text = format("kubectl %s pod %s", equal(action, "start") ? "describe" : "delete", name);
	if (equal(action, "restart") && member->conn != NULL)
		text = format(in_kubernetes() ? "kubectl exec %s -- paxosctl drain && %s"
									  : "docker compose exec %s paxosctl drain && %s",
					  name, text);
	return (ShellCommand){member, text, .outside = true};
}

/* After a change of the container's image or arguments. */
static ShellCommand
redeploy(const Member *member)
{
	return (ShellCommand){
		member,
		in_kubernetes() ? "helm upgrade \"$RELEASE\" \"$CHART\" --values \"$VALUES\""
						: format("docker compose up --build --wait %s", quote_shell(member->name)),
		.outside = true};
}

/* It keeps the majority, and therefore always refuses with fewer than three voters. */
static bool
can_restart_gently(const Member *member)
{
	return member->conn != NULL && member_is_up(member) &&
		   equal(ask(member, "SELECT count(*) > 2 AS value FROM paxos.members WHERE voter",
					 NO_PARAMETERS),
				 "t");
}

static ShellCommand
control_server(const Member *member, const char *action, bool update)
{
	const char *debian = debian_command(config_file_of(member), action);
	const char *unit = server.data_directory != NULL ? systemd_unit() : NULL;
	const char *systemd =
		unit != NULL ? format("systemctl %s %s", action, quote_shell(unit)) : NULL;
	const char *directory = data_directory_word(member);
	bool is_outdated = !equal(field(member->status, 0, "extension_version"),
							  field(member->status, 0, "available_version"));

	if (equal(action, "restart") && can_restart_gently(member))
	{
		ShellCommand command =
			paxosctl_on(member, format("restart%s%s", is_outdated && !update ? " --no-update" : "",
									   debian == NULL && systemd != NULL
										   ? format(" --restart-command %s", quote_shell(systemd))
										   : ""));

		command.as_root = debian != NULL || systemd != NULL;
		return command;
	}
	if (debian != NULL || systemd != NULL)
		return (ShellCommand){member, debian != NULL ? debian : systemd, true};
	return (ShellCommand){member,
						  format("pg_ctl %s -D %s -l %s/server.log", action, directory, directory)};
}

ShellCommand
control(const Member *member, const char *action)
{
	return in_container(member) ? control_container(member, action)
								: control_server(member, action, false);
}

/* ALTER SYSTEM takes a value in double quotes too, and those need no escaping in the shell. */
static ShellCommand
set_on(const Member *member, const char *name, const char *value)
{
	const char *word = equal(name, "search_path") || is_number(value) ? value : quote_name(value);
	ShellCommand command =
		sql_on(member, "ALTER SYSTEM SET %s = %s", name, value[0] != '\0' ? word : "$$$$");

	command.text = format("%s -c 'SELECT pg_reload_conf()'", command.text);
	return command;
}

void
suggest_setting(const Member *member, const char *name, const char *value)
{
	if (equal(value_on(member, name).source, "command line"))
		suggest(FIX,
				format("after you have set %s to \"%s\" in the server's arguments", name, value),
				in_container(member) ? redeploy(member) : control(member, "restart"));
	else
	{
		suggest(FIX, NULL, set_on(member, name, value));
		if (equal(ask(member, "SELECT context AS value FROM pg_settings WHERE name = $1",
					  PARAMETERS(name)),
				  "postmaster"))
			suggest(FIX, "then", control(member, "restart"));
	}
}

static bool
mentions(const char *error, const char *words)
{
	return error != NULL && strstr(error, words) != NULL;
}

/* ---- connections ---- */

static bool
is_tls_error(const char *error)
{
	return mentions(error, "certificate") || mentions(error, "SSL error") ||
		   mentions(error, "support SSL") || mentions(error, "private key");
}

/* Has a running server refused the login?  libpq has no SQLSTATE for that. */
static bool
is_login_error(const char *error)
{
	return is_tls_error(error) || mentions(error, "password") ||
		   (mentions(error, "FATAL") && !mentions(error, "the database system is") &&
			!mentions(error, "terminating connection"));
}

void
suggest_for_connection(const Member *from, const Member *to, const char *error)
{
	const char *role = to->conninfo != NULL ? conninfo_value(to->conninfo, "user") : NULL;

	if (to->conninfo == NULL)
		suggest(CHECK, "to see the cause",
				sql_on(from, "SELECT name, address, error FROM paxos.cluster"));
	else if (!is_login_error(error))
		suggest(CHECK, "to test the network",
				(ShellCommand){from,
							   format("pg_isready -h %s -p %d",
									  quote_shell(to->address.host != NULL ? to->address.host : ""),
									  to->address.port)});
	else if (mentions(error, "too many clients") || mentions(error, "connection slots"))
		suggest(CHECK, "to see who uses the connections",
				sql_on(to, "SELECT usename, count(*) FROM pg_stat_activity GROUP BY 1"));
	else if (is_managed(to))
	{
		if (is_tls_error(error))
			suggest(FIX, NULL, (ShellCommand){from, "paxosctl renew"});
		suggest(
			FIX, "to restore its certificate, its role and its lines in pg_hba.conf",
			(ShellCommand){to, format("paxosctl init --dbname %s", quote_shell(server.database))});
	}
	else if (mentions(error, "password") && role != NULL)
		suggest(FIX, "to set the password that is in the other members' password files",
				set_password_on(to, role));
	else if (mentions(error, "not permitted to log in") && role != NULL)
		suggest(FIX, NULL,
				sql_on(to, "SET paxos.ddl = tables; ALTER ROLE %s LOGIN", quote_name(role)));
	else if (is_tls_error(error))
		suggest(CHECK, "to see which certificates it uses", sql_on(to, "\\dconfig ssl*"));
	else
		suggest(CHECK, "to see which connections it accepts",
				sql_on(to, "TABLE pg_hba_file_rules"));
}

static void
suggest_preloading(const Member *member)
{
	const char *libraries = ask(
		member,
		"SELECT string_agg(quote_ident(btrim(l, ' \"')), ', ') AS value FROM unnest(string_to_array("
		"current_setting('shared_preload_libraries'), ',') || 'paxos_ext'::text) l",
		NO_PARAMETERS);

	/* In a cluster that was set up by hand, the nodes' role may not read the list. */
	if (libraries != NULL)
		suggest(FIX, NULL,
				sql_on(member, "ALTER SYSTEM SET shared_preload_libraries = %s", libraries));
	else
		suggest(CHECK, "to see the list that paxos_ext must be added to",
				sql_on(member, "SHOW shared_preload_libraries"));
	suggest(FIX, "then", control(member, "restart"));
}

/* The commands run on this server, unless it is not a member itself. */
static void
suggest_replacement(const Cluster *cluster, const Member *member, const char *when)
{
	suggest(FIX, when,
			(ShellCommand){own_member(cluster) != NULL ? own_member(cluster) : cluster->leader,
						   format("paxosctl %s %s", is_managed(member) ? "replace" : "remove",
								  quote_shell(member->name))});
}

void
suggest_for_unreachable(const Cluster *cluster, const Member *member)
{
	if (equal(member->error, NOT_THIS_MEMBER))
		suggest_replacement(cluster, member, NULL);
	else if (member->session != NULL && mentions(member->error, "shared_preload_libraries"))
		suggest_preloading(member);
	else if (is_login_error(member->error))
		suggest_for_connection(own_member(cluster), member, member->error);
	else
	{
		suggest(FIX, "if its server is stopped", control(member, "start"));
		suggest_for_connection(own_member(cluster), member, member->error);
		if (has_quorum(cluster))
			suggest_replacement(cluster, member, "if it is lost");
	}
}

void
suggest_for_certificate(const Member *member, bool of_authority)
{
	if (is_managed(member))
		suggest(FIX, NULL,
				(ShellCommand){member, of_authority ? "paxosctl rekey" : "paxosctl renew"});
	else
		suggest(FIX, "after you have replaced the certificate's file",
				sql_on(member, "SELECT pg_reload_conf()"));
}

/* ---- alarms ---- */

static void
suggest_durable_settings(const Member *member)
{
	PGresult *unsafe =
		try_query(member->conn,
				  "SELECT name, boot_val FROM pg_settings "
				  "WHERE name = ANY ('" DURABILITY_SETTINGS "') AND setting <> boot_val",
				  NO_PARAMETERS);

	for (int i = 0; i < PQntuples(unsafe); i++)
		suggest(FIX, NULL,
				sql_on(member, "ALTER SYSTEM SET %s = %s", field(unsafe, i, "name"),
					   field(unsafe, i, "boot_val")));
	suggest(FIX, PQntuples(unsafe) > 0 ? "then" : NULL, control(member, "restart"));
}

static void
suggest_more_workers(const Member *member)
{
	const char *workers = setting_of(member, "max_worker_processes");

	/* A node has four. */
	if (workers != NULL)
		suggest(FIX, "if the server log says \"too many background workers\"",
				sql_on(member, "ALTER SYSTEM SET max_worker_processes = %ld",
					   strtol(workers, NULL, 10) + 4));
	suggest(FIX, "then", control(member, "restart"));
}

static void
suggest_disk_check(const Member *member)
{
	const char *directory = data_directory_word(member);

	suggest(CHECK, "to see which disk is full",
			(ShellCommand){member, format("df -h %s %s/pg_wal/", directory, directory)});
}

bool
suggest_for_local_tables(const Cluster *cluster, const Member *member)
{
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		PGresult *tables =
			m != member && m->conn != NULL ? tables_in_the_way(member->conn, m->conn) : NULL;

		if (PQntuples(tables) > 0)
		{
			suggest(FIX, "to move the local tables that are in the way",
					sql_on(member, "%s", statement_to_move(tables)));
			return true;
		}
	}
	return false;
}

static void
suggest_for_stuck(const Cluster *cluster, const Member *member, const char *why)
{
	if (suggest_for_local_tables(cluster, member))
		return;
	if (starts_with(why, "waiting for node"))
		suggest(
			FIX, "if that node cannot be brought back",
			sql_on(member, "SELECT paxos.fail_command(stuck_slot) FROM paxos.status WHERE stuck"));
	else
		suggest(FIX, "if it stays stuck when the other problems are fixed",
				sql_on(member, "SELECT paxos.resync()"));
}

static void
suggest_for_logins(const Cluster *cluster, const Member *member)
{
	PGresult *errors =
		try_query(member->conn, "SELECT node_id, last_error FROM paxos.members WHERE NOT connected",
				  NO_PARAMETERS);
	bool found = false;

	for (int i = 0; i < PQntuples(errors); i++)
	{
		const Member *to = member_with_id(cluster, (int) field_number(errors, i, "node_id"));

		if (to == NULL || !is_login_error(field(errors, i, "last_error")))
			continue;
		suggest_for_connection(member, to, field(errors, i, "last_error"));
		found = true;
	}
	if (!found)
		suggest(CHECK, "to see the cause",
				sql_on(member, "SELECT name, last_error FROM paxos.members"));
}

/* A copy's list of members can be outdated, so whichever server has a member's address is asked, too. */
static bool
another_can_write(const Cluster *cluster, const Member *member)
{
	const char *id = field(member->status, 0, "cluster_id");

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (m != member && m->session != NULL &&
			equal(
				ask(m,
					"SELECT can_write AS value FROM paxos.status, paxos.health() WHERE cluster_id = $1",
					PARAMETERS(id)),
				"t"))
			return true;
	}
	return has_quorum(cluster) && cluster->leader != NULL;
}

/* Without a member that can write, this node's data may be all that is left. */
static void
suggest_for_amnesia(const Cluster *cluster, const Member *member)
{
	if (is_copy_beside_original(member))
	{
		suggest(FIX, "on this copy, to make it an ordinary server that keeps its tables",
				(ShellCommand){NULL, open_command()});
		return;
	}
	if (another_can_write(cluster, member))
	{
		suggest(FIX, "to drop its consensus tables and load them from another member",
				paxosctl_on(member, "rejoin"));
		return;
	}
	suggest(
		FIX, "only if its files were copied after it last stopped, and the originals stay unused",
		sql_on(member, "SELECT %s.paxos_trust_node(true)", extension_schema(session_of(member))));
	suggest(CHECK, "if no majority can be brought back, to see what a new cluster would keep",
			paxosctl_on(member, "recover"));
}

void
suggest_for_alarm(const Cluster *cluster, const Member *member, int row)
{
	const char *alarm = field(member->alarms, row, "alarm");

	if (equal(alarm, "amnesia"))
		suggest_for_amnesia(cluster, member);
	else if (equal(alarm, "divergence"))
		suggest(FIX, "to replace its consensus tables with those of another member",
				sql_on(member, "SELECT paxos.resync()"));
	else if (equal(alarm, "library changed") || equal(alarm, "time zones changed"))
		suggest(FIX, NULL, sql_on(member, "CALL paxos.rebuild_text()"));
	else if (equal(alarm, "draining"))
		suggest(FIX, "unless it is about to be restarted",
				(ShellCommand){member, "paxosctl undrain"});
	else if (equal(alarm, "fsync off"))
		suggest_durable_settings(member);
	else if (equal(alarm, "no learner") || equal(alarm, "no proposer") || equal(alarm, "no keeper"))
		suggest_more_workers(member);
	else if (equal(alarm, "stuck"))
		suggest_for_stuck(cluster, member, field(member->alarms, row, "detail"));
	else if (equal(alarm, "login failed"))
		suggest_for_logins(cluster, member);
	else if (equal(alarm, "database"))
		suggest(CHECK, "to see the database's problem; \"paxosctl doctor --dbname\" shows more",
				sql_on(member, "TABLE paxos.databases"));
	else if (equal(alarm, "twin"))
		suggest(FIX, "only if this server is the copy, and otherwise on the copy instead",
				control(member, "stop"));
	else if (equal(alarm, "command failed"))
		suggest(FIX, "to clear the alarm before it ends after a day", control(member, "restart"));
	else if (equal(alarm, "changes held"))
	{
		suggest(CHECK, "to find the subscription", sql_on(member, "TABLE paxos.subscriptions"));
		suggest(FIX, "to keep its changes without a limit",
				set_on(member, "paxos.change_hold_size", "0"));
	}
	else if (equal(alarm, "certificate expires"))
		suggest_for_certificate(member,
								starts_with(field(member->alarms, row, "detail"), "the authority"));
	else if (equal(alarm, "setting not adopted"))
		suggest(CHECK, "to see why", paxosctl_on(member, "config show"));
	else if (equal(alarm, "prepared transaction"))
		suggest(CHECK, "to see who has prepared it, and when",
				sql_on(member, "TABLE pg_prepared_xacts"));
	else if (equal(alarm, "log not written"))
		suggest_disk_check(member);
	else if (equal(alarm, "corrupt value"))
		suggest(CHECK, "to look for errors of the disk and the memory",
				(ShellCommand){member, "dmesg --level=emerg,alert,crit,err", true});
	else if (equal(alarm, "definition not portable"))
		suggest(CHECK, "to see what must be dropped or redefined",
				sql_on(member, "TABLE paxos.unportable_definitions"));
	else
		suggest(CHECK, "to see its hint", sql_on(member, "SELECT alarm, hint FROM paxos.alarms"));
}

/* ---- members and the cluster ---- */

void
suggest_for_state(const Member *member)
{
	if (equal(member_state(member), "removed"))
		suggest(FIX, "to join again", paxosctl_on(member, "rejoin"));
	else
		suggest(CHECK, "to watch its progress", (ShellCommand){member, "paxosctl status --watch"});
}

void
suggest_for_missing_voters(const Cluster *cluster)
{
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (!m->voter || why_no_vote(m) == NULL)
			continue;
		if (m->conn == NULL && m->status != NULL)
			suggest(CHECK, "to see its problems", (ShellCommand){m, "paxosctl doctor", true});
		else if (m->conn == NULL)
			suggest_for_unreachable(cluster, m);
		else if (PQntuples(m->alarms) == 0)
			suggest_for_state(m);
		for (int i = 0; m->conn != NULL && i < PQntuples(m->alarms); i++)
			suggest_for_alarm(cluster, m, i);
	}
}

void
suggest_for_authority(const Cluster *cluster, const Member *self)
{
	const Member *source = NULL;
	const char *directory;

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (!m->self && is_managed(m) && (source == NULL || (m->connected && !source->connected)))
			source = m;
	}
	if (source == NULL)
	{
		suggest(CHECK, "to see which files must be restored from a backup",
				(ShellCommand){self, format("ls -l %s/" OWN_DIRECTORY, data_directory_word(self))});
		return;
	}
	directory = setting_of(source, "data_directory");
	suggest(
		FIX, NULL,
		(ShellCommand){
			self, format("ssh -- %s %s | tar -x -C %s", quote_shell(source->address.host),
						 quote_shell(format(
							 "tar -c -C %s " AUTHORITY_CERTIFICATE_FILE " " AUTHORITY_KEY_FILE,
							 quote_shell(directory != NULL ? directory : server.data_directory))),
						 data_directory_word(self))});
}

void
suggest_installation(const Member *member, const char *version)
{
	long major = strtol(field(member->status, 0, "server_version"), NULL, 10);

	if (in_container(member))
		suggest(FIX, format("after you have given it an image with paxos_ext %s", version),
				redeploy(member));
	else if (debian_command(config_file_of(member), "restart") != NULL)
		suggest(FIX, "in the directory with the package",
				(ShellCommand){member,
							   format("apt-get install ./postgresql-%ld-paxos-ext_%s*.deb", major,
									  quote_shell(version)),
							   true});
	else
		suggest(FIX, format("in the sources of paxos_ext %s", version),
				(ShellCommand){member, "make install", true});
}

/* A container updates its extension by itself, when all members have the new image. */
void
suggest_update(const Cluster *cluster, const Member *member)
{
	if (!in_container(member))
	{
		if (can_restart_gently(member))
		{
			suggest(FIX, NULL, control_server(member, "restart", true));
			return;
		}
		suggest(FIX, "unless it has been restarted since the installation",
				control(member, "restart"));
		suggest(FIX, "then", sql_on(member, "ALTER EXTENSION paxos_ext UPDATE"));
		return;
	}
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		const char *available = field(m->status, 0, "available_version");

		if (available != NULL &&
			strverscmp(available, field(member->status, 0, "available_version")) < 0)
			suggest_installation(m, field(member->status, 0, "available_version"));
	}
	suggest(CHECK, "to see the update, which follows when all members have the new image",
			(ShellCommand){member, "paxosctl status --watch"});
}

void
suggest_major_upgrade(const Member *member)
{
	if (in_container(member))
		suggest(
			FIX,
			"while all other members are up, after you have given it the new image and an empty volume",
			redeploy(member));
	else
		suggest(FIX, "to begin the steps under \"Major release of PostgreSQL\" in the manual",
				paxosctl_on(member, "leave"));
}
