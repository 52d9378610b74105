/*
 * px_read_lease.c
 *	  Read leases at the leader: who holds one, and what must wait for the holders (protocol.md § 9.3).
 *
 * The invariant: while a node's lease is valid by its own clock, its mark covers every slot that any node
 * knows to be chosen.  The holder's and the acceptors' parts are in px_acceptor.c.  (Moraru et al., "Paxos
 * Quorum Leases".)
 *
 * Leases have no messages of their own:
 *
 *	1. A member asks in its answer to an Accept, with a reading of its clock.
 *	2. The leader *names* it in every Accept.  Acceptors remember the names for the stated time, and list
 *	   them in their promises.
 *	3. When a majority has acknowledged such an Accept, a later one *grants* the lease, from the reading on and
 *	   for no longer than that majority remembers.  That Accept ends at the last proposed slot, which so
 *	   becomes the holder's mark.
 *	4. From then on no slot is chosen until the holder has acknowledged it, has answered that it holds no
 *	   lease, or the lease has expired.  A closed connection proves nothing.
 *
 * Every answer asks again, so a lease is renewed by the stream.
 *
 * A new leader chooses nothing until each member that a promise has listed has promised too, or the time is
 * over.  It can ignore listed nodes that are no members.  A configuration is proposed only while nobody is
 * named, so such a node has either no lease any more, or joined in a configuration that this leader has yet to
 * recover.  In that case its mark covers the slots up to there, and the barrier brings the list again.
 *
 * Volatile.  Only a member's bar outlasts a ballot.
 */
#include "px_proposer_int.h"

#define MILLION 1000000

#define RENEWALS_PER_LEASE 4

/* With long round trips a lease is a multiple of the usual time, up to this one. */
#define MOST_MULTIPLE 4

/* A member is prompt if it answers within twice the majority's time and this. */
#define PROMPT_US 2000

/* Commits may wait for a late holder for this part of the time, and for half a lease at once. */
#define TOLERATED_PART 4

/* After that it gets no lease for the time of so many. */
#define BARRED_LEASES 40

static bool
holds(const px_proposer *p, const px_peer *peer)
{
	return p->now < peer->lease.held_until;
}

/* ---- leases of former ballots ---- */

void
px_lease_begin_ballot(px_proposer *p)
{
	p->former_holders = 0;
	p->former_until = 0;
	p->named = (px_leases){0};
	p->held_up_since = 0;
	for (int i = 0; i < p->config.n_members; i++)
		p->peers[i].lease = (px_holder){.barred_until = p->peers[i].lease.barred_until};
}

/* A leader that has been ready has outlasted the former leases.  What is listed then are its own. */
void
px_lease_promised(px_proposer *p, px_peer *peer, const px_promise *m)
{
	peer->lease.promised = true;
	if (!p->collecting || p->role >= PX_LEADER || m->leases.us == 0)
		return;
	p->former_holders |= m->leases.holders;
	p->former_until = px_max64(p->former_until, p->now + m->leases.us);
}

static bool
awaits_former_holder(const px_proposer *p)
{
	if (p->now >= p->former_until)
		return false;
	for (int i = 0; i < p->config.n_members; i++)
	{
		if (px_is_listed(p->former_holders, p->peers[i].node) && !p->peers[i].lease.promised)
			return true;
	}
	return false;
}

/* ---- counting ---- */

/*
 * The oldest slot in flight has waited for this holder since it had a majority.  A node that is meant to hold
 * leases at any distance is blamed only if it has let its lease expire.
 */
static void
blame(px_proposer *p, px_peer *peer, px_slot slot)
{
	px_holder *h = &peer->lease;
	px_usec allowed = p->held_up_since - px_window_at(p, slot)->proposed_at + PROMPT_US;
	px_usec waited = p->now - p->held_up_since;

	if (waited <= allowed || (h->wish == PX_LEASE_ALWAYS && peer->next > slot))
		return;
	h->debt_us -= px_min64(h->debt_us, (p->now - h->blamed_at) / TOLERATED_PART);
	h->debt_us += waited - allowed;
	h->blamed_at = p->now;
	if (h->debt_us > p->params.read_lease_us / 2)
		h->barred_until = p->now + BARRED_LEASES * p->params.read_lease_us;
}

/* A majority has accepted the oldest slot in flight.  Does it count as chosen? */
bool
px_lease_lets_choose(px_proposer *p, px_slot slot)
{
	bool waits = false;

	if (awaits_former_holder(p))
		return false;
	for (int i = 0; i < p->config.n_members; i++)
	{
		px_peer *peer = &p->peers[i];
		bool lacks = holds(p, peer) && peer->next <= slot;

		if (peer->lease.awaited && !lacks)
			blame(p, peer, slot);
		peer->lease.awaited = lacks;
		waits = waits || lacks;
	}
	if (!waits)
		p->held_up_since = 0;
	else if (p->held_up_since == 0)
		p->held_up_since = p->now;
	return !waits;
}

/* ---- who is named ---- */

static px_usec
majority_round_trip(const px_proposer *p)
{
	uint64_t speed[PX_MAX_MEMBERS] = {0};

	for (int i = 0; i < p->config.n_members; i++)
		speed[i] =
			p->peers[i].next != 0 ? UINT32_MAX - px_min64(p->peers[i].rtt_us, UINT32_MAX) : 0;
	return UINT32_MAX - px_quorum_watermark(&p->config, speed);
}

/* The peer has taken an Accept. */
void
px_lease_accepted(px_proposer *p, px_peer *peer, const px_accepted *m)
{
	px_holder *h = &peer->lease;

	if (m->leases_us != 0)
	{
		h->remembers_from = m->sent_at;
		h->remembers_us = m->leases_us;
	}
	h->wish = m->wish;
	h->asked_at = m->asked_at;
	h->heard_at = p->now;
	if (m->wish == PX_LEASE_NONE)
	{
		/* A grant that is still on its way may find it asking again. */
		if (m->sent_at >= h->granted_at)
			h->held_until = 0;
	}
	else if (m->wish == PX_LEASE_ALWAYS || peer->rtt_us <= 2 * majority_round_trip(p) + PROMPT_US)
		h->prompt_at = p->now;
}

static bool
is_eligible(const px_proposer *p, const px_peer *peer)
{
	const px_holder *h = &peer->lease;

	return p->params.read_leases && p->role == PX_LEADER && !px_change_holds(p) &&
		   h->wish != PX_LEASE_NONE && p->now >= h->barred_until && h->prompt_at != 0 &&
		   p->now < h->prompt_at + 2 * p->params.read_lease_us;
}

/*
 * Brings the names up to date.  A lease must outlast the two round trips of its renewal.  Its length changes in
 * large steps, because acceptors make each new maximum durable.
 */
void
px_lease_name(px_proposer *p)
{
	px_leases named = {0};

	for (int i = 0; i < p->config.n_members; i++)
	{
		px_peer *peer = &p->peers[i];
		px_holder *h = &peer->lease;
		bool eligible = is_eligible(p, peer);

		if (eligible && !h->named)
		{
			h->named_after = p->last_sent_at;
			h->distance_us = peer->rtt_us;
			p->beat = true;
		}
		h->named = eligible || holds(p, peer);
		if (h->named && !eligible && !h->recalled)
			p->beat = true;
		h->recalled = h->named && !eligible;
		if (!h->named)
			continue;
		h->distance_us = px_min64(h->distance_us, peer->rtt_us);
		named.holders |= px_holder_bit(peer->node);
		named.us = px_max64(named.us, p->params.read_lease_us *
										  px_min64(1 + 4 * h->distance_us / p->params.read_lease_us,
												   MOST_MULTIPLE));
	}
	p->named = named;
}

/* ---- granting ---- */

/*
 * How long a lease may last from the peer's last request; 0: there can be none.  The request was made before
 * it was heard here, and an acceptor remembers from after the Accept was sent.
 */
static px_usec
grantable_us(const px_proposer *p, const px_peer *peer)
{
	const px_holder *h = &peer->lease;
	uint64_t until[PX_MAX_MEMBERS] = {0};
	px_usec confirmed;

	if (!h->named || !is_eligible(p, peer))
		return 0;
	for (int i = 0; i < p->config.n_members; i++)
	{
		const px_holder *voter = &p->peers[i].lease;

		if (voter->remembers_from > h->named_after)
			until[i] = px_min64(voter->remembers_from, h->heard_at) +
					   voter->remembers_us * (MILLION - p->params.drift_ppm) / MILLION;
	}
	confirmed = px_quorum_watermark(&p->config, until);
	return confirmed > p->now ? confirmed - h->heard_at : 0;
}

/* Renewals wait for the next Accept.  A first grant does not. */
bool
px_lease_grant_due(const px_proposer *p, const px_peer *peer)
{
	return !holds(p, peer) && grantable_us(p, peer) != 0;
}

/* Completes an Accept that is about to be sent to the peer. */
void
px_lease_fill(px_proposer *p, px_peer *peer, px_accept *m)
{
	px_holder *h = &peer->lease;
	px_usec us = grantable_us(p, peer);

	m->leases = p->named;
	m->grant.recall = h->recalled;
	if (us == 0 || m->first + m->n_values <= p->proposed)
		return;
	m->grant.asked_at = h->asked_at;
	m->grant.us = us;
	h->granted_at = m->sent_at;
	h->held_until =
		px_max64(h->held_until, h->heard_at + us * MILLION / (MILLION - p->params.drift_ppm) + 1);
}

/* ---- time ---- */

/* How often every member is sent an Accept. */
px_usec
px_lease_beat_us(const px_proposer *p)
{
	if (p->named.holders == 0)
		return p->params.heartbeat_us;
	return px_min64(p->params.heartbeat_us, p->params.read_lease_us / RENEWALS_PER_LEASE);
}

px_usec
px_lease_wake(const px_proposer *p)
{
	px_usec at;

	if (!px_leads(p))
		return 0;
	at = awaits_former_holder(p) ? p->former_until : 0;
	for (int i = 0; i < p->config.n_members; i++)
	{
		if (holds(p, &p->peers[i]))
			at = px_earlier(at, p->peers[i].lease.held_until);
	}
	return at;
}
