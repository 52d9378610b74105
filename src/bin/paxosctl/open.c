/*
 * open.c
 *	  paxosctl open: starts a restored backup as an ordinary server, beside the cluster that it was taken from.
 *
 * The copy is isolated first (copy.c).  The server then starts three times: to replay the WAL and show which databases are in a
 * cluster, with the library to detach those, and without it again.
 *
 * Detaching would destroy a member.  So the directory must be a fresh base backup, or be declared a copy, and every start is followed
 * by a check that the connection leads to it.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "commands.h"
#include "configuration.h"
#include "copy.h"
#include "files.h"
#include "open.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"

#define LOG_FILE "open.log"
#define KV_TABLE "paxos_kv"

static const char *directory;
static const char *bindir;
static const char *port;
static long major_version;

/* Runs it on the copy.  Returns its output if it has failed, or else NULL. */
static const char *
pg_ctl(const char *arguments)
{
	char *output;

	return run_shell(format("%s/pg_ctl -D %s %s </dev/null 2>&1", quote_shell(bindir),
							quote_shell(directory), arguments),
					 &output)
			   ? NULL
			   : trimmed(output);
}

/* On Debian, the paxosctl in the PATH is that of the newest version. */
static void
find_programs(void)
{
	const char *self = realpath("/proc/self/exe", NULL);
	const char *places[] = {self != NULL ? directory_of(self) : ".",
							format("/usr/lib/postgresql/%ld/bin", major_version)};

	for (int i = 0; i < lengthof(places) && bindir == NULL; i++)
	{
		char *line;

		if (run_shell(format("%s/postgres --version 2>/dev/null", quote_shell(places[i])), &line) &&
			strchr(line, ')') != NULL && strtol(strchr(line, ')') + 1, NULL, 10) == major_version)
			bindir = places[i];
	}
	if (bindir == NULL)
		fail(EXIT_ERROR, NULL, "Run the paxosctl that is installed with that version.",
			 "could not find PostgreSQL %ld, which has written this backup", major_version);
}

static bool
is_running(void)
{
	return pg_ctl("status") == NULL;
}

/* ---- the server ---- */

static _Noreturn void
fail_to_start(const char *output, size_t log_start)
{
	const char *log = read_file(LOG_FILE);
	const char *reason = log != NULL && strlen(log) > log_start ? log + log_start : output;
	const char *fatal = strstr(reason, "FATAL:");

	if (fatal != NULL && strstr(fatal, "Tablespace/CREATE") != NULL)
		fail(EXIT_ERROR, "Its replay would write to the directory of the original.",
			 "Restore a later backup, or to an earlier time.", "the WAL creates a tablespace");
	fail(EXIT_ERROR, fatal != NULL ? format("%.*s", (int) strcspn(fatal, "\n"), fatal) : reason,
		 format("See %s/" LOG_FILE ".  Correct postgresql.conf there and repeat this command, or "
				"restore the backup again.",
				directory),
		 "the copy did not start");
}

/* pg_ctl returns when the replay begins. */
static bool
await_end_of_replay(void)
{
	for (;;)
	{
		char *text = read_file("postmaster.pid");
		bool is_alive = text != NULL && kill((pid_t) strtol(text, NULL, 10), 0) == 0;
		bool is_ready = is_alive && strstr(text, "\nready") != NULL;

		free(text);
		if (is_ready || !is_alive)
			return is_ready;
		pause_briefly();
	}
}

/* Variables such as PGHOSTADDR can lead libpq to another server. */
static void
connect_to_copy(void)
{
	server.data_directory = NULL;
	open_server("postgres");
	if (!server.superuser)
		fail(EXIT_ERROR, NULL, "Name one with --username.", "role \"%s\" is not a superuser",
			 PQuser(server.conn));
	if (!equal(server.data_directory, directory))
		fail(EXIT_NO_CONNECTION, NULL, "Unset PGHOSTADDR and PGSERVICE.",
			 "the connection leads to another server than the copy");
}

static void
start(const char *settings)
{
	const char *log = read_file(LOG_FILE);
	const char *error = NULL;

	if (!is_running())
		error = pg_ctl(format("start --silent --log=" LOG_FILE " --options=%s",
							  quote_shell(format("-p %s %s", port, settings))));
	if (!await_end_of_replay())
		fail_to_start(error != NULL ? error : "", log != NULL ? strlen(log) : 0);
	connect_to_copy();
}

static void
stop(void)
{
	const char *error = pg_ctl("stop --silent --mode=fast --timeout=3600");

	if (error != NULL)
		fail(EXIT_ERROR, error, NULL, "could not stop the copy");
}

static void
restart(const char *settings)
{
	stop();
	start(settings);
}

/* ---- the databases ---- */

static bool
use_if_in_cluster(const char *database)
{
	use_database(database);
	return extension_schema(server.conn) != NULL &&
		   PQntuples(query_extension(server.conn, "SELECT FROM paxos.node")) > 0;
}

/* Only a cluster can commit these, and their coordinator may have committed the other branches. */
static void
check_prepared(PGresult *databases)
{
	Buffer found = {0};

	for (int i = 0; i < PQntuples(databases); i++)
	{
		const char *name = field(databases, i, "datname");
		const char *gids;

		if (!use_if_in_cluster(name) ||
			!query_is_true(server.conn, "SELECT to_regclass('paxos.prepared') IS NOT NULL",
						   NO_PARAMETERS))
			continue;
		gids = query_value(
			server.conn,
			"SELECT string_agg(quote_literal(gid), ', ' ORDER BY slot) FROM paxos.prepared",
			NO_PARAMETERS);
		if (gids != NULL)
			append(&found, "%sDatabase \"%s\" has %s.", found.data != NULL ? "  " : "", name, gids);
	}
	if (found.data == NULL)
		return;
	if (options.rollback_prepared)
	{
		note("Prepared transactions are rolled back.  %s", found.data);
		return;
	}
	stop();
	fail(
		EXIT_ERROR, found.data,
		"To do without their changes, repeat this command with --rollback-prepared.  To keep them, "
		"restore the backup again, to a time after their commit or for \"paxosctl recover\".",
		"the copy has prepared transactions, which an ordinary server cannot finish");
}

/* Detaching empties paxos.kv, and first warns of the quarantine that it ends.  Users' event triggers must not fire. */
static void
detach(void)
{
	const char *schema = extension_schema(server.conn);
	PGresult *result;

	execute(server.conn, "SET session_replication_role = replica; SET client_min_messages = error");
	if (query_is_true(server.conn, "SELECT EXISTS (TABLE paxos.kv)", NO_PARAMETERS))
	{
		execute(server.conn,
				"CREATE TABLE IF NOT EXISTS %s." KV_TABLE " USING heap AS TABLE paxos.kv", schema);
		note("Table %s." KV_TABLE " of database \"%s\" has the rows of paxos.kv.", schema,
			 server.database);
	}
	execute(server.conn, "SELECT %s.paxos_detach_database(true)", schema);
	result = try_query(server.conn, "DROP EXTENSION paxos_ext", NO_PARAMETERS);
	if (has_sqlstate(result, "2BP01"))
		note("Database \"%s\" keeps the extension, because other objects depend on it.",
			 server.database);
	else if (!succeeded(result))
		fail_query(server.conn, result, NULL);
}

/* ---- the command ---- */

static void
isolate_step(const void *argument)
{
	char *output;

	if (!run_shell(format("LC_ALL=C %s/pg_controldata . 2>&1", quote_shell(bindir)), &output))
		fail(EXIT_ERROR, trimmed(output), NULL, "the backup is incomplete");
	isolate_copy(major_version, output);
}

static void
start_step(const void *argument)
{
	const char *last;

	allow_new_tablespaces(false);
	start("");
	allow_new_tablespaces(true);
	last = query_value(server.conn, "SELECT pg_last_xact_replay_timestamp()", NO_PARAMETERS);
	if (last != NULL)
		note("The last transaction that was replayed is of %s.", last);
}

/* PostgreSQL does not close the current database. */
static void
allow_connections(const PGresult *databases, bool allowed)
{
	for (int i = 0; i < PQntuples(databases); i++)
	{
		if (field_is_true(databases, i, "datallowconn"))
			continue;
		use_database("template1");
		execute(server.conn, "ALTER DATABASE %s ALLOW_CONNECTIONS %s",
				quote_name(field(databases, i, "datname")), json_bool(allowed));
	}
}

static void
detach_step(const void *argument)
{
	PGresult *databases =
		query(server.conn,
			  "SELECT datname, datallowconn FROM pg_database WHERE datconnlimit <> -2 "
			  "AND (datallowconn OR datname NOT IN ('template0', 'template1'))",
			  NO_PARAMETERS);

	allow_connections(databases, true);
	check_prepared(databases);
	for (int i = 0; i < PQntuples(databases); i++)
	{
		const char *name = field(databases, i, "datname");

		if (!use_if_in_cluster(name))
			continue;
		restart(format("-c shared_preload_libraries=paxos_ext -c paxos.database=%s",
					   quote_shell(database_setting(name))));
		use_database(name);
		detach();
	}
	if (library_is_loaded())
		restart("");
	allow_connections(databases, false);
}

static void
enter_copy(void)
{
	const char *version;

	if (options.pgdata != NULL || options.cluster != NULL || options.host != NULL ||
		options.database != NULL)
		fail(EXIT_USAGE, NULL, "Its argument names the copy, and all databases are opened.",
			 "\"open\" takes none of --pgdata, --cluster, --host and --dbname");
	directory = realpath(options.argument, NULL);
	if (directory == NULL)
		fail_system("could not access directory \"%s\"", options.argument);
	leave_root(directory);
	if (chdir(directory) != 0)
		fail_system("could not access directory \"%s\"", directory);
	version = read_file("PG_VERSION");
	if (version == NULL)
		fail(EXIT_ERROR, "It has no file PG_VERSION.", "Restore the backup into it first.",
			 "\"%s\" is not a data directory", directory);
	major_version = strtol(version, NULL, 10);
	find_programs();
}

/* The socket is in the copy, so psql's default port is free even if the original has it. */
static void
choose_login(void)
{
	port = options.port != NULL ? options.port : getenv("PGPORT");
	if (port == NULL || port[0] == '\0')
		port = "5432";
	if (!is_number(port))
		fail(EXIT_USAGE, NULL, NULL, "invalid port \"%s\"", port);
	options.port = NULL;
	options.pgdata = directory;
}

static void
check_is_backup(void)
{
	if (is_running())
		fail(
			EXIT_ERROR, NULL,
			"If it is a copy, stop it.  If postmaster.pid was copied from a running server, remove "
			"that file.",
			"a server is running in \"%s\"", directory);
	if (access("backup_label", F_OK) == 0)
		return;
	check_is_no_member(directory);
	if (!options.copied)
		fail(
			EXIT_ERROR,
			"It has no file backup_label.  A member would lose its place in the cluster.",
			"If it is a copy of another kind, or a backup that has been started before, use --copied.",
			"\"%s\" is not a restored backup", directory);
}

void
command_open(void)
{
	enter_copy();
	choose_login();
	if (!copy_is_isolated())
	{
		check_is_backup();
		plan_add(isolate_step, NULL,
				 "give %s a configuration without network, archiving and background workers",
				 directory);
	}
	check_copy_has_own_files(directory);
	plan_add(start_step, NULL, "start its server, and wait for the end of the WAL replay");
	plan_add(detach_step, NULL,
			 "make its consensus tables ordinary tables, and drop the extension");
	plan_run();

	port = server_setting("port");
	result_add("host", quote_json(directory));
	result_add("port", port);
	note("The copy is an ordinary server.  To list its databases, run: psql -h %s -p %s -l",
		 quote_shell(directory), port);
	note("To stop it, run: %s stop -D %s", quote_shell(format("%s/pg_ctl", bindir)),
		 quote_shell(directory));
}

/* ---- advice for a copy that was started as it is ---- */

bool
is_copy_beside_original(const Member *member)
{
	const char *sql = "SELECT pg_postmaster_start_time() AS started";
	const char *error;
	const char *started;
	PGconn *conn;

	if (member == NULL || !member->self || member->conninfo == NULL ||
		server.data_directory == NULL || !has_alarm(member, "amnesia"))
		return false;
	conn = try_connect(member->conninfo, &error);
	started = conn != NULL ? field(try_query(conn, sql, NO_PARAMETERS), 0, "started") : NULL;
	PQfinish(conn);
	return started != NULL && !equal(started, query_value(server.conn, sql, NO_PARAMETERS));
}

const char *
open_command(void)
{
	const char *quoted = quote_shell(server.data_directory);

	return format("%s stop -D %s && paxosctl open --copied %s",
				  quote_shell(server_program("pg_ctl")), quoted, quoted);
}

const char *
open_hint(const char *otherwise)
{
	return format("This server is a copy.  %s  To keep its tables and read them, run: %s",
				  otherwise, open_command());
}
