/*
 * worker.c
 *	  The process "paxos analyzer": analyzes the tables that another node has analyzed, and restores the statistics
 *	  that it has restored.
 *
 * Like an autovacuum worker, it is a superuser, and PostgreSQL evaluates the expressions of each table as that table's owner.
 * The learner cancels it like any session that is in its way.  It then goes on with the next table.
 *
 * State: the job.
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "access/xact.h"
#include "commands/vacuum.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "pgstat.h"
#include "storage/fd.h"
#include "storage/lmgr.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/portal.h"
#include "utils/snapmgr.h"

#include "analyze/queue.h"
#include "analyze/restored.h"
#include "base/clusters.h"
#include "base/settings.h"
#include "base/worker.h"

/* pg_restore goes on with indexes and constraints, for which the learner cancels this process. */
#define RESTORE_ATTEMPTS 3

PGDLLEXPORT void paxos_analyzer_main(Datum arg);

/* ANALYZE commits after each partition, so its statement must outlive the transaction. */
static void
analyze(Oid relid)
{
	VacuumStmt stmt = {T_VacuumStmt};
	char *schema;
	char *name;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	MemoryContextSwitchTo(PortalContext);
	schema = get_namespace_name(get_rel_namespace(relid));
	name = get_rel_name(relid);
	if (schema != NULL && name != NULL)
	{
		pgstat_report_activity(STATE_RUNNING,
							   psprintf("ANALYZE %s", quote_qualified_identifier(schema, name)));
		stmt.rels = list_make1(makeVacuumRelation(makeRangeVar(schema, name, -1), InvalidOid, NIL));
		PushActiveSnapshot(GetTransactionSnapshot());
		ExecVacuum(make_parsestate(NULL), &stmt, true);
		if (ActiveSnapshotSet())
			PopActiveSnapshot();
	}
	CommitTransactionCommand();
}

/* With the table's lock, the relation keeps its name and its owner. */
static void
restore(Oid relid, const List *record)
{
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	LockRelationOid(paxos_table_of_statistics(relid), ShareUpdateExclusiveLock);
	if (get_rel_name(relid) != NULL)
	{
		PushActiveSnapshot(GetTransactionSnapshot());
		paxos_restore_record(relid, record);
		PopActiveSnapshot();
	}
	CommitTransactionCommand();
}

/* Without a record, the table is analyzed.  Returns false after an error. */
static bool
try_task(Oid relid, const List *record)
{
	volatile bool done = false;

	PG_TRY();
	{
		CHECK_FOR_INTERRUPTS();
		if (record == NIL)
			analyze(relid);
		else
			restore(relid, record);
		done = true;
	}
	PG_CATCH();
	{
		HOLD_INTERRUPTS();
		MemoryContextSwitchTo(TopMemoryContext);
		EmitErrorReport();
		AbortOutOfAnyTransaction();
		FlushErrorState();
		RESUME_INTERRUPTS();
	}
	PG_END_TRY();
	MemoryContextReset(PortalContext);
	return done;
}

/* The file is gone afterwards. */
static StringInfo
read_file(void)
{
	char *path = paxos_analyze_file();
	FILE *file = AllocateFile(path, PG_BINARY_R);
	StringInfo contents = makeStringInfo();
	char block[BLCKSZ];
	size_t n;

	while (file != NULL && (n = fread(block, 1, sizeof(block), file)) > 0)
		appendBinaryStringInfo(contents, block, (int) n);
	if (file == NULL || ferror(file) != 0 || FreeFile(file) != 0 || unlink(path) != 0)
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not read file \"%s\": %m", path)));
	return contents;
}

static void
restore_file(void)
{
	StringInfo contents = read_file();
	List *strings = NIL;

	pgstat_report_activity(STATE_RUNNING, "restoring statistics");
	for (char *at = contents->data; at < contents->data + contents->len; at += strlen(at) + 1)
	{
		MemoryContextSwitchTo(TopMemoryContext);
		if (*at != '\0')
			strings = lappend(strings, at);
		else if (strings != NIL)
		{
			Oid relid = atooid(linitial(strings));

			strings = list_delete_first(strings);
			for (int i = 0; i < RESTORE_ATTEMPTS; i++)
			{
				if (try_task(relid, strings))
					break;
			}
			strings = NIL;
		}
	}
}

void
paxos_analyzer_main(Datum arg)
{
	PaxosAnalyzeJob job;

	memcpy(&job, MyBgworkerEntry->bgw_extra, sizeof(job));
	paxos_cluster_use(DatumGetInt32(arg));
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(paxos_database, NULL, BGWORKER_BYPASS_ALLOWCONN);
	paxos_worker_secure();
	SetConfigOption("lock_timeout", "0", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("synchronous_commit", "off", PGC_SUSET, PGC_S_OVERRIDE);
	PortalContext =
		AllocSetContextCreate(TopMemoryContext, "paxos analyzer", ALLOCSET_DEFAULT_SIZES);
	if (job.n_tables == 0)
		restore_file();
	for (int i = 0; i < job.n_tables; i++)
		(void) try_task(job.tables[i], NIL);
}
