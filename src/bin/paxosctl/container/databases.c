/*
 * databases.c
 *	  The further databases of a container's server.
 *
 * A volume starts without room for them, because it may belong to a cluster that replicates one database.  It gets the room, and one
 * restart, when it forms a cluster or has found one that has room.  The settings go into postgresql.auto.conf, so that
 * the server's arguments override them, and "paxosctl config" can change them.
 *
 * Except for "postgres", only a new volume has its databases converted or dropped.  They are what the initialization has made, because clients
 * could not write yet (stage.c).
 */
#include <stdlib.h>

#include "databases.h"
#include "configuration.h"
#include "files.h"
#include "further.h"
#include "replicate.h"
#include "report.h"
#include "server.h"
#include "stage.h"

static const char *
source_of(const char *name)
{
	return query_value(server.conn, "SELECT source FROM pg_settings WHERE name = $1",
					   PARAMETERS(name));
}

static void
make_room(int databases)
{
	bool must_restart = false;

	if (databases == 0 ||
		(equal(source_of(MAX_DATABASES), "command line") && max_databases(server.conn) == 0))
		return;
	for (const Minimum *m = minimums_for(databases); m->name != NULL; m++)
	{
		const char *source = source_of(m->name);

		if (strtol(server_setting(m->name), NULL, 10) >= m->value ||
			equal(source, "command line") || (m->has_fitting_default && equal(source, "default")))
			continue;
		execute(server.conn, "ALTER SYSTEM SET %s = %d", m->name, m->value);
		must_restart = true;
	}
	if (!must_restart)
		return;
	note("paxosctl: restarting the server, with room for %d further databases", databases);
	write_file(RESTART_FILE, "");
	finish(EXIT_OK);
}

void
prepare_databases_for_forming(void)
{
	make_room(equal(source_of(MAX_DATABASES), "default") ? DEFAULT_MAX_DATABASES
														 : max_databases(server.conn));
	if (read_stage() == STAGE_NEW)
		write_file(CONVERT_FILE, "");
	else
		remove_file(CONVERT_FILE);
}

void
prepare_databases_for_joining(PGconn *member)
{
	make_room(max_databases(member));
}

/* The scripts have made their templates on every node. */
static void
convert_databases_of_scripts(void)
{
	PGresult *found = query(server.conn,
							"SELECT name FROM paxos.databases JOIN pg_database ON datname = name "
							"WHERE state IN ('local', 'converting') "
							"AND datallowconn AND NOT datistemplate ORDER BY name",
							NO_PARAMETERS);

	for (int i = 0; i < PQntuples(found); i++)
	{
		note("paxosctl: replicating database \"%s\"", one_line(field(found, i, "name")));
		replicate_database(field(found, i, "name"), true);
	}
}

void
replicate_initial_databases(void)
{
	if (max_databases(server.conn) == 0)
	{
		execute(server.conn, "SELECT paxos.replicate_database()");
		return;
	}
	replicate_server();
	if (read_file(CONVERT_FILE) != NULL)
		convert_databases_of_scripts();
	replicate_default_database();
	remove_file(CONVERT_FILE);
	note_local_databases();
}

void
drop_initial_database(const char *database)
{
	execute(server.conn, "SET client_min_messages = warning");
	if (query_is_true(server.conn, "SELECT datistemplate FROM pg_database WHERE datname = $1",
					  PARAMETERS(database)))
		execute(server.conn, "ALTER DATABASE %s IS_TEMPLATE false", quote_name(database));
	execute(server.conn, "DROP DATABASE IF EXISTS %s WITH (FORCE)", quote_name(database));
}

/* One that the cluster has dropped since must not come back.  One that is local on the member stays, and is local here. */
void
discard_initial_databases(PGconn *member)
{
	PGresult *own = query(server.conn,
						  "SELECT datname FROM pg_database "
						  "WHERE datname NOT IN ('template0', 'template1') ORDER BY datname",
						  NO_PARAMETERS);

	if (!replicates_server(member))
		return;
	for (int i = 0; i < PQntuples(own); i++)
	{
		const char *name = field(own, i, "datname");

		if (query_is_true(member,
						  "SELECT bool_and(state = 'local') FROM paxos.databases WHERE name = $1",
						  PARAMETERS(name)))
			continue;
		note("paxosctl: dropping the new database \"%s\", which the initialization has made",
			 one_line(name));
		drop_initial_database(name);
	}
}
