/*
 * server.c
 *	  The PostgreSQL server on which paxosctl is run: finding it, and connecting to it.
 *
 * If root runs the program, it continues as the owner of the data directory.  Files then get the
 * right owner, peer authentication works, and nothing that the server says is acted on with root's
 * privileges.  Root remains the saved user ID, because only root can restart a server that systemd
 * manages (restart.c), and give a rewritten file back to another owner (files.c).
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "address.h"
#include "files.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"

#define STARTUP_SECONDS 120
#define MAX_CLUSTERS 16

/* Lines of postmaster.pid. */
#define LINE_PORT 4
#define LINE_SOCKET_DIRECTORY 5
#define LINE_LISTEN_ADDRESS 6

/* Each cluster of the server has its workers in its database.  From version 1.5 on, only their application name tells which. */
#define WORKERS                                                      \
	"FROM pg_database d WHERE EXISTS (SELECT FROM pg_stat_activity " \
	"WHERE backend_type IN ('paxos proposer', 'paxos learner') "     \
	"AND (datid = d.oid OR application_name::name = ('paxos: ' || d.datname)::name))"

#define LOCATION_HINT \
	"Check that the server is running.  Use --pgdata, --cluster or --port to select another one."

Server server;

/* The part of the connection string that leads to the server. */
static Buffer location;

/* ---- finding the server ---- */

static const char *
debian_data_directory(const char *cluster)
{
	const char *slash = strchr(cluster, '/');
	char line[4096] = "";
	FILE *output;

	if (slash == NULL)
		fail(EXIT_USAGE, NULL, "Write it as in \"15/main\".", "invalid cluster name \"%s\"",
			 cluster);
	output = popen(format("pg_conftool --short %s %s show data_directory 2>/dev/null",
						  quote_shell(format("%.*s", (int) (slash - cluster), cluster)),
						  quote_shell(slash + 1)),
				   "r");
	if (output == NULL || fgets(line, sizeof(line), output) == NULL || pclose(output) != 0)
		fail(EXIT_NO_CONNECTION, NULL, "pg_lsclusters lists the servers of this machine.",
			 "could not find cluster \"%s\"", cluster);
	return trimmed(line);
}

/* Options come before the environment.  NULL leaves the choice to libpq. */
static const char *
named_data_directory(void)
{
	const char *cluster = getenv("PGCLUSTER");

	if (options.pgdata != NULL)
		return options.pgdata;
	if (options.cluster != NULL)
		return debian_data_directory(options.cluster);
	if (options.host != NULL || options.port != NULL || getenv("PGHOST") != NULL ||
		getenv("PGPORT") != NULL)
		return NULL;
	return cluster != NULL ? debian_data_directory(cluster) : getenv("PGDATA");
}

void
leave_root(const char *data_directory)
{
	const struct passwd *owner;
	struct stat directory;

	if (geteuid() != 0)
		return;
	if (data_directory != NULL && stat(data_directory, &directory) != 0)
		fail(EXIT_NO_CONNECTION, NULL, LOCATION_HINT, "could not access directory \"%s\": %s",
			 data_directory, strerror(errno));
	owner = data_directory != NULL ? getpwuid(directory.st_uid) : getpwnam("postgres");
	if (data_directory != NULL && (owner == NULL || owner->pw_uid == 0))
		fail(EXIT_NO_CONNECTION, "It belongs to root, or to an unknown user.", LOCATION_HINT,
			 "cannot use data directory \"%s\"", data_directory);
	if (owner == NULL)
		return; /* require_server_files() objects */
	if (initgroups(owner->pw_name, owner->pw_gid) != 0 || setgid(owner->pw_gid) != 0 ||
		setresuid(owner->pw_uid, owner->pw_uid, 0) != 0 || setenv("HOME", owner->pw_dir, 1) != 0)
		fail_system("could not switch to user \"%s\"", owner->pw_name);
}

bool
started_by_root(void)
{
	uid_t real;
	uid_t effective;
	uid_t saved;

	return getresuid(&real, &effective, &saved) == 0 && saved == 0;
}

static const char *
line_of(const char *text, int number)
{
	while (--number > 0 && strchr(text, '\n') != NULL)
		text = strchr(text, '\n') + 1;
	return format("%.*s", number > 0 ? 0 : (int) strcspn(text, "\n"), text);
}

static const char *
listening_host(const char *address)
{
	return equal(address, "*") || equal(address, "0.0.0.0") || equal(address, "::") ? "localhost"
																					: address;
}

static void
read_pid_file(const char *data_directory, const char **host, const char **port)
{
	const char *path = format("%s/postmaster.pid", data_directory);
	const char *text;

	if (access(path, R_OK) != 0)
		fail(EXIT_NO_CONNECTION, format("Could not open file \"%s\": %s.", path, strerror(errno)),
			 errno == EACCES ? "Run paxosctl as root, or as the user that runs the server."
							 : "Start the server, or name its data directory with --pgdata.",
			 "could not find a running server in \"%s\"", data_directory);
	text = read_file(path);
	*port = line_of(text, LINE_PORT);
	*host = line_of(text, LINE_SOCKET_DIRECTORY);
	if (**host == '\0')
		*host = listening_host(line_of(text, LINE_LISTEN_ADDRESS));
	else if (**host != '/' && **host != '@')
		*host = format("%s/%s", data_directory, *host);
}

static void
add_to_location(const char *keyword, const char *preferred, const char *otherwise)
{
	const char *value = preferred != NULL ? preferred : otherwise;

	if (value != NULL)
		append(&location, "%s=%s ", keyword, quote_conninfo(value));
}

void
locate_server(void)
{
	const char *directory = named_data_directory();
	const char *absolute = directory != NULL ? realpath(directory, NULL) : NULL;
	const char *host = NULL;
	const char *port = NULL;

	leave_root(directory);
	location = (Buffer){0};
	if (directory != NULL)
		read_pid_file(absolute != NULL ? absolute : directory, &host, &port);
	add_to_location("host", options.host, host);
	add_to_location("port", options.port, port);
	add_to_location("user", options.username, NULL);
}

/* ---- connecting ---- */

bool
try_database(const char *database, const char **error)
{
	PGconn *conn =
		try_connect(format("%sdbname=%s", contents(&location), quote_conninfo(database)), error);

	if (conn == NULL)
		return false;
	PQfinish(server.conn);
	server.conn = conn;
	server.database = database;
	server.superuser = equal(PQparameterStatus(conn, "is_superuser"), "on");
	return true;
}

static _Noreturn void
fail_to_connect(const char *error)
{
	fail(EXIT_NO_CONNECTION, error,
		 strstr(error, "FATAL") != NULL || strstr(error, "password") != NULL
			 ? "Run paxosctl as root or as the user that runs the server, or use --username and a "
			   "password file."
			 : LOCATION_HINT,
		 "could not connect to the server");
}

void
use_database(const char *database)
{
	const char *error;

	if (!try_database(database, &error))
		fail_to_connect(error);
}

const char *
try_reconnect(void)
{
	double deadline = seconds_now() + STARTUP_SECONDS;
	const char *error;

	while (!try_database(server.database, &error))
	{
		if (seconds_now() > deadline)
			return error;
		pause_briefly();
	}
	return NULL;
}

bool
server_is_down(void)
{
	return PQping(format("%sconnect_timeout=5", contents(&location))) == PQPING_NO_RESPONSE;
}

/* A directory of the same name on this machine may belong to another server. */
static void
enter_data_directory(void)
{
	const char *directory;
	const char *pid_file;

	if (!server.superuser)
		return;
	directory = server_setting("data_directory");
	pid_file = format("%s/postmaster.pid", directory);
	if (access(pid_file, R_OK) == 0 &&
		equal(read_file(pid_file),
			  query_value(server.conn, "SELECT pg_read_file('postmaster.pid')", NO_PARAMETERS)) &&
		chdir(directory) == 0)
		server.data_directory = directory;
}

PGPing
ping_server(const char *database)
{
	locate_server();
	return PQping(format("%sdbname=%s connect_timeout=5 application_name=paxosctl",
						 contents(&location), quote_conninfo(database)));
}

/* The certificate is for the member's name, which may not resolve.  Only members have one of this authority. */
bool
try_as_node(const char *database)
{
	const char *text = read_file("postmaster.pid");
	const char *error;
	PGconn *conn;
	Address address;

	if (text == NULL)
		return false;
	address = (Address){listening_host(line_of(text, LINE_LISTEN_ADDRESS)),
						(int) strtol(line_of(text, LINE_PORT), NULL, 10)};
	conn = try_connect(format("%s sslmode=verify-ca", node_conninfo(address, database)), &error);
	if (conn == NULL)
		return false;
	PQfinish(server.conn);
	server = (Server){.conn = conn, .database = database};
	return true;
}

void
open_server(const char *database)
{
	const char *error;
	const char *ignored;

	locate_server();
	if (!try_database(database, &error))
	{
		if (!try_database("postgres", &error) && !try_database("template1", &ignored))
			fail_to_connect(error);
		if (query_value(server.conn, "SELECT 1 FROM pg_database WHERE datname = $1",
						PARAMETERS(database)) != NULL)
			use_database(database);
	}
	enter_data_directory();
}

int
max_databases(PGconn *conn)
{
	return (int) field_number(
		query(conn, "SELECT setting FROM pg_settings WHERE name = '" MAX_DATABASES "'",
			  NO_PARAMETERS),
		0, "setting");
}

/* The only database in paxos.database; NULL if it lists several.  SHOW would answer with the current database. */
static const char *
root_database(void)
{
	const char *list =
		query_value(server.conn, "SELECT reset_val FROM pg_settings WHERE name = 'paxos.database'",
					NO_PARAMETERS);

	if (list == NULL)
		return NULL;
	list = trimmed(list);
	if (list[0] == '"' && strchr(list + 1, '"') == list + strlen(list) - 1)
		return format("%.*s", (int) strlen(list) - 2, list + 1);
	return strchr(list, ',') == NULL ? list : NULL;
}

const char *
instead_of_further(const char *database)
{
	const char *root = root_database();

	if (root == NULL || equal(root, database) ||
		query_value(server.conn, "SELECT 1 " WORKERS " AND datname = $1", PARAMETERS(database)) ==
			NULL)
		return database;
	if (options.database != NULL)
		fail(EXIT_USAGE, format("Its members are those of database \"%s\".", root),
			 "Omit --dbname.  The command then concerns all databases.",
			 "database \"%s\" is replicated as a part of the whole server", database);
	return root;
}

PGresult *
databases_with_workers(void)
{
	return query(server.conn,
				 "SELECT datname " WORKERS " AND datname = coalesce($1, datname) ORDER BY 1",
				 PARAMETERS(root_database()));
}

const char *
only_cluster_database(void)
{
	PGresult *found = databases_with_workers();

	if (root_database() != NULL)
		return root_database();
	if (PQntuples(found) > 1)
		fail(EXIT_USAGE, NULL, "Select one with --dbname.", "this server has several clusters");
	return PQntuples(found) == 1 ? field(found, 0, "datname") : server_setting("paxos.database");
}

static void
open_loaded_server(const char *database)
{
	open_server(database != NULL ? database : "postgres");
	if (!library_is_loaded())
		fail(EXIT_ERROR, "shared_preload_libraries does not include paxos_ext.",
			 "Run \"paxosctl init\" or \"paxosctl join\".  If you have done that, restart the "
			 "server and repeat that command.",
			 "this server has not loaded paxos_ext");
}

const char *
named_database(void)
{
	return options.database != NULL ? options.database : getenv("PGDATABASE");
}

const char *
open_node_database(void)
{
	const char *database = named_database();

	open_loaded_server(database);
	database = database != NULL ? instead_of_further(database) : only_cluster_database();
	if (database != NULL && !equal(database, server.database))
		use_database(database);
	return node_state();
}

static bool
has_cluster(const char *state)
{
	return !equal(state, "no extension") && !equal(state, "no cluster");
}

_Noreturn void
fail_no_cluster(void)
{
	fail(EXIT_ERROR, NULL,
		 "Run \"paxosctl init\" or \"paxosctl join\", or select another database with --dbname.",
		 "database \"%s\" is not in a cluster", server.database);
}

void
open_cluster_database(void)
{
	if (!has_cluster(open_node_database()))
		fail_no_cluster();
}

void
open_database_to_look(void)
{
	if (options.database == NULL)
	{
		open_cluster_database();
		return;
	}
	open_loaded_server(options.database);
	if (!equal(options.database, server.database))
		use_database(options.database);
	if (!has_cluster(node_state()))
		fail_no_cluster();
}

const char **
open_cluster_databases(const char *database)
{
	static const char *databases[MAX_CLUSTERS + 1];
	PGresult *found;
	int n = 0;

	open_loaded_server(named_database());
	database = instead_of_further(database);
	found = databases_with_workers();
	for (int i = 0; i < PQntuples(found) && n < MAX_CLUSTERS; i++)
	{
		if (database != NULL && !equal(database, field(found, i, "datname")))
			continue;
		use_database(field(found, i, "datname"));
		if (has_cluster(node_state()))
			databases[n++] = server.database;
	}
	if (n == 0)
		fail_no_cluster();
	return databases;
}

void
require_server_files(void)
{
	struct stat directory;
	int fd;

	if (!server.superuser)
		fail(EXIT_ERROR, NULL,
			 "Run paxosctl as root or as the user that runs the server, or use --username.",
			 "role \"%s\" is not a superuser", PQuser(server.conn));
	if (server.data_directory == NULL || stat(".", &directory) != 0 ||
		directory.st_uid != geteuid() || geteuid() == 0)
		fail(EXIT_ERROR, NULL,
			 "Run this command on the server's machine, as the user that runs the server, or as "
			 "root with --pgdata.",
			 "cannot change the files in data directory \"%s\"", server_setting("data_directory"));
	fd = open(".", O_RDONLY | O_CLOEXEC);
	if (fd < 0 || (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK))
		fail(EXIT_ERROR, NULL, "Wait for it to finish.",
			 "another paxosctl is changing this server");
}

/* ---- its state ---- */

const char *
server_setting(const char *name)
{
	return query_value(server.conn, "SELECT setting FROM pg_settings WHERE name = $1",
					   PARAMETERS(name));
}

const char *
server_program(const char *name)
{
	return query_value(server.conn,
					   "SELECT setting || '/' || $1 FROM pg_config WHERE name = 'BINDIR'",
					   PARAMETERS(name));
}

bool
library_is_loaded(void)
{
	return server_setting("paxos.statement_timeout") != NULL;
}

bool
is_container(void)
{
	return query_value(server.conn, "SELECT current_setting('" PEERS_SETTING "', true)",
					   NO_PARAMETERS) != NULL;
}

const char *
node_state(void)
{
	double deadline = seconds_now() + STARTUP_SECONDS;
	const char *state;

	if (extension_schema(server.conn) == NULL)
		return "no extension";

	/* The workers need a moment to notice a restart, or the extension. */
	while (state =
			   field(query_extension(server.conn, "SELECT state FROM paxos.status"), 0, "state"),
		   (equal(state, "starting") || equal(state, "no extension")) && seconds_now() < deadline)
		pause_briefly();
	return state;
}
