/*
 * own_reads.h
 *	  Who may read the extension's tables that hold users' data (guard/own_reads.c).
 */
#ifndef PAXOS_GUARD_OWN_READS_H
#define PAXOS_GUARD_OWN_READS_H

#include "nodes/pg_list.h"

extern void paxos_own_reads_install(void);

/* For hooks/chains.c. */
extern bool paxos_own_reads_permitted(List *permissions, bool report);

#endif /* PAXOS_GUARD_OWN_READS_H */
