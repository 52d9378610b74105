/*
 * connection.c
 *	  A libpq connection to another node for callers that may wait.
 *
 * What this file owns: connecting and running one statement at a time, with
 * every wait ending on latch, time-out, postmaster death or interrupt.  Connecting
 * itself is in net/login.c, for libpq waits where none of these is heard.  The
 * proposer does not come here: it never waits.
 *
 * Connecting and a statement have two halves each, and all waiting is between them, in one place: for one
 * connection, or for many nodes that are asked at the same time.
 *
 * A PGconn is malloc'd and holds a socket, neither of which an error gives back
 * by itself.  So every open connection is in a list, and the end of the
 * transaction it was opened in closes it, unless it was opened for the session.
 * A crash of the process closes sockets; the other side sees that.
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/timestamp.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "net/connection.h"
#include "net/login.h"

/* The proposer asks each other member something at least every 3 seconds. */
#define CONTACT_MS 4000

/* How long a node that has no proposer at work yet waits for a slow login. */
#define JOINING_PATIENCE_US UINT64CONST(10000000)

struct PaxosConn
{
	PaxosConn *next;
	PGconn *pg; /* NULL while there is a login, and after a failure */
	PaxosLogin *login;
	bool logged_in;   /* the login is over, well or not */
	PGresult *result; /* the last one of the statement under way */
	bool unsent;      /* a part of that statement */
	bool lost;        /* nothing more can be sent or read */
	bool counted;     /* AcquireExternalFD() was called */
	bool session;
	bool patient;
	px_usec heard_us; /* when its socket was last ready */
};

static PaxosConn *open_conns = NULL;
static uint32 connect_event = 0;
static uint32 exec_event = 0;

/*
 * What is under way will not be waited for any more.  The connection is of no
 * further use: a late answer would be taken for that of the next statement.
 * (PQcancel() would open another connection and wait for it, which may take as
 * long as what it cancels.)
 */
static void
give_up(PaxosConn *c)
{
	paxos_login_abandon(c->login);
	c->login = NULL;
	PQclear(c->result);
	c->result = NULL;
	if (c->pg != NULL)
		PQfinish(c->pg);
	c->pg = NULL;
	if (c->counted)
		ReleaseExternalFD();
	c->counted = false;
}

void
paxos_conn_close(PaxosConn *c)
{
	if (c == NULL)
		return;
	for (PaxosConn **at = &open_conns; *at != NULL; at = &(*at)->next)
	{
		if (*at == c)
		{
			*at = c->next;
			break;
		}
	}
	give_up(c);
	pfree(c);
}

void
paxos_conn_set_session(PaxosConn *c, bool session)
{
	c->session = session;
}

void
paxos_conn_set_patient(PaxosConn *c)
{
	c->patient = true;
}

PGconn *
paxos_conn_libpq(PaxosConn *c)
{
	return c->pg;
}

/* The transaction ends: with it the connections that belong to it. */
void
paxos_conn_at_end(void)
{
	PaxosConn *c;
	PaxosConn *next;

	for (c = open_conns; c != NULL; c = next)
	{
		next = c->next;
		if (!c->session)
			paxos_conn_close(c);
	}
}

/* ------------------------------------------------------------------
 * Waiting
 * ------------------------------------------------------------------
 */

/* Has what was begun come to its end, well or not?  Takes what is there, and sends what can be sent. */
static bool
is_over(PaxosConn *c)
{
	int unsent;

	if (c->login != NULL)
		return c->logged_in;
	if (c->pg == NULL || c->lost)
		return true;
	while (!PQisBusy(c->pg))
	{
		PGresult *result = PQgetResult(c->pg);

		if (result == NULL)
			return true;
		PQclear(c->result);
		c->result = result;
	}
	unsent = PQflush(c->pg);
	c->unsent = unsent > 0;
	c->lost = unsent < 0;
	return c->lost;
}

/* Until one of them can be read, or written if that is waited for. */
static void
sleep_on(PaxosConn *const *conns, int n, long timeout_ms)
{
	WaitEvent *events = palloc_array(WaitEvent, n + 2);
	WaitEventSet *set = PaxosCreateWaitEventSet(n + 2);
	bool connecting = false;
	int happened;

	AddWaitEventToSet(set, WL_LATCH_SET, PGINVALID_SOCKET, MyLatch, NULL);
	AddWaitEventToSet(set, WL_EXIT_ON_PM_DEATH, PGINVALID_SOCKET, NULL, NULL);
	for (int i = 0; i < n; i++)
	{
		PaxosConn *c = conns[i];

		if (c == NULL)
			continue;
		connecting |= c->login != NULL;
		if (c->login != NULL)
			AddWaitEventToSet(set, WL_SOCKET_READABLE, paxos_login_socket(c->login), NULL, c);
		else
			AddWaitEventToSet(set, WL_SOCKET_READABLE | (c->unsent ? WL_SOCKET_WRITEABLE : 0),
							  PQsocket(c->pg), NULL, c);
	}
	happened = WaitEventSetWait(set, timeout_ms, events, n + 2,
								connecting ? paxos_wait_event(&connect_event, "PaxosNodeConnect")
										   : paxos_wait_event(&exec_event, "PaxosNodeQuery"));
	FreeWaitEventSet(set);
	for (int i = 0; i < happened; i++)
	{
		PaxosConn *c = events[i].user_data;

		if (c == NULL)
			ResetLatch(MyLatch);
		else if (c->login != NULL)
			c->logged_in = true;
		else if (!PQconsumeInput(c->pg) && PQisBusy(c->pg))
			c->lost = true;
		else
			c->heard_us = paxos_now_us();
	}
	pfree(events);
	CHECK_FOR_INTERRUPTS();
}

int
paxos_conn_wait(PaxosConn *const *conns, int n, px_usec deadline)
{
	for (;;)
	{
		px_usec now;
		int waited_for = 0;

		for (int i = 0; i < n; i++)
		{
			if (conns[i] != NULL && is_over(conns[i]))
				return i;
			waited_for += conns[i] != NULL;
		}
		now = paxos_now_us();
		if (waited_for == 0 || now >= deadline)
			return -1;

		PG_TRY();
		{
			sleep_on(conns, n, (long) ((deadline - now + 999) / 1000));
		}
		PG_CATCH();
		{
			for (int i = 0; i < n; i++)
			{
				if (conns[i] != NULL)
					give_up(conns[i]);
			}
			PG_RE_THROW();
		}
		PG_END_TRY();
	}
}

int
paxos_conn_next(PaxosConnSet *set)
{
	for (;;)
	{
		bool waits = false;
		int i;

		while (set->n_unchecked > 0)
		{
			i = set->n - set->n_unchecked--;
			if (set->conns[i] != NULL && set->gives_up(set, i))
				return i;
		}
		for (i = 0; i < set->n; i++)
			waits |= set->conns[i] != NULL;
		if (!waits)
			return -1;
		i = paxos_conn_wait(set->conns, set->n, set->wait_until(set));
		set->timed_out = i < 0;
		if (i >= 0)
			return i;
		set->n_unchecked = set->n;
	}
}

/* ------------------------------------------------------------------
 * Connecting
 * ------------------------------------------------------------------
 */

PaxosConn *
paxos_conn_connect(const char *conninfo, const char *application_name, int timeout_ms, char **error)
{
	PaxosConn *c;

	c = MemoryContextAllocZero(TopMemoryContext, sizeof(PaxosConn));
	c->next = open_conns;
	open_conns = c;

	c->counted = AcquireExternalFD();
	if (c->counted)
		c->login = paxos_login_start(conninfo, application_name, timeout_ms, error);
	else
		*error = pstrdup("too many open files");
	if (c->login != NULL)
		return c;
	paxos_conn_close(c);
	return NULL;
}

bool
paxos_conn_connected(PaxosConn *c, char **error)
{
	PaxosLogin *login = c->login;

	c->login = NULL;
	c->pg = paxos_login_finish(login, error);
	if (c->pg == NULL)
		return false;
	if (PQsetnonblocking(c->pg, 1) != 0)
	{
		*error = pchomp(PQerrorMessage(c->pg));
		return false;
	}
	return true;
}

uint32
paxos_conninfo_hash(const char *conninfo)
{
	return hash_bytes((const unsigned char *) conninfo, (int) strlen(conninfo));
}

bool
paxos_is_in_contact(const char *conninfo)
{
	uint32 hash = paxos_conninfo_hash(conninfo);
	TimestampTz now = GetCurrentTimestamp();
	TimestampTz last_contact = 0;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		if (peer->connected && peer->conninfo_hash == hash)
			last_contact = peer->node == paxos_shared->node_id ? now : peer->last_contact;
	}
	LWLockRelease(paxos_proposer_lock);
	return !TimestampDifferenceExceeds(last_contact, now, CONTACT_MS);
}

/* A frozen server must not hold the caller up.  One that answers the proposer is merely slow. */
static bool
deserves_patience(const char *conninfo, px_usec waited_us)
{
	return paxos_membership_here() == PAXOS_JOINING ? waited_us < JOINING_PATIENCE_US
													: paxos_is_in_contact(conninfo);
}

/* False if the login is still not over after the longest wait. */
static bool
await_login(PaxosConn *c, const char *conninfo)
{
	px_usec begun = paxos_now_us();

	for (px_usec now = begun; now < begun + (px_usec) PAXOS_LOGIN_PATIENCE_MS * 1000;
		 now = paxos_now_us())
	{
		paxos_login_set_patient(c->login, deserves_patience(conninfo, now - begun));
		if (paxos_conn_wait(&c, 1, now + (px_usec) PAXOS_LOGIN_LOOK_MS * 1000) >= 0)
			return true;
	}
	return false;
}

PaxosConn *
paxos_conn_open(const char *conninfo, int timeout_ms, bool session, char **error)
{
	return paxos_conn_open_as(conninfo, "paxos node", timeout_ms, session, error);
}

PaxosConn *
paxos_conn_open_as(const char *conninfo, const char *application_name, int timeout_ms, bool session,
				   char **error)
{
	PaxosConn *c = paxos_conn_connect(conninfo, application_name, timeout_ms, error);

	if (c == NULL)
		return NULL;
	if (!await_login(c, conninfo))
		*error = pstrdup("connecting timed out");
	else if (paxos_conn_connected(c, error))
	{
		/* Not before: whoever is interrupted while he waits does not know of it. */
		c->session = session;
		return c;
	}
	paxos_conn_close(c);
	return NULL;
}

/* ------------------------------------------------------------------
 * A statement
 * ------------------------------------------------------------------
 */

bool
paxos_conn_send(PaxosConn *c, const char *sql, int n_params, const char *const *params,
				int result_format, char **error)
{
	if (c->pg == NULL)
	{
		*error = pstrdup("connection was lost");
		return false;
	}
	if (!PQsendQueryParams(c->pg, sql, n_params, NULL, params, NULL, NULL, result_format))
	{
		*error = pchomp(PQerrorMessage(c->pg));
		return false;
	}
	return true;
}

PGresult *
paxos_conn_result(PaxosConn *c, char **error)
{
	PGresult *result = c->result;

	if (result != NULL && !c->lost && PQstatus(c->pg) != CONNECTION_BAD)
	{
		c->result = NULL;
		return result;
	}
	*error = c->lost          ? pchomp(PQerrorMessage(c->pg))
			 : result != NULL ? pchomp(PQresultErrorMessage(result))
							  : pstrdup("connection was lost");
	give_up(c);
	return NULL;
}

PGresult *
paxos_conn_exec(PaxosConn *c, const char *sql, int n_params, const char *const *params,
				int result_format, int timeout_ms, char **error)
{
	px_usec deadline = paxos_now_us() + (px_usec) timeout_ms * 1000;

	if (!paxos_conn_send(c, sql, n_params, params, result_format, error))
		return NULL;
	do
	{
		if (paxos_conn_wait(&c, 1, deadline) >= 0)
			return paxos_conn_result(c, error);
		deadline = c->heard_us + (px_usec) timeout_ms * 1000;
	} while (c->patient && deadline > paxos_now_us());
	*error = psprintf("no answer within %d ms", timeout_ms);
	give_up(c);
	return NULL;
}

PGresult *
paxos_conn_query(PaxosConn *c, const char *sql, int n_params, const char *const *params,
				 int timeout_ms, char **error)
{
	PGresult *result = paxos_conn_exec(c, sql, n_params, params, 0, timeout_ms, error);

	if (result == NULL || PQresultStatus(result) == PGRES_TUPLES_OK)
		return result;
	*error = pchomp(PQresultErrorMessage(result));
	PQclear(result);
	return NULL;
}

char *
paxos_conn_ask_once(PaxosConn *c, const char *sql, int n_params, const char *const *params,
					int timeout_ms)
{
	char *error;
	PGresult *result =
		c != NULL ? paxos_conn_query(c, sql, n_params, params, timeout_ms, &error) : NULL;
	char *value =
		result != NULL && PQntuples(result) == 1 ? pstrdup(PQgetvalue(result, 0, 0)) : NULL;

	PQclear(result);
	paxos_conn_close(c);
	return value;
}

static bool client_is_node = false;

const char *
paxos_client_application(void)
{
	return MyProcPort != NULL && MyProcPort->application_name != NULL ? MyProcPort->application_name
																	  : "";
}

bool
paxos_client_claims_node(void)
{
	const char *name = paxos_client_application();

	return strncmp(name, PAXOS_NODE_APPLICATION, strlen(PAXOS_NODE_APPLICATION)) == 0 ||
		   strncmp(name, PAXOS_STATEMENT_APPLICATION, strlen(PAXOS_STATEMENT_APPLICATION)) == 0;
}

void
paxos_client_confirm_node(void)
{
	client_is_node = true;
}

bool
paxos_client_is_node(void)
{
	return client_is_node;
}

bool
paxos_client_has_node_slot(void)
{
	return client_is_node && strncmp(paxos_client_application(), PAXOS_NODE_APPLICATION,
									 strlen(PAXOS_NODE_APPLICATION)) == 0;
}
