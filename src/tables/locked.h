/*
 * locked.h
 *	  The relations that this process has locked (tables/locked.c).
 */
#ifndef PAXOS_TABLES_LOCKED_H
#define PAXOS_TABLES_LOCKED_H

#include "nodes/pg_list.h"

/* OIDs, possibly repeated. */
extern List *paxos_locked_relations(void);

/* Does a running query or a cursor have a consensus table open? */
extern bool paxos_has_open_table(void);

#endif /* PAXOS_TABLES_LOCKED_H */
