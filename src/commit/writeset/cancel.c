/*
 * cancel.c
 *	  Whose statement the learner has cancelled hears 40001, for nobody has asked for "canceling
 *	  statement due to user request".
 *
 * Owns: the hooks and the error callback that say so.  Not its business: who is cancelled
 * (session/yield.c), and how that is known (session/doomed.c).
 *
 * A transaction with a write set is marked.  The mark is raised wherever a statement of it runs,
 * and again at the next one, for PL/pgSQL may have caught the first.
 *
 * Others have no mark that comes again.  If the error were 40001 from the start, PL/pgSQL could
 * catch it (which it does not do with 57014, unless it is named) and go on in the way.  So it
 * remains 57014 until it leaves the outermost of our hooks.  Outside of all of them, as in the
 * parser or in a commit, it becomes 40001 where it is raised, by an error callback that stands
 * below all others.  Neither depends on what the server logs, and hooks for log messages see the
 * new code.
 *
 * PostgreSQL empties the stack of callbacks after every error, before it aborts the transaction or
 * the savepoint: then ours is put back.  Behind an error in a block that has failed already nothing
 * is aborted; an invalidation, which this process sends to itself and reads at its next BEGIN, does
 * it there (session/wake.c), in a cluster's database.  What a hook puts back holds until the portal ends, no longer.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "utils/inval.h"
#include "utils/memutils.h"

#include "base/error.h"
#include "base/flag.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "session/doomed.h"
#include "session/wake.h"
#include "writeset/cancel.h"
#include "writeset/capture.h"
#include "writeset/commit.h"
#include "writeset/idle.h"

static bool has_client = false;
static int depth = 0; /* of our hooks, one in the other */

/* The same SQLSTATE, but the user has asked for it. */
static bool
is_timeout(void)
{
	MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
	ErrorData *error = CopyErrorData();
	bool is = error->message_id != NULL &&
			  strcmp(error->message_id, "canceling statement due to statement timeout") == 0;

	FreeErrorData(error);
	MemoryContextSwitchTo(old);
	return is;
}

/* The error at hand, which is a cancellation, is the learner's. */
static bool
is_learners(void)
{
	return !paxos_commit_begun() && geterrcode() == ERRCODE_QUERY_CANCELED &&
		   paxos_doomed_canceled() && !is_timeout();
}

static void
rename_cancellation(void)
{
	paxos_err_doomed();
	paxos_doomed_heard(true);
}

/* A notice or warning passes the callbacks, too. */
static bool
is_error(int code)
{
	int category = ERRCODE_TO_CATEGORY(code);

	return category != ERRCODE_SUCCESSFUL_COMPLETION && category != ERRCODE_WARNING &&
		   category != ERRCODE_NO_DATA;
}

/* The set is certified, and takes effect whatever fails now, such as NOTIFY. */
static void
rename_late_error(void)
{
	MemoryContext old;
	ErrorData *edata;

	if (!is_error(geterrcode()) || geterrcode() == ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN)
		return;
	old = MemoryContextSwitchTo(TopTransactionContext);
	edata = CopyErrorData();
	MemoryContextSwitchTo(old);
	if (edata->elevel < ERROR) /* a warning can have the SQLSTATE of an error */
		return;
	errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN);
	errmsg("outcome of the transaction is unknown: %s", edata->message);
	errdetail(PAXOS_DECIDED_DETAIL);
}

static void
at_error(void *arg)
{
	if (IsAbortedTransactionBlockState() && is_error(geterrcode()) &&
		paxos_shared->database_oid == MyDatabaseId)
		paxos_idle_remind();
	if (paxos_commit_is_ready())
		rename_late_error();
	if (depth == 0 && is_learners())
		rename_cancellation();
	else if (paxos_idle_explains_error())
		paxos_err_doomed();
}

static ErrorContextCallback lowest = {.callback = at_error};

/* From here on errors outside of our hooks are looked at, until one empties the stack of callbacks. */
void
paxos_cancel_watch_errors(void)
{
	if (has_client && error_context_stack == NULL)
		error_context_stack = &lowest;
}

void
paxos_cancel_note_client(void)
{
	has_client = true;
	paxos_cancel_watch_errors();
}

static void
at_invalidation(Datum arg, int cacheid, uint32 hash)
{
	paxos_cancel_watch_errors();
}

/* In PG_CATCH. */
static void
say_why(MemoryContext caller)
{
	if (!is_learners())
		return;
	if (paxos_is_doomed() != PAXOS_NOT_DOOMED)
	{
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		paxos_doomed_raise();
	}
	if (depth == 0)
		rename_cancellation();
}

void
paxos_cancel_run(PaxosExecutorCall *e)
{
	MemoryContext caller = CurrentMemoryContext;

	paxos_cancel_watch_errors();
	paxos_writeset_check();

	/* What workers read is noted by nobody.  A query that may be executed again has none; the version decides which field says so. */
	if (paxos_is_serializable() && e->query->plannedstmt->parallelModeNeeded &&
		paxos_extension_here())
	{
		e->once = false;
		e->query->already_executed = true;
	}
	PAXOS_NESTED(depth, paxos_executor_pass(e), say_why(caller));
}

void
paxos_cancel_finish(PaxosExecutorCall *e)
{
	MemoryContext caller = CurrentMemoryContext;

	PAXOS_NESTED(depth, paxos_executor_pass(e), say_why(caller));
}

void
paxos_cancel_utility(PaxosUtility *u)
{
	MemoryContext caller = CurrentMemoryContext;

	paxos_cancel_watch_errors();
	if (!IsA(u->pstmt->utilityStmt, TransactionStmt))
		paxos_writeset_check();
	PAXOS_NESTED(depth, paxos_utility_pass(u), say_why(caller));
}

void
paxos_cancel_install(void)
{
	CacheRegisterSyscacheCallback(PAXOS_WAKING_CACHE, at_invalidation, (Datum) 0);
}
