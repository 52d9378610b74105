/*
 * ask_members.c
 *	  One query on several members at the same time.
 *
 * Each gets a new connection.  The proposer's connections would not do: a quarantined member refuses them, and its
 * answers are the ones that matter most.
 *
 * No state.
 */
#include "postgres.h"

#include "utils/timestamp.h"

#include "admin/ask_members.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "net/connection.h"

/* A member that has been silent for SILENT_MS is probably down, and gets only SHORT_TIMEOUT_MS. */
#define SILENT_MS 5000
#define SHORT_TIMEOUT_MS 1000

typedef enum Step
{
	STEP_CONNECT,
	STEP_SET_TIMEOUT,
	STEP_QUERY
} Step;

static int
timeout_for(px_node node)
{
	TimestampTz last_contact = 0;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		if (paxos_shared->peers[i].node == node && paxos_shared->peers[i].connected)
			last_contact = paxos_shared->peers[i].last_contact;
	}
	LWLockRelease(paxos_proposer_lock);

	if (last_contact == 0 ||
		TimestampDifferenceExceeds(last_contact, GetCurrentTimestamp(), SILENT_MS))
		return Min(paxos_connect_timeout_ms, SHORT_TIMEOUT_MS);
	return paxos_connect_timeout_ms;
}

static void
take_error(PaxosQuestion *question, const PGresult *result)
{
	const char *message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	const char *detail = PQresultErrorField(result, PG_DIAG_MESSAGE_DETAIL);
	const char *code = PQresultErrorField(result, PG_DIAG_SQLSTATE);

	question->error = pchomp(message != NULL ? message : PQresultErrorMessage(result));
	question->detail = detail != NULL ? pstrdup(detail) : NULL;
	if (code != NULL && strlen(code) == 5)
		question->sqlstate = MAKE_SQLSTATE(code[0], code[1], code[2], code[3], code[4]);
}

static void
take_row(PaxosQuestion *question, const PGresult *result)
{
	if (PQntuples(result) != 1 || PQnfields(result) == 0)
	{
		question->error = "malformed answer";
		return;
	}
	question->n_values = PQnfields(result);
	question->values = palloc_array(char *, question->n_values);
	for (int i = 0; i < question->n_values; i++)
		question->values[i] = PQgetisnull(result, 0, i) ? NULL : pstrdup(PQgetvalue(result, 0, i));
}

/* The current step has ended.  Returns true if another one has begun. */
static bool
advance(PaxosQuestion *question, PaxosConn *conn, Step *step, int timeout_ms)
{
	char **error = &question->error;
	PGresult *result;

	/* Without a timeout there, a blocked member would keep a backend for each call that gave up. */
	if (*step == STEP_CONNECT)
	{
		*step = STEP_SET_TIMEOUT;
		return paxos_conn_connected(conn, error) &&
			   paxos_conn_send(conn, psprintf("SET statement_timeout = %d", timeout_ms), 0, NULL, 0,
							   error);
	}

	result = paxos_conn_result(conn, error);
	if (result == NULL)
		return false;
	if (PQresultStatus(result) == PGRES_FATAL_ERROR)
		take_error(question, result);
	else if (*step == STEP_QUERY)
		take_row(question, result);
	PQclear(result);
	if (*error != NULL || *step == STEP_QUERY)
		return false;
	*step = STEP_QUERY;
	question->sent = true;
	return paxos_conn_send(conn, question->query, question->n_params, question->params, 0, error);
}

static px_usec
first_deadline(const PaxosConnSet *set)
{
	px_usec first = PG_UINT64_MAX;

	for (int i = 0; i < set->n; i++)
	{
		if (set->conns[i] != NULL)
			first = Min(first, ((px_usec *) set->arg)[i]);
	}
	return first;
}

static bool
is_late(const PaxosConnSet *set, int i)
{
	return paxos_now_us() >= ((px_usec *) set->arg)[i];
}

void
paxos_ask_members(PaxosQuestion *questions, int n, const char *application_name)
{
	PaxosConn **conns = palloc0(sizeof(PaxosConn *) * n);
	Step *steps = palloc0(sizeof(Step) * n);
	int *timeouts_ms = palloc0(sizeof(int) * n);
	px_usec *deadlines = palloc0(sizeof(px_usec) * n);
	PaxosConnSet set = {conns, n, deadlines, first_deadline, is_late};
	px_usec start = paxos_now_us();

	for (int i = 0; i < n; i++)
	{
		if (questions[i].member == NULL)
			continue;
		timeouts_ms[i] = timeout_for(questions[i].member->node);
		deadlines[i] = start + (px_usec) timeouts_ms[i] * 1000;
		conns[i] = paxos_conn_connect(questions[i].member->conninfo, application_name,
									  timeouts_ms[i], &questions[i].error);
	}

	for (int i; (i = paxos_conn_next(&set)) >= 0;)
	{
		if (set.timed_out)
			questions[i].error = psprintf("no answer within %d ms", timeouts_ms[i]);
		else if (advance(&questions[i], conns[i], &steps[i], timeouts_ms[i]))
			continue;
		paxos_conn_close(conns[i]);
		conns[i] = NULL;
	}
}
