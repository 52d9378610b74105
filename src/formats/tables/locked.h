/*
 * locked.h
 *	  The relations that this process has locked (tables/locked.c).
 */
#ifndef PAXOS_TABLES_LOCKED_H
#define PAXOS_TABLES_LOCKED_H

#include "nodes/pg_list.h"

/* OIDs, possibly repeated. */
extern List *paxos_locked_relations(void);

#endif /* PAXOS_TABLES_LOCKED_H */
