/*
 * owned_catalog.h
 *	  The two kinds of sequences that columns own (sequences/owned_catalog.c).
 */
#ifndef PAXOS_SEQUENCES_OWNED_CATALOG_H
#define PAXOS_SEQUENCES_OWNED_CATALOG_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

/* The OIDs of the sequences that are parts of the table, and of those that are replicated objects. */
extern List *paxos_sequence_parts(Oid table);
extern List *paxos_sequence_objects(Oid table);

/* If this is a replicated object that a column of a consensus table owns, the table.  Otherwise InvalidOid. */
extern Oid paxos_sequence_object_table(Oid relid);

/* The argument of the option OWNED BY, or NIL.  NONE has one element. */
extern List *paxos_owned_by(const List *options);

/* The relation that such an argument names, or InvalidOid.  It is not locked. */
extern Oid paxos_owned_by_table(const List *names);

#endif /* PAXOS_SEQUENCES_OWNED_CATALOG_H */
