/*
 * inventory.h
 *	  The local objects of this database (convert/inventory.c).
 */
#ifndef PAXOS_CONVERT_INVENTORY_H
#define PAXOS_CONVERT_INVENTORY_H

#include "nodes/pg_list.h"

/* A list of PaxosConverted *, in the order of their creation.  Nothing is locked. */
extern List *paxos_local_objects(void);

/* Those of them that paxos_replicate_database() converts. */
extern List *paxos_objects_to_convert(void);

/* Is there more in that list than what an empty database has? */
extern bool paxos_has_user_objects(const List *objects);

/* The OIDs of the tables in that list. */
extern List *paxos_tables_among(const List *objects);

#endif /* PAXOS_CONVERT_INVENTORY_H */
