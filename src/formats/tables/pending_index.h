/*
 * pending_index.h
 *	  Indexes of consensus tables that are not part of the replicated state (tables/pending_index.c).
 */
#ifndef PAXOS_TABLES_PENDING_INDEX_H
#define PAXOS_TABLES_PENDING_INDEX_H

#include "nodes/pg_list.h"
#include "storage/lock.h"

/* The lock that the builder of the index with this key holds as long as its statement may still need the index. */
#define PaxosSetBuildLockTag(tag, key) \
	SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, (uint32) ((key) >> 32), (uint32) (key), 0x5049)

/* The name of the index with this key, while it is being built or when it is complete. */
extern char *paxos_pending_name(uint64 key, bool complete);

/* False also for what is no index, or does not exist. */
extern bool paxos_index_is_pending(Oid relid);

/* Raises an error if DDL names a pending index. */
extern void paxos_refuse_pending_index(Oid relid);

/* The OIDs of all of them.  Nothing is locked. */
extern List *paxos_pending_indexes(void);

/* Does the table have any? */
extern bool paxos_table_has_pending_index(Oid table);

/* Has a builder finished this one, so that CREATE INDEX may adopt it? */
extern bool paxos_pending_is_complete(Oid index);

/* Does a builder hold the lock for this one? */
extern bool paxos_pending_has_builder(Oid index);

/* Makes an index pending, or ends that.  The caller renames it in the same transaction. */
extern void paxos_pending_mark(Oid index);
extern void paxos_pending_unmark(Oid index);

/* For a table that becomes local.  Its owner can then do anything to these indexes. */
extern void paxos_pending_unmark_table(Oid table);

/* Renames an index to a name for which nobody holds the lock.  The learner will drop it. */
extern void paxos_pending_abandon(Oid index);

/* May a query have been planned with it? */
extern bool paxos_pending_was_usable(Oid index);

/* Set pg_index.indisvalid, or clear indisready, whatever they were. */
extern void paxos_index_set_valid(Oid index, bool valid);
extern void paxos_index_clear_ready(Oid index);

#endif /* PAXOS_TABLES_PENDING_INDEX_H */
