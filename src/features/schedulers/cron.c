/*
 * cron.c
 *	  The launcher of pg_cron starts jobs only on the leader.
 *
 * The launcher scans cron.job without the executor, and keeps the result until that table's cache entry is invalidated.  On other
 * nodes than the leader, its scan finds no rows, which is how pg_cron treats a standby.  Before its version 1.6 it has no setting
 * for that, and a setting would have to be changed by a reload.
 *
 * pg_cron's own invalidation comes from a trigger, which fires only on the origin.  So the keeper sends one whenever leadership
 * has changed, or the leader has applied anything, at most once in the launcher's interval.
 *
 * State: in the keeper, what it has last told the launcher.  In the launcher, whether its node led at its last scan.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/sinval.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/shmem.h"
#include "schedulers/cron.h"
#include "schedulers/leader.h"
#include "sequences/catalog.h"
#include "tables/table.h"

#define INTERVAL_US UINT64CONST(1000000)

static bool launcher_leads = false;

bool
paxos_cron_is_loaded(void)
{
	static int loaded = -1;

	if (loaded < 0 && !process_shared_preload_libraries_in_progress)
		loaded = GetConfigOption("cron.max_running_jobs", true, false) != NULL;
	return loaded > 0;
}

bool
paxos_is_cron_launcher(void)
{
	return paxos_is_worker_named("pg_cron launcher");
}

bool
paxos_cron_launcher_leads(void)
{
	return launcher_leads;
}

Oid
paxos_cron_relation(const char *name)
{
	return get_relname_relid(name, get_namespace_oid("cron", true));
}

Oid
paxos_cron_jobs(void)
{
	Oid jobs = paxos_cron_relation("job");

	return OidIsValid(jobs) && paxos_is_consensus_table(jobs) ? jobs : InvalidOid;
}

/* The launcher numbers its runs by calling nextval_oid(), which sees only this node's copy of the sequence. */
static void
continue_run_numbers(void)
{
	Oid sequence = paxos_cron_relation("runid_seq");
	bool isnull;
	Datum last;

	if (!OidIsValid(sequence))
		return;
	if (SPI_connect() != SPI_OK_CONNECT ||
		SPI_execute("SELECT pg_catalog.max(runid) FROM cron.job_run_details", false, 0) !=
			SPI_OK_SELECT)
		elog(ERROR, "could not read cron.job_run_details");
	last = SPI_getbinval(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1, &isnull);
	if (!isnull && paxos_sequence_position(sequence).value <= DatumGetInt64(last))
		paxos_sequence_set_position(sequence, (px_sequence_position){DatumGetInt64(last), true});
	SPI_finish();
}

/* The runs of an earlier leader have ended with it.  If one has not, its launcher records the result later. */
static void
take_over(void)
{
	launcher_leads = true;
	if (!OidIsValid(paxos_cron_relation("job_run_details")))
		return;
	if (SPI_connect() != SPI_OK_CONNECT ||
		SPI_execute("UPDATE cron.job_run_details SET status = 'failed', return_message = "
					"'server restarted' WHERE status IN ('starting', 'running')",
					false, 0) != SPI_OK_UPDATE)
		elog(ERROR, "could not update cron.job_run_details");
	SPI_finish();
}

static bool
next_row_for_launcher(TableScanDesc scan, ScanDirection direction, TupleTableSlot *row)
{
	if (RelationGetRelid(scan->rs_rd) != paxos_cron_jobs())
		return heap_getnextslot(scan, direction, row);
	if (!paxos_node_runs_jobs())
	{
		launcher_leads = false;
		ExecClearTuple(row);
		return false;
	}
	if (heap_getnextslot(scan, direction, row))
		return true;
	if (!launcher_leads)
		take_over();
	continue_run_numbers();
	return false;
}

void
paxos_cron_wrap_scans(TableAmRoutine *routine)
{
	if (paxos_is_cron_launcher())
		routine->scan_getnextslot = next_row_for_launcher;
}

/* The message needs no transaction ID if it is sent at once. */
static void
invalidate_jobs(void)
{
	MemoryContext caller = CurrentMemoryContext;
	SharedInvalidationMessage message = {
		.rc = {.id = SHAREDINVALRELCACHE_ID, .dbId = MyDatabaseId}};

	StartTransactionCommand();
	message.rc.relId = paxos_cron_jobs();
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
	if (OidIsValid(message.rc.relId))
		SendSharedInvalidMessages(&message, 1);
}

px_usec
paxos_cron_reload_jobs(void)
{
	static px_usec due = 0;
	static px_slot told = PG_UINT64_MAX;
	px_slot state;

	if (!paxos_cron_is_loaded())
		return 0;
	if (paxos_now_us() < due)
		return due;
	state = paxos_node_runs_jobs() ? paxos_applied_here() : 0;
	if (state != told)
		invalidate_jobs();
	told = state;
	due = paxos_now_us() + INTERVAL_US;
	return due;
}
