/*
 * inner_types.h
 *	  The types that the values of a type contain (values/inner_types.c).
 */
#ifndef PAXOS_VALUES_INNER_TYPES_H
#define PAXOS_VALUES_INNER_TYPES_H

#include "nodes/pg_list.h"

/* The OIDs of the types of its elements, fields or bounds, or of the type under a domain. */
extern List *paxos_inner_types(Oid type);

/* The OIDs of the type itself, and of all types that its values contain at any depth. */
extern List *paxos_types_within(Oid type);

#endif /* PAXOS_VALUES_INNER_TYPES_H */
