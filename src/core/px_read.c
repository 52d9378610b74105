/*
 * px_read.c
 *	  The read index (protocol.md § 9): this node's requests, and at the
 *	  leader everybody's.
 *
 * A linearizable read waits until its node has applied the read index: the
 * leader's chosen watermark at a moment after the request arrived at which it
 * was certainly the leader.  The leader notes its chosen watermark and the
 * highest sent_at it has used; when a majority has acknowledged a message sent
 * *after* that, no other ballot can have had a majority of promises at the
 * moment noted, so nothing was chosen elsewhere.  Acknowledging an older
 * message would prove nothing: it may have been taken before another leader
 * was elected.
 *
 * An origin can learn a slot before the leader does (px_early.c), so the index also
 * covers the slots for which the leader has allowed that.  Such an index may never be
 * chosen.  Sessions get it only once it is, and until then the request stays in flight.
 *
 * A voter that asks is one of that majority, and acknowledges nothing: the answer
 * reaches it through its acceptor, which drops it if it has promised a higher ballot
 * by then (px_acceptor.c).  The leader's own answer passes no acceptor, so its own
 * requests need the whole majority.
 *
 * Where the leader and the asker are a majority, the process that
 * receives the request answers it *at once*, from what the proposer has published.
 * It looks at the leader's acceptor itself, and the asker looks at its own when the
 * answer has come: neither had promised a higher ballot when the read began.  That
 * saves two messages and four wake-ups.  An asker that does not know the index to be
 * chosen gets the long way's answer, which brings the slots along.
 *
 * One request of a node is in flight at a time.  Sessions waiting when it is
 * *sent* share its answer, later ones wait for the next: an answer under way
 * may have been noted before their read began.  So PX_DO_READ_SENT precedes, in
 * the list of actions, every message that could bring the answer.
 *
 * A leader that is not ready keeps the newest request of each member: before
 * its own no-op is chosen its watermark may lie below what former leaders told
 * clients.
 *
 * A node with a read lease needs none of this while it has applied its mark (px_read_lease.c).
 *
 * Volatile; the asker repeats a request after a time-out and to a new leader,
 * under its old number: any answer to that number is of after the asking.
 */
#include <string.h>

#include "px_proposer_int.h"

/* No node knows a later slot to be chosen in this ballot. */
px_slot
px_read_index(const px_proposer *p)
{
	return px_max64(p->chosen, p->early);
}

void
px_read_begin_ballot(px_proposer *p)
{
	for (int i = 0; i < p->config.n_members; i++)
	{
		px_peer *peer = &p->peers[i];

		memset(&peer->want, 0, sizeof(peer->want));
		memset(&peer->answer, 0, sizeof(peer->answer));
		peer->answer_new = false;
	}
}

void
px_read_new_leader(px_proposer *p)
{
	p->read_unsent = p->read_in_flight;
	p->read_delay_us = 4 * p->params.heartbeat_us;
}

/* A member, or this node, asks for a read index. */
void
px_read_asked(px_proposer *p, px_peer *peer, uint64_t incarnation, uint64_t seq)
{
	(void) p;
	if (incarnation < peer->answer.incarnation || incarnation < peer->want.incarnation)
		return;
	if (incarnation == peer->answer.incarnation && seq <= peer->answer.seq)
	{
		peer->answer_new = true;
		return;
	}
	if (incarnation == peer->want.incarnation && seq <= peer->want.seq)
		return;
	peer->want.incarnation = incarnation;
	peer->want.seq = seq;
	peer->want.registered = false;
	peer->want.confirmed = false;
}

static void
done(px_proposer *p, px_slot index)
{
	p->read_done = true;
	p->read_in_flight = false;
	p->read_unsent = false;
	p->read_index = index;
}

/* The request noted for 'peer' is answered. */
static void
answer(px_proposer *p, px_peer *peer, px_slot index)
{
	if (peer->node == p->params.self && index > p->chosen)
	{
		peer->want.registered = true;
		peer->want.confirmed = true;
		peer->want.index = index;
		return;
	}
	if (peer->node == p->params.self)
	{
		if (p->read_in_flight && peer->want.seq == p->read_seq)
			done(p, index);
	}
	else
	{
		peer->answer.incarnation = peer->want.incarnation;
		peer->answer.seq = peer->want.seq;
		peer->answer.index = index;
		peer->answer_new = true;
	}
	peer->want.seq = 0;
}

/* A slot has been chosen, which this leader's own request may have waited for. */
void
px_read_chosen(px_proposer *p)
{
	px_peer *own = px_peer_find(p, p->params.self);

	if (own != NULL && own->want.seq != 0 && own->want.confirmed)
		answer(p, own, own->want.index);
}

/*
 * Do the own acceptor and the asker make a majority?  An acceptor that owes an answer may wait for
 * its disk, so then the leader asks the others as well.
 */
static bool
own_acceptor_suffices(const px_proposer *p, const px_peer *own, const px_peer *asker)
{
	return p->params.thrifty && own != NULL && asker != own && own->voter && asker->voter &&
		   px_quorum_size(&p->config) == 2 && own->open && own->waiting_since == 0;
}

/* Make this node's next request, and note requests that have just come. */
void
px_read_register(px_proposer *p)
{
	px_peer *own = px_peer_find(p, p->params.self);

	if (p->read_wanted && !p->read_in_flight && !p->read_done && p->leader != 0)
	{
		px_action *a = px_action_add(p, PX_DO_READ_SENT, p->params.self);

		p->read_wanted = false;
		p->read_in_flight = true;
		p->read_unsent = true;
		p->read_seq++;
		p->read_delay_us = 4 * p->params.heartbeat_us;
		a->u.read.seq = p->read_seq;
	}
	if (p->role != PX_LEADER)
		return;
	if (p->read_in_flight && p->read_unsent && own != NULL)
	{
		p->read_unsent = false;
		px_read_asked(p, own, p->params.incarnation, p->read_seq);
	}
	for (int i = 0; i < p->config.n_members; i++)
	{
		px_peer *peer = &p->peers[i];

		if (peer->want.seq == 0 || peer->want.registered)
			continue;
		peer->want.registered = true;
		peer->want.index = px_read_index(p);
		peer->want.marker = p->last_sent_at;

		/* nothing newer than the marker is under way yet */
		if (own_acceptor_suffices(p, own, peer))
			own->to_confirm = true;
		else
			p->beat = true;
	}
}

/* The newest sent_at that a majority has acknowledged, or will have when the asker takes its answer. */
static px_usec
confirmed_for(const px_proposer *p, const px_peer *asker)
{
	uint64_t at[PX_MAX_MEMBERS] = {0};

	for (int i = 0; i < p->config.n_members; i++)
		at[i] = p->peers[i].acked_sent_at;
	if (asker->node != p->params.self)
		at[asker - p->peers] = UINT64_MAX;
	return px_quorum_watermark(&p->config, at);
}

/* An acknowledgement came: which requests does it confirm? */
void
px_read_confirm(px_proposer *p)
{
	for (int i = 0; i < p->config.n_members; i++)
	{
		px_peer *peer = &p->peers[i];

		if (peer->want.seq != 0 && peer->want.registered &&
			confirmed_for(p, peer) > peer->want.marker)
			answer(p, peer, peer->want.index);
	}
}

/* The leader's answer came with an Accept. */
void
px_read_local(px_proposer *p)
{
	if (p->read_in_flight && p->local.read.incarnation == p->params.incarnation &&
		p->local.read.seq >= p->read_seq)
		done(p, p->local.read.index);
}

/* Of a leader that is ready. */
px_read_offer
px_read_offer_of(const px_proposer *p)
{
	px_read_offer offer = {p->ballot, px_read_index(p), {0, 0}};
	int n = 0;

	if (px_quorum_size(&p->config) > 2)
		return offer;
	for (int i = 0; i < p->config.n_members && n < 2; i++)
	{
		if (p->peers[i].voter && p->peers[i].node != p->params.self)
			offer.partners[n++] = p->peers[i].node;
	}
	return offer;
}

bool
px_read_at_once(const px_read_offer *offer, px_ballot promised, const px_forward *m,
				px_forward_reply *reply)
{
	bool partner = m->from == offer->partners[0] || m->from == offer->partners[1];

	if (m->read_seq == 0 || offer->ballot == 0 || m->chosen < offer->index)
		return false;
	if (!partner || promised != offer->ballot)
		return false;
	reply->unless_above = offer->ballot;
	reply->read.incarnation = m->incarnation;
	reply->read.seq = m->read_seq;
	reply->read.index = offer->index;
	return true;
}

/*
 * No higher ballot chooses anything while the lease lasts.  So on the leader's own node the published index is
 * enough, and reads do not wait for the slots in flight.
 */
bool
px_read_leased(const px_acceptor *a, const px_read_offer *offer, px_usec now, px_slot *index)
{
	*index = offer->ballot == a->promised ? px_min64(a->mark, offer->index) : a->mark;
	return now < a->reads_until;
}

/* The leader's node has answered a Forward, and perhaps the request in it. */
void
px_read_replied(px_proposer *p, const px_forward_reply *m)
{
	if (!p->read_in_flight || m->read.incarnation != p->params.incarnation ||
		m->read.seq != p->read_seq)
		return;
	if (m->unless_above == 0 || (p->local.may_vote && m->promised <= m->unless_above))
		done(p, m->read.index);
}

void
px_read_finish(px_proposer *p)
{
	px_action *a;

	if (!p->read_done)
		return;
	a = px_action_add(p, PX_DO_READ_DONE, p->params.self);
	a->u.read.seq = p->read_seq;
	a->u.read.index = p->read_index;
	p->read_done = false;
	if (p->read_wanted && p->leader != 0)
		p->again = true;
}

/* The request to put into a Forward now; 0: none. */
uint64_t
px_read_to_send(px_proposer *p)
{
	if (!p->read_in_flight || !p->read_unsent)
		return 0;
	p->read_unsent = false;
	p->read_retry_at = p->now + p->read_delay_us;
	p->read_delay_us = px_min64(2 * p->read_delay_us, p->params.election_timeout_us);
	return p->read_seq;
}

void
px_read_retry_soon(px_proposer *p)
{
	if (p->read_in_flight)
		p->read_retry_at = px_min64(p->read_retry_at, p->now + p->params.heartbeat_us);
}

void
px_read_timers(px_proposer *p)
{
	if (p->read_in_flight && !p->read_unsent && !px_leads(p) && p->now >= p->read_retry_at)
		p->read_unsent = true;
}

px_usec
px_read_wake(const px_proposer *p)
{
	return p->read_in_flight && !p->read_unsent && !px_leads(p) ? p->read_retry_at : 0;
}
