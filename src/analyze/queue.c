/*
 * queue.c
 *	  The tables that this node has yet to analyze.
 *
 * One worker runs at a time (analyze/worker.c).  A table that is named again while it waits is analyzed once.  If no
 * background process is free, the tables go on waiting.
 *
 * State: the queue, in the learner's memory.  A restart loses it, which leaves the tables to autovacuum.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "analyze/queue.h"
#include "base/shmem.h"
#include "tables/table.h"

#define RETRY_US UINT64CONST(1000000)

static List *waiting = NIL;
static BackgroundWorkerHandle *worker = NULL;
static px_usec retry_at = 0;

void
paxos_analyze_enqueue(const PaxosAnalyzeOp *op, px_node origin)
{
	for (int i = 0; origin != paxos_shared->node_id && i < 2 * op->n_tables; i += 2)
	{
		Oid relid = get_relname_relid(op->names[i + 1], get_namespace_oid(op->names[i], true));
		MemoryContext caller;

		if (!OidIsValid(relid) || !paxos_is_consensus_table(relid))
			continue;
		caller = MemoryContextSwitchTo(TopMemoryContext);
		waiting = list_append_unique_oid(waiting, relid);
		MemoryContextSwitchTo(caller);
	}
}

static bool
start(const PaxosAnalyzeJob *job)
{
	BackgroundWorker spec = {.bgw_flags =
								 BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
							 .bgw_start_time = BgWorkerStart_RecoveryFinished,
							 .bgw_restart_time = BGW_NEVER_RESTART,
							 .bgw_name = "paxos analyzer",
							 .bgw_type = "paxos analyzer",
							 .bgw_function_name = "paxos_analyzer_main",
							 .bgw_main_arg = MyBgworkerEntry->bgw_main_arg, /* the cluster */
							 .bgw_notify_pid = MyProcPid};
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	bool started;

	strlcpy(spec.bgw_library_name, MyBgworkerEntry->bgw_library_name,
			sizeof(spec.bgw_library_name));
	memcpy(spec.bgw_extra, job, sizeof(*job));
	started = RegisterDynamicBackgroundWorker(&spec, &worker);
	MemoryContextSwitchTo(caller);
	return started;
}

bool
paxos_analyze_start_worker(void)
{
	PaxosAnalyzeJob job = {0};
	pid_t pid;

	if (waiting == NIL)
		return false;
	if (IsTransactionOrTransactionBlock() || paxos_now_us() < retry_at ||
		(worker != NULL && GetBackgroundWorkerPid(worker, &pid) != BGWH_STOPPED))
		return true;
	if (worker != NULL)
		pfree(worker);
	worker = NULL;
	for (; job.n_tables < Min(list_length(waiting), (int) lengthof(job.tables)); job.n_tables++)
		job.tables[job.n_tables] = list_nth_oid(waiting, job.n_tables);
	if (start(&job))
		waiting = list_delete_first_n(waiting, job.n_tables);
	else
		retry_at = paxos_now_us() + RETRY_US;
	return waiting != NIL;
}
