/*
 * ask_decoding.c
 *	  The proposer finds out whether any member can decode logically.
 *
 * The answer to each greeting has the member's wal_level, which changes only with a restart.  A member that has just
 * restarted can create a slot before the others have connected to it again, so it also tells them by itself.
 *
 * State: in the proposer's peers.
 */
#include "postgres.h"

#include "access/xlog.h"

#include "logical/decoding.h"
#include "proposer/ask_decoding.h"

static void
report_to(PaxosPeer *peer)
{
	peer->reported_up = peer->up_at;
	if (!peer->decodes)
		paxos_decoding_report(peer->node);
}

void
paxos_decoding_ask_members(const PaxosLife *life)
{
	bool any = false;
	bool all_answer = life->n_peers > 0;

	for (int i = 0; i < life->n_peers; i++)
	{
		PaxosPeer *peer = life->peers[i];
		bool is_up = peer->state == PAXOS_PEER_UP;

		all_answer &= is_up;
		any |= is_up && peer->decodes;
		if (is_up && XLogLogicalInfoActive() && peer->reported_up != peer->up_at)
			report_to(peer);
	}
	if (any || all_answer)
		paxos_decoding_note(any);
	paxos_decoding_save();
}
