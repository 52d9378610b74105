/*
 * scratch_storage.c
 *	  A trial reads no rows, and its storage is cheap.
 *
 * DDL is tried on the tables themselves, but the access method hides their rows from it.  So nothing is scanned, rewritten
 * or indexed twice, and the errors that rows cause come when the command is executed.
 *
 * What the trial creates is rolled back.  Creating the files, and syncing each index, would take most of its time.  So
 * its tables get no TOAST table, and their indexes are built as in indexes/build.c.
 *
 * State: whether such a trial is running.  It ends with the memory of the trial's subtransaction.
 */
#include "postgres.h"

#include "utils/guc.h"
#include "utils/memutils.h"

#include "ddl/trial/scratch_storage.h"
#include "indexes/build.h"
#include "row_locks/access_method.h"
#include "writeset/alone.h"

static bool active = false;
static int depth_of_statement = 0;

/* PostgreSQL checks and stores the parameters of a TOAST table only if there is one. */
static bool
has_storage_parameters(const Node *stmt)
{
	ListCell *lc;

	if (IsA(stmt, CreateStmt))
		return ((const CreateStmt *) stmt)->options != NIL;
	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, lc)->subtype;

		if (type == AT_SetRelOptions || type == AT_ResetRelOptions)
			return true;
	}
	return false;
}

/* The queries of the functions that a statement calls see the rows. */
static bool
runs_query(void)
{
	return paxos_executor_depth() > depth_of_statement;
}

static void
end_trial(void *arg)
{
	active = paxos_without_toast = false;
	paxos_hide_rows(NULL);
	paxos_index_builds_end();
}

void
paxos_scratch_storage_begin(const Node *stmt)
{
	MemoryContextCallback *callback;

	if (active)
		return;
	callback = MemoryContextAllocZero(CurTransactionContext, sizeof(MemoryContextCallback));
	callback->func = end_trial;
	MemoryContextRegisterResetCallback(CurTransactionContext, callback);
	paxos_index_builds_begin();
	depth_of_statement = paxos_executor_depth();
	paxos_hide_rows(runs_query);

	/* Parallel workers would see the rows. */
	(void) set_config_option("max_parallel_maintenance_workers", "0", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	paxos_without_toast = !has_storage_parameters(stmt);
	active = true;
}
