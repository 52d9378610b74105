/*
 * px_lock_appoint.c
 *	  The leader chooses the lock manager, and the nodes whose locks count (protocol.md § 6.4).
 *
 * One remedy serves for everything: a new epoch, in which all nodes report their locks again.  The leader begins
 * one when it is new, when a node comes, goes or restarts, when a message may have been lost, and when the
 * manager should move to the node that makes most of the requests, whose sessions then need no message.
 *
 * A leader is idle until a node reports that it uses locks, and again when none has for some time.  The last
 * epoch stays valid meanwhile.
 */
#include <string.h>

#include "px_lock_appoint.h"

#define IDLE_AFTER_US 10000000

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

void
px_lock_appointer_hear(px_lock_appointer *a, px_node from, const px_lock_message *status,
					   px_usec now)
{
	px_lock_peer *peer = find_peer(a, from);

	if ((status->lock.flags & PX_LOCK_STATUS_IN_USE) != 0)
	{
		a->active = true;
		a->used_at = now;
	}
	if (peer == NULL)
		return;
	if (peer->instance != status->lock.id)
	{
		a->renew |= peer->instance != 0;
		peer->instance = status->lock.id;
		peer->requests_before = status->count;
	}
	if ((status->lock.flags & PX_LOCK_STATUS_LOST) != 0 &&
		px_lock_epoch_compare(&status->epoch, &a->epoch) == 0)
		a->renew = true;
	peer->requests = status->count;
	peer->heard_at = now;
}

/* The peers become the nodes that are connected.  Returns whether the members have changed. */
static bool
update_peers(px_lock_appointer *a, px_node self, const px_lock_view *view, px_usec now)
{
	px_lock_peer peers[PX_MAX_MEMBERS];
	int n_members = 0;
	bool changed = false;

	/* Nobody was asked while the leader itself was paused. */
	bool paused = now - a->ticked_at > view->timeout_us / 2;

	for (int i = 0; i < view->n_connected; i++)
	{
		const px_lock_peer *known = find_peer(a, view->connected[i]);
		px_lock_peer *peer = &peers[i];
		bool member;

		*peer =
			known != NULL ? *known : (px_lock_peer){.node = view->connected[i], .heard_at = now};
		if (paused && peer->member)
			peer->heard_at = now;
		member = peer->node == self || now - px_min64(now, peer->heard_at) <= view->timeout_us;
		changed |= member != peer->member;
		peer->member = member;
		n_members += member;
	}
	a->n_peers = view->n_connected;
	memcpy(a->peers, peers, sizeof(px_lock_peer) * (size_t) a->n_peers);
	changed |= n_members != a->epoch.n_members;
	a->epoch.n_members = (uint16_t) n_members;
	return changed;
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
		if (peer->member && requests >= MOVE_REQUESTS && requests > most)
		{
			most = requests;
			best = peer->node;
		}
	}
	return best;
}

bool
px_lock_appointer_tick(px_lock_appointer *a, px_node self, const px_lock_view *view, px_usec now)
{
	px_node manager = a->epoch.manager;
	bool renew;

	if (view->leader != self || now - px_min64(now, a->used_at) > IDLE_AFTER_US)
		a->active = false;
	if (!a->active)
	{
		a->n_peers = 0;
		return false;
	}
	if (update_peers(a, self, view, now) || a->renew)
	{
		a->renew = false;
		a->due = true;
		a->due_at = view->read_index;
	}
	a->ticked_at = now;

	/*
	 * The leader's report stands in for the commits of a node that has failed.  That node may have learned
	 * of a slot first (px_early.c).  The read index is lower again if the ballot has changed.
	 */
	if (a->due && view->chosen < px_min64(a->due_at, view->read_index))
		return false;
	renew = a->due || a->epoch.ballot != view->ballot;

	/* After a failure it is the leader, the only node that all members are known to reach. */
	if (renew)
	{
		manager = self;
		a->window_at = now;
	}
	else if (window_is_over(a, now))
	{
		manager = busiest(a);
		a->window_at = now;
	}
	if (renew || manager != a->epoch.manager)
	{
		a->epoch.ballot = view->ballot;
		a->epoch.number++;
		a->epoch.manager = manager;
		a->due = false;
	}
	return true;
}
