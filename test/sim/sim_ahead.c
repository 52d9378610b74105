/*
 * sim_ahead.c
 *	  A learner carries a slot out while it is being decided, as src/workers/learner/ahead.c does: the decisions are the
 *	  servers' own, src/core/px_ahead.c.
 *
 * Nothing of an open transaction shows here.  So the learner only keeps the value, and applies that one, not what
 * the log has by then, when the core lets it commit.  Until then it does nothing else: it does not fetch, either.
 *
 * Not here: sessions that are in its way (test/t/apply/304_ahead.pl).
 */
#include "sim.h"

static bool
anyone_waits(const sim_node *n)
{
	for (int i = 0; i < W->n_sessions; i++)
		if (n->sessions[i].state != S_IDLE && n->sessions[i].state != S_OPEN)
			return true;
	return false;
}

/* The learner has nothing else to do. */
void
ahead_begin(sim_node *n)
{
	px_slot slot = n->visible.tables.applied + 1;
	px_entry entry;

	if (!n->journals || config_lacks_tables(n) || n->acceptor.chosen >= slot ||
		slot == n->ahead_tried || n->fetch_request != 0 || set_turn_lasts(n) || !anyone_waits(n) ||
		!journal_proposed(n, slot, &entry))
		return;
	n->ahead_tried = slot;
	if (!px_ahead_may_begin(&n->acceptor, &entry))
		return;
	if (set_own(n, sim_blob_of(entry.value)))
		sim_fail("node %u gives a session its turn for slot %llu, which is not chosen", n->id,
				 (unsigned long long) slot);
	TRACE(n, "node %u carries slot %llu out ahead", n->id, (unsigned long long) slot);
	n->ahead = entry;
	n->ahead_held_until = 0;
	n->ahead_until = sim_clock(n) + n->params.election_timeout_us / 2;
	sim_at(sim_when(n, n->ahead_until) + 1, E_LEARN, P_LEARNER, n->place)->life = n->learner_life;
}

/*
 * A learner that looks in time rolls back when its leader goes.  Only one that has no processor for a while finds
 * another value chosen, and a stall seldom comes just then.  So it is held up here.
 */
static bool
is_held_up(sim_node *n, px_ahead_step step)
{
	if (step == PX_AHEAD_ROLL_BACK && W->now >= n->ahead_held_until && W->phase == PHASE_CHAOS &&
		chance(300))
	{
		n->ahead_held_until = W->now + rnd_log(10 * SIM_MS, 2 * W->election_us);
		sim_at(n->ahead_held_until, E_LEARN, P_LEARNER, n->place)->life = n->learner_life;
	}
	return W->now < n->ahead_held_until;
}

/* Is its transaction still open?  If not, *commits is the value that it commits now, or NULL. */
bool
ahead_waits(sim_node *n, sim_blob **commits)
{
	px_entry entry = n->ahead;
	px_ahead_step step;
	const sim_blob *in_log;

	*commits = NULL;
	if (entry.slot == 0)
		return false;
	step = px_ahead_next(&n->acceptor, &entry, n->ahead_until, sim_clock(n));
	if (step == PX_AHEAD_WAIT || is_held_up(n, step))
		return true;
	n->ahead.slot = 0;
	in_log = disk_cell(&n->visible, entry.slot)->value;
	if (step == PX_AHEAD_ROLL_BACK || entry.slot != n->visible.tables.applied + 1)
		cover(cov_ahead_given_up);
	else if (in_log == NULL || !px_ahead_commits(&entry, in_log->bytes))
		cover(cov_ahead_other);
	else
	{
		cover(cov_ahead);
		*commits = sim_blob_of(entry.value);
	}
	return false;
}
