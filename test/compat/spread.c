/*
 * spread.c
 *	  Spreads the sessions of PostgreSQL's isolationtester over several servers.
 *
 * The library is preloaded into the unmodified program (LD_PRELOAD), and
 * stands in for a few functions of libpq.  The tester opens its control
 * connection first, then one for each session; connection i goes to the server
 * SPREAD_SERVER_i.  Its question whether a session is blocked goes to that
 * session's server, as the query SPREAD_BLOCKED with the process ID as $1 and
 * those of all sessions as $2.
 *
 * On one server, a waiter is no longer blocked by the time that the holder's
 * COMMIT or ROLLBACK returns.  Between servers the news takes a moment, during
 * which the tester would report the waiter as still waiting and go on.  So the
 * run on plain PostgreSQL writes its waits to the file SPREAD_RECORD, and the
 * run on the cluster reads them from SPREAD_EXPECT.  An expected wait is
 * reported as soon as the server confirms it; any other only after it has
 * lasted UNEXPECTED_WAIT_S.  No wait is ever reported that the server denies.
 */
#define _GNU_SOURCE /* NOLINT: for RTLD_NEXT */

#include <dlfcn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <libpq-fe.h>

#define MAX_CONNECTIONS 32
#define UNEXPECTED_WAIT_S 3

typedef struct Connection
{
	int pid;
	const char *server;
	PGconn *observer;  /* asks that server about it */
	long blocked_step; /* the step after which it was first seen blocked */
	time_t blocked_since;
} Connection;

static Connection connections[MAX_CONNECTIONS];
static int nconnections;
static long steps_sent;

static void
fail(const char *what, const char *detail)
{
	(void) fprintf(stderr, "spread: %s: %s\n", what, detail);
	exit(1);
}

static const char *
required(const char *name)
{
	const char *value = getenv(name);

	if (value == NULL)
		fail("variable is not set", name);
	return value;
}

static PGconn *
connect_to(const char *server)
{
	PGconn *(*real)(const char *) = dlsym(RTLD_NEXT, "PQconnectdb");

	return real(server);
}

PGconn *
PQconnectdb(const char *conninfo)
{
	Connection *c = &connections[nconnections];
	char name[32];
	PGconn *conn;

	if (nconnections == MAX_CONNECTIONS)
		fail("too many sessions", conninfo);
	(void) snprintf(name, sizeof(name), "SPREAD_SERVER_%d", nconnections++);
	c->server = required(name);
	conn = connect_to(c->server);
	c->pid = PQbackendPID(conn);
	return conn;
}

int
PQsendQuery(PGconn *conn, const char *query)
{
	int (*real)(PGconn *, const char *) = dlsym(RTLD_NEXT, "PQsendQuery");

	steps_sent++;
	return real(conn, query);
}

static PGresult *
ask_server(Connection *c, const char *pid)
{
	char all[MAX_CONNECTIONS * 12] = "";
	const char *values[] = {pid, all};
	size_t len = 0;

	for (int i = 1; i < nconnections; i++)
		len += snprintf(all + len, sizeof(all) - len, "%c%d%s", i == 1 ? '{' : ',',
						connections[i].pid, i == nconnections - 1 ? "}" : "");
	if (c->observer == NULL)
		c->observer = connect_to(c->server);
	return PQexecParams(c->observer, required("SPREAD_BLOCKED"), 2, NULL, values, NULL, NULL, 0);
}

static bool
file_has_line(const char *path, const char *wanted)
{
	FILE *file = fopen(path, "r");
	char line[64];
	bool found = false;

	if (file == NULL)
		fail("could not open file", path);
	while (!found && fgets(line, sizeof(line), file) != NULL)
		found = strcmp(line, wanted) == 0;
	(void) fclose(file);
	return found;
}

static void
append_line(const char *path, const char *line)
{
	FILE *file = fopen(path, "a");

	if (file == NULL || fputs(line, file) < 0 || fclose(file) != 0)
		fail("could not write file", path);
}

/* The server says that the session is blocked.  Is the tester to know yet? */
static bool
report_wait(Connection *c)
{
	const char *record = getenv("SPREAD_RECORD");
	char line[64];

	(void) snprintf(line, sizeof(line), "%ld %d\n", steps_sent, (int) (c - connections));
	if (record != NULL)
	{
		append_line(record, line);
		return true;
	}
	if (c->blocked_step != steps_sent)
	{
		c->blocked_step = steps_sent;
		c->blocked_since = time(NULL);
	}
	return file_has_line(required("SPREAD_EXPECT"), line) ||
		   time(NULL) - c->blocked_since >= UNEXPECTED_WAIT_S;
}

/* The tester has one prepared statement: is the session with this ID blocked? */
PGresult *
PQexecPrepared(PGconn *conn, const char *stmtName, int nParams, const char *const *paramValues,
			   const int *paramLengths, const int *paramFormats, int resultFormat)
{
	long pid = strtol(paramValues[0], NULL, 10);
	Connection *c = connections;
	PGresult *result;

	while (c->pid != pid)
		if (++c == connections + nconnections)
			fail("unknown session", paramValues[0]);
	result = ask_server(c, paramValues[0]);
	if (PQresultStatus(result) != PGRES_TUPLES_OK)
		fail("could not ask whether a session is blocked", PQerrorMessage(c->observer));
	if (PQgetvalue(result, 0, 0)[0] == 't' && !report_wait(c))
		PQsetvalue(result, 0, 0, "f", 1);
	return result;
}

/*
 * The tester cancels a step that is stuck, and goes on.  The same is likely to
 * happen in many more permutations, so end the spec instead.
 */
PGcancel *
PQgetCancel(PGconn *conn)
{
	fail("a step is stuck", PQparameterStatus(conn, "application_name"));
	return NULL;
}
