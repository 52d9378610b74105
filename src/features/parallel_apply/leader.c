/*
 * leader.c
 *	  The learner starts parallel apply workers, gives them their turns, and ends them (architecture.md § 6).
 *
 * Not its business: the states of a job (core/px_job.c), what a worker does
 * (parallel_apply/worker.c), and ending one that is in the way of a slot, which is done as for any session
 * (session/yield.c).
 *
 * Invariants:
 * - A worker is started only after its announcement has been applied.  It therefore finds everything that its
 *	 origin had seen.
 * - A worker commits only in its turn, and the learner does not continue or exit while a job is COMMITTING.  So
 *	 whoever reads the watermark next knows the outcome.
 * - A worker does not outlive the learner that has started it, or the state that a snapshot replaces.
 *
 * State: the handles of the workers.
 */
#include "postgres.h"

#include <signal.h>

#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "utils/memutils.h"

#include "acceptor/log.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/once.h"
#include "base/shmem.h"
#include "command/command.h"
#include "learner/state.h"
#include "parallel_apply/leader.h"
#include "parallel_apply/worker.h"
#include "replicated/parts.h"
#include "table_locks/bypass.h"

#define TURN_LOOK_MS 100

/* What the learner keeps for the job in the same place. */
typedef struct Supervision
{
	BackgroundWorkerHandle *handle; /* NULL: no worker was started */
	px_job_silence silence;
} Supervision;

static Supervision supervised[PAXOS_PARALLEL_JOBS];

static Supervision *
supervision_of(const PaxosJob *job)
{
	return &supervised[job - paxos_jobs];
}

/* Only the learner frees a job, so its identity needs no lock here.  The answer may be outdated. */
static bool
is_used(const PaxosJob *job)
{
	return *(const volatile px_job_state *) &job->state != PX_JOB_FREE;
}

static void
end_job(PaxosJob *job)
{
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	if (px_job_step(&job->state, PX_JOB_CANCEL) && job->pid != 0)
		(void) kill(job->pid, SIGINT);
	LWLockRelease(paxos_learner_lock);
}

void
paxos_parallel_end_all(void)
{
	for (PaxosJob *job = paxos_jobs; job < paxos_jobs + PAXOS_PARALLEL_JOBS; job++)
		end_job(job);
}

static void
end_all_at_exit(int code, Datum arg)
{
	LWLockReleaseAll(); /* an error may have left a locked section */
	paxos_parallel_end_all();
}

static void
start_worker(PaxosJob *job)
{
	PaxosWorkerArgument argument = {paxos_cluster, (int) (job - paxos_jobs), job->serial};
	BackgroundWorker worker = {0};
	MemoryContext old;
	bool started;

	PAXOS_ONCE(before_shmem_exit(end_all_at_exit, (Datum) 0));

	worker.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION;
	worker.bgw_start_time = BgWorkerStart_RecoveryFinished;
	worker.bgw_restart_time = BGW_NEVER_RESTART;
	worker.bgw_notify_pid = MyProcPid;
	memcpy(worker.bgw_extra, &argument, sizeof(argument));
	strlcpy(worker.bgw_library_name, MyBgworkerEntry->bgw_library_name,
			sizeof(worker.bgw_library_name));
	strlcpy(worker.bgw_function_name, "paxos_parallel_worker_main",
			sizeof(worker.bgw_function_name));
	strlcpy(worker.bgw_type, "paxos parallel apply", sizeof(worker.bgw_type));
	snprintf(worker.bgw_name, sizeof(worker.bgw_name), "paxos parallel apply for node %u",
			 job->origin);

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	job->replicated = paxos_learner.committed;
	(void) px_job_step(&job->state, PX_JOB_START);
	LWLockRelease(paxos_learner_lock);
	old = MemoryContextSwitchTo(TopMemoryContext);
	started = RegisterDynamicBackgroundWorker(&worker, &supervision_of(job)->handle);
	MemoryContextSwitchTo(old);
	if (started)
		return;
	end_job(job);
	ereport(LOG, (errmsg("paxos learner: no background worker is free for a large transaction of "
						 "node %u",
						 job->origin),
				  errdetail("This node applies no later entries while it applies the transaction."),
				  errhint("Raise max_worker_processes.")));
}

/* A worker that could not be forked says nothing itself. */
static void
end_if_not_started(PaxosJob *job)
{
	BackgroundWorkerHandle *handle = supervision_of(job)->handle;
	pid_t pid;

	if (handle != NULL && GetBackgroundWorkerPid(handle, &pid) == BGWH_STOPPED)
		(void) paxos_job_step(job, PX_JOB_NOT_STARTED);
}

static void
free_job(PaxosJob *job)
{
	Supervision *s = supervision_of(job);
	bool gone;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	gone = job->pid == 0 && px_job_step(&job->state, PX_JOB_RELEASE);
	LWLockRelease(paxos_learner_lock);
	if (!gone)
		return;
	if (s->handle != NULL)
		pfree(s->handle);
	*s = (Supervision){0};
}

static bool
is_abandoned(PaxosJob *job, px_usec asked_at)
{
	return paxos_now_us() >= asked_at + paxos_bypass_silence_us() &&
		   px_job_is_abandoned(&supervision_of(job)->silence, asked_at,
							   paxos_learner.committed.applied, paxos_acceptor_look().chosen);
}

static void
look_after(PaxosJob *job)
{
	const PaxosReplicated *r = &paxos_learner.committed;
	px_job_state state;
	px_usec asked_at;
	bool announced;

	end_if_not_started(job);
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	state = job->state;
	asked_at = job->asked_at;
	LWLockRelease(paxos_learner_lock);

	paxos_part_load();
	announced = r->applied >= job->announced.slot;
	if ((announced &&
		 !paxos_part_complete(r, job->origin, job->announced.set, job->announced.n_parts)) ||
		is_abandoned(job, asked_at))
	{
		end_job(job);
		free_job(job);
	}
	else if (paxos_learner.library_changed)
		end_job(job); /* indexes may be out of order (tables/library.c) */
	else if (announced && state == PX_JOB_REQUESTED)
		start_worker(job);
}

bool
paxos_parallel_look(void)
{
	bool any = false;

	for (PaxosJob *job = paxos_jobs; job < paxos_jobs + PAXOS_PARALLEL_JOBS; job++)
	{
		if (!is_used(job))
			continue;
		any = true;
		if (paxos_learner.loaded && !paxos_learner.newcomer)
			look_after(job);
		else
		{
			end_job(job);
			free_job(job);
		}
	}
	return any;
}

static bool
is_set_of(const PaxosJob *job, const px_batch_view *batch)
{
	px_command_view view;
	PaxosCommand command;
	uint32_t pos = 0;

	return px_batch_next_command(batch, &pos, &view) &&
		   paxos_command_decode((const char *) view.bytes.data, view.bytes.len, &command) &&
		   command.kind == PAXOS_COMMAND_SET && command.u.set.parts_of == job->announced.set &&
		   command.u.set.n_parts == job->announced.n_parts;
}

PaxosJob *
paxos_parallel_job_of(const px_batch_view *batch)
{
	for (PaxosJob *job = paxos_jobs; job < paxos_jobs + PAXOS_PARALLEL_JOBS; job++)
	{
		px_job_state state = is_used(job) ? paxos_job_state(job) : PX_JOB_FREE;

		if (state >= PX_JOB_STARTING && state <= PX_JOB_READY && job->origin == batch->origin &&
			is_set_of(job, batch))
			return job;
	}
	return NULL;
}

void
paxos_parallel_give_turn(PaxosJob *job)
{
	static uint32 wait_event = 0;

	/* An error or exit would leave the outcome open, so interrupts are served only before the turn. */
	for (;;)
	{
		px_job_state state;

		end_if_not_started(job);
		LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
		job->certified = true;
		if (px_job_step(&job->state, PX_JOB_GIVE_TURN) && job->procno >= 0)
			SetLatch(PaxosProcLatch(job->procno));
		state = job->state;
		LWLockRelease(paxos_learner_lock);
		if (state == PX_JOB_ENDED)
			return;
		if (state < PX_JOB_TURN)
			CHECK_FOR_INTERRUPTS();
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TURN_LOOK_MS,
						 paxos_wait_event(&wait_event, "PaxosLearnerTurn"));
		ResetLatch(MyLatch);
	}
}
