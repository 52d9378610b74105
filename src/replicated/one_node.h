/*
 * one_node.h
 *	  A statement is replicated or fails, unless its session has asked for one node (replicated/one_node.c).
 */
#ifndef PAXOS_REPLICATED_ONE_NODE_H
#define PAXOS_REPLICATED_ONE_NODE_H

/* Is this a session of a replicated database that has not asked for one node?  False in the script of an extension. */
extern bool paxos_expects_all_nodes(void);

#endif /* PAXOS_REPLICATED_ONE_NODE_H */
