/*
 * one_node.h
 *	  A statement is replicated or fails, unless its session has asked for one node (replicated/one_node.c).
 */
#ifndef PAXOS_REPLICATED_ONE_NODE_H
#define PAXOS_REPLICATED_ONE_NODE_H

/* Is this a session of a replicated database that has not asked for one node?  False in the script of an extension. */
extern bool paxos_expects_all_nodes(void);

#define PAXOS_HINT_ONE_NODE "SET paxos.ddl = tables to do this on one node only."

/* 0A000: 'what' would not reach the other nodes.  'reason' is a sentence, or NULL. */
extern void paxos_refuse_one_node(const char *what, const char *reason) pg_attribute_noreturn();

/* The transaction has changed this node in a way that leaves no lock, so it cannot be prepared for all nodes. */
extern void paxos_note_one_node(void);
extern bool paxos_has_changed_one_node(void);

#endif /* PAXOS_REPLICATED_ONE_NODE_H */
