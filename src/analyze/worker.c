/*
 * worker.c
 *	  The process "paxos analyzer": analyzes the tables that another node has analyzed.
 *
 * Like an autovacuum worker, it is a superuser, and PostgreSQL evaluates the expressions of each table as that table's owner.
 * The learner cancels it like any session that is in its way.  It then goes on with the next table.
 *
 * State: the job.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "commands/vacuum.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "pgstat.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/portal.h"
#include "utils/snapmgr.h"

#include "analyze/queue.h"
#include "base/clusters.h"
#include "base/settings.h"
#include "base/worker.h"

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

static void
try_to_analyze(Oid relid)
{
	PG_TRY();
	{
		CHECK_FOR_INTERRUPTS();
		analyze(relid);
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
}

void
paxos_analyzer_main(Datum arg)
{
	PaxosAnalyzeJob job;

	memcpy(&job, MyBgworkerEntry->bgw_extra, sizeof(job));
	paxos_cluster_use(DatumGetInt32(arg));
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(paxos_database, NULL, 0);
	paxos_worker_secure();
	SetConfigOption("lock_timeout", "0", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("synchronous_commit", "off", PGC_SUSET, PGC_S_OVERRIDE);
	PortalContext =
		AllocSetContextCreate(TopMemoryContext, "paxos analyzer", ALLOCSET_DEFAULT_SIZES);
	for (int i = 0; i < job.n_tables; i++)
		try_to_analyze(job.tables[i]);
}
