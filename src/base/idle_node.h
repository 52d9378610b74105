/*
 * idle_node.h
 *	  Whether anybody uses the consensus tables of this node (idle_node.c).
 */
#ifndef PAXOS_BASE_IDLE_NODE_H
#define PAXOS_BASE_IDLE_NODE_H

#include "core/px_base.h"

/* While writes keep coming, a node that nobody uses may let them gather for so long. */
#define PAXOS_UNUSED_GATHER_US UINT64CONST(50000)

/* This session reads or writes a consensus table. */
extern void paxos_use_note(void);

/* Somebody has said so a moment ago: it is not worth finding out whether this session does. */
extern bool paxos_use_is_noted(void);

/* Nobody has for a second. */
extern bool paxos_node_is_unused(void);

#endif /* PAXOS_BASE_IDLE_NODE_H */
