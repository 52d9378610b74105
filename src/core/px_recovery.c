/*
 * px_recovery.c
 *	  What a ballot begins with: promises, and the values that may be chosen already (protocol.md §§ 3.3,
 *	  3.4, 4).
 *
 * A ballot's life is a sequence of *rounds* of recovery and then the steady
 * state.  A round asks every member with Prepare(ballot, next stream number, w
 * = chosen), merges the promises of a majority, and proposes w + 1 .. end: the
 * value of the highest ballot reported, one reported as chosen before all, a
 * no-op for a hole.  A promise carries at most PX_MAX_WINDOW entries, so when
 * some log goes on beyond, another round follows once these are chosen; so it
 * does behind a recovered configuration, whose successor slots belong to
 * another set of voters.  Nothing is proposed above the highest slot reported
 * before all of it is covered: else a value that some majority has already
 * accepted there could be lost.
 *
 * Invariant 4 of protocol.md § 11 is made here and asserted.
 */
#include <string.h>

#include "px_proposer_int.h"

/* Ask all members again, for what lies above chosen. */
void
px_recovery_round(px_proposer *p)
{
	PX_ASSERT(p->chosen == p->proposed);
	p->collecting = true;
	p->round_w = p->chosen;
	p->reported_last = 0;
	p->round_end = p->chosen;
	p->round_more = false;
	memset(p->window, 0, sizeof(p->window));
	for (int i = 0; i < p->config.n_members; i++)
	{
		px_peer *peer = &p->peers[i];

		px_stream_reset(p, peer);
		peer->promised = false;
		peer->refused = false;
		peer->want_prepare = peer->up;
	}
}

void
px_recovery_begin(px_proposer *p)
{
	PX_ASSERT(p->role == PX_CANDIDATE);
	p->chosen = p->local.chosen;
	p->proposed = p->chosen;
	p->early = 0;
	p->streams = 0;
	p->ready_slot = 0;

	/*
	 * A stamp of this node's own that was never chosen is nothing to count from:
	 * two nodes stamp slot 1 at once, each with its wall clock; one is chosen, and
	 * the other one, an hour ahead, would be given when its node leads again.
	 */
	if (p->log_time_us != p->local.log_time_us)
	{
		p->log_time_us = p->local.log_time_us;
		p->log_time_at = p->now;
	}
	px_intake_clear(p);
	px_read_begin_ballot(p);
	px_lease_begin_ballot(p);
	for (int i = 0; i < p->config.n_members; i++)
	{
		p->peers[i].stream = 0;
		p->peers[i].acked_sent_at = 0;
		p->peers[i].answered_at = 0;
	}
	px_recovery_round(p);
}

/* Are the entries what a promise may carry, and values this node can hold? */
static bool
promise_valid(const px_proposer *p, const px_promise *m, bool merge)
{
	px_value_view view;
	px_slot below = m->w;

	if (m->promised != m->ballot || m->n_entries > PX_MAX_WINDOW)
		return false;
	for (int i = 0; i < m->n_entries; i++)
	{
		const px_entry *e = &m->entries[i];

		if (e->slot <= below || e->slot > m->w + PX_MAX_WINDOW || e->slot > m->last)
			return false;
		below = e->slot;
		if (merge && (e->value.len > p->params.max_value_bytes || !px_value_open(e->value, &view)))
			return false;
	}
	return true;
}

/*
 * Keep the better of two reports of one slot: known chosen before all, then
 * the higher ballot.  Never the one that more members report: a value is safe
 * because of its ballot (the trace of pg_paxos, test/unit/t_recovery.c).
 */
static void
merge_entry(px_proposer *p, const px_entry *e)
{
	px_window_entry *w = px_window_at(p, e->slot);
	px_value_view view;

	PX_ASSERT(w->slot == 0 || w->slot == e->slot);
	if (w->slot == e->slot && (w->chosen || (!e->chosen && e->ballot <= w->ballot)))
		return;
	w->slot = e->slot;
	w->ballot = e->ballot;
	w->chosen = e->chosen;
	w->len = e->value.len;
	w->log_time_us = px_value_open(e->value, &view) ? view.log_time_us : 0;
	memcpy(px_window_buffer(p, e->slot), e->value.data, e->value.len);
}

/*
 * A majority has promised in this round: propose what it reported.  Invariant
 * 4: for each slot the best report, which window holds, or a no-op, which is
 * free because no member of that majority can have accepted anything there.
 */
static void
win_round(px_proposer *p)
{
	px_slot last = px_min64(p->reported_last, p->round_w + PX_MAX_WINDOW);

	if (p->role == PX_CANDIDATE)
		px_set_role(p, PX_RECOVERING, "a majority promised");
	p->collecting = false;
	p->deadline = 0;
	p->round_more = p->reported_last > p->round_w + PX_MAX_WINDOW;
	PX_ASSERT(p->proposed == p->round_w && p->chosen == p->round_w);
	while (p->proposed < last)
	{
		px_slot slot = p->proposed + 1;
		px_window_entry *w = px_window_at(p, slot);
		px_value_view view;
		bool readable;

		if (w->slot != slot)
		{
			px_stream_propose_noop(p);
			continue;
		}
		px_stream_propose(p, w->len, PX_EVERYBODY);
		readable = px_value_open(px_proposer_value(p, slot), &view);
		PX_ASSERT(readable);
		if (view.kind == PX_VALUE_CONFIG)
		{
			/*
			 * The barrier of § 7: nothing above it until it is chosen under
			 * the old configuration, then promises of the new.  Promises from
			 * before do not count for what lies above: they may predate values
			 * that the new configuration accepted there.
			 */
			p->round_more = true;
			break;
		}
	}
	p->round_end = p->proposed;
}

static void
count_promises(px_proposer *p)
{
	bool yes[PX_MAX_MEMBERS] = {false};
	bool no[PX_MAX_MEMBERS] = {false};
	const px_peer *own = px_peer_find(p, p->params.self);

	for (int i = 0; i < p->config.n_members; i++)
		yes[i] = p->peers[i].promised;
	if (px_quorum_tally(&p->config, yes, no) != PX_TALLY_WON)
		return;
	if (p->role == PX_CANDIDATE && (own == NULL || !own->promised))
		return;
	win_round(p);
}

void
px_recovery_promise(px_proposer *p, px_peer *peer, const px_promise *m)
{
	bool merge;

	px_change_recorded(p, peer, m->config);
	if (px_elect_told_removed(p, m->refusal, m->config) || px_stream_overtaken(p, m->promised))
		return;
	if (!px_in_ballot(p) || m->ballot != p->ballot || m->stream != peer->stream || !peer->preparing)
	{
		p->reason = "ignored: promise of an old ballot or stream";
		return;
	}
	peer->preparing = false;
	peer->waiting_since = 0;
	peer->truncated = px_max64(peer->truncated, m->truncated);
	if (m->refusal != PX_REFUSED_NOT)
	{
		peer->refused = true;
		peer->reopen_at =
			p->now + (m->refusal == PX_REFUSED_STREAM ? p->params.heartbeat_us
													  : p->params.election_timeout_us / 4);
		if (m->refusal == PX_REFUSED_TRUNCATED && m->truncated > m->w && m->truncated <= p->chosen)
			peer->reopen_at = p->now; /* known better now: again at once */
		p->reason = px_refusal_name(m->refusal);
		px_elect_refused(p);
		return;
	}

	merge = p->collecting && m->w == p->round_w;
	if (m->w != peer->w || !promise_valid(p, m, merge))
	{
		px_stream_cut(p, peer, "cut: malformed promise");
		return;
	}
	peer->open = true;
	peer->refused = false;
	peer->answered_at = p->now;
	peer->known = m->chosen;
	px_lease_promised(p, peer, m);
	peer->reported = 0;
	for (int i = 0; i < m->n_entries; i++)
	{
		if (m->entries[i].ballot == p->ballot)
			peer->reported |= UINT64_C(1) << (m->entries[i].slot - m->w - 1);
	}

	/*
	 * After the round is won a promise only opens the stream.  What it reports
	 * in lower ballots cannot be chosen: the majority that promised before it
	 * would have reported it too, or will never accept it.
	 */
	if (!merge)
		return;
	for (int i = 0; i < m->n_entries; i++)
		merge_entry(p, &m->entries[i]);
	p->reported_last = px_max64(p->reported_last, m->last);
	peer->promised = true;
	if (p->role == PX_CANDIDATE && peer->node == p->params.self)
	{
		/*
		 * The ballot is durable here: a proposer that crashes now cannot use
		 * it again, so others may hear of it.
		 */
		for (int i = 0; i < p->config.n_members; i++)
		{
			if (&p->peers[i] != peer)
				p->peers[i].want_prepare = p->peers[i].up;
		}
	}
	count_promises(p);
}

/*
 * From where a stream is to be opened: below chosen as far as the values are
 * still at hand, within the bytes of one message, and not below what the peer
 * has truncated (it would refuse).  Slots that are chosen are
 * thereby offered again to an acceptor that did not hear of it.  Opened at
 * chosen, every member could be left with a gap that no other can fill: all
 * have accepted the slot and lost their connection before they were told that
 * it is chosen, and then only this proposer knows.
 */
static px_slot
opening_w(const px_proposer *p, const px_peer *peer)
{
	px_slot w = p->chosen;
	uint32_t bytes = 0;

	if (p->collecting)
		return w;
	while (w > peer->truncated && px_stream_kept(p, w))
	{
		bytes += p->window[w % PX_MAX_WINDOW].len;
		if (bytes > PX_CHUNK_BYTES)
			break;
		w--;
	}
	return w;
}

void
px_recovery_send_prepares(px_proposer *p)
{
	const px_peer *own = px_peer_find(p, p->params.self);
	bool durable;

	if (!px_in_ballot(p))
		return;
	durable = p->role != PX_CANDIDATE || (own != NULL && own->promised);
	for (int i = 0; i < p->config.n_members; i++)
	{
		px_peer *peer = &p->peers[i];
		px_action *a;

		if (!peer->want_prepare || !peer->up || (!durable && peer != own))
			continue;
		px_stream_reset(p, peer);
		peer->preparing = true;
		peer->stream = ++p->streams;
		peer->w = opening_w(p, peer);
		peer->waiting_since = p->now;
		a = px_action_add(p, PX_DO_SEND_PREPARE, peer->node);
		a->u.prepare.from = p->params.self;
		a->u.prepare.ballot = p->ballot;
		a->u.prepare.stream = peer->stream;
		a->u.prepare.w = peer->w;
		a->u.prepare.handover = p->handover;
	}
}
