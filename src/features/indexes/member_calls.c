/*
 * member_calls.c
 *	  Calls that run on all members at once, and may take any time.
 *
 * A statement that needs long work on every node, its own included, has it done by the backends that serve ordinary
 * connections.  That needs no free worker slot, and nothing has to be cleaned up: if the statement is canceled or its
 * node fails, the connections close, and the backends exit.
 *
 * There is no timeout, but a member that stops responding to this node's proposer is not waited for.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "tcop/tcopprot.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "base/compat.h"
#include "base/confidential.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/worker_settings.h"
#include "deadlocks/session.h"
#include "indexes/member_calls.h"
#include "table_locks/bypass.h"

#define LOOK_US UINT64CONST(200000)

/* ---- the calling session ---- */

List *
paxos_calls_new(List *members, const char *purpose)
{
	List *calls = NIL;
	ListCell *lc;

	foreach (lc, members)
	{
		PaxosMemberCall *call = palloc(sizeof(PaxosMemberCall));

		*call = (PaxosMemberCall){.member = lfirst(lc), .purpose = purpose};
		calls = lappend(calls, call);
	}
	return calls;
}

static void
disconnect(PaxosMemberCall *call)
{
	if (call->conn != NULL)
		paxos_conn_close(call->conn);
	call->conn = NULL;
	call->running = false;
}

void
paxos_calls_close(List *calls)
{
	ListCell *lc;

	foreach (lc, calls)
		disconnect(lfirst(lc));
}

uint64
paxos_calls_key(void)
{
	uint64 key;

	if (!pg_strong_random(&key, sizeof(key)))
		elog(ERROR, "could not generate a random number");
	return key >> 2; /* as paxos_arg_u64() requires */
}

static void
fail(PaxosMemberCall *call, const char *why)
{
	call->message = pstrdup(why != NULL ? paxos_confidential_message(why) : "could not connect");
	disconnect(call);
}

void
paxos_call_send(PaxosMemberCall *call, const char *sql, int n_params, const char *const *params)
{
	char **all = palloc_array(char *, 3 + n_params);
	char *error = NULL;

	*call = (PaxosMemberCall){.member = call->member, .purpose = call->purpose, .conn = call->conn};
	(void) paxos_caller_arguments(&all[0], &all[1], &all[2]);
	memcpy(all + 3, params, sizeof(char *) * n_params);
	if (call->conn == NULL)
		call->conn = paxos_conn_open_as(call->member->conninfo,
										psprintf(PAXOS_STATEMENT_APPLICATION "%s", call->purpose),
										paxos_connect_timeout_ms, false, &error);
	call->sent_us = paxos_now_us();
	call->running = call->conn != NULL && paxos_conn_send(call->conn, sql, 3 + n_params,
														  (const char *const *) all, 0, &error);
	if (!call->running)
		fail(call, error);
}

static char *
error_field(const PGresult *result, int field)
{
	const char *text = PQresultErrorField(result, field);

	return text != NULL ? pstrdup(text) : NULL;
}

static void
take_result(PaxosMemberCall *call)
{
	char *error = NULL;
	PGresult *result = paxos_conn_result(call->conn, &error);
	const char *state;

	call->running = false;
	if (result == NULL)
	{
		fail(call, error);
		return;
	}
	state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
	if (PQresultStatus(result) == PGRES_TUPLES_OK && PQntuples(result) == 1)
	{
		for (int i = 0; i < Min(PQnfields(result), PAXOS_CALL_MAX_VALUES); i++)
			call->values[i] = PQgetisnull(result, 0, i) ? NULL : pstrdup(PQgetvalue(result, 0, i));
	}
	else if (state != NULL && strlen(state) == 5)
	{
		call->sqlstate = MAKE_SQLSTATE(state[0], state[1], state[2], state[3], state[4]);
		call->message = error_field(result, PG_DIAG_MESSAGE_PRIMARY);
		call->detail = error_field(result, PG_DIAG_MESSAGE_DETAIL);
		call->hint = error_field(result, PG_DIAG_MESSAGE_HINT);
	}
	else
		fail(call, pchomp(PQresultErrorMessage(result)));
	PQclear(result);
}

static bool
is_silent(const PaxosConnSet *set, int i)
{
	const PaxosMemberCall *call = list_nth(set->arg, i);

	return call->member->node != paxos_shared->node_id &&
		   paxos_bypass_gives_up(call->member->node, call->sent_us, paxos_bypass_silence_us());
}

static px_usec
prepare_wait(const PaxosConnSet *set)
{
	if (set->timed_out)
		paxos_deadlock_check();
	InvalidateCatalogSnapshot(); /* an index build on this node would wait for it */
	return paxos_now_us() + LOOK_US;
}

static PaxosMemberCall *
await_next(List *calls)
{
	PaxosConn *conns[PX_MAX_MEMBERS];
	PaxosConnSet set = {conns, list_length(calls), calls, prepare_wait, is_silent};
	PaxosMemberCall *call;
	int i;

	for (i = 0; i < set.n; i++)
	{
		call = list_nth(calls, i);
		conns[i] = call->running ? call->conn : NULL;
	}
	i = paxos_conn_next(&set);
	if (i < 0)
		return NULL;
	call = list_nth(calls, i);
	if (set.timed_out)
		fail(call, "it does not respond");
	else
		take_result(call);
	return call;
}

/* The lock waits of the called backends count as this session's, but only while it says that it waits. */
PaxosMemberCall *
paxos_calls_next(List *calls)
{
	PaxosMemberCall *volatile call;

	paxos_deadlock_wait_begin();
	PG_TRY();
	{
		call = await_next(calls);
	}
	PG_FINALLY();
	{
		paxos_deadlock_wait_end();
	}
	PG_END_TRY();
	return call;
}

/* ---- the called backend ---- */

px_node
paxos_called_begin(FunctionCallInfo fcinfo, int n_arguments)
{
	px_node sender = paxos_peer_check(fcinfo, NULL);

	for (int i = 0; i < n_arguments; i++)
	{
		if (PG_ARGISNULL(i))
			ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
							errmsg("arguments must not be null")));
	}
	if (paxos_witness)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("it is a witness and has no tables")));

	/* It computes what the learner would. */
	paxos_fix_worker_settings();
	return sender;
}
