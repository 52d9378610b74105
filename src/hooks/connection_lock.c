/*
 * connection_lock.c
 *	  paxos.connection_lock: a connection takes a lock of the whole cluster before its first statement, for
 *	  programs that take none.
 *
 * Programs that migrate read what has been done, plan, and do the rest, each step in a transaction of its
 * own.  Several that start together are kept apart only by a lock that the first of these statements has
 * already.  Whoever waits must do so before that statement has a snapshot, before BEGIN has begun a
 * transaction with one for all its statements, and before a name is looked up: "relation does not exist" is an
 * answer, too, on which such programs act.
 *
 * PostgreSQL has no hook between a message of the client and the snapshot for it.  The last moment that we are
 * given is the one before: when the server says "ready for query", through a table of functions that can be
 * replaced (as writeset/answer.c does).  So from there the next message is awaited here, as PostgreSQL would
 * await it.  When its first byte is there, the lock is taken, in a transaction of its own, and PostgreSQL reads
 * the message and knows nothing of all that.  A connection that asks for nothing has no lock: pools open some
 * in advance.
 *
 * If there is no lock to be had (a time-out, a cancel, no majority), nothing of what the client has asked for
 * may be done.  Its messages are read up to the point where it waits, the error is the answer, and the
 * next statement tries again.
 *
 * Owns: when the lock is taken.  Not its business: the lock (keeper/advisory.c).
 *
 * Invariant: no statement that begins outside of a transaction block runs without the lock that the setting
 * names at that moment.  Never for workers, walsenders and other nodes.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/async.h"
#include "libpq/libpq.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "storage/sinval.h"
#include "tcop/dest.h"
#include "utils/backend_status.h"
#include "utils/ps_status.h"
#include "utils/timeout.h"

#include "base/compat.h"
#include "hooks/connection_lock.h"
#include "keeper/advisory.h"
#include "net/connection.h"

/* As names of PostgreSQL's own. */
#define LONGEST_NAME (NAMEDATALEN - 1)

char *paxos_connection_lock = NULL;

static const PQcommMethods *to_client = NULL; /* as the process has begun */
static PQcommMethods watching;  /* the same, with ours in front; none before it is needed */
static bool says_ready = false; /* "ready for query" is on its way */
static bool attends = false;

/* Other nodes write it into their tables, whatever their encoding. */
bool
paxos_check_connection_lock(char **newval, void **extra, GucSource source)
{
	const char *c = *newval;

	while (*c >= ' ' && *c <= '~')
		c++;
	if (*c == '\0' && c - *newval <= LONGEST_NAME)
		return true;
	GUC_check_errdetail("The name must have at most %d printable ASCII characters.", LONGEST_NAME);
	return false;
}

static bool
is_due(void)
{
	return !IsTransactionOrTransactionBlock() && !paxos_advisory_has_named(paxos_connection_lock) &&
		   !paxos_is_node_application(application_name);
}

/*
 * Between statements, as PostgreSQL waits there: all that others may want of an idle session is done, and a
 * cancel finds nothing to cancel.  False: the client goes, or has gone, which PostgreSQL will see.
 *
 * What has been deciphered and not been handed on shows on no socket.  A client that waits for answers has
 * nothing there.
 */
static bool
await_message(void)
{
	int type;

	HOLD_CANCEL_INTERRUPTS();
	ModifyWaitEvent(FeBeWaitSet, FeBeWaitSetSocketPos, WL_SOCKET_READABLE, NULL);
	for (;;)
	{
		WaitEvent event;

		CHECK_FOR_INTERRUPTS();
		if (catchupInterruptPending)
			ProcessCatchupInterrupt();
		if (notifyInterruptPending)
			ProcessNotifyInterrupt(true);
		if (PaxosInputIsThere())
			break;
		(void) WaitEventSetWait(FeBeWaitSet, -1, &event, 1, WAIT_EVENT_CLIENT_READ);
		if (event.events & WL_POSTMASTER_DEATH)
			proc_exit(1);
		if (event.events & WL_SOCKET_READABLE)
			break;
		ResetLatch(MyLatch);
	}
	QueryCancelPending = false;
	RESUME_CANCEL_INTERRUPTS();
	pq_startmsgread();
	type = pq_peekbyte();
	pq_endmsgread();
	return type != EOF && type != 'X';
}

/* False: not to be had, and the client has been told why. */
static bool
take(void)
{
	MemoryContext caller = CurrentMemoryContext;
	volatile bool got = true;

	disable_timeout(IDLE_SESSION_TIMEOUT, false);
	SetCurrentStatementStartTimestamp();
	pgstat_report_activity(STATE_RUNNING, paxos_advisory_named(paxos_connection_lock));
	set_ps_display("waiting for its connection lock");
	PG_TRY();
	{
		StartTransactionCommand();
		XactIsoLevel = XACT_READ_COMMITTED;
		XactReadOnly = false;
		if (StatementTimeout > 0)
			enable_timeout_after(STATEMENT_TIMEOUT, StatementTimeout);
		paxos_advisory_take_named(paxos_connection_lock);
		disable_timeout(STATEMENT_TIMEOUT, false);
		CommitTransactionCommand();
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
		got = false;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	return got;
}

/* A request ends with a query or a call, or with the Sync of a pipeline. */
static void
pass_over_request(void)
{
	StringInfoData message;
	int type;

	initStringInfo(&message);
	do
	{
		pq_startmsgread();
		type = pq_getbyte();
		if (type == EOF || type == 'X' || pq_getmessage(&message, PQ_LARGE_MESSAGE_LIMIT) == EOF)
			proc_exit(0);
	} while (type != 'Q' && type != 'F' && type != 'S');
	pfree(message.data);
}

static void
attend(void)
{
	if (paxos_connection_lock[0] == '\0' && is_due())
	{
		StartTransactionCommand();
		paxos_advisory_take_named(paxos_connection_lock); /* gives another one back */
		CommitTransactionCommand();
	}
	while (is_due() && await_message() && !take())
	{
		pass_over_request();
		pgstat_report_activity(STATE_IDLE, NULL);
		set_ps_display("idle");
		if (IdleSessionTimeout > 0)
			enable_timeout_after(IDLE_SESSION_TIMEOUT, IdleSessionTimeout);
		ReadyForQuery(DestRemote);
	}
}

static int
put_message(char type, const char *s, size_t n)
{
	says_ready = says_ready || type == 'Z';
	return to_client->putmessage(type, s, n);
}

static int
flush(void)
{
	int result = to_client->flush();
	bool ready = says_ready;

	says_ready = false;
	if (!ready || attends)
		return result;
	attends = true;
	PG_TRY();
	{
		attend();
	}
	PG_FINALLY();
	{
		attends = false;
	}
	PG_END_TRY();
	return result;
}

/*
 * A process comes here for the first time when it knows its settings, and has said nothing to its client.  When
 * the setting comes later, others may have put something before us for the moment; then the next transaction
 * will do.
 */
static void
at_transaction_end(XactEvent event, void *arg)
{
	if (event != XACT_EVENT_COMMIT || MyBackendType != B_BACKEND)
		return;
	if (to_client == NULL)
		to_client = PqCommMethods;
	if (paxos_connection_lock[0] == '\0' || PqCommMethods != to_client)
		return;
	watching = *to_client;
	watching.flush = flush;
	watching.putmessage = put_message;
	PqCommMethods = &watching;
}

void
paxos_connection_lock_install(void)
{
	RegisterXactCallback(at_transaction_end, NULL);
}
