/*
 * reindex.h
 *	  REINDEX CONCURRENTLY runs on one node, and must not affect the result of any command.
 */
#ifndef PAXOS_INDEXES_REINDEX_H
#define PAXOS_INDEXES_REINDEX_H

#include "base/utility.h"

/* Executes a REINDEX statement. */
extern void paxos_reindex_run(PaxosUtility *u);

extern PaxosAccessHandler paxos_reindex_access;

extern void paxos_reindex_before_commit(void);

#endif /* PAXOS_INDEXES_REINDEX_H */
