/*
 * callees.h
 *	  A table that a session creates from generated text must call no other code than its original (ddl/bindings/callees.c).
 */
#ifndef PAXOS_DDL_BINDINGS_CALLEES_H
#define PAXOS_DDL_BINDINGS_CALLEES_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

/* The functions, operators, casts and types that the table's definition uses, except for built-in ones: ObjectAddress *. */
extern List *paxos_callees_of(Oid table);

/* One that belongs to an ordinary role and is not expected, or NULL. */
extern const ObjectAddress *paxos_unexpected_callee(Oid table, const List *expected);

/* Raises 0A000 if there is one. */
extern void paxos_callees_check(Oid table, const List *expected);

#endif /* PAXOS_DDL_BINDINGS_CALLEES_H */
