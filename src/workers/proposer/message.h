/*
 * message.h
 *	  What the proposer says to a member and hears from it: the messages of protocol.md §§ 3 to 5 as
 *	  calls of the procedures in schema paxos, and the strict reading of answers.
 */
#ifndef PAXOS_PROPOSER_MESSAGE_H
#define PAXOS_PROPOSER_MESSAGE_H

#include "libpq-fe.h"
#include "utils/uuid.h"

#include "acceptor/divergence.h"
#include "proposer/peer.h"

typedef enum PaxosPeerEventKind
{
	PAXOS_PEER_EV_UP,
	PAXOS_PEER_EV_DOWN,
	PAXOS_PEER_EV_PREVOTE_REPLY,
	PAXOS_PEER_EV_PROMISE,
	PAXOS_PEER_EV_ACCEPTED,
	PAXOS_PEER_EV_HANDOVER_REPLY,
	PAXOS_PEER_EV_FORWARD_REPLY,
	PAXOS_PEER_EV_MAIL,
	PAXOS_PEER_EV_LOOKED,
	PAXOS_PEER_EV_COMPARED
} PaxosPeerEventKind;

/* What a peer has to tell; 'promise' points into memory that the next call of
 * paxos_peer_next() on the same peer frees. */
typedef struct PaxosPeerEvent
{
	PaxosPeerEventKind kind;
	union
	{
		px_prevote_reply prevote_reply;
		px_promise promise;
		px_accepted accepted;
		px_forward_reply forward_reply;
		px_bytes mail; /* encoded replies */
		PaxosLook look;
		PaxosComparison compared;
	} u;
} PaxosPeerEvent;

/* Where this node is to be found, to be told to the others. */
extern void paxos_peer_own_address(const char *conninfo);

/* Who we are, for every message; set once before any peer is created. */
extern void paxos_peer_identity(const pg_uuid_t *cluster_id, px_node self, uint64 incarnation);

/*
 * Queue one message; nothing happens unless the peer is UP (a forwarding
 * connection keeps it until it is).  Failure shows as DOWN.
 */
extern void paxos_peer_send_prevote(PaxosPeer *peer, const px_prevote *m, px_usec now);
extern void paxos_peer_send_prepare(PaxosPeer *peer, const px_prepare *m, px_usec now);
extern void paxos_peer_send_accept(PaxosPeer *peer, const px_accept *m, px_usec now);
extern void paxos_peer_send_handover(PaxosPeer *peer, const px_handover *m, px_usec now);
extern void paxos_peer_send_forward(PaxosPeer *peer, const px_forward *m, px_usec now);
extern void paxos_peer_send_mail(PaxosPeer *peer, const char *messages, int len, px_usec now);

/* Ask what kind of member it is, and how far; unless that is asked already. */
extern void paxos_peer_send_look(PaxosPeer *peer, px_usec now);

/* Digests of recent slots, when there is something new to compare. */
extern void paxos_peer_send_digests(PaxosPeer *peer, px_usec now);

/* The answers to the statements being prepared let it greet. */
extern void paxos_peer_send_statements(PaxosPeer *peer, px_usec now);

/*
 * Say who we are and what we remember of whom we greet; the answer brings the
 * peer UP (acceptor/greeting.c).
 */
extern void paxos_peer_send_greeting(PaxosPeer *peer, px_usec now);

/*
 * The answer to the greeting.  False: there is no working together, the connection
 * was cut; or this node has learnt that it is not fit to, and its life ends.
 */
extern bool paxos_peer_hear_welcome(PaxosPeer *peer, px_usec now);

/* Say where this node is to be found. */
extern void paxos_peer_send_introduction(PaxosPeer *peer, px_usec now);

/* What was kept until the connection is up. */
extern void paxos_peer_send_parked(PaxosPeer *peer, px_usec now);

/* The answer to a message, as an event; false if it is malformed. */
extern bool paxos_peer_decode(PaxosPeer *peer, const PGresult *res, const PaxosPending *sent,
							  PaxosPeerEvent *event);

#endif /* PAXOS_PROPOSER_MESSAGE_H */
