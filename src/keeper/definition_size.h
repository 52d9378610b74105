/*
 * definition_size.h
 *	  Whether the keeper can afford to open a user's table (keeper/definition_size.c).
 */
#ifndef PAXOS_KEEPER_DEFINITION_SIZE_H
#define PAXOS_KEEPER_DEFINITION_SIZE_H

/* Can it be opened in some milliseconds?  Reads only the catalogs. */
extern bool paxos_definition_is_small(Oid table);

#endif /* PAXOS_KEEPER_DEFINITION_SIZE_H */
