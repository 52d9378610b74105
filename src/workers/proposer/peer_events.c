/*
 * peer_events.c
 *	  What happens to a connection of the proposer: time passes, a login ends, answers arrive.  The
 *	  proposer hears of it as events.
 *
 * The stream of one connection is libpq's pipeline mode with one Sync for each
 * message, so that each is a transaction of its own on the other side.  An
 * answer counts only when it came without error up to its own Sync: a row that
 * arrives before the transaction has ended says nothing yet, and the Sync is
 * what tells that it did.  Any error closes the connection.  The core then
 * reopens the stream with a Prepare on the next one; there is no recovery
 * within a connection, so an answer can never be matched with the wrong
 * message.
 *
 * No state beside that of the connection (proposer/peer.h).
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/fd.h"

#include "acceptor/identity.h"
#include "acceptor/lineage.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "net/login.h"
#include "proposer/message.h"
#include "proposer/peer.h"
#include "proposer/peer_events.h"

/* For watch_forwarding(). */
#define FIRST_PATIENCE_US ((px_usec) paxos_election_timeout_ms * 750)
#define SLOWEST_US_PER_BYTE 100
#define MOST_DOUBLINGS 6

/*
 * What the other server says on its own account: a FATAL on its way out tells
 * more than the end of file that follows it.
 */
static void
take_notice(void *arg, const PGresult *res)
{
	PaxosPeer *peer = arg;
	const char *severity = PQresultErrorField(res, PG_DIAG_SEVERITY_NONLOCALIZED);
	const char *message = PQresultErrorField(res, PG_DIAG_MESSAGE_PRIMARY);

	if (severity != NULL && message != NULL && strcmp(severity, "FATAL") == 0)
		strlcpy(peer->last_error, message, sizeof(peer->last_error));
}

static void
start_connecting(PaxosPeer *peer, px_usec now)
{
	char *error = NULL;

	peer->sql_error = false;
	peer->deadline = now + (px_usec) PAXOS_LOGIN_PATIENCE_MS * 1000;
	peer->state = PAXOS_PEER_CONNECTING;
	if (!AcquireExternalFD())
	{
		paxos_peer_cut(peer, "too many open files", now);
		return;
	}
	peer->login = paxos_login_start(peer->conninfo,
									peer->mail         ? "paxos mail"
									: peer->forwarding ? "paxos forward"
													   : "paxos stream",
									paxos_connect_timeout_ms, &error);
	if (peer->login == NULL)
	{
		ReleaseExternalFD();
		paxos_peer_cut(peer, error, now);
		pfree(error);
		return;
	}
	paxos_login_set_patient(peer->login, true);
	paxos_peer_sockets_generation++;
}

static void
finish_login(PaxosPeer *peer, px_usec now)
{
	char *error = NULL;

	paxos_peer_sockets_generation++;
	peer->refused = paxos_login_refused(peer->login);
	peer->conn = paxos_login_finish(peer->login, &error);
	peer->login = NULL;
	if (peer->conn == NULL)
	{
		ReleaseExternalFD();
		paxos_peer_cut(peer, error, now);
		pfree(error);
		return;
	}
	PQsetNoticeReceiver(peer->conn, take_notice, peer);
	if (PQsetnonblocking(peer->conn, 1) != 0 || !PQenterPipelineMode(peer->conn))
	{
		paxos_peer_cut(peer, PQerrorMessage(peer->conn), now);
		return;
	}
	peer->state = PAXOS_PEER_PREPARING;
	peer->deadline = now + (px_usec) PAXOS_LOGIN_PATIENCE_MS * 1000;
	paxos_peer_send_statements(peer, now);
}

static bool
refuses_version(const PaxosPeer *peer, const PGresult *res)
{
	const char *sqlstate = PQresultErrorField(res, PG_DIAG_SQLSTATE);

	return peer->pending[peer->pending_first].kind == PAXOS_MESSAGE_GREET && sqlstate != NULL &&
		   strcmp(sqlstate, unpack_sql_state(ERRCODE_FEATURE_NOT_SUPPORTED)) == 0;
}

/* The hint of the refusal is only in the other server's log. */
static void
cut_other_version(PaxosPeer *peer, const char *message, px_usec now)
{
	char why[PAXOS_ERROR_TEXT];

	snprintf(why, sizeof(why),
			 "incompatible versions of paxos_ext, upgrade the node with the older one (%s)",
			 message);
	paxos_peer_cut(peer, why, now);
}

/* The oldest message has been answered up to its Sync. */
static bool
complete_oldest(PaxosPeer *peer, PaxosPeerEvent *event, px_usec now)
{
	PaxosPending sent = peer->pending[peer->pending_first];

	peer->pending_first = (peer->pending_first + 1) % PAXOS_MAX_PENDING;
	peer->n_pending--;
	peer->pending_bytes -= sent.bytes;
	if (sent.commands)
		peer->n_commands_pending--;
	peer->answered_at = now;
	if (sent.commands && now < peer->awaited_since + FIRST_PATIENCE_US / 4)
		peer->silences = 0;
	peer->awaited_since = 0;

	if (sent.kind == PAXOS_MESSAGE_STATEMENTS)
	{
		paxos_peer_send_greeting(peer, now);
		return false;
	}
	if (sent.kind == PAXOS_MESSAGE_GREET)
	{
		if (!paxos_peer_hear_welcome(peer, now))
			return false;
		peer->state = PAXOS_PEER_UP;
		peer->up_at = now;
		peer->last_error[0] = '\0';
		peer->told_up = true;
		event->kind = PAXOS_PEER_EV_UP;
		if (peer->forwarding)
			paxos_peer_send_parked(peer, now);
		paxos_peer_send_introduction(peer, now);
		return peer->state == PAXOS_PEER_UP;
	}
	if (sent.kind == PAXOS_MESSAGE_INTRODUCE)
	{
		PQclear(peer->answer);
		peer->answer = NULL;
		return false;
	}

	peer->lent = peer->answer;
	peer->answer = NULL;
	if (!paxos_peer_decode(peer, peer->lent, &sent, event))
	{
		paxos_peer_cut(peer, "malformed answer", now);
		return false;
	}
	if (event->kind == PAXOS_PEER_EV_ACCEPTED && now > sent.sent_at)
		paxos_histogram_add(&paxos_shared->accept_us, now - sent.sent_at);
	return true;
}

/* See acceptor/lineage.c.  The proposer's life ends at its next look at this node. */
static void
quarantine_as_superseded(void)
{
	MemoryContext caller = CurrentMemoryContext;

	StartTransactionCommand();
	paxos_identity_doubt(PAXOS_SUPERSEDED_REASON);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
}

bool
paxos_peer_next(PaxosPeer *peer, PaxosPeerEvent *event, px_usec now)
{
	int nothings = 0;

	paxos_peer_drop_lent(peer);

	for (;;)
	{
		PGresult *res;

		if (peer->tell_down)
		{
			peer->tell_down = false;
			event->kind = PAXOS_PEER_EV_DOWN;
			return true;
		}
		if (peer->state < PAXOS_PEER_PREPARING || peer->n_pending == 0 || PQisBusy(peer->conn))
			return false;

		res = PQgetResult(peer->conn);
		if (res == NULL)
		{
			/*
			 * Between a statement's result and its Sync.  More than one in a
			 * row: the connection is broken, or libpq and we disagree on what
			 * is unanswered.
			 */
			if (PQstatus(peer->conn) != CONNECTION_OK || ++nothings > 1)
				paxos_peer_cut(peer, PQerrorMessage(peer->conn), now);
			continue;
		}
		nothings = 0;
		switch (PQresultStatus(res))
		{
			case PGRES_PIPELINE_SYNC:
				PQclear(res);
				if (complete_oldest(peer, event, now))
					return true;
				break;
			case PGRES_COMMAND_OK:
				/* a statement was prepared; nothing else answers so */
				PQclear(res);
				if (peer->pending[peer->pending_first].kind != PAXOS_MESSAGE_STATEMENTS)
					paxos_peer_cut(peer, "answer without a row", now);
				break;
			case PGRES_TUPLES_OK:
				if (peer->answer != NULL || peer->state < PAXOS_PEER_PREPARING)
				{
					PQclear(res);
					paxos_peer_cut(peer, "more than one answer to a message", now);
				}
				else
					peer->answer = res;
				break;
			default:
			{
				const char *message = PQresultErrorField(res, PG_DIAG_MESSAGE_PRIMARY);
				bool sql_error = message != NULL;

				if (refuses_version(peer, res))
					cut_other_version(peer, message, now);
				else
					paxos_peer_cut(peer, sql_error ? message : PQresultErrorMessage(res), now);
				peer->sql_error = sql_error;
				if (sql_error && strcmp(message, PAXOS_SUPERSEDED_ERROR) == 0)
					quarantine_as_superseded();
				PQclear(res);
				break;
			}
		}
	}
}

static void
say_up(PaxosPeer *peer)
{
	ereport(LOG, (errmsg("paxos: connection to node %u is up", peer->node)));
	peer->said_down = false;
	memset(&peer->said, 0, sizeof(peer->said));
}

/*
 * The leader answers a Forward at once.  If its backend hangs, heartbeats still arrive and no election helps, so the
 * connection is replaced, in time for the first resend (core/px_outbox.c).  The cause may also be a slow network, so
 * a large message gets longer, and so does each further connection, until commands are answered promptly again.
 * Returns when to look again, or 0.
 */
static px_usec
watch_forwarding(PaxosPeer *peer, px_usec now)
{
	px_usec deadline;

	if (peer->n_pending == 0)
		return 0;
	if (peer->awaited_since == 0)
		peer->awaited_since = now;
	deadline = peer->awaited_since + (FIRST_PATIENCE_US << peer->silences) +
			   (px_usec) peer->pending[peer->pending_first].bytes * SLOWEST_US_PER_BYTE;
	if (now < deadline)
		return deadline;
	peer->silences = Min(peer->silences + 1, MOST_DOUBLINGS);
	paxos_peer_cut(peer, "the leader does not answer", now);
	return peer->retry_at;
}

px_usec
paxos_peer_tick(PaxosPeer *peer, px_usec now)
{
	if (peer->state == PAXOS_PEER_WAITING && now >= peer->retry_at)
		start_connecting(peer, now);
	if (peer->state > PAXOS_PEER_WAITING && peer->state < PAXOS_PEER_UP && now >= peer->deadline)
		paxos_peer_cut(peer, "connecting timed out", now);

	switch (peer->state)
	{
		case PAXOS_PEER_WAITING:
			return peer->retry_at;
		case PAXOS_PEER_CONNECTING:
		case PAXOS_PEER_PREPARING:
			return peer->deadline;
		case PAXOS_PEER_UP:
			if (peer->forwarding && !peer->mail)
				return watch_forwarding(peer, now);
			if (peer->said_down && now < peer->up_at + PAXOS_PEER_STEADY_US)
				return peer->up_at + PAXOS_PEER_STEADY_US;
			if (peer->said_down)
				say_up(peer);
			break;
	}
	return 0;
}

void
paxos_peer_ready(PaxosPeer *peer, px_usec now)
{
	if (peer->state == PAXOS_PEER_CONNECTING)
	{
		finish_login(peer, now);
		return;
	}
	if (peer->state < PAXOS_PEER_PREPARING)
		return;

	/*
	 * An end of file is noticed here; what arrived before it is complete and
	 * counts, and reading on to the end of it meets the failure in
	 * paxos_peer_next().  With nothing unanswered there is nothing to read on
	 * to.
	 */
	if (!PQconsumeInput(peer->conn))
	{
		if (peer->n_pending == 0)
		{
			char why[PAXOS_ERROR_TEXT];

			strlcpy(why,
					peer->last_error[0] != '\0' ? peer->last_error : PQerrorMessage(peer->conn),
					sizeof(why));
			peer->last_error[0] = '\0';
			paxos_peer_cut(peer, why, now);
		}
		return;
	}

	/* a notice with nothing unanswered is handled by looking whether it is busy */
	(void) PQisBusy(peer->conn);
	if (peer->unsent)
		(void) paxos_peer_push(peer, now);
}
