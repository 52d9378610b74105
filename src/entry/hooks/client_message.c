/*
 * client_message.c
 *	  Work between a client's requests: before ReadyForQuery is sent, and before the next request is
 *	  read.
 *
 * A request is a Query or FunctionCall message, or the messages of the extended protocol up to a Sync.
 * PostgreSQL has no hook between its arrival and the snapshot and the name lookups for it.  The last
 * moment that an extension is given is the one before: ReadyForQuery is sent through a table of
 * functions that can be replaced (as in writeset/answer.c).  So a session that has work to do awaits the
 * next message from there, as PostgreSQL would await it.  When the first byte has arrived the work is
 * done, and then PostgreSQL reads the message.  Only the type of the message is known here.
 *
 * If the work fails (a timeout, a cancel, no majority), the request must not be executed.  Its messages
 * are skipped, and the error is its answer.
 *
 * Owns: these two moments.  The work is that of ddl/origin/propagate.c, drain/clients.c, leases/connection_lock.c,
 * reads/read_only_report.c, reads/transparent_read.c and roles/login.c.  Sessions that use none of them
 * await their messages in PostgreSQL.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/async.h"
#include "libpq/libpq.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "storage/sinval.h"
#include "tcop/dest.h"
#include "utils/ps_status.h"
#include "utils/timeout.h"

#include "base/compat.h"
#include "base/require.h"
#include "ddl/origin/propagate.h"
#include "drain/admission.h"
#include "drain/clients.h"
#include "hooks/client_message.h"
#include "leases/connection_lock.h"
#include "net/client_input.h"
#include "reads/read_only_report.h"
#include "reads/transparent_read.h"
#include "replicated/closed.h"
#include "roles/login.h"

static const PQcommMethods *to_client = NULL; /* PostgreSQL's */
static PQcommMethods watching;                /* the same, with ours in front */
static bool says_ready = false;               /* ReadyForQuery is in the send buffer */
static bool between_requests = false;

/* What PostgreSQL does for an idle session only if it is waiting there itself. */
static void
process_idle_interrupts(void)
{
	CheckClientConnectionPending = false;
	CHECK_FOR_INTERRUPTS();
	if (IdleStatsUpdateTimeoutPending && !IsTransactionOrTransactionBlock())
	{
		IdleStatsUpdateTimeoutPending = false;
		(void) pgstat_report_stat(true);
	}
	if (catchupInterruptPending)
		ProcessCatchupInterrupt();
	if (notifyInterruptPending)
		ProcessNotifyInterrupt(true);
}

/*
 * Returns the type of the next message, or EOF.  As in PostgreSQL, a cancel finds nothing to cancel.  The
 * session counts as reading a message, by which writeset/idle.c recognizes that it is idle.
 */
static int
await_message(void)
{
	int type;

	HOLD_CANCEL_INTERRUPTS();
	pq_startmsgread();
	for (;;)
	{
		WaitEvent event;

		process_idle_interrupts();
		if (paxos_input_is_buffered())
			break;
		ModifyWaitEvent(FeBeWaitSet, FeBeWaitSetSocketPos, WL_SOCKET_READABLE, NULL);
		(void) WaitEventSetWait(FeBeWaitSet, -1, &event, 1, WAIT_EVENT_CLIENT_READ);
		if (event.events & WL_POSTMASTER_DEATH)
			proc_exit(1);
		if (event.events & WL_SOCKET_READABLE)
			break;
		ResetLatch(MyLatch);
	}
	type = pq_peekbyte();
	pq_endmsgread();
	QueryCancelPending = false;
	RESUME_CANCEL_INTERRUPTS();
	return type;
}

/* False if the work has failed, and the client has been told why. */
static bool
before_request(int type, bool is_awaited)
{
	MemoryContext caller = CurrentMemoryContext;
	volatile bool done = true;

	if (IdleSessionTimeout > 0)
		disable_timeout(IDLE_SESSION_TIMEOUT, false);
	if (IdleInTransactionSessionTimeout > 0)
		disable_timeout(IDLE_IN_TRANSACTION_SESSION_TIMEOUT, false);
	PG_TRY();
	{
		if (paxos_connection_lock_is_due())
			paxos_connection_lock_take();
		if (is_awaited)
			paxos_transparent_before_request(type == 'Q');
	}
	PG_CATCH();
	{
		HOLD_INTERRUPTS();
		disable_timeout(STATEMENT_TIMEOUT, false);
		QueryCancelPending = false;
		MemoryContextSwitchTo(caller);
		EmitErrorReport();
		AbortCurrentTransaction();
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		RESUME_INTERRUPTS();
		done = false;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	return done;
}

static void
skip_request(void)
{
	StringInfoData message;
	int type;

	initStringInfo(&message);
	HOLD_CANCEL_INTERRUPTS();
	do
	{
		pq_startmsgread();
		type = pq_getbyte();
		if (type == EOF || type == 'X' || pq_getmessage(&message, PQ_LARGE_MESSAGE_LIMIT) == EOF)
			proc_exit(0);
	} while (type != 'Q' && type != 'F' && type != 'S');
	RESUME_CANCEL_INTERRUPTS();
	pfree(message.data);
}

static void
become_idle(void)
{
	if (IsTransactionOrTransactionBlock())
	{
		pgstat_report_activity(STATE_IDLEINTRANSACTION_ABORTED, NULL);
		set_ps_display("idle in transaction (aborted)");
		if (IdleInTransactionSessionTimeout > 0)
			enable_timeout_after(IDLE_IN_TRANSACTION_SESSION_TIMEOUT,
								 IdleInTransactionSessionTimeout);
	}
	else
	{
		pgstat_report_activity(STATE_IDLE, NULL);
		set_ps_display("idle");
		if (IdleSessionTimeout > 0)
			enable_timeout_after(IDLE_SESSION_TIMEOUT, IdleSessionTimeout);
	}
	ReadyForQuery(DestRemote);
}

static void
await_request(bool is_awaited)
{
	paxos_connection_lock_release_unwanted();
	while (paxos_connection_lock_is_due() || is_awaited)
	{
		int type = await_message();

		/* If the client goes, or has gone, PostgreSQL will see that. */
		if (type == EOF || type == 'X' || before_request(type, is_awaited))
			return;
		skip_request();
		become_idle();
		is_awaited = paxos_transparent_awaits_requests();
	}
}

/* Not inlined, so that all other messages pass without a stack frame. */
static pg_noinline int
put_ready_for_query(const char *s, size_t n)
{
	paxos_transparent_after_request();
	paxos_ddl_propagate();
	paxos_read_only_report();
	paxos_login_before_ready();
	says_ready = true;
	return to_client->putmessage('Z', s, n);
}

static int
put_message(char type, const char *s, size_t n)
{
	/* A FATAL error can come between ReadyForQuery and its flush (snapshot/serve.c).  It must not await a request. */
	if (type == 'E')
		says_ready = false;
	return type == 'Z' ? put_ready_for_query(s, n) : to_client->putmessage(type, s, n);
}

static void
work_between_requests(bool is_awaited)
{
	between_requests = true;
	PG_TRY();
	{
		await_request(is_awaited);
	}
	PG_FINALLY();
	{
		between_requests = false;
	}
	PG_END_TRY();
	paxos_transparent_begin_request();
}

static int
flush(void)
{
	int result = to_client->flush();
	bool is_awaited;

	if (!says_ready)
		return result;
	says_ready = false;
	paxos_drain_after_request();
	is_awaited = paxos_transparent_awaits_requests();
	if (!between_requests && (is_awaited || paxos_connection_lock_is_used()))
		work_between_requests(is_awaited);
	return result;
}

/* The first commit of a process is that of its login, before anything else has replaced the table. */
void
paxos_client_message_at_commit(void)
{
	if (to_client != NULL || MyBackendType != B_BACKEND)
		return;
	to_client = PqCommMethods;
	watching = *to_client;
	watching.flush = flush;
	watching.putmessage = put_message;
	PqCommMethods = &watching;
}

void
paxos_client_message_install(void)
{
	/* A statement can have been under way when its database was closed. */
	paxos_no_member_hook = paxos_admission_before_statement;
}
