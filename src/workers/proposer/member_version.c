/*
 * member_version.c
 *	  Asking other members for the protocol version of one that is unreachable.
 *
 * A member that has never been heard keeps the older version in use (base/version.c).
 * That happens on a node that joins while a member is down, and on one that has missed a join.  Such a
 * node keeps asking the others whether they know that the member supports its own version.  Only those that do answer,
 * so outdated knowledge of an older version does not spread.
 *
 * State: when to ask again.  The answers go to acceptor/memory.c.
 */
#include "postgres.h"

#include "port/pg_bswap.h"

#include "acceptor/caller.h"
#include "acceptor/memory.h"
#include "base/version.h"
#include "proposer/member_version.h"
#include "session/mailbox.h"

#define ASK_AGAIN_US UINT64CONST(1000000)

/* Numbers are in network byte order. */
typedef struct VersionMessage
{
	pg_uuid_t cluster; /* the mailbox can outlive a membership */
	uint16 member;
	uint16 version;
	uint16 is_answer;
} VersionMessage;

StaticAssertDecl(sizeof(VersionMessage) == UUID_LEN + 3 * sizeof(uint16),
				 "a message has no padding");

static px_usec ask_at = 0;

static void
ask_about(const PaxosLife *life, px_node member)
{
	VersionMessage message = {life->cluster_id, pg_hton16(member), pg_hton16(paxos_protocol_max)};

	for (int i = 0; i < life->n_peers; i++)
	{
		const PaxosPeer *peer = life->peers[i];

		if (peer->node == life->self || peer->state != PAXOS_PEER_UP)
			continue;
		(void) paxos_mailbox_send(peer->node, PAXOS_MAIL_VERSIONS, &message, sizeof(message));
		ask_at = life->now + ASK_AGAIN_US;
	}
}

void
paxos_member_versions_ask(const PaxosLife *life)
{
	if (life->now < ask_at)
		return;
	for (int i = 0; i < life->n_peers; i++)
	{
		const PaxosPeer *peer = life->peers[i];

		if (peer->state != PAXOS_PEER_UP && peer->failures > 0 && peer->node != life->self &&
			paxos_peer_memory_version(peer->node) == 0)
			ask_about(life, peer->node);
	}
}

void
paxos_member_versions_receive(px_node from, const char *data, uint32 len)
{
	pg_uuid_t cluster = paxos_own_cluster_id();
	VersionMessage message;
	px_node member;
	int version;

	if (len != sizeof(message))
		return;
	memcpy(&message, data, sizeof(message));
	if (memcmp(&message.cluster, &cluster, UUID_LEN) != 0)
		return;
	member = pg_ntoh16(message.member);
	version = pg_ntoh16(message.version);
	if (message.is_answer != 0)
		paxos_peer_memory_init_version(member, version);
	else if (paxos_peer_memory_version(member) >= version)
	{
		message.is_answer = pg_hton16(1);
		(void) paxos_mailbox_reply(from, PAXOS_MAIL_VERSIONS, &message, sizeof(message));
	}
}
