/*
 * px_early.c
 *	  The leader's part of early learning: a distant origin counts the votes for its slot itself
 *	  (protocol.md § 4.1).
 *
 * A follower's write travels to the leader, to the acceptors, back to the leader, and back to the origin.
 * The last two steps are one if the votes go to the origin.  The vote of the leader's acceptor travels in
 * the stream.  If that and the origin's own are no majority, the other voters send theirs directly.
 * So do the holders of read leases, whose votes the origin needs like the leader.
 *
 * Owns: which slots may be learned early, and who is sent which vote.  Not its business: counting them
 * (px_acceptor.c), which is the same count that the leader makes later.
 *
 * Safety rests on three rules, each of which the model in test/model needs:
 *
 *	- A vote is durable.  The leader passes on what its acceptor has answered, not what it has sent to it.
 *	- The read index covers p->early, and is published before an Accept names that slot (px_read.c).
 *	- p->early never covers a configuration that is not chosen.  Only a slot with batches raises it, and
 *	  nothing is proposed above a configuration in flight.
 *
 * The rest is economy.  Early learning costs a message for each slot, and reads can wait for slots in
 * flight.  So it is used only if the origin and the leader's majority are both distant.
 *
 * A member is distant if, for four heartbeat intervals, all its answers have taken at least 2 ms longer than those
 * of the leader's acceptor.
 *
 * Unlike Fast Paxos, this keeps the classic quorums and recovery.  It also leaves one process that orders and
 * batches all commands, on which log time, the read index and group commit depend.
 *
 * Volatile; it begins anew with each ballot.
 */
#include "px_proposer_int.h"

/* A busy processor or disk delays some answers.  Distance delays all, for this many heartbeats. */
#define DISTANT_AFTER_HEARTBEATS 4

void
px_proposer_allow_early(px_proposer *p, bool allowed)
{
	p->params.early = allowed;
}

static const px_peer *
own_peer(const px_proposer *p)
{
	int i = px_config_find(&p->config, p->params.self);

	return i < 0 ? NULL : &p->peers[i];
}

/* The peer has answered an Accept.  The own acceptor shows what that takes without a network. */
void
px_early_measure(px_proposer *p, px_peer *peer)
{
	const px_peer *own = own_peer(p);

	if (own == NULL || peer->rtt_us < own->rtt_us + p->params.near_us)
		peer->slow_since = 0;
	else if (peer->slow_since == 0)
		peer->slow_since = p->now;
}

static bool
is_distant(const px_proposer *p, const px_peer *peer)
{
	if (peer->node == p->params.self)
		return false;
	return p->params.near_us == 0 ||
		   (peer->slow_since != 0 &&
			peer->answered_at >=
				peer->slow_since + DISTANT_AFTER_HEARTBEATS * p->params.heartbeat_us);
}

/* Then the leader knows the outcome about as soon as it knows its own vote. */
static bool
majority_is_near(const px_proposer *p)
{
	bool near[PX_MAX_MEMBERS] = {false};
	bool no[PX_MAX_MEMBERS] = {false};

	for (int i = 0; i < p->config.n_members; i++)
		near[i] = p->peers[i].open && !is_distant(p, &p->peers[i]);
	return px_quorum_tally(&p->config, near, no) == PX_TALLY_WON;
}

/* A slot with batches has just been proposed. */
void
px_early_proposed(px_proposer *p, px_window_entry *w)
{
	if (!p->params.early)
		return;
	for (int i = 0; i < p->config.n_members; i++)
	{
		px_peer *peer = &p->peers[i];

		if ((w->origins >> i & 1) == 0 || !is_distant(p, peer) || majority_is_near(p))
			continue;
		p->early = w->slot;
		peer->early = w->slot;
		w->early |= UINT32_C(1) << i;
		if (!peer->voter || px_quorum_size(&p->config) > 2)
			w->vote_to |= UINT32_C(1) << i;
	}
}

/* The members that want the vote of this peer for one of the slots from .. to. */
uint32_t
px_early_vote_to(const px_proposer *p, const px_peer *peer, px_slot from, px_slot to)
{
	uint32_t members = 0;

	if (p->early <= p->chosen || peer->node == p->params.self)
		return 0;
	for (px_slot slot = px_max64(from, p->chosen + 1); slot <= to; slot++)
	{
		const px_window_entry *w = &p->window[slot % PX_MAX_WINDOW];

		if (peer->lease.named)
			members |= w->early;
		else if (peer->voter)
			members |= w->vote_to;
	}
	return members & ~(UINT32_C(1) << (peer - p->peers));
}

static px_slot
own_vote(const px_proposer *p)
{
	const px_peer *own = own_peer(p);

	return own != NULL && own->next != 0 ? own->next - 1 : 0;
}

/* Does the peer wait, for a write or a read, for a vote that the own acceptor has now given? */
bool
px_early_vote_due(const px_proposer *p, const px_peer *peer)
{
	return p->early > p->chosen &&
		   px_min64(own_vote(p), px_max64(peer->early, peer->answer.index)) >
			   px_max64(peer->told_vote, peer->told_chosen);
}

/* Completes an Accept that is about to be sent to the peer. */
void
px_early_fill(px_proposer *p, px_peer *peer, px_accept *m)
{
	if (p->early <= p->chosen || peer->node == p->params.self)
		return;
	m->early.upto = p->early;
	m->early.config = p->config.slot;
	m->early.leader_vote = own_vote(p);
	m->early.vote_to = px_early_vote_to(p, peer, m->first, m->first + m->n_values - 1);
	peer->told_vote = m->early.leader_vote;
}
