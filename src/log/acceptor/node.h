/*
 * node.h
 *	  Who this node is: the tables paxos.node and paxos.configuration, the
 *	  incarnation, and the conninfo of members.
 */
#ifndef PAXOS_ACCEPTOR_NODE_H
#define PAXOS_ACCEPTOR_NODE_H

#include "base/shmem.h"

/*
 * Load identity, configuration and acceptor state from the tables into shared
 * memory (idempotent; the first worker after a start does it), and judge
 * whether this server is still the node it was (acceptor/identity.c).  Inside a
 * transaction.
 * Returns the membership.
 */
extern PaxosMembership paxos_node_load(void);

/* The rows have been deleted and that is committed: in shared memory too this server is
 * no node of any cluster.  The workers are held off. */
extern void paxos_node_forgotten(void);

/* Another member says that this node has been removed: kept, flushed.  Outside a
 * transaction. */
extern void paxos_node_mark_removed(void);

/* Raise the incarnation, flushed, and return it.  Outside a transaction. */
extern uint64 paxos_node_new_incarnation(void);

/* paxos.replicated.applied under the active snapshot. */
extern px_slot paxos_node_applied(void);

#endif /* PAXOS_ACCEPTOR_NODE_H */
