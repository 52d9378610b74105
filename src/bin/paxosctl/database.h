/*
 * database.h
 *	  Connections and statements.
 */
#ifndef PAXOSCTL_DATABASE_H
#define PAXOSCTL_DATABASE_H

#include "libpq-fe.h"

#include "text.h"

/* The parameters of a statement, as text.  A NULL is SQL's null. */
typedef struct Parameters
{
	int n;
	const char *const *values;
} Parameters;

#define PARAMETERS(...) \
	((Parameters){lengthof(((const char *[]){__VA_ARGS__})), (const char *[]){__VA_ARGS__}})
#define NO_PARAMETERS ((Parameters){0, NULL})

/* Returns NULL, and sets *error, if the connection fails. */
extern PGconn *try_connect(const char *conninfo, const char **error);

/* A connection string that leads to the same place, and ends with a space. */
extern const char *conninfo_of(PGconn *conn);

/* A second connection to the same server, with the server's own settings and any search path.  NULL if it fails. */
extern PGconn *connect_like_client(PGconn *conn);

/* Returns the value of a keyword in a connection string, or NULL. */
extern const char *conninfo_value(const char *conninfo, const char *keyword);

/* Without parameters, the text may consist of several statements, which form one transaction. */
extern PGresult *try_query(PGconn *conn, const char *sql, Parameters parameters);
extern bool succeeded(const PGresult *result);
extern bool has_sqlstate(const PGresult *result, const char *sqlstate);

/* Exits with the server's error.  'hint' replaces the server's hint, unless it is NULL. */
extern _Noreturn void fail_query(PGconn *conn, const PGresult *result, const char *hint);

/* These exit if the statement fails.  The value is NULL if there is no row. */
extern PGresult *query(PGconn *conn, const char *sql, Parameters parameters);
extern const char *query_value(PGconn *conn, const char *sql, Parameters parameters);
extern bool query_is_true(PGconn *conn, const char *sql, Parameters parameters);
extern void execute(PGconn *conn, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* A column by name.  Null, and a missing row or column, give NULL, false and 0. */
extern const char *field(const PGresult *result, int row, const char *column);
extern bool field_is_true(const PGresult *result, int row, const char *column);
extern long long field_number(const PGresult *result, int row, const char *column);

/* Why the objects of schema paxos must not be used: without the extension, any role can have made them.  Or NULL. */
extern const char *extension_problem(PGconn *conn);

/* The schema of the functions paxos_*(), quoted; NULL if the extension does not exist. */
extern const char *extension_schema(PGconn *conn);

/*
 * For reading from schema paxos while the server may not have loaded the library.  The owner of the target schema can then
 * drop the extension, and create a schema of that name.
 */
extern PGresult *try_query_extension(PGconn *conn, const char *sql, Parameters parameters);
extern PGresult *query_extension(PGconn *conn, const char *sql);

/* Shell commands that run the statement, or paxosctl, on the server's own machine. */
extern const char *psql_command(const char *port, const char *database, const char *statement);
extern const char *paxosctl_command(const char *port, const char *database, const char *arguments);

/* Keeps the statements of a superuser's session out of the server log and the statistics. */
extern void hide_statements(PGconn *conn);

#endif /* PAXOSCTL_DATABASE_H */
