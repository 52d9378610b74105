/*
 * identity_name.h
 *	  SEQUENCE NAME in the definition of an identity column (sequences/identity_name.c).
 */
#ifndef PAXOS_SEQUENCES_IDENTITY_NAME_H
#define PAXOS_SEQUENCES_IDENTITY_NAME_H

#include "nodes/parsenodes.h"

/* Removes the option from the new columns in a list of table elements or clauses of ALTER TABLE.  The result is for the next function. */
extern List *paxos_sequence_names_take(List *elements, Oid nsp, Oid table);

/* The statements that give these names to the sequences, once the columns exist. */
extern List *paxos_sequence_name_statements(const List *names, Oid table);

#endif /* PAXOS_SEQUENCES_IDENTITY_NAME_H */
