/*
 * proxy_link.c
 *	  A session's connections to its lock proxies on the other nodes (table_locks/proxy.c).
 *
 * A connection is opened for the first lock, and kept for later transactions until the proxy closes
 * it.  It is in pipeline mode, so that an aborting transaction can queue a release behind a request
 * that has not been answered.
 *
 * A node that cannot be asked is left out for the rest of the transaction.  The statement then
 * behaves there as with paxos.row_locks = local.
 *
 * State: the connections.  When one closes, its proxy exits and the locks on that node are released.
 */
#include "postgres.h"

#include <poll.h>

#include "miscadmin.h"
#include "storage/latch.h"
#include "utils/builtins.h"
#include "utils/wait_event.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/compat.h"
#include "base/early_exit.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "deadlocks/session.h"
#include "net/connection.h"
#include "net/login.h"
#include "table_locks/bypass.h"
#include "table_locks/proxy_link.h"

/* These connections do not use the slots that are reserved for consensus. */
#define APPLICATION_NAME PAXOS_STATEMENT_APPLICATION "lock"

#define WAIT_STEP_MS 50

/* The next statement of the client, on whatever node, should find the locks released. */
#define RELEASE_WAIT_US UINT64CONST(500000)

#define LOCK_SQL "SELECT paxos.lock_table($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)"

/* Any refusal is greater than the other two answers. */
#define LOCK_BATCH_SQL                                                                                      \
	"SELECT pg_catalog.max(paxos.lock_table($1, $2, $3, $4, $5, relation, $7, $8, $9, $10, sequence_of))"   \
	" FROM ROWS FROM (pg_catalog.unnest($6::pg_catalog.int8[]), pg_catalog.unnest($11::pg_catalog.int4[]))" \
	" AS batch (relation, sequence_of)"
#define UNLOCK_SQL "SELECT paxos.unlock_tables($1, $2, $3, $4, $5)"

typedef enum Call
{
	CALL_LOCK,
	CALL_LOCK_BATCH,
	CALL_UNLOCK
} Call;

static const struct
{
	const char *name;
	const char *sql;
} calls[] = {[CALL_LOCK] = {"lock", LOCK_SQL},
			 [CALL_LOCK_BATCH] = {"lock batch", LOCK_BATCH_SQL},
			 [CALL_UNLOCK] = {"unlock", UNLOCK_SQL}};

typedef struct Link
{
	PaxosConn *conn;
	uint64 first_request;     /* the oldest one that is not released; 0: none */
	PaxosLockRequest request; /* the last one */
	px_usec requested_us;
	PaxosLockAnswer answer;
	int unanswered;     /* statements */
	PaxosMember member; /* node 0: unused */
	bool waiting;       /* the last statement is a request, whose answer is wanted */
	bool reused;        /* the proxy has been idle, and may have exited */
	bool left_out;      /* in this transaction */
	bool prepared[lengthof(calls)];
} Link;

typedef struct Argument
{
	int64 number;
	const char *array; /* unless NULL, it is sent instead */
} Argument;

static Link links[PX_MAX_MEMBERS];
static bool have_members = false; /* of this transaction */

/* The first three arguments of every call.  They cannot be computed during an abort. */
static char caller[3][40];

static void
disconnect(Link *link)
{
	paxos_conn_close(link->conn);
	link->conn = NULL;
	link->unanswered = 0;
	link->first_request = 0;
	link->reused = false;
	memset(link->prepared, 0, sizeof(link->prepared));
}

static void
leave_out(Link *link, const char *why)
{
	/* The reason is confidential, and any client can ask for messages of level LOG. */
	ereport(LOG_SERVER_ONLY, (errmsg("paxos: table locks are not taken on node \"%s\": %s",
									 link->member.name, why)));
	disconnect(link);
	link->left_out = true;
	link->waiting = false;
}

static Link *
find_link(px_node node)
{
	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		if (links[i].member.node == node)
			return &links[i];
	}
	return NULL;
}

static bool
is_among(List *members, px_node node)
{
	ListCell *lc;

	foreach (lc, members)
	{
		if (((PaxosMember *) lfirst(lc))->node == node)
			return true;
	}
	return false;
}

static void
load_members(void)
{
	List *members = paxos_node_members();
	char *arguments[3];
	ListCell *lc;

	(void) paxos_caller_arguments(&arguments[0], &arguments[1], &arguments[2]);
	for (int i = 0; i < lengthof(arguments); i++)
		strlcpy(caller[i], arguments[i], sizeof(caller[i]));
	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		if (is_among(members, links[i].member.node))
			continue;
		disconnect(&links[i]);
		links[i].member.node = 0;
	}
	foreach (lc, members)
	{
		const PaxosMember *member = lfirst(lc);
		Link *link = find_link(member->node);

		(link != NULL ? link : find_link(0))->member = *member;
	}
	have_members = true;
}

int
paxos_link_members(px_node *nodes)
{
	int n = 0;

	if (!have_members)
		load_members();
	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		int at = n;

		if (links[i].member.node == 0)
			continue;
		for (; at > 0 && nodes[at - 1] > links[i].member.node; at--)
			nodes[at] = nodes[at - 1];
		nodes[at] = links[i].member.node;
		n++;
	}
	return n;
}

/* ------------------------------------------------------------------
 * Sending and receiving, without errors or waiting
 * ------------------------------------------------------------------
 */

static bool
send_call(Link *link, Call call, const Argument *arguments, int n)
{
	PGconn *pg = paxos_conn_libpq(link->conn);
	char text[8][MAXINT8LEN + 1];
	const char *params[3 + lengthof(text)] = {caller[0], caller[1], caller[2]};

	for (int i = 0; i < n; i++)
	{
		pg_lltoa(arguments[i].number, text[i]);
		params[3 + i] = arguments[i].array != NULL ? arguments[i].array : text[i];
	}
	link->unanswered++;
	if (!link->prepared[call] && !PQsendPrepare(pg, calls[call].name, calls[call].sql, 3 + n, NULL))
		return false;
	link->prepared[call] = true;

	/* The messages are small: if the socket does not take one, the proxy has long stopped reading. */
	return PQsendQueryPrepared(pg, calls[call].name, 3 + n, params, NULL, NULL, 0) &&
		   PQpipelineSync(pg) && PQflush(pg) == 0;
}

/* Reads what has arrived.  Returns false if the proxy has failed, and so has lost its locks. */
static bool
receive(Link *link)
{
	PGconn *pg = paxos_conn_libpq(link->conn);

	if (!PQconsumeInput(pg))
		return false;
	while (link->unanswered > 0 && !PQisBusy(pg))
	{
		PGresult *result = PQgetResult(pg);
		ExecStatusType status;

		if (result == NULL)
			continue; /* follows the result of each statement */
		status = PQresultStatus(result);
		if (status == PGRES_PIPELINE_SYNC)
			link->unanswered--;
		else if (status == PGRES_TUPLES_OK && PQntuples(result) == 1)
			link->answer = (PaxosLockAnswer) strtol(PQgetvalue(result, 0, 0), NULL, 10);
		PQclear(result);
		if (status != PGRES_PIPELINE_SYNC && status != PGRES_TUPLES_OK &&
			status != PGRES_COMMAND_OK)
			return false;
	}
	return true;
}

/* ------------------------------------------------------------------
 * Locking
 * ------------------------------------------------------------------
 */

/* A slow login gets no more time, because the locks on the other nodes stop their writers meanwhile. */
static bool
await_login(const Link *link, PaxosConn *conn)
{
	px_usec began = paxos_now_us();

	while (paxos_conn_wait(&conn, 1, paxos_now_us() + (px_usec) WAIT_STEP_MS * 1000) < 0)
	{
		if (paxos_now_us() > began + (px_usec) PAXOS_LOGIN_PATIENCE_MS * 1000 ||
			paxos_bypass_gives_up(link->member.node, began,
								  (px_usec) paxos_connect_timeout_ms * 1000))
			return false;
	}
	return true;
}

static bool
connect_link(Link *link)
{
	char *error = NULL;
	PaxosConn *conn = paxos_conn_connect(link->member.conninfo, APPLICATION_NAME,
										 paxos_connect_timeout_ms, &error);

	if (conn != NULL && await_login(link, conn) && paxos_conn_connected(conn, &error) &&
		PQenterPipelineMode(paxos_conn_libpq(conn)))
	{
		paxos_conn_set_session(conn, true);
		link->conn = conn;
		return true;
	}
	paxos_conn_close(conn);
	leave_out(link, error != NULL ? error : "could not connect");
	return false;
}

static bool
send_request(Link *link)
{
	const PaxosLockRequest *r = &link->request;
	Argument arguments[] = {{MyProcPid},
							{(int64) r->number},
							{r->relation, r->relations},
							{(int64) paxos_applied_here()},
							{r->mode},
							{r->target},
							{r->nowait},
							{r->sequence_of, r->sequences_of}};

	if (link->first_request == 0)
		link->first_request = r->number;
	link->waiting = true;
	link->requested_us = paxos_now_us();
	return send_call(link, r->relations != NULL ? CALL_LOCK_BATCH : CALL_LOCK, arguments,
					 lengthof(arguments));
}

/* An idle proxy may exit at any time, so its connection gets a second try. */
static void
handle_failure(Link *link)
{
	if (link->reused)
	{
		disconnect(link);
		link->waiting = false;
		if (!connect_link(link) || send_request(link))
			return;
	}
	leave_out(link, pchomp(PQerrorMessage(paxos_conn_libpq(link->conn))));
}

bool
paxos_link_request(px_node node, const PaxosLockRequest *request)
{
	Link *link = find_link(node);

	if (link->left_out || (link->first_request == 0 && !paxos_bypass_takes_part(node)))
		return false;
	link->request = *request;
	if ((link->conn != NULL || connect_link(link)) && !send_request(link))
		handle_failure(link);
	return !link->left_out;
}

static void
sleep_on_links(long timeout_ms)
{
	static uint32 wait_event = 0;
	WaitEventSet *set = PaxosCreateWaitEventSet(PX_MAX_MEMBERS + 2);
	WaitEvent event;

	AddWaitEventToSet(set, WL_LATCH_SET, PGINVALID_SOCKET, MyLatch, NULL);
	AddWaitEventToSet(set, WL_POSTMASTER_DEATH, PGINVALID_SOCKET, NULL, NULL);
	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		if (links[i].waiting)
			AddWaitEventToSet(set, WL_SOCKET_READABLE, PQsocket(paxos_conn_libpq(links[i].conn)),
							  NULL, NULL);
	}
	if (WaitEventSetWait(set, timeout_ms, &event, 1,
						 paxos_wait_event(&wait_event, "PaxosTableLock")) == 1 &&
		(event.events & WL_POSTMASTER_DEATH) != 0)
		paxos_exit_without_postmaster();
	FreeWaitEventSet(set);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
}

/* Returns true if the answer has arrived. */
static bool
poll_link(Link *link)
{
	if (!receive(link))
		handle_failure(link);
	else if (link->unanswered == 0)
	{
		link->waiting = false;
		link->reused = false;
		return true;
	}
	else if (paxos_bypass_gives_up(link->member.node, link->requested_us,
								   (px_usec) paxos_connect_timeout_ms * 1000))
		leave_out(link, "it does not respond");
	return false;
}

static PaxosLockAnswer
await_answers(px_usec deadline)
{
	PaxosLockAnswer answer = PAXOS_LOCK_NO_TABLE;

	for (;;)
	{
		bool waiting = false;
		px_usec now;

		for (int i = 0; i < PX_MAX_MEMBERS; i++)
		{
			Link *link = &links[i];

			if (link->waiting && poll_link(link) && link->answer != PAXOS_LOCK_NO_TABLE)
				answer = link->answer;
			if (answer != PAXOS_LOCK_GRANTED && answer != PAXOS_LOCK_NO_TABLE)
				return answer;
			waiting |= link->waiting;
		}
		if (!waiting)
			return answer;
		now = paxos_now_us();
		if (deadline != 0 && now >= deadline)
			ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
							errmsg("canceling statement due to lock timeout")));
		sleep_on_links(deadline == 0 ? WAIT_STEP_MS
									 : (long) Min(WAIT_STEP_MS, (deadline - now + 999) / 1000));
		paxos_deadlock_check();
	}
}

PaxosLockAnswer
paxos_link_await(px_usec deadline)
{
	volatile PaxosLockAnswer answer;

	paxos_deadlock_wait_begin();
	PG_TRY();
	{
		answer = await_answers(deadline);
	}
	PG_FINALLY();
	{
		paxos_deadlock_wait_end();
	}
	PG_END_TRY();
	return answer;
}

bool
paxos_link_refused(void)
{
	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		if (links[i].left_out && paxos_bypass_takes_part(links[i].member.node))
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------
 * Releasing
 * ------------------------------------------------------------------
 */

/* Interrupts are held here, and a WaitEventSet could raise an error. */
static void
await_release(void)
{
	px_usec deadline = paxos_now_us() + RELEASE_WAIT_US;

	for (;;)
	{
		struct pollfd sockets[PX_MAX_MEMBERS];
		px_usec now = paxos_now_us();
		int n = 0;

		for (int i = 0; i < PX_MAX_MEMBERS; i++)
		{
			Link *link = &links[i];

			if (link->unanswered > 0 && !receive(link))
				disconnect(link);
			if (link->unanswered > 0)
				sockets[n++] = (struct pollfd){PQsocket(paxos_conn_libpq(link->conn)), POLLIN, 0};
		}
		if (n == 0 || now >= deadline)
			return;
		(void) poll(sockets, n, (int) ((deadline - now + 999) / 1000));
	}
}

void
paxos_link_release(uint64 first, bool catch_up)
{
	Argument arguments[] = {{(int64) first}, {catch_up}};

	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		Link *link = &links[i];
		bool waiting = link->waiting;

		link->waiting = false;
		if (link->first_request == 0 || link->request.number < first)
			continue;
		if (link->first_request >= first)
		{
			link->first_request = 0;
			link->reused = true;
		}
		if (waiting)
			paxos_bypass_withdraw(link->member.node, PQbackendPID(paxos_conn_libpq(link->conn)),
								  link->request.number);
		if (!send_call(link, CALL_UNLOCK, arguments, lengthof(arguments)))
			disconnect(link);
	}
	await_release();
}

void
paxos_link_end_transaction(void)
{
	for (int i = 0; have_members && i < PX_MAX_MEMBERS; i++)
		links[i].left_out = false;
	have_members = false;
}
