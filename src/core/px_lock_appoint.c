/*
 * px_lock_appoint.c
 *	  The leader chooses the lock manager, and the nodes whose locks count (protocol.md § 6.4).
 *
 * One remedy serves for everything: a new epoch, in which all nodes report their locks again.  The leader begins
 * one when it is new, when a node becomes fit or unfit (px_fitness.c) or restarts, when a message may have been lost,
 * and when the manager should move to the node that makes most of the requests, whose sessions then need no message.
 *
 * The leader is a member of all its epochs, because it is the manager of last resort.  If it is unfit, it hands over.
 */
#include <string.h>

#include "px_lock_appoint.h"

/*
 * The manager moves to a node that has made this many requests in a window, and three times its own.  A
 * window lasts until some node has made that many: a distant client is slow just because it has to ask.
 */
#define WINDOW_US 300000
#define MOVE_REQUESTS 24
#define MOVE_FACTOR 3

int
px_lock_epoch_compare(const px_lock_epoch *a, const px_lock_epoch *b)
{
	if (a->ballot != b->ballot)
		return a->ballot < b->ballot ? -1 : 1;
	if (a->number != b->number)
		return a->number < b->number ? -1 : 1;
	return 0;
}

static px_lock_peer *
find_peer(px_lock_appointer *a, px_node node)
{
	for (int i = 0; i < a->n_peers; i++)
	{
		if (a->peers[i].node == node)
			return &a->peers[i];
	}
	return NULL;
}

bool
px_lock_view_connected(const px_lock_view *view, px_node node)
{
	for (int i = 0; i < view->n_connected; i++)
	{
		if (view->connected[i] == node)
			return true;
	}
	return false;
}

px_usec
px_lock_view_interval_us(const px_lock_view *view)
{
	return px_min64(view->heartbeat_us, view->timeout_us / 10);
}

/* The peers become the members of the configuration.  One that joins is not waited for. */
static void
update_peers(px_lock_appointer *a, const px_lock_view *view, px_usec now)
{
	px_lock_peer peers[PX_MAX_MEMBERS + 1] = {a->peers[0]};
	int n = 1;

	for (int i = 0; i < view->config->n_members; i++)
	{
		px_node node = view->config->members[i].node;
		const px_lock_peer *known = find_peer(a, node);

		if (known == NULL)
			peers[n++] = (px_lock_peer){
				.node = node, .fitness = px_fitness_presume(PX_UNFIT_UNREACHABLE, &a->limits, now)};
		else if (node != a->self)
			peers[n++] = *known;
	}
	for (int i = 0; i < n; i++)
	{
		peers[i].voter = px_config_is_voter(view->config, peers[i].node);
		peers[i].fitness.connected = i == 0 || px_lock_view_connected(view, peers[i].node);
	}
	for (int i = 1; i < a->n_peers; i++)
		a->renew |= px_config_find(view->config, a->peers[i].node) < 0;
	a->n_peers = n;
	memcpy(a->peers, peers, sizeof(px_lock_peer) * (size_t) n);
}

void
px_lock_appointer_begin(px_lock_appointer *a, const px_lock_view *view, const px_roster *roster,
						px_node former, px_usec told_at, px_usec now)
{
	/* The silence that has caused the election counts.  It has begun by the time of the next appointment. */
	px_usec silent_since = px_min64(now, told_at + 2 * px_lock_view_interval_us(view));

	*a = (px_lock_appointer){.self = roster->self,
							 .ballot = view->ballot,
							 .limits = {view->timeout_us, view->lag_us},
							 .ticked_at = now,
							 .sampled = roster->required,
							 .n_peers = 1};
	a->peers[0] =
		(px_lock_peer){.node = a->self, .fitness = px_fitness_presume(PX_FIT, &a->limits, now)};
	update_peers(a, view, now);
	for (int i = 1; i < a->n_peers; i++)
	{
		px_lock_peer *peer = &a->peers[i];
		px_grade grade = px_roster_get(roster, peer->node, now).grade;

		peer->fitness =
			px_fitness_presume(grade, &a->limits, peer->node == former ? silent_since : now);
	}
}

void
px_lock_appointer_hear(px_lock_appointer *a, px_node from, const px_lock_message *m, px_usec now)
{
	px_lock_peer *peer = find_peer(a, from);
	bool current = px_lock_epoch_compare(&m->epoch, &a->epoch) == 0;

	if (peer == NULL)
		return;
	if (m->kind == PX_LOCK_MSG_CALL)
	{
		peer->call_time = m->lock.id;
		peer->fitness.called_at = now;
		return;
	}
	if (peer->instance != m->lock.id)
	{
		if (peer->instance != 0)
		{
			a->renew |= peer->member;
			peer->fitness.debt_us = peer->fitness.pardon_at = 0;
		}
		peer->instance = m->lock.id;
		peer->requests_before = m->count;
	}
	a->renew |= current && !a->due && (m->lock.flags & PX_LOCK_STATUS_LOST) != 0;
	peer->requests = m->count;
	if ((m->lock.flags & PX_LOCK_STATUS_CALLS) == 0)
		peer->fitness.answered_at = peer->fitness.called_at = now;
	else if (m->lock.key == 0 || m->lock.key > now)
		return; /* it answers nothing */
	else if (from != a->self)
		px_fitness_answer(&peer->fitness, &a->limits, m->lock.key, now);
	peer->read_at = m->lock.key != 0 ? m->lock.key : now;
	peer->flags = m->lock.flags;
	peer->fitness.informed = current;
	px_fitness_progress(&peer->fitness, m->lock.slot,
						(m->lock.flags & PX_LOCK_STATUS_BEHIND) != 0 ? a->required : 0,
						(px_usec) m->lock.owner * 1000, now);
}

/* What a majority has applied is required of all nodes a little later. */
static void
sample_progress(px_lock_appointer *a, int majority, px_usec now)
{
	if (now - a->sampled_at < a->limits.silence_us / 16)
		return;
	a->required = a->sampled;
	a->sampled_at = now;
	for (int i = 0; i < a->n_peers; i++)
	{
		int n = 0;

		for (int j = 0; j < a->n_peers; j++)
			n += a->peers[j].voter && a->peers[j].fitness.applied >= a->peers[i].fitness.applied;
		if (n >= majority)
			a->sampled = px_max64(a->sampled, a->peers[i].fitness.applied);
	}
}

static int
other_fit_voters(const px_lock_appointer *a, const px_lock_peer *except)
{
	int n = 0;

	for (const px_lock_peer *peer = a->peers; peer < a->peers + a->n_peers; peer++)
		n += peer != except && peer->voter && px_is_fit(peer->fitness.grade);
	return n;
}

/* A node that can be reached is told first.  Otherwise it could still commit, and abort the next holder. */
static bool
keeps_locks(const px_lock_peer *peer)
{
	return px_is_fit(peer->fitness.grade) ||
		   (peer->next_member && peer->fitness.grade != PX_UNFIT_UNREACHABLE &&
			peer->read_at <= peer->fit_at);
}

static bool
is_draining(const px_lock_peer *peer)
{
	return (peer->flags & PX_LOCK_STATUS_DRAINING) != 0;
}

static void
judge_peers(px_lock_appointer *a, const px_lock_view *view, px_usec now)
{
	int majority = px_quorum_size(view->config);

	/* Nobody was asked while the leader itself was paused. */
	px_usec elapsed_us = px_min64(now - a->ticked_at, px_lock_view_interval_us(view) * 3 / 2);

	a->peers[0].fitness.answered_at = a->peers[0].fitness.called_at = now;
	for (px_lock_peer *peer = a->peers; peer < a->peers + a->n_peers; peer++)
	{
		bool member;

		px_fitness_excuse(&peer->fitness, now - a->ticked_at - elapsed_us, now);
		px_fitness_judge(&peer->fitness, &a->limits, other_fit_voters(a, peer) < majority,
						 elapsed_us, now);
		if (is_draining(peer) && peer->fitness.grade == PX_FIT)
			peer->fitness.grade = PX_FIT_BUT_SLOW;
		if (px_is_fit(peer->fitness.grade))
			peer->fit_at = now;
		member = peer->node == a->self || keeps_locks(peer);
		a->renew |= member != peer->next_member;

		/* A node that shuts down may send a write set after its stream has closed. */
		if (peer->next_member && !peer->fitness.connected)
			a->settled_at = now + px_lock_view_interval_us(view);
		peer->next_member = member;
	}
	sample_progress(a, majority, now);
	a->ticked_at = now;
}

/* It answers, and reaches a majority, but it cannot call the leader, or seems to stall. */
static bool
has_bad_contact(const px_lock_appointer *a, const px_lock_peer *peer)
{
	const px_fitness *f = &peer->fitness;

	if (peer->node == a->self || (peer->flags & PX_LOCK_STATUS_MAJORITY) == 0 ||
		f->answered_at + a->limits.silence_us / 2 <= a->ticked_at)
		return false;
	if (f->called_at != 0 && f->called_at + a->limits.silence_us < a->ticked_at)
		return true;
	return f->slow_until > a->ticked_at && f->debt_us > a->limits.lag_us / 2 &&
		   f->grade != PX_UNFIT_LAGGING;
}

/* If a majority has bad contact, the cause is likely the leader. */
bool
px_lock_appointer_prefers(const px_lock_appointer *a, px_node node)
{
	px_grade own = a->peers[0].fitness.grade;
	const px_lock_peer *other = NULL;
	int n_voters = 0;
	int n_bad = 0;

	for (const px_lock_peer *peer = a->peers; peer < a->peers + a->n_peers; peer++)
	{
		n_voters += peer->voter;
		n_bad += peer->voter && has_bad_contact(a, peer);
		if (peer->voter && peer->node == node)
			other = peer;
	}
	if (other == NULL || (is_draining(other) && px_is_fit(own)))
		return false;
	if (is_draining(&a->peers[0]))
		return px_is_fit(other->fitness.grade);
	if (2 * n_bad > n_voters)
		return has_bad_contact(a, other);
	return px_is_fit(other->fitness.grade) && other->fitness.grade < own;
}

/* Only the leader is known to reach all members, and to be reached by them. */
static bool
may_manage(const px_lock_appointer *a, const px_lock_peer *candidate)
{
	if (candidate->node == a->self)
		return true;
	for (int i = 0; i < a->n_peers; i++)
	{
		if (a->peers[i].member && (a->peers[i].flags & PX_LOCK_STATUS_BAD_LINK) != 0)
			return false;
	}
	return candidate->fitness.grade == PX_FIT;
}

static bool
window_is_over(const px_lock_appointer *a, px_usec now)
{
	for (int i = 0; now - a->window_at >= WINDOW_US && i < a->n_peers; i++)
	{
		if (a->peers[i].requests - a->peers[i].requests_before >= MOVE_REQUESTS)
			return true;
	}
	return false;
}

/* Ends a window.  Returns the node that should be the manager. */
static px_node
busiest(px_lock_appointer *a)
{
	const px_lock_peer *manager = find_peer(a, a->epoch.manager);
	uint64_t most = (uint64_t) (manager->requests - manager->requests_before) * MOVE_FACTOR;
	px_node best = manager->node;

	for (int i = 0; i < a->n_peers; i++)
	{
		px_lock_peer *peer = &a->peers[i];
		uint32_t requests = peer->requests - peer->requests_before;

		peer->requests_before = peer->requests;
		if (may_manage(a, peer) && requests >= MOVE_REQUESTS && requests > most)
		{
			most = requests;
			best = peer->node;
		}
	}
	return best;
}

static void
begin_epoch(px_lock_appointer *a, px_node manager, px_usec now)
{
	a->epoch = (px_lock_epoch){a->ballot, a->epoch.number + 1, manager, 0};
	for (px_lock_peer *peer = a->peers; peer < a->peers + a->n_peers; peer++)
	{
		peer->member = peer->next_member;
		peer->fitness.informed = false;
		a->epoch.n_members += peer->member;
	}
	a->due = false;
	a->window_at = now;
}

/*
 * The leader's report stands in for the commits of a node that has failed.  Those may still be on their way into the
 * log, or the node may have learned of them first (px_early.c).  A new leader has recovered them all.
 */
static bool
has_counted_commits(const px_lock_appointer *a, const px_lock_view *view)
{
	return a->epoch.number == 0 ||
		   (a->settled_at == 0 && view->chosen >= px_min64(a->due_at, view->pending));
}

void
px_lock_appointer_tick(px_lock_appointer *a, const px_lock_view *view, px_usec late_us, px_usec now)
{
	a->limits = (px_fitness_limits){view->timeout_us, view->lag_us};
	update_peers(a, view, now);
	if (late_us > 0)
		px_fitness_own_delay(&a->peers[0].fitness, &a->limits, late_us);
	judge_peers(a, view, now);
	if (a->renew || a->settled_at != 0)
	{
		a->renew = false;
		a->due = true;
		a->due_at = view->pending;
	}
	if (now >= a->settled_at)
		a->settled_at = 0;

	if (a->due ? has_counted_commits(a, view) : !may_manage(a, find_peer(a, a->epoch.manager)))
		begin_epoch(a, a->self, now);
	else if (!a->due && window_is_over(a, now))
	{
		px_node manager = busiest(a);

		a->window_at = now;
		if (manager != a->epoch.manager)
			begin_epoch(a, manager, now);
	}
}
