/*
 * rebuild.h
 *	  Which nodes VACUUM FULL, CLUSTER and REINDEX lock (table_locks/rebuild.c).
 */
#ifndef PAXOS_TABLE_LOCKS_REBUILD_H
#define PAXOS_TABLE_LOCKS_REBUILD_H

#include "base/utility.h"

/* Calls 'run' under the locks that the statement needs.  Other statements need none. */
extern void paxos_maintenance_run(PaxosUtility *u, void (*run)(PaxosUtility *u));

extern void paxos_rebuild_after_locks(void);

#endif /* PAXOS_TABLE_LOCKS_REBUILD_H */
