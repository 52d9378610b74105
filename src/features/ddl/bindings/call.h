/*
 * call.h
 *	  Operators and support functions that a definition looks up by the types of their arguments (ddl/bindings/call.c).
 */
#ifndef PAXOS_DDL_BINDINGS_CALL_H
#define PAXOS_DDL_BINDINGS_CALL_H

#include "catalog/objectaddress.h"

typedef struct PaxosCall
{
	ObjectAddress callee;
	List *types; /* the OIDs of the actual arguments' types */
} PaxosCall;

/* The operators that the text of this very node names, as PaxosCall *. */
extern List *paxos_operator_calls(Node *node);

/* Those outside of expressions: the functions of an aggregate, and the operators of an exclusion constraint. */
extern List *paxos_support_calls(const ObjectAddress *part);

/* The addresses of the exclusion constraints that use an operator.  They have no dependency on it. */
extern List *paxos_exclusions_with(const ObjectAddress *callee);

/* The types that the text of these arguments has. */
extern List *paxos_argument_types(const List *args);

#endif /* PAXOS_DDL_BINDINGS_CALL_H */
