/*
 * mail.c
 *	  The proposer sends the messages of the mailbox (session/mailbox.c) to other nodes.
 *
 * A member gets a connection of its own for them when the first message is queued.  So they never wait for an
 * acceptor's flush.
 *
 * Messages wait while a connection is being made.  When it fails, all that are unsent or unanswered are lost.  A
 * network that drops packets fails no connection, so waiting for an election timeout is reported as a loss, too.
 *
 * State: in the proposer's life.
 */
#include "postgres.h"

#include "base/settings.h"
#include "proposer/mail.h"
#include "proposer/message.h"
#include "proposer/peer_events.h"
#include "session/mailbox.h"

/* Messages for a member that does not take them are dropped beyond this size. */
#define MAX_WAITING_BYTES (8 * 1024 * 1024)

/* A connection that leaves a call unanswered for so many election timeouts is replaced. */
#define SILENT_TIMEOUTS 4

static void
close_route(PaxosLife *life, int i)
{
	PaxosMailRoute *route = &life->mail[i];

	paxos_mailbox_lost(route->peer->node);
	paxos_peer_destroy(route->peer);
	pfree(route->waiting.data);
	*route = life->mail[--life->n_mail];
}

static PaxosMailRoute *
route_to(PaxosLife *life, px_node node)
{
	PaxosMailRoute *route;
	PaxosPeer *member;
	MemoryContext old;

	for (int i = 0; i < life->n_mail; i++)
	{
		if (life->mail[i].peer->node == node)
			return &life->mail[i];
	}
	member = paxos_find_peer(life, node);
	if (member == NULL || life->n_mail == PX_MAX_MEMBERS)
		return NULL;
	old = MemoryContextSwitchTo(life->context);
	route = &life->mail[life->n_mail++];
	*route = (PaxosMailRoute){.peer = paxos_peer_create(node, member->conninfo, true, life->now)};
	route->peer->mail = true;
	route->moved_at = life->now;
	initStringInfo(&route->waiting);
	MemoryContextSwitchTo(old);
	return route;
}

static void
take_message(px_node to, const char *message, int len, void *arg)
{
	PaxosMailRoute *route = route_to(arg, to);

	if (route == NULL)
		return;
	if (route->waiting.len < MAX_WAITING_BYTES)
		appendBinaryStringInfo(&route->waiting, message, len);
	else
		route->overflowed = true;
}

static void
take_replies(PaxosLife *life, PaxosMailRoute *route)
{
	PaxosPeerEvent event;

	while (paxos_peer_next(route->peer, &event, life->now))
	{
		if (event.kind == PAXOS_PEER_EV_MAIL)
			paxos_mailbox_deliver(route->peer->node, (const char *) event.u.mail.data,
								  (int) event.u.mail.len, NULL);
	}
}

/* To be called before new messages are added. */
static void
check_progress(PaxosLife *life, PaxosMailRoute *route)
{
	px_usec timeout_us = (px_usec) paxos_election_timeout_ms * 1000;
	PaxosPeer *peer = route->peer;

	if (route->waiting.len == 0 && peer->n_pending == 0)
		route->moved_at = life->now;
	route->moved_at = Max(route->moved_at, Max(peer->answered_at, peer->up_at));
	if (peer->state == PAXOS_PEER_UP && life->now >= route->moved_at + SILENT_TIMEOUTS * timeout_us)
		paxos_peer_cut(peer, "it does not answer", life->now);
	else if (life->now >= Max(route->moved_at, route->reported_at) + timeout_us)
	{
		route->reported_at = life->now;
		paxos_mailbox_lost(peer->node);
	}
}

static px_usec
send_waiting(PaxosLife *life, PaxosMailRoute *route)
{
	PaxosPeer *peer = route->peer;
	px_usec at = 0;

	if (route->waiting.len > 0 || peer->state != PAXOS_PEER_WAITING)
		at = paxos_peer_tick(peer, life->now);
	if (route->waiting.len > 0 && peer->state == PAXOS_PEER_UP)
	{
		paxos_peer_send_mail(peer, route->waiting.data, route->waiting.len, life->now);
		resetStringInfo(&route->waiting);
	}
	if (route->overflowed || route->errors != peer->error_count)
	{
		route->overflowed = false;
		route->errors = peer->error_count;
		resetStringInfo(&route->waiting);
		paxos_mailbox_lost(peer->node);
	}
	return at;
}

px_usec
paxos_mail_exchange(PaxosLife *life)
{
	px_usec next = 0;

	for (int i = life->n_mail - 1; i >= 0; i--)
	{
		PaxosPeer *peer = life->mail[i].peer;
		PaxosPeer *member = paxos_find_peer(life, peer->node);

		if (member == NULL || strcmp(member->conninfo, peer->conninfo) != 0)
		{
			close_route(life, i);
			continue;
		}
		/* The stream has noticed that the member is back. */
		if (member->state == PAXOS_PEER_UP && member->up_at != life->mail[i].member_up_at)
		{
			life->mail[i].member_up_at = member->up_at;
			paxos_peer_hurry(peer, life->now);
		}
		take_replies(life, &life->mail[i]);
		check_progress(life, &life->mail[i]);
	}
	if (!paxos_mailbox_drain(take_message, life))
	{
		for (int i = 0; i < life->n_peers; i++)
			paxos_mailbox_lost(life->peers[i]->node);
	}
	for (int i = 0; i < life->n_mail; i++)
	{
		px_usec at = send_waiting(life, &life->mail[i]);

		if (at != 0 && (next == 0 || at < next))
			next = at;
	}
	return next;
}

void
paxos_mail_end(PaxosLife *life)
{
	while (life->n_mail > 0)
		close_route(life, life->n_mail - 1);
}
