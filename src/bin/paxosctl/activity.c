/*
 * activity.c
 *	  paxosctl activity: the sessions of all nodes, each below those that block it.
 *
 * The waits are a graph.  A session with several blockers appears below each of them, but those that it blocks in turn are
 * listed only once.  That also ends a cycle, which can be seen until the deadlock is detected.
 */
#include <stdio.h>
#include <stdlib.h>

#include "commands.h"
#include "options.h"
#include "report.h"
#include "server.h"
#include "table.h"

/*
 * The sessions of clients, and whatever else takes part in a wait.  That includes prepared transactions, leases, and the
 * processes of a node that has not answered.  Any client can take the application name of a node, but not its role.
 */
#define SESSIONS                                                                                      \
	"WITH a AS MATERIALIZED (SELECT node || ':' || pid AS key, * FROM paxos.stat_activity), "         \
	"w AS MATERIALIZED (SELECT node || ':' || pid AS key, *, "                                        \
	" coalesce(blocker_node || ':' || blocker_pid, 'lease ' || blocker_session, 'lease') AS blocker," \
	" concat_ws(' on ', mode, coalesce(relation, object)) AS lock FROM paxos.lock_waits), "           \
	"k(key, node, pid) AS (SELECT key, node, pid FROM w "                                             \
	" UNION SELECT blocker, blocker_node, blocker_pid FROM w "                                        \
	" UNION SELECT key, node, pid FROM a WHERE NOT self AND datname IS NOT NULL "                     \
	"  AND coalesce(backend_type, '') NOT LIKE 'paxos %' "                                            \
	"  AND NOT (application_name ~ '^paxos(_ext)? ' AND EXISTS (SELECT FROM pg_roles r "              \
	"   WHERE rolname = usename AND pg_has_role(r.oid, 'paxos_peer', 'USAGE')))), "                   \
	"s AS (SELECT key, k.node AS node_id, m.name, k.pid, usename AS user, datname AS database, "      \
	" application_name, client_addr, xact_start, query, "                                             \
	" CASE WHEN k.pid = 0 THEN 'prepared transaction' WHEN k.pid IS NULL THEN key "                   \
	"  ELSE a.state END AS state, "                                                                   \
	" coalesce((SELECT min(lock) FROM w WHERE w.key = k.key), waits_for) AS waits_for "               \
	" FROM k LEFT JOIN a USING (key) LEFT JOIN paxos.members m ON m.node_id = k.node), "              \
	"missing AS (SELECT coalesce(jsonb_agg(name), '[]') AS missing FROM paxos.members "               \
	" WHERE node_id NOT IN (SELECT node FROM a)) "

/* A row for each session and blocker, with the oldest transactions first; or one row without a key. */
static const char *const tree_query = SESSIONS
	"SELECT missing, s.*, b.blocker, dense_rank() OVER (ORDER BY key) AS number, "
	"date_trunc('second', greatest(clock_timestamp(), xact_start) - xact_start) AS age, "
	"left(regexp_replace(query COLLATE \"C\", '\\s+', ' ', 'g'), 100) AS beginning "
	"FROM missing LEFT JOIN s ON true LEFT JOIN (SELECT DISTINCT key, blocker FROM w) b USING (key) "
	"ORDER BY xact_start, node_id, pid";

static const char *const json_query =
	SESSIONS "SELECT missing, (SELECT coalesce(jsonb_agg(to_jsonb(s) - 'key' || "
			 " jsonb_build_object('blocked_by', ARRAY(SELECT DISTINCT "
			 "  jsonb_build_object('node_id', blocker_node, 'pid', blocker_pid) "
			 "  FROM w WHERE w.key = s.key)) ORDER BY node_id, pid), '[]') FROM s) AS sessions "
			 "FROM missing";

static const struct
{
	const char *heading;
	const char *field;
} columns[] = {{"NODE", "name"},           {"PID", "pid"},        {"USER", "user"},
			   {"DATABASE", "database"},   {"STATE", "state"},    {"TRANSACTION", "age"},
			   {"WAITS FOR", "waits_for"}, {"QUERY", "beginning"}};

typedef struct Tree
{
	const PGresult *rows;
	bool *shown; /* by the number of a session */
	Table table;
} Tree;

static void
add_session(Tree *tree, int row, const char *indent)
{
	const char *key = field(tree->rows, row, "key");
	const char *name = field(tree->rows, row, "name");
	bool *shown = &tree->shown[field_number(tree->rows, row, "number")];
	int blocker = PQfnumber(tree->rows, "blocker");

	add_cell(&tree->table, format("%s%s", indent, name != NULL ? name : "-"));
	for (int i = 1; i < lengthof(columns); i++)
		add_cell(&tree->table, field(tree->rows, row, columns[i].field));
	if (*shown)
		return;
	*shown = true;
	for (int other = 0; other < PQntuples(tree->rows); other++)
	{
		if (equal(PQgetvalue(tree->rows, other, blocker), key))
			add_session(tree, other, indent[0] == '\0' ? "+- " : format("|  %s", indent));
	}
}

static void
print_tree(const PGresult *rows)
{
	int n = field(rows, 0, "key") != NULL ? PQntuples(rows) : 0;
	Tree tree = {rows, calloc(n + 1, sizeof(bool)), {lengthof(columns)}};

	if (tree.shown == NULL)
		fail_system("could not allocate memory");
	for (int i = 0; i < lengthof(columns); i++)
		add_cell(&tree.table, columns[i].heading);
	for (int row = 0; row < n; row++)
	{
		if (field(rows, row, "blocker") == NULL)
			add_session(&tree, row, "");
	}

	/* What is left waits in a cycle, or behind one. */
	for (int row = 0; row < n; row++)
	{
		if (!tree.shown[field_number(rows, row, "number")])
			add_session(&tree, row, "");
	}
	print_table(&tree.table);
	free(tree.shown);
}

void
command_activity(void)
{
	const PGresult *result;

	open_database_to_look();
	execute(server.conn, "SET jit = off");
	result = query(server.conn, options.json ? json_query : tree_query, NO_PARAMETERS);
	if (options.json)
	{
		result_add("sessions", field(result, 0, "sessions"));
		result_add("missing", field(result, 0, "missing"));
	}
	else
		print_tree(result);
	if (!equal(field(result, 0, "missing"), "[]"))
		finish(EXIT_DEGRADED);
}
