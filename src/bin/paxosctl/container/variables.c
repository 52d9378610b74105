/*
 * variables.c
 *	  What the environment tells "run" and "probe".
 *
 * The variables POSTGRES_* mean what they mean in the official image of PostgreSQL.
 *
 * The shared secret is only turned into the key of the certificate authority.  It is not stored, sent
 * or passed to another program, and no message may include it.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "certificate.h"
#include "cluster.h"
#include "variables.h"
#include "files.h"
#include "options.h"
#include "report.h"

/* Whoever can connect sees the authority's public key, and can test guesses of the secret against it. */
#define MIN_SECRET_LENGTH 32
#define SECRET_HINT "Give all nodes the same file, with the output of \"openssl rand -hex 32\"."

#define DEFAULT_DRAIN_SECONDS 30
#define MAX_DRAIN_SECONDS 86400

Container container;

/* NULL also if it is empty. */
static const char *
variable(const char *name)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

/* The message has no path, in case the variable holds the secret itself. */
static char *
file_named_by(const char *name)
{
	char *text;

	if (access(variable(name), R_OK) != 0)
		fail(EXIT_USAGE, NULL, NULL, "could not read the file that %s names: %s", name,
			 strerror(errno));
	text = read_file(variable(name));
	for (size_t n = strlen(text); n > 0 && text[n - 1] == '\n'; n--)
		text[n - 1] = '\0';
	return text;
}

static const char *
variable_or_file(const char *name, const char *otherwise)
{
	const char *of_file = format("%s_FILE", name);

	if (variable(name) != NULL && variable(of_file) != NULL)
		fail(EXIT_USAGE, NULL, NULL, "cannot specify both %s and %s", name, of_file);
	if (variable(of_file) != NULL)
		return file_named_by(of_file);
	return variable(name) != NULL ? format("%s", variable(name)) : otherwise;
}

void
read_login_variables(void)
{
	const char *directory = options.pgdata != NULL ? options.pgdata : variable("PGDATA");

	if (directory == NULL)
		fail(EXIT_USAGE, NULL, "Set PGDATA.", "no data directory specified");
	container.directory =
		directory[0] == '/' ? directory : format("%s/%s", realpath(".", NULL), directory);
	container.superuser =
		options.username != NULL ? options.username : variable_or_file("POSTGRES_USER", "postgres");
	container.database = options.database != NULL
							 ? options.database
							 : variable_or_file("POSTGRES_DB", container.superuser);
	container.password = variable_or_file("POSTGRES_PASSWORD", NULL);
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
		if (equal(name, peer->host) || equal(name, address_text(*peer)) ||
			equal(name, default_member_name(*peer)))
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
read_secret(void)
{
	char *text;
	char *secret;

	if (variable("PAXOS_SECRET_FILE") == NULL)
		fail(EXIT_USAGE, NULL, SECRET_HINT, "PAXOS_SECRET_FILE is not set");
	text = file_named_by("PAXOS_SECRET_FILE");
	secret = trimmed(text);
	if (strlen(secret) < MIN_SECRET_LENGTH)
		fail(EXIT_USAGE, NULL, SECRET_HINT, "the secret has fewer than %d characters",
			 MIN_SECRET_LENGTH);
	container.authority_key = key_from_secret(secret);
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
	read_secret();
	read_drain_timeout();
	(void) addresses_in_variable("PAXOS_SERVICE_NAMES");
}

void
use_container_login(void)
{
	options.pgdata = container.directory;
	options.username = container.superuser;
	options.database = container.database;
	if (container.password != NULL && setenv("PGPASSWORD", container.password, 0) != 0)
		fail_system("could not set PGPASSWORD");
}
