/*
 * greeting.h
 *	  The greeting that begins every connection of a proposer.
 */
#ifndef PAXOS_ACCEPTOR_GREETING_H
#define PAXOS_ACCEPTOR_GREETING_H

#include "core/px_base.h"

/*
 * Another member remembers this of us.  False if this node shows less, that is has
 * forgotten something; it has then been quarantined, durably.
 */
extern bool paxos_peer_memory_compare(px_node by, uint64 incarnation, px_ballot promised,
									  px_slot accepted);

/* It has met another server that said it is this node, in this incarnation: quarantined
 * likewise. */
extern void paxos_peer_memory_twin(px_node by, uint64 incarnation);

#endif /* PAXOS_ACCEPTOR_GREETING_H */
