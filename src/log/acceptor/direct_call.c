/*
 * direct_call.c
 *	  Accepts and Forwards are answered without a portal.
 *
 * A write waits for a call on each of two nodes, in a process that has just woken up and finds the processor's caches
 * cold.  Plan cache, portal, snapshot and executor then cost more than all that the routine does beside its flush.
 * PostgreSQL's own short way, the function call message, is closed to us: libpq sends it only synchronously.  So is
 * COPY BOTH, which it does not allow in a pipeline.
 *
 * So a backend that has run the call in the ordinary way stays here when it has said "ready for query" (through the table
 * of functions that leases/connection_lock.c replaces, too).  It reads the next calls itself, and answers with the bytes that
 * PostgreSQL would send.  Nothing that has been read can be given back, and only one byte can be looked at.  So the
 * proposer marks these calls with a Flush in front, which means nothing to a server that does not look for it:
 *
 *		Flush  Bind Describe Execute Sync	->	BindComplete RowDescription DataRow CommandComplete ReadyForQuery
 *
 * Everything else is left to PostgreSQL: another message, an interrupt, a reload of the settings.  It also gets the
 * connection back after DIRECT_US, to report statistics and to see that the statement is still valid.  An error ends up in
 * its main loop, which sends it and "ready for query", as for any call that has been read up to its Sync.
 *
 * Not its business: what a call does (acceptor/accept.c, acceptor/forward.c).
 *
 * Invariant: a call runs only when it has arrived whole, in a transaction of its own, with the right to execute the routine
 * checked, and with the settings that PostgreSQL would have run it with.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/async.h"
#include "libpq/libpq.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "storage/sinval.h"
#include "tcop/pquery.h"
#include "tcop/tcopprot.h"
#include "utils/acl.h"
#include "utils/backend_status.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#include "acceptor/direct_call.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "net/client_input.h"

#define DIRECT_US UINT64CONST(1000000)

/* Names and counts in a Bind, and all of a message that has no argument. */
#define FRAME_BYTES (2 * NAMEDATALEN)

#define BINARY 1

static const PaxosDirectCall *expected = NULL;
static Oid routine = InvalidOid;
static char statement[NAMEDATALEN];

/* From the ordinary call to its "ready for query": how the process sends, and the same with ours in front. */
static const PQcommMethods *to_peer = NULL;
static PQcommMethods watching;
static char last_sent = '\0';

/* Stands for a portal's memory: a commit does not free it. */
static MemoryContext call_cxt = NULL;

/* ---- waiting ---- */

static bool
postgres_has_work(void)
{
	return InterruptPending || ConfigReloadPending || catchupInterruptPending ||
		   notifyInterruptPending;
}

/* Is the next message of this type, and ours to read? */
static bool
comes(int type, px_usec until)
{
	bool readable = paxos_input_is_buffered();
	int next;

	for (;;)
	{
		px_usec now = paxos_now_us();
		WaitEvent event;

		if (now >= until || postgres_has_work())
			return false;
		if (readable)
			break;
		ModifyWaitEvent(FeBeWaitSet, FeBeWaitSetSocketPos, WL_SOCKET_READABLE, NULL);
		if (WaitEventSetWait(FeBeWaitSet, (long) ((until - now) / 1000) + 1, &event, 1,
							 WAIT_EVENT_CLIENT_READ) == 0 ||
			(event.events & WL_POSTMASTER_DEATH) != 0)
			return false;
		if ((event.events & WL_LATCH_SET) != 0)
			ResetLatch(MyLatch);
		readable = (event.events & WL_SOCKET_READABLE) != 0;
	}
	pq_startmsgread();
	next = pq_peekbyte();
	pq_endmsgread();

	/* A signal may have come with the message. */
	return next == type && !postgres_has_work();
}

/* ---- reading ---- */

/* The rest of the request cannot be handed to PostgreSQL, so the connection ends. */
static void
require(bool holds)
{
	if (!holds)
		ereport(FATAL,
				(errcode(ERRCODE_PROTOCOL_VIOLATION),
				 errmsg("a call that is marked as one of \"%s\" is malformed", expected->sql)));
}

/* As PostgreSQL's main loop ends: who reads has logged what there is to say. */
static void
end_if_lost(int result)
{
	if (result != EOF)
		return;
	pgStatSessionEndCause = DISCONNECT_CLIENT_EOF;
	whereToSendOutput = DestNone;
	proc_exit(0);
}

static void
read_message(int type, StringInfo body, int most_bytes)
{
	int came;

	HOLD_CANCEL_INTERRUPTS();
	pq_startmsgread();
	came = pq_getbyte();
	end_if_lost(came);
	require(came == type);
	end_if_lost(pq_getmessage(body, most_bytes));
	RESUME_CANCEL_INTERRUPTS();
}

static void
take(StringInfo body, const void *bytes, int len)
{
	require(body->len - body->cursor >= len && memcmp(body->data + body->cursor, bytes, len) == 0);
	body->cursor += len;
}

static void
read_exactly(int type, StringInfo body, const void *bytes, int len)
{
	read_message(type, body, FRAME_BYTES);
	take(body, bytes, len);
	require(body->cursor == body->len);
}

/* Bind to Sync, as libpq sends them for a binary argument and a binary result.  Returns the argument. */
static const char *
read_call(StringInfo scratch, int *len)
{
	static const char one_binary_argument[] = {0, 1, 0, BINARY, 0, 1};
	static const char binary_result[] = {0, 1, 0, BINARY};
	static const char unnamed_portal[] = {'P', 0};
	static const char all_rows[] = {0, 0, 0, 0, 0};
	StringInfoData bind;
	const char *argument;

	initStringInfo(&bind);
	read_message('B', &bind, PAXOS_DIRECT_CALL_BYTES + FRAME_BYTES);
	take(&bind, "", 1);
	take(&bind, statement, (int) strlen(statement) + 1);
	take(&bind, one_binary_argument, sizeof(one_binary_argument));
	require(bind.len - bind.cursor >= (int) sizeof(int32));
	*len = (int) pq_getmsgint(&bind, sizeof(int32));
	require(*len >= 0 && *len == bind.len - bind.cursor - (int) sizeof(binary_result));
	argument = pq_getmsgbytes(&bind, *len);
	take(&bind, binary_result, sizeof(binary_result));

	read_exactly('D', scratch, unnamed_portal, sizeof(unnamed_portal));
	read_exactly('E', scratch, all_rows, sizeof(all_rows));
	read_exactly('S', scratch, "", 0);
	return argument;
}

/* ---- answering ---- */

static void
send_answer(StringInfo buf, const StringInfoData *value)
{
	pq_putemptymessage('2');

	pq_beginmessage_reuse(buf, 'T');
	pq_sendint16(buf, 1);
	pq_send_ascii_string(buf, expected->column);
	pq_sendint32(buf, InvalidOid); /* of no table */
	pq_sendint16(buf, 0);
	pq_sendint32(buf, BYTEAOID);
	pq_sendint16(buf, (uint16) -1); /* length */
	pq_sendint32(buf, (uint32) -1); /* modifier */
	pq_sendint16(buf, BINARY);
	pq_endmessage_reuse(buf);

	pq_beginmessage_reuse(buf, 'D');
	pq_sendint16(buf, 1);
	pq_sendint32(buf, value->len);
	pq_sendbytes(buf, value->data, value->len);
	pq_endmessage_reuse(buf);

	(void) pq_putmessage('C', expected->tag, strlen(expected->tag) + 1);
	(void) pq_putmessage('Z', "I", 1);
	(void) pq_flush();
}

static void
run_call(StringInfo scratch)
{
	StringInfoData value;
	int len;
	const char *argument = read_call(scratch, &len);
	AclResult may;

	initStringInfo(&value);
	SetCurrentStatementStartTimestamp();
	pgstat_report_activity(STATE_RUNNING, NULL);
	StartTransactionCommand();
	MemoryContextSwitchTo(call_cxt);
	may = PaxosFunctionAclCheck(routine, GetUserId());
	if (may != ACLCHECK_OK)
		aclcheck_error(may, OBJECT_ROUTINE, get_func_name(routine));
	expected->answer(argument, len, &value);
	CommitTransactionCommand();
	MemoryContextSwitchTo(call_cxt);
	send_answer(scratch, &value);
	pgstat_report_activity(STATE_IDLE, NULL);
}

static void
run_marked_calls(void)
{
	px_usec until = paxos_now_us() + DIRECT_US;

	while (comes('H', until))
	{
		StringInfoData scratch;

		MemoryContextReset(call_cxt);
		initStringInfo(&scratch);
		read_exactly('H', &scratch, "", 0);
		if (!comes('B', until))
			break;
		run_call(&scratch);
	}
}

/* ---- between two statements ---- */

/* False: somebody has put something in front of ours, which must stay then. */
static bool
stop_watching(void)
{
	if (PqCommMethods != &watching)
		return false;
	PqCommMethods = to_peer;
	to_peer = NULL;
	return true;
}

static int
put_message(char type, const char *s, size_t n)
{
	const PQcommMethods *methods = to_peer;

	/* The call must be the last thing that has happened, and have left no transaction open. */
	bool follows = (type == 'D' && last_sent == '\0') || (type == 'C' && last_sent == 'D') ||
				   (type == 'Z' && last_sent == 'C' && s[0] == 'I');

	last_sent = type;
	if (!follows)
		(void) stop_watching();
	return methods->putmessage(type, s, n);
}

static int
flush(void)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext portal_cxt = PortalContext;
	int result;

	if (last_sent != 'Z' || !stop_watching())
		return to_peer->flush();
	result = pq_flush();
	if (result != 0)
		return result;

	/* SPI keeps there what must last over a commit. */
	PortalContext = call_cxt;
	MemoryContextSwitchTo(call_cxt);
	PG_TRY();
	{
		run_marked_calls();
	}
	PG_FINALLY();
	{
		PortalContext = portal_cxt;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	return 0;
}

/* Who has asked for that, for the role of the nodes, is to see every call (base/worker_settings.c). */
static bool
calls_are_logged(void)
{
	return log_statement != LOGSTMT_NONE || log_duration || log_min_duration_statement >= 0 ||
		   log_min_duration_sample >= 0 || log_xact_sample_rate > 0 || log_statement_stats ||
		   log_parser_stats || log_executor_stats || log_min_error_statement < PANIC;
}

void
paxos_direct_call_expect(const PaxosDirectCall *call, FunctionCallInfo fcinfo)
{
	if (!paxos_direct_calls || ActivePortal == NULL || ActivePortal->prepStmtName == NULL ||
		strcmp(ActivePortal->sourceText, call->sql) != 0 || whereToSendOutput != DestRemote ||
		to_peer != NULL || !paxos_input_can_be_seen() || calls_are_logged())
		return;
	if (call_cxt == NULL)
		call_cxt =
			AllocSetContextCreate(TopMemoryContext, "paxos direct call", ALLOCSET_DEFAULT_SIZES);
	expected = call;
	routine = fcinfo->flinfo->fn_oid;
	strlcpy(statement, ActivePortal->prepStmtName, sizeof(statement));

	last_sent = '\0';
	to_peer = PqCommMethods;
	watching = *to_peer;
	watching.putmessage = put_message;
	watching.flush = flush;
	PqCommMethods = &watching;
}
