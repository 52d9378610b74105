/*
 * catalog.h
 *	  SQL text for objects that are only rows of the catalogs: aggregates, operators, casts, rules and the like.
 */
#ifndef PAXOS_DDL_DEPARSE_CATALOG_H
#define PAXOS_DDL_DEPARSE_CATALOG_H

#include "catalog/objectaddress.h"
#include "lib/stringinfo.h"
#include "nodes/pg_list.h"

extern bool paxos_deparse_is_catalog_object(const ObjectAddress *object);

/* Appends the statements that create the object as it is now.  False: it is of another kind. */
extern bool paxos_deparse_catalog_object(StringInfo out, const ObjectAddress *object);

/* What ALTER can change of it, apart from name, schema and owner.  NIL if it is gone. */
extern List *paxos_deparse_properties(const ObjectAddress *object);

/* The properties of an operator family that belong to none of its classes. */
extern List *paxos_deparse_loose_members(Oid family);

/* Appends the statements that lead from one list of properties to the other; there may be none. */
extern void paxos_deparse_difference(StringInfo out, List *before, List *after);

#endif /* PAXOS_DDL_DEPARSE_CATALOG_H */
