/*
 * printable.h
 *	  Expressions that PostgreSQL prints as text with another meaning (tables/printable.c).
 */
#ifndef PAXOS_TABLES_PRINTABLE_H
#define PAXOS_TABLES_PRINTABLE_H

#include "nodes/pg_list.h"

/* Rewrites those that have an equivalent form, in place. */
extern void paxos_make_printable(Node *tree);

/* Raises 0A000 if the tree has one. */
extern void paxos_require_printable(Node *tree);

/* Neither covers these: the implicit casts (FuncExpr *) that reject a long value, whereas their text would truncate it. */
extern List *paxos_length_checks(Node *tree);

/* Turns them into calls, in place. */
extern void paxos_keep_length_checks(Node *tree);

#endif /* PAXOS_TABLES_PRINTABLE_H */
