/*
 * on_commit.c
 *	  The ON COMMIT actions of temporary tables.
 *
 * PostgreSQL performs them after XACT_EVENT_PRE_COMMIT, so the apply worker would wait for them.  Their user chooses how long
 * they take, and for which locks they wait.  DELETE ROWS also rebuilds indexes, which can run that user's functions.
 * So they are performed before the write set is sent.  If the transaction then fails, the drops are rolled back, and the
 * other tables are as empty as they would be anyway.
 *
 * Until then a conflict can cancel the session.  DELETE ROWS is not transactional, and can be left with an empty table whose
 * indexes are not, or are half built.  It is therefore repeated before the session's next statement or attempt.
 *
 * State: whether the actions have been interrupted.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/tablecmds.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "optimizer/planner.h"
#include "tcop/pquery.h"
#include "tcop/utility.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"

#include "base/stand_aside.h"
#include "writeset/on_commit.h"

static planner_hook_type previous_planner = NULL;
static ExecutorStart_hook_type previous_start = NULL;
static ProcessUtility_hook_type previous_utility = NULL;

static bool interrupted = false;

bool
paxos_on_commit_possible(void)
{
	return (MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) != 0 && !paxos_applying &&
		   paxos_extension_here();
}

/*
 * Those functions run read-only, because deferred constraints have been checked.  One that resets the mode still has its
 * writes in the set.  An abort restores the mode.
 */
static void
perform(void)
{
	bool read_only = XactReadOnly;

	interrupted = false;
	XactReadOnly = true;
	PG_TRY();
	{
		PreCommit_on_commit_actions();
	}
	PG_CATCH();
	{
		/* Another error would come again, and keep the session from dropping the table. */
		interrupted = geterrcode() == ERRCODE_QUERY_CANCELED ||
					  geterrcode() == ERRCODE_CANNOT_CONNECT_NOW ||
					  geterrcode() == ERRCODE_T_R_SERIALIZATION_FAILURE;
		PG_RE_THROW();
	}
	PG_END_TRY();
	XactReadOnly = read_only;
}

/* As in PostgreSQL, the time does not count toward statement_timeout. */
void
paxos_on_commit_run(void)
{
	long remaining_ms;

	if (!get_timeout_active(STATEMENT_TIMEOUT))
	{
		perform();
		return;
	}
	remaining_ms = TimestampDifferenceMilliseconds(GetCurrentTimestamp(),
												   get_timeout_finish_time(STATEMENT_TIMEOUT));
	disable_timeout(STATEMENT_TIMEOUT, true);
	PG_TRY();
	{
		perform();
	}
	PG_FINALLY();
	{
		enable_timeout_after(STATEMENT_TIMEOUT, (int) remaining_ms);
	}
	PG_END_TRY();
}

/* PostgreSQL skips DELETE ROWS without this flag, and DROP for the tables that have gone. */
void
paxos_on_commit_done(void)
{
	MyXactFlags &= ~XACT_FLAGS_ACCESSEDTEMPNAMESPACE;
}

/*
 * Nothing has been written since the rollback, and that has left no table ON COMMIT DROP.  Users' functions must not run
 * within our own queries.
 */
static void
repeat_actions(void)
{
	if (!IsTransactionState() || paxos_applying || paxos_trying || InLocalUserIdChange() ||
		InSecurityRestrictedOperation())
		return;
	MyXactFlags |= XACT_FLAGS_ACCESSEDTEMPNAMESPACE;
	paxos_on_commit_run();
}

static PlannedStmt *
plan(Query *query, const char *text, int options, ParamListInfo params)
{
	if (interrupted)
		repeat_actions();
	return previous_planner(query, text, options, params);
}

static void
start(QueryDesc *query, int eflags)
{
	if (interrupted)
		repeat_actions();
	previous_start(query, eflags);
}

static void
utility(PlannedStmt *stmt, const char *text, bool read_only_tree, ProcessUtilityContext context,
		ParamListInfo params, QueryEnvironment *env, DestReceiver *dest, QueryCompletion *qc)
{
	/*
	 * These read no index, and are the way out if a user's function keeps failing like an interruption.  A concurrent DROP
	 * must also be the first to write in its transaction.
	 */
	if (interrupted && PlannedStmtRequiresSnapshot(stmt) && !IsA(stmt->utilityStmt, DropStmt) &&
		!IsA(stmt->utilityStmt, DiscardStmt))
		repeat_actions();
	previous_utility(stmt, text, read_only_tree, context, params, env, dest, qc);
}

void
paxos_on_commit_install_hooks(void)
{
	previous_planner = planner_hook ? planner_hook : standard_planner;
	planner_hook = plan;
	previous_start = ExecutorStart_hook ? ExecutorStart_hook : standard_ExecutorStart;
	ExecutorStart_hook = start;
	previous_utility = ProcessUtility_hook ? ProcessUtility_hook : standard_ProcessUtility;
	ProcessUtility_hook = utility;
}
