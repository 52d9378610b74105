/*
 * build.h
 *	  Index builds that do not depend on the dead rows of this node (indexes/build.c).
 */
#ifndef PAXOS_INDEXES_BUILD_H
#define PAXOS_INDEXES_BUILD_H

#include "base/hook_call.h"

/*
 * Indexes that are created between the two calls do not fail for a dead row.  The second must be
 * called after an error, too.  Calls may be nested.
 */
extern void paxos_index_builds_begin(void);
extern void paxos_index_builds_end(void);

/* REINDEX in the same way.  The caller has locked the index and its table. */
extern void paxos_index_rebuild(Oid index);

extern PaxosAccessHandler paxos_index_build_access;

#endif /* PAXOS_INDEXES_BUILD_H */
