/*
 * late_cancel.c
 *	  A cancel request or timeout that cannot be reported yet is postponed, and never lost.
 *
 * A request that arrives together with the result of a command must not be raised: the client
 * would lose the result, and usually the statement is about to end.  Likewise a request is
 * overridden by an error that says more (40001, 40003).  But the statement may continue.  It may
 * wait for a lock next, call another function, be retried, or catch the error in PL/pgSQL, and
 * statement_timeout fires only once.
 *
 * So the request is raised when the statement next waits for the cluster, or by a timer if the
 * statement is still running a second later.  PostgreSQL's indicator of the statement timeout is
 * left as it is, so the error has the right message.
 *
 * The opposite case is a timeout that expires when its statement has made its last check for interrupts.  PostgreSQL
 * leaves it pending, and cancels the next statement unread, although that may be the SET that was to limit a wait.
 * It takes a backend that loses the processor at that moment, which is likely after a wait for the cluster, while the
 * workers are busy with what it has sent.  In sessions that have waited, such a timeout ends with its statement.
 *
 * State: of this process.  PostgreSQL disarms the timer when an error ends the statement.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "tcop/pquery.h"
#include "utils/timeout.h"

#include "session/doomed.h"
#include "session/late_cancel.h"

#define GRACE_MS 1000

static TimeoutId timer = MAX_TIMEOUTS; /* not registered yet */
static volatile TimestampTz statement_start;
static volatile bool was_timeout;
static bool has_resumed = false;

/* The statements of one query string share their start time, but each has its own timeout. */
static bool
is_same_statement(void)
{
	return statement_start == GetCurrentStatementStartTimestamp() &&
		   (!was_timeout || get_timeout_indicator(STATEMENT_TIMEOUT, false));
}

/* Runs in a signal handler. */
static void
grace_is_over(void)
{
	if (ActivePortal != NULL && is_same_statement())
		InterruptPending = QueryCancelPending = true;
}

void
paxos_cancel_postpone(void)
{
	bool timeout;

	if (!QueryCancelPending || ProcDiePending)
		return;
	QueryCancelPending = false;
	timeout = get_timeout_indicator(STATEMENT_TIMEOUT, false);

	/* The apply worker repeats its request for as long as this session blocks it. */
	if (!timeout && (paxos_is_doomed() != PAXOS_NOT_DOOMED || paxos_doomed_canceled_lately()))
		return;
	if (MyBackendType != B_BACKEND)
		return;
	if (timer == MAX_TIMEOUTS)
		timer = RegisterTimeout(USER_TIMEOUT, grace_is_over);
	disable_timeout(timer, false);
	statement_start = GetCurrentStatementStartTimestamp();
	was_timeout = timeout;
	enable_timeout_after(timer, GRACE_MS);
}

/* A procedure that commits is still running, in its portal. */
void
paxos_late_cancel_drop_expired_timeout(void)
{
	if (has_resumed && QueryCancelPending && ActivePortal == NULL &&
		get_timeout_indicator(STATEMENT_TIMEOUT, true))
		QueryCancelPending = false;
}

void
paxos_cancel_resume(void)
{
	has_resumed = true;
	if (timer == MAX_TIMEOUTS || !get_timeout_active(timer))
		return;
	disable_timeout(timer, false);
	if (is_same_statement())
		InterruptPending = QueryCancelPending = true;
	CHECK_FOR_INTERRUPTS();
}
