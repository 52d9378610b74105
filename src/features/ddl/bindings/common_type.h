/*
 * common_type.h
 *	  Conversions to a common type that the text of a query does not show (ddl/bindings/common_type.c).
 */
#ifndef PAXOS_DDL_BINDINGS_COMMON_TYPE_H
#define PAXOS_DDL_BINDINGS_COMMON_TYPE_H

#include "nodes/pg_list.h"

typedef struct PaxosCommonType
{
	List *inputs; /* OIDs of types, which are not all the same */
	Oid result;
} PaxosCommonType;

/* Those of a query, without its subqueries, as PaxosCommonType *.  NIL for any other node. */
extern List *paxos_common_types(Node *node);

/* Would the parser choose the same type now, and could it convert the inputs? */
extern bool paxos_common_type_holds(const PaxosCommonType *common);

/* The comparisons of JOIN ... USING, one for each column. */
extern List *paxos_using_comparisons(Node *node);

#endif /* PAXOS_DDL_BINDINGS_COMMON_TYPE_H */
