/*
 * orders.c
 *	  Clients of a torture run that behave like an application which knows nothing of the cluster.
 *	  TortureApplication.pm checks their history.  Command line: README in this directory.
 *
 * A client has an ordinary role and a list of hosts that begins with its home.  It creates its table if that is
 * missing, and inserts rows.  A server that is not a member, and serves it all the same, loses these rows.
 *
 * The history has two lines for each row:
 *
 *	s TIME ID CLIENT
 *	f TIME ID OUTCOME SQLSTATE PORT
 *
 * Some clients can be *payers* instead, which are transaction managers.  A payer inserts a payment, counts it in a till, and prepares
 * that transaction.  Later it commits it or rolls it back on any node, or tries both at once on two nodes.  TorturePayments.pm checks
 * a line for each of these statements, and for each transaction that a payer has found in pg_prepared_xacts:
 *
 *	p BEGAN ENDED ID prepare|commit|rollback|find OUTCOME SQLSTATE NODE
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "talk.h"

#define ROWS_PER_TURN 5
#define IDS_OF_A_CLIENT INT64_C(1000000000)
#define TILLS 2

static FILE *history;
static int think_ms;
static int payers; /* of each node */

/* ---- orders ---- */

/* Returns false if the row was not acknowledged. */
static bool
insert_row(PGconn **conn, int client, int64_t id, bool in_block)
{
	char statement[96];
	char port[8];
	Outcome outcome;

	snprintf(port, sizeof(port), "%s", PQport(*conn));
	snprintf(statement, sizeof(statement), "INSERT INTO torture_order (id) VALUES (%" PRId64 ")",
			 id);
	fprintf(history, "s %" PRId64 " %" PRId64 " %d\n", now_us(), id, client);
	outcome = in_block ? execute_in_block(conn, statement) : execute(conn, statement);
	fprintf(history, "f %" PRId64 " %" PRId64 " %s %s %s\n", now_us(), id, told_words[outcome.told],
			outcome.sqlstate, port);
	fflush(history);
	return outcome.told == TOLD_OK;
}

static void
place_orders(const Start *start)
{
	uint64_t random = start->random;
	int64_t id = start->number * IDS_OF_A_CLIENT;
	PGconn *conn = NULL;

	while (!stop)
	{
		bool works;

		/* Every other turn stays on the open connection, whatever has become of its node. */
		if (PQstatus(conn) != CONNECTION_OK || draw_from(&random) % 2 == 0)
		{
			PQfinish(conn);
			conn = open_as("app", NULL, start->home, n_nodes, start->patience_ms);
		}
		works = execute(&conn, "CREATE TABLE IF NOT EXISTS torture_order "
							   "(id bigint PRIMARY KEY, number bigserial UNIQUE)")
					.told == TOLD_OK;
		for (int i = 0; works && i < ROWS_PER_TURN; i++)
		{
			works = insert_row(&conn, start->number, ++id, draw_from(&random) % 3 == 0);
			pause_ms(think_ms);
		}
		pause_ms(3L * think_ms);
	}
	PQfinish(conn);
}

/* ---- payments ---- */

typedef enum Step
{
	STEP_PREPARE,
	STEP_COMMIT,
	STEP_ROLLBACK,
	STEP_FIND
} Step;

static const char *const step_words[] = {"prepare", "commit", "rollback", "find"};
static const char *const step_statements[] = {"PREPARE TRANSACTION", "COMMIT PREPARED",
											  "ROLLBACK PREPARED"};

typedef struct Payer
{
	const Start *start;
	uint64_t random;
	PGconn *conns[MAX_NODES];
} Payer;

static int
below(Payer *p, int n)
{
	return (int) (draw_from(&p->random) % (uint64_t) n);
}

/* The connection is NULL if the node cannot be reached. */
static PGconn **
connection_to(Payer *p, int node)
{
	if (PQtransactionStatus(p->conns[node]) != PQTRANS_IDLE)
	{
		PQfinish(p->conns[node]);
		p->conns[node] = open_as("app", NULL, node, 0, p->start->patience_ms);
	}
	return &p->conns[node];
}

static void
record(int64_t began, int64_t id, Step step, Outcome outcome, int node)
{
	fprintf(history, "p %" PRId64 " %" PRId64 " %" PRId64 " %s %s %s %d\n", began, now_us(), id,
			step_words[step], told_words[outcome.told], outcome.sqlstate, node + 1);
	fflush(history);
}

/* All databases of a server share the names of prepared transactions. */
static int
send_step(PGconn *conn, Step step, int64_t id)
{
	char statement[128];

	snprintf(statement, sizeof(statement), "%s '%" PRId64 " %s'", step_statements[step], id,
			 PQdb(conn));
	return PQsendQuery(conn, statement);
}

/* Sends the steps to consecutive nodes at once.  Returns true if an answer says that the transaction is over. */
static bool
try_to_finish(Payer *p, int64_t id, const Step *steps, int n)
{
	int first = below(p, n_nodes);
	int sent[2];
	int64_t began;
	bool is_over = false;

	for (int i = 0; i < n; i++)
	{
		if (*connection_to(p, (first + i) % n_nodes) == NULL)
			return false;
	}
	began = now_us();
	for (int i = 0; i < n; i++)
		sent[i] = send_step(p->conns[(first + i) % n_nodes], steps[i], id);
	for (int i = 0; i < n; i++)
	{
		int node = (first + i) % n_nodes;
		Outcome outcome = outcome_of(answer(&p->conns[node], sent[i]));

		record(began, id, steps[i], outcome, node);
		is_over |= outcome.told == TOLD_OK || strcmp(outcome.sqlstate, "42704") == 0;
	}
	return is_over;
}

static void
finish(Payer *p, int64_t id)
{
	bool commits = below(p, 3) != 0;
	Step steps[] = {commits ? STEP_COMMIT : STEP_ROLLBACK, commits ? STEP_ROLLBACK : STEP_COMMIT};

	for (int n = below(p, 4) == 0 ? 2 : 1; !stop && !try_to_finish(p, id, steps, n); n = 1)
		pause_ms(100);
}

/* A PREPARE with an unknown outcome can take effect at any later time. */
static void
recover(Payer *p)
{
	int node = below(p, n_nodes);
	PGconn **conn = connection_to(p, node);
	int64_t began = now_us();
	PGresult *found;

	if (*conn == NULL)
		return;
	found =
		ask(conn, "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()", 0, NULL);
	for (int i = 0; i < PQntuples(found); i++)
	{
		int64_t id = strtoll(PQgetvalue(found, i, 0), NULL, 10);

		if (id / IDS_OF_A_CLIENT != p->start->number)
			continue;
		record(began, id, STEP_FIND, (Outcome){TOLD_OK, "-"}, node);
		finish(p, id);
	}
	PQclear(found);
}

/* Some payments have DDL.  Some stay prepared long enough to meet faults and snapshots, and those lock no till. */
static Told
pay(Payer *p, int64_t id)
{
	int node = below(p, n_nodes);
	PGconn **conn = connection_to(p, node);
	int dice = below(p, 20);
	int till = dice == 0 ? 0 : 1 + below(p, TILLS);
	char statements[300];
	int64_t began = now_us();
	Outcome outcome;

	snprintf(
		statements, sizeof(statements),
		"BEGIN; SET LOCAL lock_timeout = '1500ms'; INSERT INTO torture_payment VALUES (%" PRId64
		", %d); "
		"UPDATE torture_till SET n = n + 1 WHERE id = %d; %s",
		id, till, till, dice == 1 ? "COMMENT ON TABLE torture_till IS 'counted'" : "");
	if (execute(conn, statements).told != TOLD_OK)
	{
		(void) execute(conn, "ROLLBACK");
		return TOLD_FAILED;
	}
	outcome = outcome_of(answer(conn, send_step(*conn, STEP_PREPARE, id)));
	record(began, id, STEP_PREPARE, outcome, node);
	if (outcome.told == TOLD_OK)
	{
		for (int i = till == 0 ? below(p, 200) : below(p, 3); i > 0 && !stop; i--)
			pause_ms(50);
		finish(p, id);
	}
	return outcome.told;
}

static void
make_payments(const Start *start)
{
	Payer p = {.start = start, .random = start->random};

	for (int64_t id = start->number * IDS_OF_A_CLIENT + 1; !stop; id++)
	{
		if (pay(&p, id) == TOLD_UNKNOWN || id % 8 == 0)
			recover(&p);
		pause_ms(below(&p, 10 * think_ms + 1));
	}
	for (int node = 0; node < n_nodes; node++)
		PQfinish(p.conns[node]);
}

static void
client_main(const Start *start)
{
	if (start->number % 1000 < payers)
		make_payments(start);
	else
		place_orders(start);
}

int
main(int argc, char **argv)
{
	Options options = {.seed = 1, .per_node = 1, .think_ms = 10, .own_name = "--payers"};

	if (!read_options(argc, argv, &options) || options.setup)
	{
		fprintf(stderr,
				"usage: orders --history FILE [--clients K] [--payers K] [--think MS] [--seed N] "
				"[--seconds S] --conninfo C...\n");
		return 2;
	}
	think_ms = options.think_ms;
	payers = options.own;
	return run_clients("orders", &options, &history, client_main) ? 0 : 2;
}
