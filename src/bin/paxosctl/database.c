/*
 * database.c
 *	  Connections and statements.
 *
 * paxosctl works as a superuser in a database that may belong to another role.  Every connection
 * therefore overrides what ALTER DATABASE can set, above all the search path, and so do the commands that
 * are printed.  Both call the extension's functions in schema paxos (sql/1.2/81-paxosctl.sql).
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "database.h"
#include "report.h"

#define SESSION_OPTIONS                                                                       \
	"-c search_path=pg_catalog,pg_temp -c role=none -c standard_conforming_strings=on "       \
	"-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed " \
	"-c statement_timeout=0 -c idle_session_timeout=0 -c DateStyle=ISO "                      \
	"-c client_min_messages=notice -c paxos.read_consistency=local -c paxos.ddl=tables "      \
	"-c TimeZone=UTC -c lock_timeout=0 -c quote_all_identifiers=off -c exit_on_error=off "    \
	"-c local_preload_libraries= -c debug_print_parse=off -c debug_print_rewritten=off "      \
	"-c idle_in_transaction_session_timeout=0 -c synchronous_commit=local "                   \
	"-c debug_print_plan=off -c paxos.connection_lock= -c paxos.fence= -c paxos.statement_timeout=30s"

/* The owner of the database could keep a session from starting with these. */
#define CLIENT_OPTIONS \
	"-c role=none -c local_preload_libraries= -c paxos.connection_lock= -c paxos.fence="

/* The login fails without the extension, as in net/login.c.  Schema paxos could then be another role's. */
#define REQUIRE_EXTENSION " -c default_table_access_method=paxos"

static void
show_notice(void *arg, const PGresult *notice)
{
	static const int fields[] = {PG_DIAG_MESSAGE_PRIMARY, PG_DIAG_MESSAGE_DETAIL,
								 PG_DIAG_MESSAGE_HINT};
	static const char *const labels[] = {"notice", "detail", "hint"};

	for (int i = 0; i < lengthof(fields); i++)
	{
		const char *text = PQresultErrorField(notice, fields[i]);

		if (text != NULL)
			note("paxosctl: %s: %s", labels[i], one_line(text));
	}
}

PGconn *
try_connect(const char *conninfo, const char **error)
{
	/*
	 * SQL_ASCII means no conversion.  The name of a database is then the same bytes in a statement,
	 * in the startup packet and in pg_hba.conf.
	 */
	static const char *const keywords[] = {"connect_timeout", "dbname",  "application_name",
										   "client_encoding", "options", NULL};
	const char *timeout = getenv("PGCONNECT_TIMEOUT");
	const char *values[] = {
		timeout != NULL ? timeout : "5", conninfo, "paxosctl", "SQL_ASCII", SESSION_OPTIONS, NULL};
	PGconn *conn = PQconnectdbParams(keywords, values, true);

	if (PQstatus(conn) != CONNECTION_OK)
	{
		*error = one_line(PQerrorMessage(conn));
		PQfinish(conn);
		return NULL;
	}
	PQsetNoticeReceiver(conn, show_notice, NULL);
	return conn;
}

const char *
conninfo_of(PGconn *conn)
{
	PQconninfoOption *given = PQconninfo(conn);
	Buffer conninfo = {0};

	for (const PQconninfoOption *o = given; o != NULL && o->keyword != NULL; o++)
	{
		if (o->val != NULL && o->val[0] != '\0')
			append(&conninfo, "%s=%s ", o->keyword, quote_conninfo(o->val));
	}
	PQconninfoFree(given);
	return contents(&conninfo);
}

PGconn *
connect_like_client(PGconn *conn)
{
	unsetenv("PGDATESTYLE");
	unsetenv("PGTZ");
	conn = PQconnectdb(format("%soptions='" CLIENT_OPTIONS "'", conninfo_of(conn)));
	if (PQstatus(conn) == CONNECTION_OK)
		return conn;
	PQfinish(conn);
	return NULL;
}

const char *
conninfo_value(const char *conninfo, const char *keyword)
{
	PQconninfoOption *parsed = PQconninfoParse(conninfo, NULL);
	const char *value = NULL;

	for (const PQconninfoOption *o = parsed; o != NULL && o->keyword != NULL; o++)
	{
		if (equal(o->keyword, keyword) && o->val != NULL)
			value = format("%s", o->val);
	}
	PQconninfoFree(parsed);
	return value;
}

PGresult *
try_query(PGconn *conn, const char *sql, Parameters parameters)
{
	if (parameters.n == 0)
		return PQexec(conn, sql);
	return PQexecParams(conn, sql, parameters.n, NULL, parameters.values, NULL, NULL, 0);
}

bool
succeeded(const PGresult *result)
{
	return PQresultStatus(result) == PGRES_TUPLES_OK || PQresultStatus(result) == PGRES_COMMAND_OK;
}

bool
has_sqlstate(const PGresult *result, const char *sqlstate)
{
	return equal(PQresultErrorField(result, PG_DIAG_SQLSTATE), sqlstate);
}

void
fail_query(PGconn *conn, const PGresult *result, const char *hint)
{
	const char *message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);

	if (message == NULL || PQstatus(conn) != CONNECTION_OK)
		fail(EXIT_NO_CONNECTION, PQerrorMessage(conn), "Repeat the command.",
			 "lost the connection to the server");
	fail(has_sqlstate(result, "57P03") ? EXIT_NO_QUORUM : EXIT_ERROR,
		 PQresultErrorField(result, PG_DIAG_MESSAGE_DETAIL),
		 hint != NULL ? hint : PQresultErrorField(result, PG_DIAG_MESSAGE_HINT), "%s", message);
}

PGresult *
query(PGconn *conn, const char *sql, Parameters parameters)
{
	PGresult *result = try_query(conn, sql, parameters);

	if (!succeeded(result))
		fail_query(conn, result, NULL);
	return result;
}

const char *
query_value(PGconn *conn, const char *sql, Parameters parameters)
{
	PGresult *result = query(conn, sql, parameters);
	const char *value = NULL;

	if (PQntuples(result) > 0 && !PQgetisnull(result, 0, 0))
		value = format("%s", PQgetvalue(result, 0, 0));
	PQclear(result);
	return value;
}

bool
query_is_true(PGconn *conn, const char *sql, Parameters parameters)
{
	return equal(query_value(conn, sql, parameters), "t");
}

void
execute(PGconn *conn, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	PQclear(query(conn, vformat(fmt, args), NO_PARAMETERS));
	va_end(args);
}

const char *
field(const PGresult *result, int row, const char *column)
{
	int number = PQfnumber(result, column);

	if (number < 0 || row >= PQntuples(result) || PQgetisnull(result, row, number))
		return NULL;
	return PQgetvalue(result, row, number);
}

bool
field_is_true(const PGresult *result, int row, const char *column)
{
	return equal(field(result, row, column), "t");
}

long long
field_number(const PGresult *result, int row, const char *column)
{
	const char *value = field(result, row, column);

	return value != NULL ? strtoll(value, NULL, 10) : 0;
}

const char *
extension_problem(PGconn *conn)
{
	PGresult *found =
		try_query(conn, "SELECT FROM pg_extension WHERE extname = 'paxos_ext'", NO_PARAMETERS);
	const char *problem = NULL;

	if (!succeeded(found))
		problem = one_line(PQerrorMessage(conn));
	else if (PQntuples(found) == 0)
		problem = format("extension paxos_ext is missing in database \"%s\"", PQdb(conn));
	PQclear(found);
	return problem;
}

PGresult *
try_query_extension(PGconn *conn, const char *sql, Parameters parameters)
{
	/* The function takes a lock, which any role can hold up. */
	PGresult *result = PQexec(
		conn,
		"BEGIN; SET LOCAL lock_timeout = '10s'; "
		"SELECT pg_get_object_address('extension', ARRAY[name], '{}') FROM unnest('{paxos_ext}'::text[]) name "
		"WHERE NOT EXISTS (SELECT FROM pg_settings s WHERE s.name = 'paxos.statement_timeout')");

	if (succeeded(result))
	{
		PQclear(result);
		result = try_query(conn, sql, parameters);
	}
	if (PQstatus(conn) == CONNECTION_OK)
		PQclear(PQexec(conn, "ROLLBACK"));
	return result;
}

PGresult *
query_extension(PGconn *conn, const char *sql)
{
	PGresult *result = try_query_extension(conn, sql, NO_PARAMETERS);

	if (!succeeded(result))
		fail_query(conn, result, NULL);
	return result;
}

const char *
extension_schema(PGconn *conn)
{
	return query_value(
		conn, "SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'paxos_ext'",
		NO_PARAMETERS);
}

static const char *
printable_name(const char *quoted)
{
	Buffer escaped = {0};
	bool has_control = false;

	for (const char *c = quoted; *c != '\0'; c++)
	{
		bool is_control = iscntrl((unsigned char) *c);

		append(&escaped, is_control || *c == '\\' ? "\\%04x" : "%c", *c);
		has_control |= is_control;
	}
	return has_control ? format("U&%s", escaped.data) : quoted;
}

/* Output has spaces in place of control characters, which would make a name mean another object. */
static const char *
printable_statement(const char *statement)
{
	Buffer out = {0};
	const char *name = NULL;
	bool in_quotes = false;

	for (const char *c = statement; *c != '\0'; c++)
	{
		in_quotes ^= *c == '"';
		if (name == NULL && in_quotes)
			name = c;
		else if (name == NULL)
			append(&out, "%c", *c);
		else if (!in_quotes && c[1] != '"')
		{
			append(&out, "%s", printable_name(format("%.*s", (int) (c + 1 - name), name)));
			name = NULL;
		}
	}
	return contents(&out);
}

static bool
is_ascii(const char *text)
{
	while (*text != '\0' && (unsigned char) *text < 0x80)
		text++;
	return *text == '\0';
}

/* In the other statements, "paxos." begins the name of a setting. */
static bool
uses_own_schema(const char *statement)
{
	return strstr(statement, " paxos.") != NULL && !starts_with(statement, "SET ") &&
		   !starts_with(statement, "ALTER ");
}

/* A SET would not do: the settings of the database can make it fail, and psql would go on. */
const char *
psql_command(const char *port, const char *database, const char *statement)
{
	/* psql takes such a name for a connection string. */
	if (strchr(database, '=') != NULL || strstr(database, "://") != NULL)
		database = format("dbname=%s", quote_conninfo(database));
	return format("%sPGOPTIONS='-c search_path=pg_catalog -c role=none%s' psql%s -d %s -c %s",
				  is_ascii(statement) ? "" : "PGCLIENTENCODING=SQL_ASCII ",
				  uses_own_schema(statement) ? REQUIRE_EXTENSION : "",
				  port == NULL || equal(port, "5432") ? "" : format(" -p %s", quote_shell(port)),
				  quote_shell(database), quote_shell(printable_statement(statement)));
}

const char *
paxosctl_command(const char *port, const char *database, const char *arguments)
{
	return format("paxosctl %s%s -d %s", arguments,
				  port == NULL || equal(port, "5432") ? "" : format(" -p %s", quote_shell(port)),
				  quote_shell(database));
}

void
hide_statements(PGconn *conn)
{
	execute(conn, "SET log_statement = none; SET log_min_duration_statement = -1; "
				  "SET log_min_duration_sample = -1; SET log_transaction_sample_rate = 0; "
				  "SET log_min_error_statement = panic; SET track_activities = off; "
				  "SET pg_stat_statements.track = none");
}
