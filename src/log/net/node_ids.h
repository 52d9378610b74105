/*
 * node_ids.h
 *	  The ids by which users know the nodes (net/node_ids.c).
 */
#ifndef PAXOS_NET_NODE_IDS_H
#define PAXOS_NET_NODE_IDS_H

#include "core/px_base.h"

/* The id in the root of a member of this process's cluster, and the other way round; 0 if no member has that id in the root. */
extern int paxos_shown_id(px_node node);
extern px_node paxos_node_shown_as(int id);

/* For the launcher: members[i] of that cluster is in_root[i]. */
extern void paxos_shown_ids_set(int cluster, const px_node *members, const px_node *in_root, int n);

#endif /* PAXOS_NET_NODE_IDS_H */
