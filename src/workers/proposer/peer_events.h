/*
 * peer_events.h
 *	  What happens to a connection of the proposer: time passes, a login ends, answers arrive.  The
 *	  proposer hears of it as events.
 *
 * The proposer owns the loop: it calls paxos_peer_tick() when the time a peer
 * asked for has come, paxos_peer_ready() when its socket is, then takes what
 * happened with paxos_peer_next() until there is nothing more.
 */
#ifndef PAXOS_PROPOSER_PEER_EVENTS_H
#define PAXOS_PROPOSER_PEER_EVENTS_H

#include "proposer/message.h"
#include "proposer/peer.h"

/* Time has passed; returns when it wants to be called again (0: no wish). */
extern px_usec paxos_peer_tick(PaxosPeer *peer, px_usec now);

/* Its socket is ready, for either. */
extern void paxos_peer_ready(PaxosPeer *peer, px_usec now);

/* True and the next thing that happened, or false.  Events that answer a message
 * come in the order of the messages; none of an earlier connection after DOWN. */
extern bool paxos_peer_next(PaxosPeer *peer, PaxosPeerEvent *event, px_usec now);

#endif /* PAXOS_PROPOSER_PEER_EVENTS_H */
