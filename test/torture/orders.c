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
 */
#include <inttypes.h>
#include <stdio.h>

#include "talk.h"

#define ROWS_PER_TURN 5

static FILE *history;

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
client_main(const Start *start)
{
	uint64_t random = start->random;
	int64_t id = start->number * INT64_C(1000000000);
	PGconn *conn = NULL;

	while (!stop)
	{
		bool works;

		/* Every other turn stays on the open connection, whatever has become of its node. */
		if (PQstatus(conn) != CONNECTION_OK || draw_from(&random) % 2 == 0)
		{
			PQfinish(conn);
			conn = open_as("app", start->home, n_nodes, start->patience_ms);
		}
		works = execute(&conn, "CREATE TABLE IF NOT EXISTS torture_order "
							   "(id bigint PRIMARY KEY, number bigserial UNIQUE)")
					.told == TOLD_OK;
		for (int i = 0; works && i < ROWS_PER_TURN; i++)
		{
			works = insert_row(&conn, start->number, ++id, draw_from(&random) % 3 == 0);
			pause_ms(10);
		}
		pause_ms(30);
	}
	PQfinish(conn);
}

int
main(int argc, char **argv)
{
	Options options = {.seed = 1, .per_node = 1};

	if (!read_options(argc, argv, &options) || options.setup)
	{
		fprintf(stderr, "usage: orders --history FILE [--clients K] [--seed N] [--seconds S] "
						"--conninfo C...\n");
		return 2;
	}
	return run_clients("orders", &options, &history, client_main) ? 0 : 2;
}
