/*
 * node_connections.h
 *	  How many connections of this server its clusters may want for their nodes (base/node_connections.c).
 */
#ifndef PAXOS_BASE_NODE_CONNECTIONS_H
#define PAXOS_BASE_NODE_CONNECTIONS_H

/* Those of one cluster, and of all.  'known' becomes false if a worker has yet to read who this node is. */
extern int paxos_node_connections(int cluster, bool *known);
extern int paxos_all_node_connections(bool *known);

/* Error 53300 if there are too few for this process's cluster, with so many members, beside the others. */
extern void paxos_require_node_connections(int members);

/* For how many clusters of that size there are enough. */
extern int paxos_clusters_with_connections(int members);

#endif /* PAXOS_BASE_NODE_CONNECTIONS_H */
