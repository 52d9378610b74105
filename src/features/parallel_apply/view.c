/*
 * view.c
 *	  The view paxos.parallel_apply: the heavy transactions of other nodes that this node is applying.
 *
 * No state.
 */
#include "postgres.h"

#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#include "base/require.h"
#include "base/shmem.h"
#include "net/node_ids.h"
#include "parallel_apply/state.h"

PG_FUNCTION_INFO_V1(paxos_parallel_apply_status);

static const char *const state_names[] = {
	[PX_JOB_REQUESTED] = "waiting", [PX_JOB_STARTING] = "waiting",
	[PX_JOB_APPLYING] = "applying", [PX_JOB_READY] = "ready",
	[PX_JOB_TURN] = "committing",   [PX_JOB_COMMITTING] = "committing",
	[PX_JOB_ENDED] = "ended",
};

static void
add_row(ReturnSetInfo *rsinfo, PaxosJob *job)
{
	Datum values[] = {Int32GetDatum(paxos_shown_id(job->origin)),
					  Int32GetDatum(job->pid),
					  CStringGetTextDatum(state_names[job->state]),
					  Int64GetDatum((int64) pg_atomic_read_u32(&job->part)),
					  Int64GetDatum((int64) job->announced.n_parts),
					  TimestampTzGetDatum(job->started)};
	bool nulls[lengthof(values)] = {false, job->pid == 0};

	tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
}

Datum
paxos_parallel_apply_status(PG_FUNCTION_ARGS)
{
	PaxosJob jobs[PAXOS_PARALLEL_JOBS];

	paxos_require_database();
	InitMaterializedSRF(fcinfo, 0);
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	memcpy(jobs, paxos_jobs, sizeof(jobs));
	LWLockRelease(paxos_learner_lock);
	for (int i = 0; i < PAXOS_PARALLEL_JOBS; i++)
	{
		if (jobs[i].state != PX_JOB_FREE)
			add_row((ReturnSetInfo *) fcinfo->resultinfo, &jobs[i]);
	}
	return (Datum) 0;
}
