/*
 * cron_runs.c
 *	  What the launcher of pg_cron writes about its runs.
 *
 * A launcher begins by marking all unfinished runs as failed, but they may be running on the leader.  So that statement
 * changes nothing here, and a launcher makes up for it when its node begins to lead (schedulers/cron.c).
 *
 * The launcher draws the number of a run from this node's copy of the sequence.  An ordered sequence is moved to that number
 * before the run is recorded, so a dump that has the row also has the sequence past it.
 *
 * State: whether this process has written about a run.
 */
#include "postgres.h"

#include "nodes/makefuncs.h"
#include "parser/parsetree.h"

#include "schedulers/cron.h"
#include "schedulers/cron_runs.h"
#include "sequences/catalog.h"
#include "sequences/nextval.h"

static void
publish_run_number(Oid sequence)
{
	px_sequence_position drawn = paxos_sequence_position(sequence);
	px_sequence_position shared;

	if (paxos_ordered_position(sequence, &shared) &&
		(shared.value < drawn.value || (shared.value == drawn.value && !shared.called)))
		(void) paxos_ordered_setval(sequence, drawn.value, true);
}

void
paxos_cron_runs_analyze(ParseState *state, Query *query)
{
	static bool has_written = false;
	bool is_first;
	Oid table;
	Oid sequence;

	if (query->resultRelation == 0 || !paxos_is_cron_launcher())
		return;
	table = rt_fetch(query->resultRelation, query->rtable)->relid;
	is_first = !has_written;
	has_written = true;
	if (!OidIsValid(paxos_cron_jobs()) || table != paxos_cron_relation("job_run_details"))
		return;
	if (query->commandType == CMD_UPDATE && is_first && !paxos_cron_launcher_leads())
		query->jointree->quals = makeBoolConst(false, false);
	sequence = paxos_cron_relation("runid_seq");
	if (query->commandType == CMD_INSERT && OidIsValid(sequence))
		publish_run_number(sequence);
}
