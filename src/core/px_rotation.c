/*
 * px_rotation.c
 *	  Nodes that want the same rows have them one after the other (protocol.md § 6.1, "Rotation").
 *
 * Of two nodes that change one row all the time, the one that is nearer to the leader is always
 * first, and the other loses for ever.  So a node whose write set was lost at its slot has a *claim* to
 * the rows that it was to change.  All nodes see the same claims, in the same order.
 *
 * Each time a row goes to another node a transaction may be lost, so it shall go seldom.  A claim waits while
 * the *holder* changes the row, many times perhaps, and sessions of the claim's node leave the row alone.  Then
 * the claim has its *reservation*, and everybody else leaves the row alone.  The reservation is over when the node has changed
 * the row, or after a moment: the client that lost may not come again.
 *
 * The node that was served is the holder now, and the claims behind it wait anew.  If both it and the former holder
 * are *busy*, that one gets a claim without losing first.  Not so for a node that changes the row now and then: the
 * former holder would leave the row alone for nothing.  A holder is busy if it has changed the row while the claim
 * waited, and a claim's node if it has lost again soon after its last claim.
 *
 * Nobody depends on it: it only makes sessions wait for a moment.  So each node goes by its own clock, and claims
 * are no replicated state.  Not its business: how sessions wait (session/hot_rows.c).
 */
#include <string.h>

#include "px_rotation.h"

/* Who waits behind more claims than this loses once more, and has a new one. */
#define LIFE_US (PX_TENURE_US + 4 * PX_RESERVATION_US)

/* Several reservations, so that the node has had one of its own: then it hears at once. */
#define PERIOD_US UINT64_C(500000)

/*
 * A node that rests hears of slots some milliseconds later than the holder.  If it counted from then, the row
 * would lie unused for as long between two reservations.  The stamps tell how late it is: beside the slot that has lately
 * come soonest, whatever the leader's wall clock shows.
 */
px_usec
px_rotation_due_at(px_rotation *r, uint64_t log_time_us, px_usec now)
{
	int64_t lag = (int64_t) (now - log_time_us);
	int64_t least;

	if (now >= r->period_ends)
	{
		bool follows = r->period_ends != 0 && now < r->period_ends + PERIOD_US;

		r->least_lag_before = follows ? r->least_lag : lag;
		r->least_lag = lag;
		r->period_ends = now + PERIOD_US;
	}
	if (lag < r->least_lag)
		r->least_lag = lag;
	least = r->least_lag < r->least_lag_before ? r->least_lag : r->least_lag_before;
	return now - px_min64((uint64_t) lag - (uint64_t) least, px_min64(PX_LATE_US, now));
}

static bool
meets(const px_claim *claim, px_keys keys)
{
	for (int i = 0; i < claim->n; i++)
	{
		for (size_t j = 0; j < keys.n; j++)
		{
			if (claim->keys[i] == keys.at[j])
				return true;
		}
	}
	return false;
}

static bool
waits_for(const px_claim *claim, px_keys keys)
{
	return !claim->served && meets(claim, keys);
}

static px_usec
ripe_at(const px_claim *claim)
{
	return px_min64(claim->since + PX_TENURE_US, claim->changed_at + PX_UNUSED_US);
}

/* When its reservation begins.  *free_at is the end of the reservation before it, and becomes that of this one. */
static px_usec
next_reservation(const px_claim *claim, px_usec *free_at)
{
	px_usec begins = px_max64(ripe_at(claim), *free_at);

	*free_at = begins + PX_RESERVATION_US;
	return begins;
}

/* The claim of the node to one of these rows whose reservation is not over, or NULL; and when that begins. */
static const px_claim *
claim_of(const px_rotation *r, px_node node, px_keys keys, px_usec now, px_usec *begins)
{
	px_usec free_at = 0;

	for (int i = 0; i < r->n; i++)
	{
		if (!waits_for(&r->claims[i], keys))
			continue;
		*begins = next_reservation(&r->claims[i], &free_at);
		if (r->claims[i].node == node && now < free_at)
			return &r->claims[i];
	}
	return NULL;
}

px_usec
px_rotation_waits_until(const px_rotation *r, px_node self, px_keys keys, px_usec now)
{
	px_usec begins = 0;

	return claim_of(r, self, keys, now, &begins) != NULL && now < begins ? begins : 0;
}

bool
px_rotation_yields(const px_rotation *r, px_node self, px_keys keys, px_usec now)
{
	px_usec free_at = 0;

	for (int i = 0; i < r->n; i++)
	{
		if (waits_for(&r->claims[i], keys) && next_reservation(&r->claims[i], &free_at) <= now &&
			now < free_at)
			return r->claims[i].node != self;
	}
	return false;
}

static void
drop(px_rotation *r, int i)
{
	r->n--;
	memmove(&r->claims[i], &r->claims[i + 1], sizeof(px_claim) * (size_t) (r->n - i));
}

static void
wait_anew(px_rotation *r, px_claim *claim, px_node holder, px_usec now)
{
	claim->since = claim->changed_at = now;
	claim->holder = holder;
	r->over_at = now + LIFE_US;
}

/* NULL: it has one already, and keeps its place; or there is no room. */
static px_claim *
add_claim(px_rotation *r, px_node node, px_keys keys, px_usec now)
{
	px_usec begins;
	px_claim *claim;

	for (int i = r->n - 1; i >= 0; i--)
	{
		if (now >= r->claims[i].since + (r->claims[i].served ? PX_TENURE_US : LIFE_US))
			drop(r, i);
	}
	keys.n = px_min64(keys.n, PX_CLAIM_KEYS);
	if (keys.n == 0 || r->n == PX_MAX_CLAIMS || claim_of(r, node, keys, now, &begins) != NULL)
		return NULL;
	claim = &r->claims[r->n++];
	*claim = (px_claim){.node = node, .n = (int) keys.n};
	memcpy(claim->keys, keys.at, sizeof(uint64_t) * keys.n);
	wait_anew(r, claim, 0, now);
	return claim;
}

void
px_rotation_lost(px_rotation *r, px_node node, px_keys keys, px_usec now)
{
	px_claim *claim = add_claim(r, node, keys, now);

	for (int i = 0; claim != NULL && i < r->n; i++)
	{
		if (&r->claims[i] != claim && r->claims[i].node == node && meets(&r->claims[i], keys))
			claim->busy = true;
	}
}

void
px_rotation_won(px_rotation *r, px_node node, px_keys keys, px_usec now)
{
	px_usec begins;
	const px_claim *found = claim_of(r, node, keys, now, &begins);
	int served_at = found != NULL ? (int) (found - r->claims) : r->n;
	px_claim served = found != NULL ? *found : (px_claim){0};
	px_claim *next;

	for (int i = r->n - 1; i >= 0; i--)
	{
		px_claim *claim = &r->claims[i];

		if (!waits_for(claim, keys))
			continue;
		if (claim->node == node)
		{
			claim->served = true;
			claim->since = now;
		}
		else if (i > served_at)
			wait_anew(r, claim, node, now);
		else if (now < ripe_at(claim))
		{
			claim->holder = node;
			claim->changed_at = now;
		}
	}
	if (!served.busy || served.changed_at == served.since)
		return;
	next = add_claim(r, served.holder, (px_keys){served.keys, (size_t) served.n}, now);
	if (next != NULL)
		next->busy = true;
}
