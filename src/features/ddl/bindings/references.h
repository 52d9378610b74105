/*
 * references.h
 *	  What the names in a query refer to (ddl/bindings/references.c).
 */
#ifndef PAXOS_DDL_BINDINGS_REFERENCES_H
#define PAXOS_DDL_BINDINGS_REFERENCES_H

#include "nodes/nodes.h"

/* Do two analyzed trees use the same relations, columns, fields and parameters in the same places? */
extern bool paxos_same_references(Node *a, Node *b);

#endif /* PAXOS_DDL_BINDINGS_REFERENCES_H */
