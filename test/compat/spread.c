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
#define UNEXPECTED_WAIT_S 15

typedef struct Connection
{
	PGconn *conn;
	int pid;
	bool in_step;
	const char *server;
	PGconn *observer;    /* asks that server about it */
	long asked_at_event; /* when the tester last asked about a wait that is not expected */
	time_t asked_since;
} Connection;

static Connection connections[MAX_CONNECTIONS];
static int nconnections;

/* Counts the beginnings and ends of steps, and so names the same moment in both runs. */
static long events;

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

	if (nconnections == MAX_CONNECTIONS)
		fail("too many sessions", conninfo);
	(void) snprintf(name, sizeof(name), "SPREAD_SERVER_%d", nconnections++);
	c->server = required(name);
	c->conn = connect_to(c->server);
	c->pid = PQbackendPID(c->conn);
	return c->conn;
}

static void
note_step(const PGconn *conn, bool in_step)
{
	for (Connection *c = connections; c < connections + nconnections; c++)
	{
		if (c->conn == conn && c->in_step != in_step)
		{
			c->in_step = in_step;
			events++;
		}
	}
}

int
PQsendQuery(PGconn *conn, const char *query)
{
	int (*real)(PGconn *, const char *) = dlsym(RTLD_NEXT, "PQsendQuery");

	note_step(conn, true);
	return real(conn, query);
}

PGresult *
PQgetResult(PGconn *conn)
{
	PGresult *(*real)(PGconn *) = dlsym(RTLD_NEXT, "PQgetResult");
	PGresult *result = real(conn);

	if (result == NULL)
		note_step(conn, false);
	return result;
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

/* May the tester learn that this session is blocked, if it is? */
static bool
may_report(Connection *c, const char *wait)
{
	if (getenv("SPREAD_RECORD") != NULL || file_has_line(required("SPREAD_EXPECT"), wait))
		return true;
	if (c->asked_at_event != events)
	{
		c->asked_at_event = events;
		c->asked_since = time(NULL);
	}
	return time(NULL) - c->asked_since >= UNEXPECTED_WAIT_S;
}

static PGresult *
not_blocked(void)
{
	PGresult *result = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	PGresAttDesc column = {.name = "blocked"};

	if (!PQsetResultAttrs(result, 1, &column) || !PQsetvalue(result, 0, 0, "f", 1))
		fail("could not make a result", "out of memory");
	return result;
}

/* The tester has one prepared statement: is the session with this ID blocked? */
PGresult *
PQexecPrepared(PGconn *conn, const char *stmtName, int nParams, const char *const *paramValues,
			   const int *paramLengths, const int *paramFormats, int resultFormat)
{
	long pid = strtol(paramValues[0], NULL, 10);
	const char *record = getenv("SPREAD_RECORD");
	Connection *c = connections;
	PGresult *result;
	char wait[64];

	while (c->pid != pid)
		if (++c == connections + nconnections)
			fail("unknown session", paramValues[0]);
	(void) snprintf(wait, sizeof(wait), "%ld %d\n", events, (int) (c - connections));
	if (!may_report(c, wait))
		return not_blocked();
	result = ask_server(c, paramValues[0]);
	if (PQresultStatus(result) != PGRES_TUPLES_OK)
		fail("could not ask whether a session is blocked", PQerrorMessage(c->observer));
	if (record != NULL && PQgetvalue(result, 0, 0)[0] == 't')
		append_line(record, wait);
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
