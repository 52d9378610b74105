/*
 * publications.h
 *	  Local publications keep their tables when a snapshot replaces those.
 */
#ifndef PAXOS_SNAPSHOT_PUBLICATIONS_H
#define PAXOS_SNAPSHOT_PUBLICATIONS_H

#include "nodes/pg_list.h"

/* Before the old tables are dropped. */
extern List *paxos_publications_remember(void);

/* When the new ones have their numbers and names. */
extern void paxos_publications_restore(const List *remembered);

#endif /* PAXOS_SNAPSHOT_PUBLICATIONS_H */
