/*
 * owned_sequences.h
 *	  The two kinds of sequences that columns own (tables/owned_sequences.c).
 */
#ifndef PAXOS_TABLES_OWNED_SEQUENCES_H
#define PAXOS_TABLES_OWNED_SEQUENCES_H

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

/*
 * The sequence of an identity column, or else the one that the column owns; InvalidOid if there is
 * none.  A column that was serial before it got an identity has both.
 */
extern Oid paxos_sequence_of_column(Oid table, const char *column, bool identity);

#endif /* PAXOS_TABLES_OWNED_SEQUENCES_H */
