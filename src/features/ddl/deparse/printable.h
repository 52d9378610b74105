/*
 * printable.h
 *	  Expressions that PostgreSQL prints as text with another meaning (ddl/deparse/printable.c).
 */
#ifndef PAXOS_DDL_DEPARSE_PRINTABLE_H
#define PAXOS_DDL_DEPARSE_PRINTABLE_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"

/* Rewrites those that have an equivalent form, in place. */
extern void paxos_make_printable(Node *tree);

/* Raises 0A000 if the tree has one. */
extern void paxos_require_printable(Node *tree);

/* Neither covers an implicit cast that rejects a long value, whereas its text would truncate it.  This turns those into calls. */
extern void paxos_keep_length_checks(Node *tree);

/* Raises 0A000 if the part still has one. */
extern void paxos_refuse_length_checks(const ObjectAddress *part);

/* A literal in INSERT ... SELECT.  It is printed as it was typed, although it has been read with the type of its column. */
typedef struct PaxosLiteral
{
	TargetEntry *text; /* in the SELECT */
	Const **value;     /* in the INSERT */
} PaxosLiteral;

/* Those of a query that another setting or a rename could give another value, as PaxosLiteral *. */
extern List *paxos_inserted_literals(const Query *query);

#endif /* PAXOS_DDL_DEPARSE_PRINTABLE_H */
