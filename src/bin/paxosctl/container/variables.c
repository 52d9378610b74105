/*
 * variables.c
 *	  What the environment tells "run" and "probe".
 *
 * The variables POSTGRES_* mean what they mean in the official image of PostgreSQL.
 *
 * A file is read alike however it was saved.  Version 1.3 took a byte order mark, a CR or a space for a part of the value, and made
 * keys, roles and databases from that.  So a value has several readings.  The first is for whatever is new.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster.h"
#include "variables.h"
#include "files.h"
#include "http.h"
#include "options.h"
#include "report.h"

#define DEFAULT_DRAIN_SECONDS 30
#define MAX_DRAIN_SECONDS 86400

Container container;

const char *
variable(const char *name)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

static void
add_reading(Readings *readings, const char *value)
{
	for (int i = 0; i < readings->n; i++)
	{
		if (equal(readings->values[i], value))
			return;
	}
	if (value != NULL)
		readings->values[readings->n++] = value;
}

static Readings
only(const char *value)
{
	return (Readings){{value}, value != NULL};
}

/* The message has no path, in case the variable holds the secret itself. */
static Buffer
file_named_by(const char *name)
{
	if (access(variable(name), R_OK) != 0)
		fail(EXIT_USAGE, NULL, NULL, "could not read the file that %s names: %s", name,
			 strerror(errno));
	return read_bytes(variable(name));
}

/* The last reading is for a file that has been saved again since, without its mark. */
Readings
readings_of_file(const char *name, Tidy tidy)
{
	Buffer bytes = file_named_by(name);
	const char *text = saved_text(bytes);
	Readings readings = {0};

	for (size_t n = strlen(bytes.data); n > 0 && bytes.data[n - 1] == '\n'; n--)
		bytes.data[n - 1] = '\0';
	add_reading(&readings, text != NULL ? tidy(text) : NULL);
	add_reading(&readings, bytes.data);
	add_reading(&readings, text != NULL ? format(BYTE_ORDER_MARK "%s", tidy(text)) : NULL);
	return readings;
}

/* initdb takes no more of a password.  Its spaces count. */
static char *
first_line(const char *text)
{
	return format("%.*s", (int) strcspn(text, "\n"), text);
}

static Readings
variable_or_file(const char *name, Tidy tidy, Readings otherwise)
{
	const char *of_file = format("%s_FILE", name);

	if (variable(name) != NULL && variable(of_file) != NULL)
		fail(EXIT_USAGE, NULL, NULL, "cannot specify both %s and %s", name, of_file);
	if (variable(of_file) != NULL)
		return readings_of_file(of_file, tidy);
	return variable(name) != NULL ? only(format("%s", variable(name))) : otherwise;
}

/* Kubernetes makes variables from files, with their line ends. */
static void
read_password(void)
{
	const char *given = variable("POSTGRES_PASSWORD");

	container.passwords = variable_or_file("POSTGRES_PASSWORD", first_line, only(NULL));
	if (given == NULL)
		return;
	container.passwords = only(format("%.*s", (int) strcspn(given, "\r\n"), given));
	add_reading(&container.passwords, format("%s", given));
}

/* Version 1.3 has refused a name with a CR. */
static void
read_database(void)
{
	const char *path = format("%s/" DATABASE_FILE, container.directory);
	Readings names = options.database != NULL
						 ? only(options.database)
						 : variable_or_file("POSTGRES_DB", trimmed, container.superusers);

	container.database = names.values[0];
	for (int i = names.n - 1; i > 0; i--)
	{
		if (strpbrk(names.values[i], "\r\n") == NULL)
			container.former_database = names.values[i];
	}
	if (access(path, R_OK) == 0 && equal(read_file(path), container.former_database))
		container.database = container.former_database;
}

void
read_login_variables(void)
{
	const char *directory = options.pgdata != NULL ? options.pgdata : variable("PGDATA");

	if (directory == NULL)
		fail(EXIT_USAGE, NULL, "Set PGDATA.", "no data directory specified");
	container.directory =
		directory[0] == '/' ? directory : format("%s/%s", realpath(".", NULL), directory);
	container.superusers = options.username != NULL
							   ? only(options.username)
							   : variable_or_file("POSTGRES_USER", trimmed, only("postgres"));
	read_database();
	read_password();
}

static void
read_peers(void)
{
	Buffer text = {0};

	container.peers = addresses_in_variable("PAXOS_PEERS");
	for (const Address *peer = container.peers; peer->host != NULL; peer++)
	{
		for (const Address *other = container.peers; other < peer; other++)
		{
			if (same_address(*peer, *other))
				fail(EXIT_USAGE, NULL, NULL, "PAXOS_PEERS lists %s twice", address_text(*peer));
		}
		append_item(&text, ",", address_text(*peer));
		container.n_peers++;
	}
	if (container.n_peers == 0 || container.n_peers >= MAX_MEMBERS)
		fail(EXIT_USAGE, NULL, "List the host names of all nodes, as in PAXOS_PEERS=db1,db2,db3.",
			 "PAXOS_PEERS must list 1 to %d nodes", MAX_MEMBERS - 1);
	container.peers_text = text.data;
}

/* A pod's host name is the first label of its name in DNS. */
static void
find_self(void)
{
	char host_name[256] = "";
	const char *name = variable("PAXOS_NAME");
	int matches = 0;

	if (name == NULL && gethostname(host_name, sizeof(host_name) - 1) != 0)
		fail_system("could not get the host name");
	if (name == NULL)
		name = host_name;
	for (const Address *peer = container.peers; peer->host != NULL; peer++)
	{
		if (equal_ignoring_case(name, peer->host) ||
			equal_ignoring_case(name, address_text(*peer)) ||
			equal_ignoring_case(name, default_member_name(*peer)))
		{
			container.self = peer;
			matches++;
		}
	}
	if (matches != 1)
		fail(EXIT_USAGE, format("The peers are %s.", container.peers_text),
			 "Set PAXOS_NAME to this node's entry in PAXOS_PEERS.",
			 "this node's name \"%s\" matches %s of the peers", name,
			 matches == 0 ? "none" : "several");
}

static void
read_drain_timeout(void)
{
	const char *text = variable("PAXOS_DRAIN_SECONDS");

	container.drain_seconds = text != NULL ? strtol(text, NULL, 10) : DEFAULT_DRAIN_SECONDS;
	if (text != NULL && (!is_number(text) || container.drain_seconds > MAX_DRAIN_SECONDS))
		fail(EXIT_USAGE, NULL, NULL, "PAXOS_DRAIN_SECONDS must be a number from 0 to %d",
			 MAX_DRAIN_SECONDS);
}

void
read_container_variables(void)
{
	read_login_variables();
	read_peers();
	find_self();
	read_drain_timeout();
	if (variable("PAXOS_HTTP") != NULL)
		container.http = parse_http_address(trimmed(variable("PAXOS_HTTP")), "PAXOS_HTTP");
	(void) addresses_in_variable("PAXOS_SERVICE_NAMES");
}

/* ---- the files of the initialization ---- */

typedef struct InitialFile
{
	const char *variable;
	Tidy tidy;
	bool can_be_empty;
} InitialFile;

static const InitialFile initial_files[] = {{"POSTGRES_DB_FILE", trimmed, false},
											{"POSTGRES_INITDB_ARGS_FILE", trimmed, true},
											{"POSTGRES_PASSWORD_FILE", first_line, true},
											{"POSTGRES_USER_FILE", trimmed, false}};

void
check_initial_files(void)
{
	for (const InitialFile *f = initial_files; f < initial_files + lengthof(initial_files); f++)
	{
		const char *text =
			variable(f->variable) != NULL ? saved_text(file_named_by(f->variable)) : "-";

		if (text == NULL)
			fail(EXIT_USAGE, NULL, "Save it as UTF-8.", "the file that %s names is not text",
				 f->variable);
		if (!f->can_be_empty && f->tidy(text)[0] == '\0')
			fail(EXIT_USAGE, NULL, NULL, "the file that %s names is empty", f->variable);
	}
}

/* One has a password, so the copies are in memory, and have no name.  The command may read them after it has given up root. */
void
substitute_initial_files(void)
{
	for (int i = 0; i < lengthof(initial_files); i++)
	{
		const char *name = initial_files[i].variable;
		Buffer bytes = variable(name) != NULL ? file_named_by(name) : (Buffer){0};
		const char *text = bytes.data != NULL ? saved_text(bytes) : NULL;
		char path[] = "/dev/shm/paxosctl-XXXXXX";
		int fd;

		text = text != NULL ? initial_files[i].tidy(text) : NULL;
		if (text == NULL || equal(bytes.data, text) || equal(bytes.data, format("%s\n", text)))
			continue;
		fd = mkstemp(path);
		if (fd < 0 || unlink(path) != 0 || fchmod(fd, 0444) != 0 || dprintf(fd, "%s\n", text) < 0 ||
			setenv(name, format("/proc/self/fd/%d", fd), 1) != 0)
			fail_system("could not copy the file that %s names", name);
	}
}
