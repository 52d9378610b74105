/*
 * memory.h
 *	  What members remember of each other, and what a node compares with it.
 *	  (protocol.md § 10)
 */
#ifndef PAXOS_ACCEPTOR_MEMORY_H
#define PAXOS_ACCEPTOR_MEMORY_H

#include "base/shmem.h"

/* A member has said that this much is durable there. */
extern void paxos_peer_memory_note(px_node node, px_ballot promised, px_slot accepted);

/* It has said that this is the highest version it speaks, now. */
extern void paxos_peer_memory_note_version(px_node node, int version);

/* It is known to speak this version.  Ignored if it has greeted this node. */
extern void paxos_peer_memory_init_version(px_node node, int version);

/* What this node remembers of a member; all zero if nothing. */
extern void paxos_peer_memory_get(px_node node, PaxosMemory *memory);

/* The most that anybody has told us of ourselves since the start. */
extern void paxos_peer_memory_claims(PaxosMemory *claims);

/* In a backend that was greeted: an error if its peer's life is over. */
extern void paxos_peer_memory_check_sender(px_node sender);

/* The table, under the active snapshot; how many rows. */
extern int paxos_peer_memory_read(PaxosMemory *memories, const px_config *config);

/* The learner, outside a transaction: write down what has become worth it.  Returns
 * true if it wrote. */
extern bool paxos_peer_memory_save(void);

/*
 * The place in shared memory for what is remembered of the node.  Needs integrity_lock; NULL only
 * if it is not there and not to be made.
 */
extern PaxosMemory *paxos_peer_memory_find(px_node node, bool create);

/* This connection is of that life of the node. */
extern void paxos_peer_memory_greeted(px_node by, uint64 incarnation);

#endif /* PAXOS_ACCEPTOR_MEMORY_H */
