/*
 * peer.c
 *	  One libpq connection of the proposer to a member, as a state machine that
 *	  never blocks.
 *
 * What this file owns: what a connection is, what has been sent on it and not answered, how it ends,
 * and when it is tried again.  The messages are proposer/message.c's; what happens to a connection,
 * from the login on, is proposer/peer_events.c's; the loop that waits for all sockets is
 * proposer/proposer.c's.
 *
 * States:
 *
 *		WAITING -> CONNECTING -> PREPARING -> UP
 *		   ^___________|_____________|_________|   any failure
 *
 * CONNECTING is a login (net/login.c), PREPARING the first message.
 *
 * Invariants:
 *	- pending[] holds exactly the messages sent on this connection and not
 *	  answered up to their Sync, in order.
 *	- After a failure nothing that arrived on the connection is reported any
 *	  more, except DOWN, once, if UP was.
 *	- unsent_bytes is never less than what libpq holds back.  libpq does not say
 *	  how much that is; known are what was queued since the last time nothing
 *	  was held back, and what is not answered.  The smaller of the two bounds it.
 *
 * A peer whose machine or network is slow is not allowed to hold this process's
 * memory: beyond paxos.max_unsent the connection is cut, and the peer catches
 * up by Fetch when it is back.
 *
 * A crash of the process closes its sockets; the acceptors at the other end
 * close their streams then (protocol.md § 3.1).
 */
#include "postgres.h"

#include "storage/fd.h"
#include "storage/latch.h"

#include "base/shmem.h"
#include "net/login.h"
#include "proposer/peer.h"

/* Reconnecting: first delay, and the longest. */
#define BACK_OFF_FIRST_US 20000
#define BACK_OFF_LONGEST_US 1000000

uint64 paxos_peer_sockets_generation = 1;

static uint64 back_off_seed;

void
paxos_peer_seed(uint64 seed)
{
	back_off_seed = seed;
}

PaxosPeer *
paxos_peer_create(px_node node, const char *conninfo, bool forwarding, px_usec now)
{
	PaxosPeer *peer = palloc0(sizeof(PaxosPeer));

	peer->node = node;
	peer->forwarding = forwarding;
	strlcpy(peer->conninfo, conninfo, sizeof(peer->conninfo));
	peer->state = PAXOS_PEER_WAITING;
	peer->retry_at = now;
	peer->pending = palloc(sizeof(PaxosPending) * PAXOS_MAX_PENDING);
	return peer;
}

static void
drop_parked(PaxosPeer *peer)
{
	while (peer->parked != NULL)
	{
		PaxosParked *parked = peer->parked;

		peer->parked = parked->next;
		pfree(parked);
	}
	peer->parked_bytes = 0;
}

void
paxos_peer_drop_lent(PaxosPeer *peer)
{
	PQclear(peer->lent);
	peer->lent = NULL;
	if (peer->entries != NULL)
		pfree(peer->entries);
	peer->entries = NULL;
}

static void
close_connection(PaxosPeer *peer)
{
	PQclear(peer->answer);
	peer->answer = NULL;
	if (peer->login != NULL || peer->conn != NULL)
	{
		paxos_login_abandon(peer->login);
		PQfinish(peer->conn);
		ReleaseExternalFD();
		paxos_peer_sockets_generation++;
	}
	peer->login = NULL;
	peer->conn = NULL;
	peer->unsent = false;
	peer->unsent_bytes = 0;
	peer->pending_bytes = 0;
	peer->n_pending = 0;
	peer->n_commands_pending = 0;
	peer->comparing = false;
	peer->asked = false;
	drop_parked(peer);
}

void
paxos_peer_destroy(PaxosPeer *peer)
{
	close_connection(peer);
	paxos_peer_drop_lent(peer);
	pfree(peer->pending);
	pfree(peer);
}

static px_usec
back_off(PaxosPeer *peer)
{
	px_usec span = BACK_OFF_FIRST_US;

	for (int i = 0; i < peer->failures && span < BACK_OFF_LONGEST_US; i++)
		span *= 2;
	span = Min(span, BACK_OFF_LONGEST_US);

	/* half of it certain, half random: nodes do not knock in step */
	return span / 2 + px_random(&back_off_seed) % (span / 2);
}

/* From any state to WAITING; DOWN is owed if UP was told. */
static void
give_up(PaxosPeer *peer, px_usec retry_at)
{
	close_connection(peer);
	peer->state = PAXOS_PEER_WAITING;
	peer->retry_at = retry_at;
	if (peer->told_up)
		peer->tell_down = true;
	peer->told_up = false;
}

void
paxos_peer_cut(PaxosPeer *peer, const char *why, px_usec now)
{
	char text[PAXOS_ERROR_TEXT] = "connection was lost";
	const char *line;
	const char *next;
	Size len;

	if (peer->state == PAXOS_PEER_WAITING)
		return;

	/*
	 * 'why' may belong to what is about to be freed.  Of what libpq says, which
	 * may be a line for each address tried and hints on lines of their own, the
	 * last line that is no hint tells most.
	 */
	for (line = why; line != NULL && *line; line = next)
	{
		next = strchr(line, '\n');
		len = next != NULL ? next - line : strlen(line);
		if (len > 0 && *line != '\t')
			strlcpy(text, line, Min(len + 1, sizeof(text)));
		if (next != NULL)
			next++;
	}

	if (!peer->forwarding && paxos_may_log(&peer->said, text))
	{
		ereport(LOG, (errmsg("paxos: connection to node %u failed: %s", peer->node, text)));
		peer->said_down = true;
	}
	strlcpy(peer->last_error, text, sizeof(peer->last_error));
	peer->error_count++;
	if (peer->state == PAXOS_PEER_UP && !peer->forwarding)
		pg_atomic_fetch_add_u64(&paxos_shared->n_members_lost, 1);

	/* One that opens and fails at the first message, as on a full disk, has not begun well. */
	if (peer->state == PAXOS_PEER_UP && now > peer->up_at + PAXOS_PEER_STEADY_US)
		peer->failures = 0;
	give_up(peer, now + back_off(peer));
	peer->failures++;
}

void
paxos_peer_renew(PaxosPeer *peer, px_usec now)
{
	if (peer->state != PAXOS_PEER_WAITING)
		give_up(peer, now);
}

void
paxos_peer_hurry(PaxosPeer *peer, px_usec now)
{
	if (peer->state == PAXOS_PEER_WAITING)
		peer->retry_at = now;
}

PaxosPending *
paxos_peer_pending_add(PaxosPeer *peer, PaxosMessageKind kind, uint64 bytes)
{
	PaxosPending *m;

	Assert(peer->n_pending < PAXOS_MAX_PENDING);
	m = &peer->pending[(peer->pending_first + peer->n_pending) % PAXOS_MAX_PENDING];
	peer->n_pending++;
	memset(m, 0, sizeof(*m));
	m->kind = kind;
	m->bytes = (uint32) Min(bytes, PG_UINT32_MAX);
	peer->pending_bytes += m->bytes;
	peer->unsent_bytes += m->bytes;
	return m;
}

/* Push what libpq holds; false and cut when the connection is broken. */
bool
paxos_peer_push(PaxosPeer *peer, px_usec now)
{
	int rc = PQflush(peer->conn);

	if (rc < 0)
	{
		paxos_peer_cut(peer, PQerrorMessage(peer->conn), now);
		return false;
	}
	peer->unsent = rc > 0;
	if (!peer->unsent)
		peer->unsent_bytes = 0;
	return true;
}

bool
paxos_peer_handing_over(const PaxosPeer *peer)
{
	for (int i = 0; i < peer->n_pending; i++)
	{
		if (peer->pending[(peer->pending_first + i) % PAXOS_MAX_PENDING].kind ==
			PAXOS_MESSAGE_HANDOVER)
			return true;
	}
	return false;
}

uint32
paxos_peer_interest(const PaxosPeer *peer, pgsocket *sock)
{
	*sock = PGINVALID_SOCKET;
	if (peer->login != NULL)
	{
		*sock = paxos_login_socket(peer->login);
		return WL_SOCKET_READABLE;
	}
	if (peer->conn == NULL)
		return 0;
	*sock = PQsocket(peer->conn);
	if (*sock == PGINVALID_SOCKET)
		return 0;
	return WL_SOCKET_READABLE | (peer->unsent ? WL_SOCKET_WRITEABLE : 0);
}
