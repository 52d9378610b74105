/*
 * sim_lease.c
 *	  Read leases (protocol.md § 9.3): which nodes ask for them, reads under them, and their invariant.
 */
#include "sim.h"

/* By a generator of its own, so that older seeds keep their runs. */
void
lease_setup(void)
{
	uint64_t state = W->seed ^ UINT64_C(0x1ea5e);
	px_usec lease_us;

	if (W->options->unleased || px_random(&state) % 100 >= 45)
		return;
	W->read_leases = true;
	W->stale_leases = !W->leases_hold;
	W->wish_period_us = (px_usec) SIM_MS << (4 + px_random(&state) % 10);

	/* Servers have leases well below an election timeout, but a closed connection starts an election at once. */
	lease_us = W->election_us / 8 + px_random(&state) % (2 * W->election_us);
	for (int i = 1; i <= SIM_MAX_NODES; i++)
	{
		px_proposer_params *p = &W->nodes[i].params;

		p->read_leases = px_random(&state) % 16 != 0;
		p->read_lease_us = px_random(&state) % 4 != 0 ? lease_us : lease_us / 2;
	}
}

/* What the node wishes for now.  It changes its mind from time to time. */
px_lease_wish
lease_wish(const sim_node *n)
{
	uint64_t state = px_fold(px_fold(W->seed, n->id), W->now / px_max64(W->wish_period_us, 1));
	uint64_t draw = px_random(&state) % 8;

	if (!W->read_leases || n->witness || config_lacks_tables(n) || draw < 2)
		return PX_LEASE_NONE;
	return draw < 5 ? PX_LEASE_IF_NEAR : PX_LEASE_ALWAYS;
}

/* A session begins a read.  True if it needs no read index; else it may still end at s->leased_index. */
bool
lease_read(sim_node *n, sim_session *s)
{
	px_slot index;

	if (!px_read_leased(&n->acceptor, &n->pub_offer, sim_clock(n), &index))
		return false;
	if (index > n->acceptor.chosen)
	{
		s->leased_index = index;
		return false;
	}
	cover(n->role == PX_LEADER ? cov_lease_leader : cov_lease_follower);
	if (!n->proposer_up || n->proposer_until > W->now)
		cover(cov_lease_stopped);
	if (n->acceptor.promised < W->newest_leader)
		cover(cov_lease_deposed);
	s->state = S_READ_APPLY;
	s->read_index = index;
	client_reads_ready(n);
	return true;
}

/* The invariant, after every step. */
void
lease_check(void)
{
	if (!W->read_leases || !W->leases_hold)
		return;
	for (int i = 1; i <= SIM_MAX_NODES; i++)
	{
		const sim_node *n = &W->nodes[i];
		px_slot index;

		if (n->up && px_read_leased(&n->acceptor, &n->pub_offer, sim_clock(n), &index) &&
			index < W->known_chosen)
			sim_fail("node %u holds a read lease with the index %llu, but slot %llu is known to be "
					 "chosen (§ 9.3)",
					 n->id, (unsigned long long) index, (unsigned long long) W->known_chosen);
	}
}
