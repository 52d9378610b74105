/*
 * apply.h
 *	  What applying a write set needs for logical replication (logical/apply.c).
 */
#ifndef PAXOS_LOGICAL_APPLY_H
#define PAXOS_LOGICAL_APPLY_H

#include "storage/itemptr.h"
#include "utils/hsearch.h"

#include "command/command.h"

/* The columns of PAXOS_ROW_MESSAGE, from 0.  Those of PAXOS_ROW_PROGRESS are the ones of paxos.logical_progress. */
#define PAXOS_MESSAGE_TRANSACTIONAL 0 /* "t" or "f" */
#define PAXOS_MESSAGE_PREFIX 1
#define PAXOS_MESSAGE_CONTENT 2 /* a bytea in hex format */

/* For a row with PAXOS_NO_TABLE. */
extern void paxos_apply_extra_row(const PaxosSetRow *row);

/* Notes where this node has stored a row's 'new_version'.  '*versions' is created in 'cxt' if it is NULL. */
extern void paxos_versions_put(HTAB **versions, MemoryContext cxt, int64 table_id, uint64 version,
							   ItemPointerData tid);

/* Finds an 'old_version', and forgets it. */
extern bool paxos_versions_take(HTAB *versions, int64 table_id, uint64 version, ItemPointer tid);

#endif /* PAXOS_LOGICAL_APPLY_H */
