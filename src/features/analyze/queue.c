/*
 * queue.c
 *	  The tables that this node has yet to analyze, and the statistics that it has yet to restore.
 *
 * One worker runs at a time (analyze/worker.c), so the order is kept.  A table that is named again while it waits is analyzed once.  If no
 * background process is free, the tables go on waiting.
 *
 * State: the queue, in the learner's memory.  A restart loses it, which leaves the tables to autovacuum.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/fd.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "analyze/queue.h"
#include "analyze/restored.h"
#include "base/shmem.h"
#include "tables/object.h"
#include "tables/table.h"

#define RETRY_US UINT64CONST(1000000)

/* A worker is given records until they have that size. */
#define FILE_BYTES (8 * 1024 * 1024)

typedef struct Task
{
	Oid relid;
	int len;                            /* 0: the table is to be analyzed */
	char record[FLEXIBLE_ARRAY_MEMBER]; /* as in the file */
} Task;

static List *waiting = NIL; /* of Task */
static BackgroundWorkerHandle *worker = NULL;
static px_usec retry_at = 0;

const char *const paxos_analyzed_query =
	"WITH analyzed AS (SELECT * FROM pg_class WHERE relkind IN ('r', 'p', 'f', 'm')"
	" AND oid >= 16384 AND (reltuples > 0 OR (reltuples = 0 AND relhassubclass AND relkind = 'r')))"
	" SELECT nspname, relname, c.oid FROM analyzed c JOIN pg_namespace n ON n.oid = relnamespace"
	" WHERE NOT relispartition"
	" OR c.oid NOT IN (SELECT inhrelid FROM pg_inherits JOIN analyzed p ON p.oid = inhparent)"
	" ORDER BY relpages";

bool
paxos_analyze_reaches(Oid relid)
{
	return paxos_is_consensus_table(relid) || (get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE &&
											   paxos_object_id(RelationRelationId, relid) != 0);
}

char *
paxos_analyze_file(void)
{
	return psprintf("%s/paxos_analyzer.%u", PG_STAT_TMP_DIR, MyDatabaseId);
}

/* Is that the last thing that waits for the table? */
static bool
is_to_be_analyzed(Oid relid)
{
	for (int i = list_length(waiting) - 1; i >= 0; i--)
	{
		const Task *task = list_nth(waiting, i);

		if (task->relid == relid)
			return task->len == 0;
	}
	return false;
}

/* 'names' are those of a relation, followed by a record of so many strings (analyze/origin.c). */
static void
enqueue(char *const *names, int n_strings)
{
	Oid relid = get_relname_relid(names[1], get_namespace_oid(names[0], true));
	StringInfoData record;
	MemoryContext caller;
	Task *task;

	initStringInfo(&record);
	if (n_strings > 0 && paxos_can_restore_statistics())
	{
		appendStringInfo(&record, "%u%c", relid, '\0');
		for (int i = 1; i <= n_strings; i++)
			appendStringInfo(&record, "%s%c", names[2 * i + 1], '\0');
		appendStringInfoChar(&record, '\0');
	}
	if (!OidIsValid(relid) ||
		!paxos_analyze_reaches(record.len > 0 ? paxos_table_of_statistics(relid) : relid) ||
		(record.len == 0 && is_to_be_analyzed(relid)))
		return;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	task = palloc(offsetof(Task, record) + record.len);
	task->relid = relid;
	task->len = record.len;
	memcpy(task->record, record.data, record.len);
	waiting = lappend(waiting, task);
	MemoryContextSwitchTo(caller);
}

void
paxos_analyze_later(char *schema, char *name)
{
	enqueue((char *[]){schema, name}, 0);
}

void
paxos_analyze_execute(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	const PaxosAnalyzeOp *op = &call->command->u.analyze;
	int first = 0;

	for (int i = 1; call->origin != paxos_shared->node_id && i <= op->n_tables; i++)
	{
		if (i < op->n_tables && op->names[(Size) 2 * i][0] == '\0')
			continue;
		enqueue(op->names + (Size) 2 * first, i - first - 1);
		first = i;
	}
	*result = (PaxosCommandResult){.applied = true};
}

/* These two return how many tasks they have taken from the head of the queue. */
static int
take_tables(PaxosAnalyzeJob *job)
{
	ListCell *lc;

	foreach (lc, waiting)
	{
		const Task *task = lfirst(lc);

		if (task->len > 0 || job->n_tables == lengthof(job->tables))
			break;
		job->tables[job->n_tables++] = task->relid;
	}
	return job->n_tables;
}

/* A full disk must not stop the learner, so a failure only takes none. */
static int
take_records(void)
{
	char *path = paxos_analyze_file();
	FILE *file = AllocateFile(path, PG_BINARY_W);
	bool failed = file == NULL;
	int bytes = 0;
	int n = 0;

	pfree(path);
	for (; !failed && n < list_length(waiting) && bytes < FILE_BYTES; n++)
	{
		const Task *task = list_nth(waiting, n);

		if (task->len == 0)
			break;
		failed = fwrite(task->record, task->len, 1, file) != 1;
		bytes += task->len;
	}
	return (file != NULL && FreeFile(file) != 0) || failed ? 0 : n;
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
	int n;

	if (waiting == NIL)
		return false;
	if (IsTransactionOrTransactionBlock() || paxos_now_us() < retry_at ||
		(worker != NULL && GetBackgroundWorkerPid(worker, &pid) != BGWH_STOPPED))
		return true;
	if (worker != NULL)
		pfree(worker);
	worker = NULL;
	n = ((const Task *) linitial(waiting))->len > 0 ? take_records() : take_tables(&job);
	if (n == 0 || !start(&job))
	{
		retry_at = paxos_now_us() + RETRY_US;
		return true;
	}
	for (int i = 0; i < n; i++)
		pfree(list_nth(waiting, i));
	waiting = list_delete_first_n(waiting, n);
	return waiting != NIL;
}
