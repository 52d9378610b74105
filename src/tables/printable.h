/*
 * printable.h
 *	  Expressions that PostgreSQL prints as text with another meaning (tables/printable.c).
 */
#ifndef PAXOS_TABLES_PRINTABLE_H
#define PAXOS_TABLES_PRINTABLE_H

#include "nodes/nodes.h"

/* Rewrites those that have an equivalent form, in place. */
extern void paxos_make_printable(Node *tree);

/* Raises 0A000 if the tree has one.  A length check is tolerated, because ordinary local definitions have them. */
extern void paxos_require_printable(Node *tree);

#endif /* PAXOS_TABLES_PRINTABLE_H */
