/*
 * references.h
 *	  What the names in a query refer to (tables/references.c).
 */
#ifndef PAXOS_TABLES_REFERENCES_H
#define PAXOS_TABLES_REFERENCES_H

#include "nodes/nodes.h"

/* Do two analyzed trees use the same relations, columns, fields and parameters in the same places? */
extern bool paxos_same_references(Node *a, Node *b);

#endif /* PAXOS_TABLES_REFERENCES_H */
