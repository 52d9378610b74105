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
#include "tcop/pquery.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"

#include "base/stand_aside.h"
#include "writeset/on_commit.h"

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

PlannedStmt *
paxos_on_commit_plan(PaxosPlannerCall *p)
{
	if (interrupted)
		repeat_actions();
	return paxos_planner_pass(p);
}

void
paxos_on_commit_start(PaxosExecutorCall *e)
{
	if (interrupted)
		repeat_actions();
	paxos_executor_pass(e);
}

void
paxos_on_commit_utility(PaxosUtility *u)
{
	/*
	 * These read no index, and are the way out if a user's function keeps failing like an interruption.  A concurrent DROP
	 * must also be the first to write in its transaction.
	 */
	if (interrupted && PlannedStmtRequiresSnapshot(u->pstmt) &&
		!IsA(u->pstmt->utilityStmt, DropStmt) && !IsA(u->pstmt->utilityStmt, DiscardStmt))
		repeat_actions();
	paxos_utility_pass(u);
}
