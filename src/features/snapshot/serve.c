/*
 * serve.c
 *	  What the sender of a snapshot does between the receiver's requests.
 *
 * The receiver can be busy with one index for an hour, or stand still.  DDL must not wait for that.  So the sender never
 * sleeps on its socket: it queues its answer, and until that has left and the next request has come, it spools the tables
 * that others wait for (snapshot/rows.c, session/sender_locks.c).  The receiver notices nothing of this, and
 * finds the DDL in the log.
 *
 * No table is released until all have been described, because their definitions refer to each other.
 *
 * PostgreSQL has no hook for an idle session.  As in hooks/client_message.c, the work is done when ReadyForQuery is
 * flushed.  An error there would be the answer to no request, so it ends the connection.
 *
 * State: of the transaction.
 */
#include "postgres.h"

#include "access/xact.h"
#include "libpq/libpq.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/sinval.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/portal.h"
#include "utils/wait_event.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/shmem.h"
#include "net/client_input.h"
#include "session/sender_locks.h"
#include "snapshot/rows.h"
#include "snapshot/serve.h"

/* How often the lock queues are looked at.  DDL that has got one table often asks for the next at once. */
#define LOOK_MS 10
#define LOOK_AGAIN_MS 1

/* How long DDL waits for a receiver that does not ask for the definitions. */
#define SILENCE_US UINT64CONST(3000000)

#define HEARTBEAT_US UINT64CONST(1000000)

static enum
{
	CLOSED,
	DESCRIBING,
	DESCRIBED,
	RELEASING
} phase = CLOSED;
static ResourceOwner lock_owner = NULL;

static const PQcommMethods *to_receiver = NULL;
static PQcommMethods serving;
static bool says_ready = false; /* ReadyForQuery is in the send buffer */
static bool is_queuing = false;

/* Describing has also locked views, and the tables once more.  From now on only the readers have locks. */
static void
begin_releasing(void)
{
	Portal last_request = GetPortalByName("");

	paxos_rows_hold_tables(lock_owner);
	if (last_request != NULL) /* which passes its locks to the transaction */
		PortalDrop(last_request, false);
	Assert(CurrentResourceOwner == TopTransactionResourceOwner);
	LockReleaseCurrentOwner(NULL, 0);
	phase = RELEASING;
}

void
paxos_serve_concurrent_ddl(int elevel)
{
	ereport(elevel, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("concurrent DDL ran while the snapshot was being described"),
					 errhint("The snapshot can be requested again.")));
	pg_unreachable();
}

/* The learner waits for a sender without limit, so one that cannot release a lock must end. */
static void
require_unwanted(const List *wanted)
{
	ListCell *lc;

	foreach (lc, wanted)
	{
		LOCKTAG tag;

		SET_LOCKTAG_RELATION(tag, MyDatabaseId, lfirst_oid(lc));
		if (PaxosLockHeldByMe(&tag, AccessShareLock))
			paxos_serve_concurrent_ddl(FATAL);
	}
}

/* Returns false if there was nothing to do. */
static bool
work(px_usec idle_since)
{
	bool awaited;
	List *wanted = paxos_sender_wanted_tables(&awaited);
	bool holds_any = false;
	ListCell *lc;

	/* A receiver neither writes nor sets savepoints. */
	if (phase == DESCRIBING || IsSubTransaction() ||
		TransactionIdIsValid(GetTopTransactionIdIfAny()))
	{
		if (paxos_now_us() > idle_since + SILENCE_US)
			require_unwanted(wanted);
		return false;
	}
	if (phase == DESCRIBED)
		begin_releasing();
	foreach (lc, wanted)
		holds_any |= paxos_rows_want(lfirst_oid(lc));
	if (!holds_any)
		require_unwanted(wanted);
	if (awaited && !holds_any)
		paxos_sender_wake_waiters();
	return paxos_rows_work();
}

/* Returns true if the answer has left and a request has come, or if the connection is lost. */
static bool
await_request(long timeout_ms)
{
	WaitEvent event = {0};
	bool sends = pq_is_send_pending();

	if (!sends && paxos_input_is_buffered())
		return true;
	ModifyWaitEvent(FeBeWaitSet, FeBeWaitSetSocketPos,
					sends ? WL_SOCKET_WRITEABLE : WL_SOCKET_READABLE, NULL);
	if (WaitEventSetWait(FeBeWaitSet, timeout_ms, &event, 1,
						 sends ? WAIT_EVENT_CLIENT_WRITE : WAIT_EVENT_CLIENT_READ) == 0)
		return false;
	if (event.events & WL_POSTMASTER_DEATH)
		proc_exit(1);
	ResetLatch(MyLatch);
	return (event.events & WL_SOCKET_READABLE) != 0;
}

static void
serve(void)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos snapshot sender", ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(cxt);
	px_usec idle_since = paxos_now_us();
	bool exit_on_error = ExitOnAnyError;
	long timeout_ms = 0;

	ExitOnAnyError = true;
	while (pq_flush_if_writable() == 0)
	{
		CHECK_FOR_INTERRUPTS();
		if (catchupInterruptPending)
			ProcessCatchupInterrupt();
		timeout_ms = work(idle_since) ? 0 : Min(timeout_ms + LOOK_AGAIN_MS, LOOK_MS);
		MemoryContextReset(cxt);
		if (await_request(timeout_ms))
			break;
	}
	ExitOnAnyError = exit_on_error;
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
}

/* putmessage_noblock() enlarges the send buffer, and then comes back here. */
static int
put_message(char type, const char *data, size_t len)
{
	if (phase == CLOSED || is_queuing)
	{
		is_queuing = false;
		return to_receiver->putmessage(type, data, len);
	}
	is_queuing = true;
	to_receiver->putmessage_noblock(type, data, len);
	says_ready = type == 'Z';
	return 0;
}

static int
flush(void)
{
	if (says_ready)
	{
		says_ready = false;
		serve();
	}
	return to_receiver->flush();
}

void
paxos_serve_begin(void)
{
	ResourceOwner caller = CurrentResourceOwner;

	if (whereToSendOutput != DestRemote)
		return;
	if (to_receiver == NULL)
	{
		to_receiver = PqCommMethods;
		serving = *to_receiver;
		serving.putmessage = put_message;
		serving.flush = flush;
		PqCommMethods = &serving;
	}

	/* A receiver that stalls holds up nobody, and would lose all that it has loaded. */
	SetConfigOption("tcp_user_timeout", "60s", PGC_USERSET, PGC_S_SESSION);
	lock_owner = ResourceOwnerCreate(TopTransactionResourceOwner, "paxos snapshot");
	CurrentResourceOwner = lock_owner;
	paxos_sender_mark();
	CurrentResourceOwner = caller;
	phase = DESCRIBING;
}

void
paxos_serve_end(void)
{
	phase = CLOSED;
}

void
paxos_serve_described(void)
{
	if (phase == DESCRIBING)
		phase = DESCRIBED;
}

bool
paxos_serve_releases_tables(void)
{
	return phase == RELEASING;
}

/* A ParameterStatus message, which libpq accepts at any time without a word. */
void
paxos_serve_heartbeat(void)
{
	static const char status[] = "paxos_snapshot\0working";
	static px_usec due = 0;

	if (phase == CLOSED || paxos_now_us() < due)
		return;
	due = paxos_now_us() + HEARTBEAT_US;
	(void) pq_putmessage('S', status, sizeof(status));
	(void) pq_flush_if_writable();
}
