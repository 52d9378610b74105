/*
 * values.c
 *	  The settings that the members have, and those that they share.
 *
 * The usual connections override the time zone, the search path and much else (database.c).  So the values are read
 * over a second one, which is like a client's.  Its one query must be safe with any search path: it has no operator, and
 * qualifies its names.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "values.h"

static PGresult *
read_values(const Member *member)
{
	static PGresult *cached[MAX_MEMBERS];
	static const Member *members[MAX_MEMBERS];
	PGconn *conn;
	int i = 0;

	while (members[i] != NULL && members[i] != member)
		i++;
	if (members[i] == NULL && (conn = connect_like_client(member->conn)) != NULL)
	{
		cached[i] = try_query(conn,
							  "SELECT name, pg_catalog.current_setting(name) AS value, source "
							  "FROM pg_catalog.pg_settings",
							  NO_PARAMETERS);
		PQfinish(conn);
	}
	members[i] = member;
	return cached[i];
}

int
row_named(const PGresult *rows, const char *name)
{
	for (int i = 0; i < PQntuples(rows); i++)
	{
		if (strcasecmp(field(rows, i, "name"), name) == 0)
			return i;
	}
	return -1;
}

Value
value_on(const Member *member, const char *name)
{
	const PGresult *rows = member->conn != NULL ? read_values(member) : NULL;
	int row = row_named(rows, name);
	Value value = {0};

	if (row < 0)
		return value;
	value =
		(Value){field(rows, row, "name"), field(rows, row, "value"), field(rows, row, "source")};

	/* These say nothing about other roles' sessions. */
	if (ends_with(value.source, "user") || equal(value.source, "client") ||
		equal(value.source, "session"))
		value.text = NULL;
	return value;
}

/* After a reload, PostgreSQL also marks a setting whose line in a file is overridden by the command line. */
const char *
pending_settings(PGconn *conn, const char *only_name)
{
	return field(
		try_query(conn,
				  "SELECT string_agg(name, ', ') AS names FROM pg_settings WHERE pending_restart "
				  "AND source <> 'command line' AND name = coalesce($1, name)",
				  PARAMETERS(only_name)),
		0, "names");
}

PGresult *
shared_settings(PGconn *conn)
{
	PGresult *rows;

	if (conn == NULL)
		return NULL;
	rows = try_query(conn, "SELECT * FROM paxos.shared_settings() ORDER BY lower(name)",
					 NO_PARAMETERS);
	return succeeded(rows) ? rows : NULL;
}

bool
is_secret(const char *name)
{
	static const char *const words[] = {"secret", "passw",    "passphrase", "token",
										"key",    "conninfo", "dsn",        "credential"};

	for (int i = 0; i < lengthof(words); i++)
	{
		if (strchr(name, '.') != NULL && strcasestr(strchr(name, '.'), words[i]) != NULL)
			return true;
	}
	return false;
}
