/*
 * activity.c
 *	  paxosctl activity: the sessions of all nodes, each below those that block it.
 *
 * The waits are a graph.  A session with several blockers appears below each of them, but those that it blocks in turn are
 * listed only once.  That also ends a cycle, which can be seen until the deadlock is detected.
 *
 * The root lists the sessions of all databases, but only a database itself knows what they wait for.
 */
#include <stdio.h>
#include <stdlib.h>

#include "commands.h"
#include "further.h"
#include "options.h"
#include "report.h"
#include "server.h"
#include "table.h"

/* Nodes are named, because a database that version 1.4 has made has its own numbers for them. */
#define WAITS                                                                                                       \
	"SELECT jsonb_build_array(jsonb_build_object('locks', ARRAY(SELECT to_jsonb(w) || jsonb_build_object("          \
	" 'member', (SELECT name FROM paxos.members WHERE node_id = w.node),"                                           \
	" 'blocker_member', (SELECT name FROM paxos.members WHERE node_id = w.blocker_node)) FROM paxos.lock_waits w)," \
	" 'others', ARRAY(SELECT to_jsonb(a) FROM (SELECT node_name, pid, waits_for FROM paxos.stat_activity"           \
	"  WHERE waits_for IS NOT NULL) a))) || $1::jsonb AS waits"

/*
 * The sessions of clients, and whatever else takes part in a wait.  That includes prepared transactions, leases, and the
 * processes of a node that has not answered.  Any client can take the application name of a node, but not its role.
 * $1 has the WAITS of further databases.
 */
#define SESSIONS                                                                                                   \
	"WITH a AS MATERIALIZED (SELECT node || ':' || pid AS key, * FROM paxos.stat_activity), "                      \
	"further(d) AS (SELECT jsonb_array_elements($1::jsonb)), "                                                     \
	"l AS (SELECT node, pid, blocker_node, blocker_pid, blocker_session, mode, relation, object "                  \
	" FROM paxos.lock_waits UNION ALL "                                                                            \
	" SELECT m.node_id, pid, b.node_id, blocker_pid, blocker_session, mode, relation, object "                     \
	" FROM further, jsonb_to_recordset(d->'locks') f(member text, pid int, blocker_member text, "                  \
	"  blocker_pid int, blocker_session bigint, mode text, relation text, object text) "                           \
	" JOIN paxos.members m ON m.name = f.member LEFT JOIN paxos.members b ON b.name = blocker_member), "           \
	"o AS (SELECT f.* FROM further, jsonb_to_recordset(d->'others') f(node_name text, pid int, waits_for text)), " \
	"w AS MATERIALIZED (SELECT node || ':' || pid AS key, *, "                                                     \
	" coalesce(blocker_node || ':' || blocker_pid, 'lease ' || blocker_session, 'lease') AS blocker,"              \
	" concat_ws(' on ', mode, coalesce(relation, object)) AS lock FROM l), "                                       \
	"k(key, node, pid) AS (SELECT key, node, pid FROM w "                                                          \
	" UNION SELECT blocker, blocker_node, blocker_pid FROM w "                                                     \
	" UNION SELECT key, node, pid FROM a WHERE NOT self AND datname IS NOT NULL "                                  \
	"  AND coalesce(backend_type, '') NOT LIKE 'paxos %' "                                                         \
	"  AND NOT (application_name ~ '^paxos(_ext)? ' AND EXISTS (SELECT FROM pg_roles r "                           \
	"   WHERE rolname = usename AND pg_has_role(r.oid, 'paxos_peer', 'USAGE')))), "                                \
	"s AS (SELECT key, k.node AS node_id, m.name, k.pid, usename AS user, datname AS database, "                   \
	" application_name, client_addr, xact_start, query, "                                                          \
	" CASE WHEN k.pid = 0 THEN 'prepared transaction' WHEN k.pid IS NULL THEN key "                                \
	"  ELSE a.state END AS state, "                                                                                \
	" coalesce((SELECT min(lock) FROM w WHERE w.key = k.key), waits_for, "                                         \
	"  (SELECT min(o.waits_for) FROM o WHERE (o.node_name, o.pid) = (m.name, k.pid))) AS waits_for "               \
	" FROM k LEFT JOIN a USING (key) LEFT JOIN paxos.members m ON m.node_id = k.node), "                           \
	"missing AS (SELECT coalesce(jsonb_agg(name), '[]') AS missing FROM paxos.members "                            \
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

/* Asking costs a round of all members, so it is left out where no session is active. */
static const char *
waits_of_further_databases(void)
{
	const char *waits = "[]";
	PGresult *busy;

	if (!replicates_server(server.conn))
		return waits;
	busy =
		query(server.conn,
			  "SELECT name FROM paxos.databases WHERE state = 'ready' AND name IN "
			  "(SELECT datname FROM paxos.stat_activity WHERE state IS NULL OR state !~ '^idle')",
			  NO_PARAMETERS);
	for (int i = 0; i < PQntuples(busy); i++)
	{
		const char *name = field(busy, i, "name");
		const char *more =
			field(query_further(server.conn, name, WAITS, PARAMETERS(waits)), 0, "waits");

		if (more != NULL)
			waits = more;
		else
			note("paxosctl: warning: the waits in database \"%s\" are unknown", one_line(name));
	}
	return waits;
}

void
command_activity(void)
{
	const PGresult *result;

	open_database_to_look();
	execute(server.conn, "SET jit = off");
	result = query(server.conn, options.json ? json_query : tree_query,
				   PARAMETERS(waits_of_further_databases()));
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
