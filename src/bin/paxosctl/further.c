/*
 * further.c
 *	  The further databases of a server that is replicated as a whole.
 *
 * Each is a cluster of its own, whose members follow those of the root database.  So the commands change only the root,
 * and then wait for the others.
 *
 * A user can drop such a database at any moment, and an open session would prevent that.  Connections to it therefore last for
 * one statement, and a database that has gone is no error.
 */
#include "further.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"

#define READY_DATABASES "FROM paxos.databases WHERE state = 'ready'"

bool
replicates_server(PGconn *root)
{
	return query_value(root, "SELECT to_regclass('paxos.databases')", NO_PARAMETERS) != NULL &&
		   query_is_true(root, "SELECT EXISTS (SELECT FROM paxos.databases)", NO_PARAMETERS);
}

PGresult *
further_databases(PGconn *root)
{
	if (!replicates_server(root))
		return NULL;
	return query(root, "SELECT name " READY_DATABASES " ORDER BY name", NO_PARAMETERS);
}

const char *
all_databases_text(void)
{
	PGresult *further = further_databases(server.conn);
	Buffer text = {0};

	append(&text, "database%s \"%s\"", plural(PQntuples(further) + 1), server.database);
	for (int i = 0; i < PQntuples(further); i++)
		append(&text, ", \"%s\"", field(further, i, "name"));
	return text.data;
}

PGresult *
further_database(PGconn *root, const char *database)
{
	return query(root, "SELECT * " READY_DATABASES " AND name = $1", PARAMETERS(database));
}

static bool
is_dropped(PGconn *root, const char *database)
{
	return PQntuples(further_database(root, database)) == 0;
}

static PGconn *
try_further(PGconn *root, const char *database, const char **error)
{
	PGconn *conn =
		try_connect(format("%sdbname=%s", conninfo_of(root), quote_conninfo(database)), error);

	if (conn == NULL || (*error = extension_problem(conn)) == NULL)
		return conn;
	PQfinish(conn);
	return NULL;
}

PGresult *
query_further(PGconn *root, const char *database, const char *sql, Parameters parameters)
{
	const char *error;
	PGconn *conn = try_further(root, database, &error);
	PGresult *result = conn != NULL ? try_query(conn, sql, parameters) : NULL;

	PQfinish(conn);
	return succeeded(result) ? result : NULL;
}

void
execute_further(PGconn *root, const char *database, const char *sql)
{
	const char *error;
	PGconn *conn = try_further(root, database, &error);

	if (conn != NULL && !succeeded(try_query(conn, sql, NO_PARAMETERS)))
		error = PQerrorMessage(conn);
	if (error != NULL && !is_dropped(root, database))
		fail(EXIT_ERROR, error, "Run \"paxosctl doctor\", and repeat this command.",
			 "a statement has failed in database \"%s\"", database);
	PQfinish(conn);
}

static const char *
first_without(PGconn *root, const char *condition, Parameters parameters, double deadline)
{
	PGresult *further = further_databases(root);
	const char *sql = format("SELECT %s AS holds", condition);

	for (int i = 0; i < PQntuples(further); i++)
	{
		const char *database = field(further, i, "name");

		while (!field_is_true(query_further(root, database, sql, parameters), 0, "holds") &&
			   !is_dropped(root, database))
		{
			if (seconds_now() > deadline)
				return database;
			pause_briefly();
		}
	}
	return NULL;
}

const char *
further_without(PGconn *root, const char *condition, Parameters parameters)
{
	return first_without(root, condition, parameters, 0);
}

const char *
await_further(PGconn *root, const char *condition, Parameters parameters)
{
	return first_without(root, condition, parameters, seconds_now() + (double) options.timeout);
}

void
await_further_removal(PGconn *root, const char *member)
{
	const char *database = await_further(root, LACKS_MEMBER, PARAMETERS(member));

	if (database != NULL)
		fail(EXIT_ERROR, field(further_database(root, database), 0, "problem"),
			 "The cluster keeps trying.  Run \"paxosctl doctor\", and repeat this command before "
			 "you stop that server.",
			 "database \"%s\" still has member \"%s\"", database, member);
}

typedef struct Removal
{
	PGconn *root;
	const char *member;
} Removal;

static void
removal_step(const void *argument)
{
	const Removal *removal = argument;

	await_further_removal(removal->root, removal->member);
}

/* A node need not hear of its own removal, so another one is asked then. */
void
plan_further_removal(const Cluster *cluster, const char *member)
{
	static Removal removal;

	removal = (Removal){NULL, member};
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (!equal(m->name, member) && m->conn != NULL && member_is_up(m) &&
			(removal.root == NULL || m->self))
			removal.root = m->conn;
	}
	if (cluster->next != NULL && removal.root != NULL)
		plan_add(removal_step, &removal, "wait until no database has member \"%s\"", member);
}

void
update_further_extensions(void)
{
	PGresult *further = further_databases(server.conn);

	for (int i = 0; i < PQntuples(further); i++)
		execute_further(server.conn, field(further, i, "name"),
						"SET client_min_messages = warning; SET lock_timeout = '1s'; "
						"ALTER EXTENSION paxos_ext UPDATE");
}
