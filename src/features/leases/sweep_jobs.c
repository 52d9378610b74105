/*
 * sweep_jobs.c
 *	  Starting and supervising sweepers, in the keeper.
 *
 * Sweepers are dynamic background workers, one at a time for the sessions of each owner, and for each table whose rows expire.  They compete with parallel
 * queries and other extensions for the free slots of max_worker_processes, and there may be just one slot, or none.
 * A role whose triggers hang must not occupy it: when another role has new work, the sweeper that has run longest
 * is terminated after its time slice.  The keeper never waits for a sweeper.  The postmaster sets the keeper's latch
 * when one has ended.
 *
 * State: the sweepers that this process has started.  They are terminated when it exits.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/dsm.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

#include "base/clusters.h"
#include "base/once.h"
#include "leases/sweep_jobs.h"

#define MAX_SWEEPERS 4

typedef struct Sweeper
{
	dsm_segment *segment;
	PaxosSweepJob *job;
	BackgroundWorkerHandle *handle;
	px_usec terminated_us; /* 0: not by us */
} Sweeper;

static Sweeper sweepers[MAX_SWEEPERS];
static int n_sweepers = 0;

bool
paxos_sweep_job_runs(Oid owner)
{
	for (int i = 0; i < n_sweepers; i++)
	{
		if (sweepers[i].job->owner == owner && !OidIsValid(sweepers[i].job->pass.table))
			return true;
	}
	return false;
}

bool
paxos_sweep_jobs_run(void)
{
	return n_sweepers > 0;
}

void
paxos_sweep_jobs_stop(void)
{
	for (int i = 0; i < n_sweepers; i++)
		TerminateBackgroundWorker(sweepers[i].handle);
}

static void
stop_at_exit(int code, Datum arg)
{
	LWLockReleaseAll(); /* an error may have left a locked section */
	paxos_sweep_jobs_stop();
}

static void
make_room(void)
{
	px_usec now = paxos_now_us();
	px_usec oldest_us = now - PAXOS_SWEEP_SLICE_US;
	Sweeper *oldest = NULL;

	for (int i = 0; i < n_sweepers; i++)
	{
		px_usec began_us = pg_atomic_read_u64(&sweepers[i].job->began_us);

		if (now < sweepers[i].terminated_us + PAXOS_SWEEP_SLICE_US)
			return; /* its slot is about to be free */
		if (sweepers[i].terminated_us == 0 && began_us != 0 && began_us < oldest_us)
		{
			oldest = &sweepers[i];
			oldest_us = began_us;
		}
	}
	if (oldest == NULL)
		return;
	oldest->terminated_us = now;
	TerminateBackgroundWorker(oldest->handle);
}

static bool
register_worker(Sweeper *sweeper, const char *role)
{
	BackgroundWorker worker = {0};
	MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
	bool registered;

	worker.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION;
	worker.bgw_start_time = BgWorkerStart_RecoveryFinished;
	worker.bgw_restart_time = BGW_NEVER_RESTART;
	worker.bgw_main_arg = UInt32GetDatum(dsm_segment_handle(sweeper->segment));
	worker.bgw_notify_pid = MyProcPid;
	strlcpy(worker.bgw_library_name, MyBgworkerEntry->bgw_library_name,
			sizeof(worker.bgw_library_name));
	strlcpy(worker.bgw_function_name, "paxos_sweeper_main", sizeof(worker.bgw_function_name));
	strlcpy(worker.bgw_type, "paxos sweeper", sizeof(worker.bgw_type));
	snprintf(worker.bgw_name, sizeof(worker.bgw_name), "paxos sweeper%s%s",
			 role != NULL ? " for " : "", role != NULL ? role : "");
	registered = RegisterDynamicBackgroundWorker(&worker, &sweeper->handle);
	MemoryContextSwitchTo(old);
	return registered;
}

bool
paxos_sweep_job_start(const PaxosSweepJob *job, bool urgent)
{
	const char *role = OidIsValid(job->owner) ? GetUserNameFromId(job->owner, true) : NULL;
	Sweeper sweeper = {0};

	PAXOS_ONCE(before_shmem_exit(stop_at_exit, (Datum) 0));
	if (n_sweepers < MAX_SWEEPERS)
	{
		sweeper.segment = dsm_create(sizeof(PaxosSweepJob), 0);
		sweeper.job = dsm_segment_address(sweeper.segment);
		memcpy(sweeper.job, job, sizeof(PaxosSweepJob));
		sweeper.job->cluster = paxos_cluster;
		pg_atomic_init_u64(&sweeper.job->began_us, 0);
		if (register_worker(&sweeper, role))
		{
			dsm_pin_mapping(sweeper.segment);
			sweepers[n_sweepers++] = sweeper;
			return true;
		}
		dsm_detach(sweeper.segment);
	}
	if (urgent)
		make_room();
	return false;
}

bool
paxos_sweep_job_collect(PaxosSweepJob *ended)
{
	for (int i = 0; i < n_sweepers; i++)
	{
		pid_t pid;

		if (GetBackgroundWorkerPid(sweepers[i].handle, &pid) != BGWH_STOPPED)
			continue;
		memcpy(ended, sweepers[i].job, sizeof(PaxosSweepJob));
		dsm_detach(sweepers[i].segment);
		pfree(sweepers[i].handle);
		sweepers[i] = sweepers[--n_sweepers];
		return true;
	}
	return false;
}
