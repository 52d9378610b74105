/*
 * volume.c
 *	  What "run" does before the server starts.
 *
 * A member's settings go on the server's command line.  So the first start needs no restart, and
 * postgresql.conf can be a read-only file outside the volume.
 *
 * Nothing here deletes data.  A volume whose initialization has not finished is refused: it lacks what
 * the remaining scripts would have made, and somebody may have used it since.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "configuration.h"
#include "variables.h"
#include "files.h"
#include "guards.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "secret.h"
#include "server.h"
#include "stage.h"
#include "volume.h"

/* ---- commands ---- */

/* The buffer holds an array of pointers. */
static void
add_word(Buffer *command, const char *word)
{
	append_bytes(command, (const void *) &word, sizeof(word));
}

static void
add_server_arguments(Buffer *command)
{
	for (char **argument = options.server_arguments; *argument != NULL; argument++)
		add_word(command, *argument);
}

static char **
end_command(Buffer *command)
{
	add_word(command, NULL);
	return (char **) command->data;
}

/* Each version of PostgreSQL has its own paxosctl, next to its programs. */
static const char *
program(const char *name)
{
	const char *self = realpath("/proc/self/exe", NULL);

	return self != NULL ? format("%s/%s", directory_of(self), name) : name;
}

static const char *
command_to_show(const char *name)
{
	Buffer command = {0};

	append(&command, "%s -C %s", quote_shell(program("postgres")), name);
	for (char **argument = options.server_arguments; *argument != NULL; argument++)
		append_item(&command, " ", quote_shell(*argument));
	return command.data;
}

/* The value that the user's files and arguments give to a setting. */
static const char *
users_setting(const char *name)
{
	FILE *output = popen(command_to_show(name), "r");
	char *line = NULL;
	size_t size = 0;

	if (output == NULL || getline(&line, &size, output) < 0 || pclose(output) != 0)
		fail(EXIT_ERROR, NULL, "Correct the setting or the argument that is named above.",
			 "could not read the server's configuration");
	return trimmed(line);
}

/* Without the library, the program knows the setting only if it is set. */
static bool
has_room_for_databases(void)
{
	char *value;

	return run_shell(format("%s 2>/dev/null", command_to_show(MAX_DATABASES)), &value) &&
		   strtol(value, NULL, 10) > 0;
}

/* ---- initialization ---- */

static const char *
in_volume(const char *name)
{
	return format("%s/%s", container.directory, name);
}

static bool
exists(const char *name)
{
	return access(in_volume(name), F_OK) == 0;
}

static void
become_owner(void)
{
	const struct passwd *owner;
	struct stat directory;

	if (geteuid() != 0)
		return;
	if (stat(container.directory, &directory) != 0)
		fail_system("could not access directory \"%s\"", container.directory);
	owner = getpwuid(directory.st_uid);
	if (owner == NULL || owner->pw_uid == 0)
		fail(EXIT_ERROR, "It belongs to root, or to an unknown user.",
			 "Give it to the user that is to run the server.", "cannot use data directory \"%s\"",
			 container.directory);
	if (initgroups(owner->pw_name, owner->pw_gid) != 0 || setgid(owner->pw_gid) != 0 ||
		setuid(owner->pw_uid) != 0 || setenv("HOME", owner->pw_dir, 1) != 0)
		fail_system("could not switch to user \"%s\"", owner->pw_name);
}

/* initdb wants an empty directory, so the marker has to wait for its first file. */
static bool
try_to_mark(void)
{
	int fd = exists("PG_VERSION")
				 ? open(in_volume(INITIALIZING_FILE), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644)
				 : -1;

	return fd >= 0 && close(fd) == 0;
}

/* A temporary server that the command starts can become a child of this process, too. */
static void
run_initialization(char **command, bool is_empty)
{
	pid_t child = start_child(SIGTERM);
	bool needs_marker = is_empty;
	pid_t ended;
	int status = 0;

	if (child == 0 && is_empty && options.init_command != NULL)
		substitute_initial_files();
	if (child == 0)
		become_program(command);
	do
	{
		ended = waitpid(-1, &status, needs_marker ? WNOHANG : 0);
		if (ended < 0 && errno != EINTR)
			fail_system("could not wait for \"%s\"", command[0]);
		needs_marker = needs_marker && !try_to_mark();
		if (is_empty && !needs_marker)
			lock_volume();
		if (ended == 0)
			pause_briefly();
	} while (ended != child);
	if (status != 0)
		fail(EXIT_ERROR, format("\"%s\" has failed.", command[0]), NULL,
			 "could not initialize data directory \"%s\"", container.directory);
}

static void
run_initdb(void)
{
	Buffer command = {0};
	int ends[2];

	if (container.passwords.n == 0 || container.passwords.values[0][0] == '\0')
		fail(EXIT_USAGE, NULL, "Set POSTGRES_PASSWORD_FILE or POSTGRES_PASSWORD.",
			 "the superuser has no password");
	become_owner();
	if (pipe(ends) != 0 || dprintf(ends[1], "%s\n", container.passwords.values[0]) < 0 ||
		close(ends[1]) != 0)
		fail_system("could not pass the password to initdb");
	add_word(&command, program("initdb"));
	add_word(&command, format("--username=%s", container.superusers.values[0]));
	add_word(&command, format("--pwfile=/dev/fd/%d", ends[0]));
	add_word(&command, "--auth=scram-sha-256");
	add_word(&command, "--encoding=UTF8");
	add_word(&command, "--locale=C.UTF-8");
	add_word(&command, "--no-instructions");
	run_initialization(end_command(&command), true);
	close(ends[0]);
	write_file(in_volume("pg_hba.conf"),
			   format("%shost all all all scram-sha-256\n", read_file(in_volume("pg_hba.conf"))));
}

/* The user's command also runs on a volume that has data, whose owner and permissions it may have to correct. */
static void
initialize(bool is_empty)
{
	Buffer command = {0};

	if (options.init_command != NULL)
	{
		add_word(&command, options.init_command);
		add_server_arguments(&command);
		run_initialization(end_command(&command), is_empty);
	}
	else if (is_empty)
		run_initdb();
}

/* ---- a node's files ---- */

/* Another database would get a second cluster. */
static void
check_same_database(void)
{
	const char *database = read_file(DATABASE_FILE);

	if (database != NULL && !equal(database, container.database))
		fail(EXIT_ERROR, NULL, "Check POSTGRES_DB.",
			 "the cluster of this volume has database \"%s\", not \"%s\"", database,
			 container.database);
}

void
prepare_volume(void)
{
	bool is_empty = !exists("PG_VERSION");

	lock_volume();
	if (is_empty)
	{
		check_no_data_nearby();
		check_initial_files();
	}
	if (exists(INITIALIZING_FILE))
		fail(EXIT_ERROR, "It was interrupted, or a script has failed.",
			 "Empty the volume.  To use it as it is, remove the file " INITIALIZING_FILE " in it.",
			 "the initialization of \"%s\" has not finished", container.directory);
	if (setenv("PGDATA", container.directory, 1) != 0)
		fail_system("could not set PGDATA");
	initialize(is_empty);
	lock_volume();
	become_owner();
	if (chdir(container.directory) != 0)
		fail_system("could not enter directory \"%s\"", container.directory);

	if (is_empty || (read_stage() == STAGE_OPEN && !exists(AUTHORITY_CERTIFICATE_FILE)))
		write_stage(is_empty ? STAGE_NEW : STAGE_EXISTING);
	else if (read_stage() != STAGE_OPEN)
		write_stage(read_stage()); /* version 1.3 has written fewer settings */
	remove_file(INITIALIZING_FILE);

	if (read_stage() > STAGE_EXISTING)
		check_same_database();
	install_secret();
}

/* A copy in the volume would not follow changes of the user's file. */
void
configure_node(void)
{
	const char *path = users_setting("hba_file");
	const char *text = hba_file_for_members(path, container.database, has_room_for_databases());
	const char *error = equal(read_file(path), text) ? NULL : try_write_file(path, text);

	if (error != NULL)
	{
		note("paxosctl: error: %s\n"
			 "paxosctl: hint: If \"%s\" is read-only, put these lines at its beginning:\n%s",
			 error, path, trimmed(hba_lines_for_members(container.database, true)));
		finish(EXIT_ERROR);
	}
	if (!equal(read_file(DATABASE_FILE), container.database))
		write_file(DATABASE_FILE, container.database);
}

/* ---- the server ---- */

static void
add_setting(Buffer *command, const char *name, const char *value)
{
	add_word(command, "-c");
	add_word(command, format("%s=%s", name, value));
}

char **
server_command(void)
{
	const char *host = container.self->host;
	const char *certificate = users_setting("ssl_cert_file");
	Buffer command = {0};

	if (!equal(certificate, NODE_FILE) && equal(users_setting("ssl"), "on"))
		fail(EXIT_ERROR, format("ssl_cert_file is \"%s\".", certificate),
			 "Remove the settings for TLS, and give the clients " AUTHORITY_CERTIFICATE_FILE ".",
			 "this server has its own TLS configuration");

	add_word(&command, program("postgres"));
	add_server_arguments(&command);
	add_setting(&command, "shared_preload_libraries",
				libraries_with_extension(users_setting("shared_preload_libraries")));
	add_setting(&command, "paxos.database", database_setting(container.database));
	add_setting(&command, PEERS_SETTING, container.peers_text);
	add_setting(&command, "port", format("%d", container.self->port));
	if (equal(users_setting("listen_addresses"), "localhost"))
		add_setting(&command, "listen_addresses", is_loopback(host) ? host : "*");
	add_setting(&command, "ssl", "on");
	add_setting(&command, "ssl_cert_file", NODE_FILE);
	add_setting(&command, "ssl_key_file", NODE_FILE);
	add_setting(&command, "ssl_ca_file", AUTHORITY_CERTIFICATE_FILE);
	return end_command(&command);
}
