/*
 * vote.c
 *	  Votes that acceptors send directly to an origin, through the mailbox (protocol.md § 4.1).
 *
 * A vote states a durable fact, so it is valid however late it arrives.  If it is lost, the origin hears
 * from the leader what is chosen.  Not its business: who is to get votes (core/px_early.c), and counting
 * them (core/px_acceptor.c).
 *
 * No state.
 */
#include "postgres.h"

#include "port/pg_bswap.h"

#include "acceptor/caller.h"
#include "acceptor/log.h"
#include "acceptor/transition.h"
#include "acceptor/vote.h"
#include "base/shmem.h"
#include "session/mailbox.h"

/* Numbers are in network byte order. */
typedef struct VoteMessage
{
	pg_uuid_t cluster; /* the mailbox can outlive a membership, and ballots begin anew */
	uint64 ballot;
	uint64 accepted;
} VoteMessage;

StaticAssertDecl(sizeof(VoteMessage) == UUID_LEN + 2 * sizeof(uint64), "a vote has no padding");

void
paxos_vote_send(const px_accept *m, const px_accepted *reply)
{
	px_node to[PX_MAX_MEMBERS];
	px_acceptor a;
	px_vote vote;
	VoteMessage message;
	int n;

	if (m->early.vote_to == 0)
		return;
	a = paxos_acceptor_look();
	n = px_acceptor_vote_for(&a, m, reply, &vote, to);
	if (n == 0)
		return;
	message =
		(VoteMessage){paxos_own_cluster_id(), pg_hton64(vote.ballot), pg_hton64(vote.accepted)};
	for (int i = 0; i < n; i++)
		(void) paxos_mailbox_send(to[i], PAXOS_MAIL_VOTES, &message, sizeof(message));
}

void
paxos_vote_receive(px_node from, const char *data, uint32 len)
{
	pg_uuid_t cluster = paxos_own_cluster_id();
	VoteMessage message;
	px_vote vote;

	if (len != sizeof(message))
		return;
	memcpy(&message, data, sizeof(message));
	if (memcmp(&message.cluster, &cluster, UUID_LEN) != 0)
		return;
	vote = (px_vote){from, pg_ntoh64(message.ballot), pg_ntoh64(message.accepted)};
	paxos_acceptor_hear_vote(&vote);
}
