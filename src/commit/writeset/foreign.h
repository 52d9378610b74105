/*
 * foreign.h
 *	  Changes of foreign tables (writeset/foreign.c).
 */
#ifndef PAXOS_WRITESET_FOREIGN_H
#define PAXOS_WRITESET_FOREIGN_H

#include "nodes/pathnodes.h"

#include "base/hook_call.h"

/* Can this transaction have opened one on a foreign server? */
extern bool paxos_foreign_was_read(void);

/* For hooks/chains.c. */
extern PaxosExecutorHandler paxos_foreign_start;
extern PaxosExecutorHandler paxos_foreign_finish;
extern PaxosUtilityHandler paxos_foreign_utility;
extern void paxos_foreign_note_planned(const RelOptInfo *rel);

#endif /* PAXOS_WRITESET_FOREIGN_H */
