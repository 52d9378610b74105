/*
 * closed.c
 *	  Keeping clients out of a replicated database whose data this server lacks.
 *
 * The library enforces the mark, and removes it when the data has arrived (replicated/closed.c).  "join" sets it earlier than
 * the library could.  Until the restart that loads the library for this database, it is also read-only, so that
 * clients with a list of hosts skip it.
 */
#include "closed.h"
#include "configuration.h"
#include "plan.h"
#include "report.h"
#include "server.h"

#define CLOSED_SETTING "paxos.closed"
#define READ_ONLY_SETTING "default_transaction_read_only"

/* By this spelling, a later run tells its value from an administrator's. */
#define OUR_TRUE "ye"

/* NULL if the current database does not set it. */
static const char *
value_for_database(PGconn *conn, const char *name)
{
	return query_value(
		conn,
		"SELECT split_part(entry, '=', 2) FROM pg_db_role_setting, unnest(setconfig) entry, pg_database d"
		" WHERE (setdatabase, setrole, datname) = (d.oid, 0, current_database()) AND split_part(entry, '=', 1) = $1",
		PARAMETERS(name));
}

/* In a database that paxos.database does not name, the library tells no client to try its next host. */
static bool
library_works_for(const char *database)
{
	const char *running = server_setting("paxos.database");

	return equal(running, database) || equal(running, database_setting(database));
}

static void
close_step(const void *database)
{
	const char *name = quote_name(database);

	execute(server.conn, "ALTER DATABASE %s SET " CLOSED_SETTING " = on", name);
	if (library_works_for(database))
		return;
	if (value_for_database(server.conn, READ_ONLY_SETTING) == NULL)
		execute(server.conn, "ALTER DATABASE %s SET " READ_ONLY_SETTING " = " OUR_TRUE, name);

	/* That has no effect on sessions that are open. */
	(void) query_value(
		server.conn,
		"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity JOIN pg_roles r ON r.oid = usesysid"
		" WHERE datname = $1 AND backend_type = 'client backend' AND NOT rolsuper",
		PARAMETERS(database));
}

void
plan_closing(const char *database)
{
	plan_add(close_step, database, "close database \"%s\" to clients until it has the data%s",
			 database,
			 library_works_for(database) ? "" : " (until the restart, make it read-only)");
}

void
finish_closing(void)
{
	if (equal(value_for_database(server.conn, READ_ONLY_SETTING), OUR_TRUE))
		execute(server.conn, "ALTER DATABASE %s RESET " READ_ONLY_SETTING,
				quote_name(server.database));
}

bool
database_is_closed(PGconn *conn)
{
	return value_for_database(conn, CLOSED_SETTING) != NULL;
}

void
note_if_closed(void)
{
	const char *others;

	if (!database_is_closed(server.conn))
		return;
	note("Until then, database \"%s\" is closed to clients.  To use it as a local database, remove "
		 "this server from their lists of hosts, and run: %s",
		 server.database,
		 psql_command(
			 server_setting("port"), server.database,
			 format("ALTER DATABASE %s RESET " CLOSED_SETTING, quote_name(server.database))));
	others = query_value(server.conn,
						 "SELECT string_agg(format('\"%s\"', datname), ', ' ORDER BY datname) "
						 "FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase "
						 "WHERE datname <> current_database() AND setrole = 0 "
						 "AND '" CLOSED_SETTING "=on' = ANY (setconfig)",
						 NO_PARAMETERS);
	if (others != NULL)
		note("The same goes for %s.", one_line(others));
}
