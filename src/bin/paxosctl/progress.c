/*
 * progress.c
 *	  Waiting for a joining node to catch up.
 *
 * The node loads a snapshot and follows the log on its own.  This file only watches, so interrupting
 * it does no harm.  A terminal gets a progress bar; a log gets a line for each phase,
 * until an error makes the node start over.
 */
#include <stdio.h>
#include <unistd.h>

#include "further.h"
#include "options.h"
#include "plan.h"
#include "progress.h"
#include "report.h"
#include "server.h"

#define BAR_WIDTH 24

/* So many log entries are left to the final barrier, which has a timeout. */
#define SMALL_LAG 1000

/* A database can wait for the snapshots of the others: for its turn, or before a role is dropped. */
#define PROGRESS_QUERY                                                                                            \
	"SELECT s.state, s.why, s.voter, s.applied, s.lag_slots, s.leader, p.state AS snapshot, "                     \
	"p.tables, p.tables_done, p.bytes, p.bytes_expected, pg_size_pretty(p.bytes) AS size, "                       \
	"coalesce(s.stuck_why, CASE WHEN p.state <> 'loaded' THEN p.last_error END) AS error, "                       \
	"EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'paxos learner' AND "                              \
	"query = 'loading a snapshot' AND state = 'active' AND state_change < now() - interval '1s') AS any_loading " \
	"FROM paxos.status s, paxos.snapshot_progress p"

static const char *
phase(const PGresult *row)
{
	const char *snapshot = field(row, 0, "snapshot");

	if (equal(snapshot, "copying"))
		return "copying tables";
	if (equal(snapshot, "finishing"))
		return "building indexes";
	return field_number(row, 0, "applied") > 0 ? "applying the log" : "waiting for a snapshot";
}

/* The expected size is an estimate, so the bar is full only at the end. */
static int
percent_done(const PGresult *row, bool done)
{
	long long expected = field_number(row, 0, "bytes_expected");
	long long percent = expected > 0 ? 100 * field_number(row, 0, "bytes") / expected : 0;

	if (done)
		return 100;
	return percent > 99 || equal(field(row, 0, "snapshot"), "finishing") ||
				   equal(field(row, 0, "snapshot"), "loaded")
			   ? 99
			   : (int) percent;
}

static void
draw_bar(const PGresult *row, bool done)
{
	int percent = percent_done(row, done);
	const char *size = field(row, 0, "size");

	fputs("\r[", stderr);
	for (int i = 0; i < BAR_WIDTH; i++)
		fputc(i < percent * BAR_WIDTH / 100 ? '#' : ' ', stderr);
	fprintf(stderr, "] %3d%%  %lld/%lld tables, %s  %s\033[K", percent,
			field_number(row, 0, "tables_done"), field_number(row, 0, "tables"),
			size != NULL ? size : "0 bytes", done ? "done" : phase(row));
}

/*
 * No counter moves while tables are described, or an index is built.  The server gives up a source that is silent, and a
 * lock that it does not get, so an attempt that lasts is at work.
 */
static bool
is_loading(const PGresult *row)
{
	const char *snapshot = field(row, 0, "snapshot");

	return equal(snapshot, "asking") || equal(snapshot, "copying") || equal(snapshot, "finishing");
}

static bool
is_caught_up(const PGresult *row, bool voter)
{
	return equal(field(row, 0, "state"), "member") && field(row, 0, "leader") != NULL &&
		   field_number(row, 0, "applied") > 0 &&
		   (voter ? field_is_true(row, 0, "voter")
				  : field_number(row, 0, "lag_slots") <= SMALL_LAG);
}

/* Of that further database, or of the connection's if it is NULL.  *problem is what keeps the node from joining. */
static PGresult *
read_progress(const char *database, const char **problem, bool *is_dropped)
{
	PGresult *row;

	*is_dropped = false;
	if (database == NULL)
	{
		row = query(server.conn, PROGRESS_QUERY, NO_PARAMETERS);
		*problem = field(row, 0, "error");
		return row;
	}
	row = query_further(server.conn, database, PROGRESS_QUERY, NO_PARAMETERS);
	*problem = field(row, 0, "error");
	if (!equal(field(row, 0, "state"), "member"))
	{
		PGresult *in_root = further_database(server.conn, database);

		*is_dropped = PQntuples(in_root) == 0;
		if (*problem == NULL && !is_loading(row))
			*problem = field(in_root, 0, "problem");
	}
	return row;
}

static void
wait_for_database(const char *database, bool voter, bool is_rejoining)
{
	const char *where = database != NULL ? format(" in database \"%s\"", one_line(database)) : "";
	bool terminal = isatty(STDERR_FILENO);
	double deadline = seconds_now() + (double) options.timeout;
	long long furthest = 0;
	bool was_loading = false;
	const char *last_phase = NULL;
	const char *last_error = NULL;

	for (;;)
	{
		const char *error;
		bool is_dropped;
		PGresult *row = read_progress(database, &error, &is_dropped);
		const char *state = field(row, 0, "state");
		long long position = field_number(row, 0, "bytes") + field_number(row, 0, "applied");
		bool done = is_dropped || is_caught_up(row, voter);
		bool overdue;

		if (error != NULL && !equal(error, last_error))
		{
			note("%spaxosctl: warning: %s", terminal ? "\r\033[K" : "", one_line(error));
			if (last_error == NULL)
				note("paxosctl: hint: The node keeps trying.  You can interrupt this command, run "
					 "\"paxosctl doctor\" for the fix, and repeat this command.");
			last_error = format("%s", error);
		}
		if (terminal)
			draw_bar(row, done);
		else if (!done && last_error == NULL && phase(row) != last_phase)
			note("%s%s", last_phase = phase(row), where);
		if (position > furthest || (!is_loading(row) && field_is_true(row, 0, "any_loading")) ||
			(was_loading && equal(field(row, 0, "snapshot"), "loaded")))
		{
			deadline = seconds_now() + (double) options.timeout;
			furthest = position;
		}
		was_loading = is_loading(row);
		overdue = seconds_now() > deadline && !was_loading;

		if (terminal && (done || overdue))
			fputc('\n', stderr);
		if (done)
			break;

		/* A member of the root adds itself again to a further database that has removed it. */
		if (equal(state, "fenced") ? !is_rejoining : equal(state, "removed") && database == NULL)
			fail(EXIT_ERROR, field(row, 0, "why"), "Run \"paxosctl doctor\".", "this node was %s%s",
				 equal(state, "fenced") ? "quarantined" : "removed", where);
		if (overdue)
			fail(
				EXIT_ERROR, last_error,
				"The node keeps trying.  Run \"paxosctl doctor\", fix the cause, and repeat this command.",
				"this node has made no progress%s for %ld seconds", where, options.timeout);
		PQclear(row);
		pause_briefly();
	}
}

static void
wait_for_all(bool voter, bool is_rejoining)
{
	PGresult *further;

	wait_for_database(NULL, voter, false);
	if (!equal(server_setting("paxos.witness"), "on"))
		execute(server.conn, "SELECT paxos.barrier()");
	further = further_databases(server.conn);
	for (int i = 0; i < PQntuples(further); i++)
		wait_for_database(field(further, i, "name"), voter, is_rejoining);
}

void
wait_until_caught_up(bool voter)
{
	wait_for_all(voter, false);
}

void
wait_until_rejoined(bool voter)
{
	wait_for_all(voter, true);
}
