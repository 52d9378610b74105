/*
 * rebuilt_calls.h
 *	  A change of a column's type must not bring a further role's code into a definition (ddl/bindings/rebuilt_calls.c).
 */
#ifndef PAXOS_DDL_BINDINGS_REBUILT_CALLS_H
#define PAXOS_DDL_BINDINGS_REBUILT_CALLS_H

#include "command/command.h"

/* The definitions at risk, as they are before the command.  Unless this is NIL, the command must be a step of a transaction. */
extern List *paxos_rebuilt_definitions(const PaxosDdlOp *op);

/* A text with the qualified names that they call.  Other nodes would take up an overload that precedes the commit. */
extern char *paxos_rebuilt_calls(const List *definitions);

/* Has a further ordinary role an overload of something that they call? */
extern bool paxos_rebuilt_beside_overloads(const List *definitions);

/* After that step: raises 0A000 if one of them has come to call a further role's code. */
extern void paxos_rebuilt_check(const PaxosDdlOp *op, const List *before);

#endif /* PAXOS_DDL_BINDINGS_REBUILT_CALLS_H */
