/*
 * definitions.c
 *	  Clients of a torture run that change privileges and defaults, and then look for the old state on every node.
 *	  TortureApplication.pm checks their history.  Command line: README in this directory.
 *
 * Each client owns a table.  It grants access to it, changes a default or the function in another, and revokes the access.  After
 * each acknowledged change, *probes* use the table on all nodes at once.  Each node has three: an open session with prepared
 * statements in autocommit, one in transaction blocks, and a new session.  The probes are idle until the change has returned, and
 * the next change waits for them.  So exactly one state is right for each probe.
 *
 * With several databases, the owner has such a table in each.  It grants and revokes a membership through any one of them, and the
 * probes then use the tables of all.
 *
 * A change with an unknown outcome could take effect at any later time.  The owner then goes on with a new table and role.  It
 * drops the old ones, and moves their rows to torture_post_0.
 *
 * The history has a line for each statement of a probe:
 *
 *	TIME AFTER NODE SESSION STATEMENT TABLE ID DEFAULT FUNCTION OUTCOME SQLSTATE DATABASE THROUGH
 *
 * AFTER is the last change, which was made in the database THROUGH.  An inserted row has the key ID, and must get the values DEFAULT and FUNCTION.
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "talk.h"

/* Longer than a lagging apply worker stands still, so that a probe is still there when its node catches up. */
#define PROBE_PATIENCE_MS 3000

#define PROBES_OF_A_DATABASE (n_nodes * N_SESSIONS)

typedef enum Change
{
	CHANGE_GRANT,
	CHANGE_DEFAULT,
	CHANGE_REVOKE
} Change;

typedef enum Session
{
	SESSION_AUTOCOMMIT,
	SESSION_BLOCK,
	SESSION_NEW,
	N_SESSIONS
} Session;

static const char *const change_words[] = {"grant", "default", "revoke"};
static const char *const session_words[] = {"autocommit", "block", "new"};

typedef struct Probe
{
	const struct Owner *owner;
	int database;
	int node;
	Session session;
	uint64_t random;
	PGconn *conn;
	int prepared_for; /* a table's number, or 0 */
	pthread_t thread;
} Probe;

typedef struct Owner
{
	int home; /* the first host of its list */
	uint64_t random;
	PGconn *conns[MAX_DATABASES];
	Probe probes[MAX_DATABASES * MAX_NODES * N_SESSIONS];

	/* What has been acknowledged.  It changes only while none of these probes runs. */
	int table;
	int by_default[MAX_DATABASES];
	int by_function[MAX_DATABASES];
	Change last;
	int through;
} Owner;

static atomic_int last_table;
static _Atomic int64_t last_id;
static FILE *history;

/* ---- probes ---- */

static void
write_statement(const Probe *p, char *text, size_t size, bool inserts)
{
	snprintf(text, size,
			 inserts ? "INSERT INTO torture_post_%d (id) VALUES ($1::bigint)"
					 : "SELECT by_default FROM torture_post_%d WHERE id = $1::bigint",
			 p->owner->table);
}

static void
disconnect(Probe *p)
{
	PQfinish(p->conn);
	p->conn = NULL;
	p->prepared_for = 0;
}

static bool
prepare_one(Probe *p, const char *name, bool inserts)
{
	char text[96];

	write_statement(p, text, sizeof(text), inserts);
	return outcome_of(answer(&p->conn, PQsendPrepare(p->conn, name, text, 0, NULL))).told ==
		   TOLD_OK;
}

static bool
get_ready(Probe *p)
{
	if (PQstatus(p->conn) != CONNECTION_OK)
	{
		disconnect(p);
		p->conn = open_as("clerk", databases[p->database], p->node, 0, PROBE_PATIENCE_MS);
	}
	if (PQtransactionStatus(p->conn) == PQTRANS_INERROR)
		(void) execute(&p->conn, "ROLLBACK");
	if (p->session == SESSION_NEW || p->prepared_for == p->owner->table)
		return p->conn != NULL;
	if (execute(&p->conn, "DEALLOCATE ALL").told != TOLD_OK || !prepare_one(p, "select", false) ||
		!prepare_one(p, "insert", true))
		return false;
	p->prepared_for = p->owner->table;
	return true;
}

static void
use_table(Probe *p, bool inserts)
{
	const char *name = inserts ? "insert" : "select";
	bool in_block =
		p->session == SESSION_BLOCK || (p->session == SESSION_NEW && draw_from(&p->random) % 2);
	char id[24];
	char text[96];
	const char *values[] = {id};
	Outcome outcome;

	if (p->conn == NULL || (in_block && PQtransactionStatus(p->conn) == PQTRANS_IDLE &&
							execute(&p->conn, "BEGIN").told != TOLD_OK))
		return;
	snprintf(id, sizeof(id), "%" PRId64, inserts ? ++last_id : 0);
	write_statement(p, text, sizeof(text), inserts);
	outcome = outcome_of(
		p->session == SESSION_NEW
			? ask(&p->conn, text, 1, values)
			: answer(&p->conn, PQsendQueryPrepared(p->conn, name, 1, values, NULL, NULL, 0)));
	if (in_block)
	{
		Outcome of_block = end_block(&p->conn, outcome);

		/* The result of a query has been disclosed, whatever becomes of its transaction. */
		if (inserts)
			outcome = of_block;
	}
	fprintf(history, "%" PRId64 " %s %d %s %s torture_post_%d %s %d %d %s %s %s %s\n", now_us(),
			change_words[p->owner->last], p->node + 1, session_words[p->session], name,
			p->owner->table, id, p->owner->by_default[p->database],
			p->owner->by_function[p->database], told_words[outcome.told], outcome.sqlstate,
			databases[p->database], databases[p->owner->through]);
}

/* Only the first statement after a change can find its node behind.  After a GRANT both run, so that both have a plan. */
static void *
probe_main(void *arg)
{
	Probe *p = arg;

	if (get_ready(p))
	{
		if (p->owner->last == CHANGE_GRANT)
			use_table(p, false);
		use_table(p, p->owner->last != CHANGE_REVOKE || draw_from(&p->random) % 2 == 0);
	}
	if (p->session == SESSION_NEW)
		disconnect(p);

	/* A transaction that has no lock yet must see the next change, too. */
	if (p->session == SESSION_BLOCK && PQtransactionStatus(p->conn) == PQTRANS_IDLE &&
		draw_from(&p->random) % 2 == 0)
		(void) execute(&p->conn, "BEGIN");
	return NULL;
}

static void
probe_all_nodes(Owner *o, Change last, int through, bool in_all_databases)
{
	int first = in_all_databases ? 0 : through * PROBES_OF_A_DATABASE;
	int end = first + (in_all_databases ? n_databases : 1) * PROBES_OF_A_DATABASE;

	o->last = last;
	o->through = through;
	for (int i = first; i < end; i++)
	{
		if (pthread_create(&o->probes[i].thread, NULL, probe_main, &o->probes[i]) != 0)
			abort();
	}
	for (int i = first; i < end; i++)
		pthread_join(o->probes[i].thread, NULL);
	fflush(history);
}

/* ---- owners ---- */

static int
any_database(Owner *o)
{
	return (int) (draw_from(&o->random) % (uint64_t) n_databases);
}

/* In the format, %1$d stands for the table's number, and %2$d for the value. */
static Told
try_change(Owner *o, int database, const char *format, int value)
{
	PGconn **conn = &o->conns[database];
	char statement[400];
	Outcome outcome;

	pause_ms((long) (draw_from(&o->random) % 400));
	if (*conn == NULL)
	{
		*conn = open_as("owner", databases[database], o->home, n_nodes, 2000);

		/* Between two followers that are cut apart, a table lock could take as long as the cut. */
		(void) execute(conn, "SET lock_timeout = '1500ms'");
	}
	snprintf(statement, sizeof(statement), format, o->table, value);
	outcome =
		draw_from(&o->random) % 2 ? execute_in_block(conn, statement) : execute(conn, statement);

	/* A new connection begins at the home again. */
	if (outcome.told != TOLD_OK || draw_from(&o->random) % 8 == 0)
	{
		PQfinish(*conn);
		*conn = NULL;
	}
	return outcome.told;
}

/* Repeats the statement until it is acknowledged.  Returns false if its outcome is unknown, or the run is over. */
static bool
change(Owner *o, int database, const char *format)
{
	Told told = TOLD_FAILED;

	while (!stop && told == TOLD_FAILED)
		told = try_change(o, database, format, 0);
	return told == TOLD_OK;
}

#define SET_FUNCTION \
	"CREATE OR REPLACE FUNCTION torture_edition_%1$d() RETURNS int STABLE RETURN %2$d"
#define SET_DEFAULT "ALTER TABLE torture_post_%1$d ALTER by_default SET DEFAULT %2$d"

static bool
create_tables(Owner *o)
{
	bool works;

	o->table = ++last_table;
	works = change(o, any_database(o), "CREATE ROLE torture_staff_%1$d");
	for (int d = 0; works && d < n_databases; d++)
	{
		o->by_default[d] = o->by_function[d] = 0;
		works = change(o, d, SET_FUNCTION) &&
				change(o, d,
					   "CREATE TABLE torture_post_%1$d (id bigint PRIMARY KEY, by_default int "
					   "DEFAULT 0, by_function int DEFAULT torture_edition_%1$d())") &&
				change(o, d, "GRANT SELECT, INSERT ON torture_post_%1$d TO torture_staff_%1$d");
	}
	return works;
}

/* Otherwise every join of a long run would take longer than the one before.  These statements can be repeated. */
static void
drop_tables(Owner *o)
{
	static const char drop[] =
		"DO $$ BEGIN IF to_regclass('torture_post_%1$d') IS NOT NULL THEN LOCK torture_post_%1$d; "
		"INSERT INTO torture_post_0 TABLE torture_post_%1$d; DROP TABLE torture_post_%1$d; END IF; "
		"DROP FUNCTION IF EXISTS torture_edition_%1$d(); END $$";

	for (int d = 0; d < n_databases; d++)
	{
		while (!stop && !change(o, d, drop))
			continue;
	}
	while (!stop && !change(o, any_database(o), "DROP ROLE IF EXISTS torture_staff_%1$d"))
		continue;
}

/* Functions change in bursts, because each change makes a joining node ask for its snapshot again (docs/operations.md). */
static bool
change_default(Owner *o, int database)
{
	bool in_burst = now_us() / 1000000 % 16 < 4;
	bool of_function = draw_from(&o->random) % 4 != 0 && in_burst;
	int *value = of_function ? &o->by_function[database] : &o->by_default[database];
	Told told = try_change(o, database, of_function ? SET_FUNCTION : SET_DEFAULT, *value + 1);

	if (told == TOLD_OK)
	{
		++*value;
		probe_all_nodes(o, CHANGE_DEFAULT, database, false);
	}
	return told != TOLD_UNKNOWN;
}

/* Returns false if the tables' state is no longer known. */
static bool
run_round(Owner *o)
{
	bool by_membership = draw_from(&o->random) % 2 == 0;
	int database = any_database(o);

	if (!change(o, database,
				by_membership ? "GRANT torture_staff_%1$d TO clerk"
							  : "GRANT SELECT, INSERT ON torture_post_%1$d TO clerk"))
		return false;
	probe_all_nodes(o, CHANGE_GRANT, database, by_membership);
	if (draw_from(&o->random) % 2 == 0 && !change_default(o, database))
		return false;
	if (by_membership)
		database = any_database(o);
	if (!change(o, database,
				by_membership ? "REVOKE torture_staff_%1$d FROM clerk"
							  : "REVOKE ALL ON torture_post_%1$d FROM clerk"))
		return false;
	probe_all_nodes(o, CHANGE_REVOKE, database, by_membership);
	return true;
}

static void
owner_main(const Start *start)
{
	Owner o = {.home = start->home, .random = start->random};
	int n_probes = n_databases * PROBES_OF_A_DATABASE;

	for (int i = 0; i < n_probes; i++)
		o.probes[i] = (Probe){.owner = &o,
							  .database = i / PROBES_OF_A_DATABASE,
							  .node = i / N_SESSIONS % n_nodes,
							  .session = i % N_SESSIONS,
							  .random = draw_from(&o.random)};
	while (!stop)
	{
		for (bool known = create_tables(&o); known;)
			known = run_round(&o);
		drop_tables(&o);
	}
	for (int i = 0; i < n_probes; i++)
		disconnect(&o.probes[i]);
	for (int d = 0; d < n_databases; d++)
		PQfinish(o.conns[d]);
}

int
main(int argc, char **argv)
{
	Options options = {.seed = 1, .per_node = 2};

	if (!read_options(argc, argv, &options) || options.setup || n_databases == 0)
	{
		fprintf(stderr, "usage: definitions --history FILE [--clients K] [--seed N] [--seconds S] "
						"--database NAME... --conninfo C...\n");
		return 2;
	}
	return run_clients("definitions", &options, &history, owner_main) ? 0 : 2;
}
