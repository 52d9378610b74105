/*
 * parallel_build.h
 *	  Which index builds of replicated DDL may use parallel workers (indexes/parallel_build.c).
 */
#ifndef PAXOS_INDEXES_PARALLEL_BUILD_H
#define PAXOS_INDEXES_PARALLEL_BUILD_H

#include "utils/relcache.h"

/* The value that max_parallel_maintenance_workers may have while this index is built. */
extern int paxos_parallel_build_limit(Relation index);

/* How many workers PostgreSQL would use then, if none can be held up by a lock.  The caller holds ShareLock or more. */
extern int paxos_parallel_build_workers(Relation table, Relation index);

#endif /* PAXOS_INDEXES_PARALLEL_BUILD_H */
