/*
 * check_connection.c
 *	  A session's connections for the check that precedes DDL (ddl/origin/members.c).
 *
 * A login takes three or more round trips, and the check itself one.  So a session keeps its connections
 * for the next statement of a migration.  The other end closes an idle one, which frees its slot there.
 *
 * A member that lags would miss a schema that has just been created.  So it waits a little until it has applied what this node
 * has, and otherwise its answer does not count.
 *
 * State: the idle connections.  Losing one costs a login.
 */
#include "postgres.h"

#include "utils/guc.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/compat.h"
#include "base/confidential.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "ddl/origin/check_connection.h"
#include "session/fitness.h"

#define IDLE_TIMEOUT_MS 3000

/* How often the fitness of members that have not answered is checked. */
#define LOOK_US UINT64CONST(100000)

typedef struct IdleConnection
{
	PaxosConn *conn; /* NULL: unused */
	px_node node;
	px_usec since;
	px_slot applied;
} IdleConnection;

static IdleConnection idle[PX_MAX_MEMBERS];

/* The idle connection to this member, or NULL.  The member may have closed it. */
static PaxosConn *
take_idle(px_node node, px_slot *applied)
{
	px_usec now = paxos_now_us();
	PaxosConn *conn = NULL;

	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		if (idle[i].conn == NULL)
			continue;
		if (now >= idle[i].since + (px_usec) IDLE_TIMEOUT_MS * 1000)
			paxos_conn_close(idle[i].conn);
		else if (idle[i].node == node)
		{
			conn = idle[i].conn;
			*applied = idle[i].applied;
		}
		else
			continue;
		idle[i].conn = NULL;
	}
	if (conn != NULL)
		paxos_conn_set_session(conn, false);
	return conn;
}

/* The member is known to have applied that slot, or it is 0. */
static void
keep_idle(px_node node, PaxosConn *conn, px_slot applied)
{
	int i = 0;

	while (i < PX_MAX_MEMBERS && idle[i].conn != NULL)
		i++;

	if (i == PX_MAX_MEMBERS)
	{
		paxos_conn_close(conn);
		return;
	}
	paxos_conn_set_session(conn, true);
	idle[i] = (IdleConnection){conn, node, paxos_now_us(), applied};
}

/* What all of them are asked.  The first three parameters say who asks. */
typedef struct Question
{
	List *members;
	const char *sql;
	const char *const *params;
	int n_params;
	px_usec deadline;
} Question;

/* What a member is doing. */
typedef enum Step
{
	CONNECTING,
	CATCHING_UP,
	ANSWERING
} Step;

typedef struct Asked
{
	const PaxosMember *member;
	Step step;
	bool reused;     /* its connection has been idle, and may have been closed */
	bool behind;     /* its answer does not count */
	px_slot applied; /* what it must have applied to answer */
	char *lack;
} Asked;

/*
 * The one value that it answers; NULL: null, or no answer.  '*closed' says whether the member has ended the connection, which libpq
 * does not know yet when it returns the last message.
 */
static char *
value_from(PaxosConn *conn, const PaxosMember *m, bool *closed)
{
	char *error = NULL;
	char *value = NULL;
	PGresult *result = paxos_conn_result(conn, &error);
	const char *severity = PQresultErrorField(result, PG_DIAG_SEVERITY_NONLOCALIZED);

	*closed = result == NULL || (severity != NULL && strcmp(severity, "ERROR") != 0);
	if (result != NULL && PQresultStatus(result) == PGRES_TUPLES_OK && PQntuples(result) == 1)
	{
		if (!PQgetisnull(result, 0, 0))
			value = pstrdup(PQgetvalue(result, 0, 0));
	}
	else
		ereport(DEBUG1, (errmsg_internal("member \"%s\" did not answer: %s", m->name,
										 paxos_confidential_message(
											 result ? PQresultErrorMessage(result) : error))));
	PQclear(result);
	return value;
}

static bool
send_statement(PaxosConn *conn, const char *sql, int n_params, const char *const *params)
{
	char *error = NULL;

	return paxos_conn_send(conn, sql, n_params, params, 0, &error) &&
		   PQpipelineSync(paxos_conn_libpq(conn));
}

/*
 * Two statements, in one round trip.  The first waits until the member has caught up.  The question needs a
 * snapshot that is taken after that, and is not evaluated by a member that is still behind.  A member that has confirmed
 * the slot before gets only the question.
 */
static bool
send_question(Asked *asked, PaxosConn *conn, const Question *q, px_slot confirmed)
{
	px_usec now = paxos_now_us();
	int left_ms = now >= q->deadline ? 0 : (int) ((q->deadline - now) / 1000);
	char *caught_up;

	asked->applied = paxos_applied_here();
	asked->behind = false;
	asked->step = confirmed != 0 && confirmed >= asked->applied ? ANSWERING : CATCHING_UP;
	caught_up = psprintf("paxos.caught_up($1::pg_catalog.uuid, $2::int, $3::int, " UINT64_FORMAT,
						 asked->applied);
	if (!PQenterPipelineMode(paxos_conn_libpq(conn)))
		return false;
	if (asked->step == CATCHING_UP &&
		!send_statement(
			conn, psprintf("SELECT %s, %d)", caught_up, Min(left_ms, paxos_connect_timeout_ms) / 2),
			3, q->params))
		return false;
	return send_statement(conn,
						  psprintf("SELECT CASE WHEN %s, 0) THEN (%s) END", caught_up, q->sql),
						  q->n_params, q->params);
}

static PaxosConn *
connect_to(Asked *asked)
{
	char *error = NULL;
	PaxosConn *conn = paxos_conn_connect(asked->member->conninfo, PAXOS_CHECK_APPLICATION,
										 paxos_connect_timeout_ms, &error);

	if (conn == NULL)
		ereport(DEBUG1, (errmsg_internal("member \"%s\" was not asked: %s", asked->member->name,
										 paxos_confidential_message(error))));
	asked->step = CONNECTING;
	asked->reused = false;
	return conn;
}

/* This and go_on() return the connection to wait for next; NULL: the member has answered, or cannot. */
static PaxosConn *
begin_asking(Asked *asked, const Question *q)
{
	px_slot confirmed = 0;
	PaxosConn *conn = take_idle(asked->member->node, &confirmed);

	asked->reused = true;
	if (conn != NULL && send_question(asked, conn, q, confirmed))
		return conn;
	paxos_conn_close(conn);
	return connect_to(asked);
}

static PaxosConn *
go_on(Asked *asked, PaxosConn *conn, const Question *q)
{
	const PaxosMember *m = asked->member;
	char *error = NULL;
	char *value;
	bool closed;

	switch (asked->step++)
	{
		case CONNECTING:
			if (!paxos_conn_connected(conn, &error))
				ereport(DEBUG1, (errmsg_internal("member \"%s\" was not asked: %s", m->name,
												 paxos_confidential_message(error))));
			else if (send_question(asked, conn, q, 0))
				return conn;
			break;
		case CATCHING_UP:
			value = value_from(conn, m, &closed);
			if (value == NULL)
				break;
			asked->behind = strcmp(value, "t") != 0;
			return conn;
		case ANSWERING:
			value = value_from(conn, m, &closed);
			asked->lack = asked->behind ? NULL : value;
			if (closed)
				break;
			keep_idle(m->node, conn, asked->behind ? 0 : asked->applied);
			return NULL;
	}
	paxos_conn_close(conn);
	return asked->reused ? connect_to(asked) : NULL;
}

/* The transaction may hold table locks while it waits for the answers. */
static bool
is_left_out(const PaxosMember *member)
{
	return !paxos_is_fit(member->node);
}

static px_usec
next_look(const PaxosConnSet *set)
{
	return Min(((const Question *) set->arg)->deadline, paxos_now_us() + LOOK_US);
}

static bool
gives_up(const PaxosConnSet *set, int i)
{
	const Question *q = set->arg;

	return is_left_out(list_nth(q->members, i)) || paxos_now_us() >= q->deadline;
}

/* A server that is down refuses at once.  A login can take paxos.connect_timeout, and the answer as long again. */
char **
paxos_check_connection_ask(List *members, bool with_self, const char *sql, const char **params,
						   int n_params)
{
	int n = list_length(members);
	Question q = {.members = members, .sql = sql, .params = params, .n_params = n_params};
	PaxosConn **conns = palloc0_array(PaxosConn *, n);
	PaxosConnSet set = {conns, n, &q, next_look, gives_up};
	Asked *asked = palloc0_array(Asked, n);
	char **lacks = palloc0_array(char *, n);
	char *caller[3];
	px_node self = paxos_caller_arguments(&caller[0], &caller[1], &caller[2]);
	int i;

	for (i = 0; i < (int) lengthof(caller); i++)
		params[i] = caller[i];
	q.deadline = paxos_now_us() + (px_usec) paxos_connect_timeout_ms * 1000 * 2;
	for (i = 0; i < n; i++)
	{
		asked[i].member = list_nth(members, i);
		if ((with_self || asked[i].member->node != self) && !is_left_out(asked[i].member))
			conns[i] = begin_asking(&asked[i], &q);
	}
	while ((i = paxos_conn_next(&set)) >= 0)
	{
		if (set.timed_out)
			paxos_conn_close(conns[i]);
		conns[i] = set.timed_out ? NULL : go_on(&asked[i], conns[i], &q);
		lacks[i] = asked[i].lack;
	}
	return lacks;
}

static bool serves_check = false;

bool
paxos_check_connection_ends(const ErrorData *error)
{
	return serves_check && error->sqlerrcode == ERRCODE_IDLE_SESSION_TIMEOUT;
}

void
paxos_check_connection_serve(void)
{
	if (strcmp(paxos_client_application(), PAXOS_CHECK_APPLICATION) != 0)
		return;
	(void) set_config_option("idle_session_timeout", CppAsString2(IDLE_TIMEOUT_MS), PGC_USERSET,
							 PGC_S_SESSION, GUC_ACTION_SET, true, DEBUG1, false);
	serves_check = true;
}
