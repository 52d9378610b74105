/*
 * px_group_commit.c
 *	  Whose commands the leader waits for before it begins a slot (protocol.md § 4, "Gathering").
 *
 * A slot costs every member a transaction and a flush, as much as six or eight commands cost.  Clients
 * that send a command as soon as they have the result of the last one miss the slot that begins when
 * theirs is chosen, and those of a follower miss the one after it, too.  So they fall into three or four
 * crowds, each with slots of its own.  If the leader waits for them once, they share a slot from then on.
 *
 * An origin says with a batch how soon its sessions come back, if they are of that kind (session/group_commit.c).
 * When the batch is chosen the leader *expects* the next one: within that time, and twice what the slot
 * took, for the news has to travel and to be applied.  It waits only for an origin whose last batch was
 * *punctual*, so never for one that is much further away than the majority.  And it waits only as long
 * as that pays: not with enough commands of one origin, and not with a write set, whose session holds locks.
 *
 * Nothing depends on it.  Volatile; cleared with the intake.
 */
#include "px_proposer_int.h"

/* The leader has queued a batch of this origin. */
void
px_gather_arrived(px_proposer *p, px_peer *peer, px_usec back_in_us)
{
	if (peer->expected_until != 0)
		peer->punctual = p->now < peer->expected_until;
	peer->expected_until = 0;
	peer->back_in_us = px_min64(back_in_us, p->params.pipeline_gap_us);
}

/* A slot with a batch of this origin has just been chosen. */
void
px_gather_released(px_proposer *p, px_peer *peer, const px_window_entry *slot)
{
	px_usec patience = peer->back_in_us + 2 * (p->now - slot->proposed_at);

	/* no longer than commands wait behind a slot in flight */
	if (peer->back_in_us != 0)
		peer->expected_until = p->now + px_min64(patience, p->params.pipeline_gap_us);
}

/*
 * Commands count by origin.  A follower that misses a slot misses the next one, too; so the sum of
 * several origins is no reason to leave one behind.
 */
static bool
worth_a_slot(const px_proposer *p)
{
	uint32_t commands[PX_MAX_MEMBERS] = {0};

	for (uint32_t i = 0; i < p->intake_n; i++)
	{
		const px_intake_entry *e = &p->intake[(p->intake_first + i) % PX_MAX_INTAKE];
		int member = px_config_find(&p->config, e->origin);

		if (e->alone || member < 0)
			return true;
		commands[member] += e->n_commands;
		if (commands[member] >= p->params.gather_commands)
			return true;
	}
	return false;
}

/* Until when what is queued waits for more; 0: it does not. */
px_usec
px_gather_until(const px_proposer *p)
{
	px_usec until = 0;

	for (int i = 0; i < p->config.n_members; i++)
	{
		if (p->peers[i].punctual)
			until = px_max64(until, p->peers[i].expected_until);
	}
	return until > p->now && !worth_a_slot(p) ? until : 0;
}
