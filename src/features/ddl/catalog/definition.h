/*
 * definition.h
 *	  The definition of a table that a command is made for, as a number: a command is carried out only on
 *	  the definition for which it was made.
 */
#ifndef PAXOS_DDL_CATALOG_DEFINITION_H
#define PAXOS_DDL_CATALOG_DEFINITION_H

#include "utils/relcache.h"

/*
 * What a table's columns and primary key are, as a number that is the same on every
 * node: whoever names columns by their numbers, and values by their text, says with it
 * what that meant.  pk: the primary key's index, or NULL.
 */
extern uint32 paxos_definition_of(Relation rel, Relation pk);

#endif /* PAXOS_DDL_CATALOG_DEFINITION_H */
