/*
 * worker.c
 *	  The process "paxos parallel apply": applies one heavy write set of another node before its slot, and commits
 *	  it in its turn (architecture.md § 6).
 *
 * It applies the set with the learner's code.  For the rest of the node it stands where the origin's session stands
 * on the origin: an undecided transaction that holds the locks of its changes, and gives way to earlier slots.  If no
 * earlier slot has needed those locks, the changes are the same as if they had been made at the set's slot.
 *
 * The worker aborts local transactions that are in its way, as the learner would.  But until its set is certified it
 * waits for those that have proposed theirs.  They are about to be decided, possibly at an earlier slot.
 *
 * Any error ends the worker, and the learner then applies the set at its slot.  So does a crash: the watermark is
 * part of the worker's transaction.
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "tcop/tcopprot.h"
#include "utils/backend_status.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "apply/execute.h"
#include "apply/execute_set.h"
#include "apply/write_set.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/worker.h"
#include "parallel_apply/state.h"
#include "parallel_apply/worker.h"
#include "replicated/parts.h"
#include "replicated/set_feature.h"
#include "replicated/set_index.h"
#include "replicated/turn.h"
#include "replicated/window.h"
#include "session/doomed.h"
#include "session/yield.h"
#include "table_locks/bypass.h"
#include "tables/number.h"

/* For waits that session/yield.c has not foreseen. */
#define LOCK_TIMEOUT "2s"

/* Two heavy sets that conflict would wait for each other's origin.  A longer gap begins another wait. */
#define SPARE_US UINT64CONST(2000000)
#define SPARE_GAP_US UINT64CONST(500000)

static PaxosJob *job = NULL;

/* The keys that the set changes. */
static uint64 *changed = NULL;
static int n_changed = 0;

/* ---- the job ---- */

/* Runs after the transaction has ended, because it is registered before the connection is made. */
static void
leave_job(int code, Datum arg)
{
	LWLockReleaseAll();
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	(void) px_job_step(&job->state, PX_JOB_LEAVE);
	job->pid = 0;
	LWLockRelease(paxos_learner_lock);
	paxos_wake_learner();
}

/* False if the learner has ended the job meanwhile. */
static bool
take_job(const PaxosWorkerArgument *argument)
{
	bool taken;

	job = &paxos_jobs[argument->job];
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	taken = job->serial == argument->serial && px_job_step(&job->state, PX_JOB_TAKE);
	if (taken)
		job->pid = MyProcPid;
	LWLockRelease(paxos_learner_lock);
	if (taken)
		before_shmem_exit(leave_job, (Datum) 0);
	return taken;
}

/* The learner need not wait until the files of a rewritten table have been removed. */
void
paxos_parallel_worker_after_locks(void)
{
	if (job != NULL && paxos_job_step(job, PX_JOB_COMMIT))
		paxos_wake_learner();
}

/* ---- processes that are in the way ---- */

/* The caller holds paxos_learner_lock. */
static bool
applies_log(const PGPROC *proc)
{
	bool applies = PaxosProcNumber(proc) == paxos_shared->learner_procno;

	for (int i = 0; i < PAXOS_PARALLEL_JOBS; i++)
		applies |= paxos_jobs[i].pid == proc->pid;
	return applies;
}

static void
limit_wait(void)
{
	static px_usec since = 0;
	static px_usec last = 0;
	px_usec now = paxos_now_us();

	if (now > last + SPARE_GAP_US)
		since = now;
	last = now;
	if (now > since + SPARE_US)
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("a conflicting transaction is being committed")));
}

/*
 * A session that is told of a change of its keys concludes that its set has lost (session/doomed.c).  That follows
 * only if our set is certified.
 */
static bool
spares(const PGPROC *proc)
{
	bool certified;
	bool applies;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	certified = job->certified;
	applies = applies_log(proc);
	LWLockRelease(paxos_learner_lock);
	paxos_doomed_changing(changed, certified ? n_changed : 0);
	if (certified || (!applies && !paxos_doomed_has_published(proc)))
		return false;
	limit_wait();
	return true;
}

/* ---- the transaction ---- */

/* False if the learner has ended the job. */
static bool
await_turn(void)
{
	static uint32 wait_event = 0;

	/* A commit that removes files has to flush the WAL, and the learner would wait for that. */
	XLogFlush(XactLastRecEnd);

	pgstat_report_activity(STATE_IDLEINTRANSACTION, NULL);
	if (!paxos_job_step(job, PX_JOB_APPLIED))
		return false;
	paxos_wake_learner();
	while (paxos_job_state(job) == PX_JOB_READY)
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_EXIT_ON_PM_DEATH, 0,
						 paxos_wait_event(&wait_event, "PaxosParallelApplyTurn"));
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
	return paxos_job_step(job, PX_JOB_TAKE_TURN);
}

static void
run_transaction(void)
{
	PaxosReplicated replicated = job->replicated;
	PaxosWriteSet set;
	int version;
	PaxosTurnTables tables;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	pgstat_report_activity(STATE_RUNNING, "applying a large transaction");
	paxos_applying = true;
	paxos_doomed_register();

	set = paxos_part_read_announcement(&replicated, job->origin, job->announced.set,
									   job->announced.n_parts, &version);
	paxos_set_index_build(&replicated, job->origin, &set);
	changed = paxos_window_keys_of_set(&set, &n_changed);
	replicated.applied = PAXOS_OPEN_SLOT;
	paxos_execute_begin(&replicated, palloc0(sizeof(PaxosOutcome)), CurrentMemoryContext);
	paxos_execute_set_early(&set, version, job->origin, changed, n_changed);
	paxos_execute_end();
	tables = paxos_turn_open_tables();
	PAXOS_EACH_FEATURE (f, before_turn)
		f->before_turn(&set);
	if (!await_turn())
		return;

	HOLD_INTERRUPTS();
	replicated.applied = paxos_turn_write_slot(&tables, job->origin, &set, changed, n_changed);
	PAXOS_EACH_FEATURE (f, apply)
		(void) f->apply(&replicated, job->origin, &set);
	paxos_turn_close_tables(&tables);
	PopActiveSnapshot();
	CommitTransactionCommand();
	RESUME_INTERRUPTS();
	ereport(
		LOG,
		(errmsg("paxos parallel apply: committed a transaction of node %u at slot " UINT64_FORMAT,
				job->origin, replicated.applied)));
}

void
paxos_parallel_worker_main(Datum arg)
{
	PaxosWorkerArgument argument;

	memcpy(&argument, MyBgworkerEntry->bgw_extra, sizeof(argument));
	paxos_cluster_use(argument.cluster);
	if (!take_job(&argument))
		return;
	HOLD_CANCEL_INTERRUPTS(); /* the learner's request to end is not worth an error in the log */
	paxos_worker_begin(SignalHandlerForConfigReload, die, paxos_learner_lock, &job->procno);

	/* the log is durable already; see the top of learner/slots.c */
	SetConfigOption("synchronous_commit", "off", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("lock_timeout", LOCK_TIMEOUT, PGC_SUSET, PGC_S_OVERRIDE);
	paxos_bypass_like_learner();
	paxos_yield_spares = spares;
	paxos_apply_progress = &job->part;

	PG_TRY();
	{
		RESUME_CANCEL_INTERRUPTS();
		run_transaction();
	}
	PG_CATCH();
	{
		ErrorData *error;

		HOLD_INTERRUPTS();
		MemoryContextSwitchTo(TopMemoryContext);
		error = CopyErrorData();
		FlushErrorState();
		LWLockReleaseAll();
		if (paxos_job_state(job) != PX_JOB_ENDED)
			ereport(LOG, (errmsg("paxos parallel apply: gave up a transaction of node %u: %s",
								 job->origin,
								 paxos_is_doomed() != PAXOS_NOT_DOOMED ? "it blocked replication"
																	   : error->message),
						  errdetail("If it commits, this node applies no later entries while it "
									"applies the transaction.")));
	}
	PG_END_TRY();
	AbortOutOfAnyTransaction();
}
