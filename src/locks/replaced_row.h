/*
 * replaced_row.h
 *	  Rows that the learner has updated by a delete and an insert (locks/replaced_row.c).
 */
#ifndef PAXOS_LOCKS_REPLACED_ROW_H
#define PAXOS_LOCKS_REPLACED_ROW_H

#include "executor/tuptable.h"
#include "storage/itemptr.h"
#include "utils/relcache.h"

/* The learner is about to replace a row. */
extern void paxos_replaced_row_note(void);

/*
 * The heap has reported this row version as deleted, or a later version of it.  If the learner has in fact
 * replaced the row, returns true and the place of its current version.
 */
extern bool paxos_replaced_row_find(Relation rel, ItemPointerData tid, ItemPointer current);

/*
 * Leaves the last version of a row in 'row', or nothing if the chain is broken.  Returns the transaction that
 * has deleted that version, if any.
 */
extern TransactionId paxos_follow_row_versions(Relation rel, ItemPointerData tid,
											   TupleTableSlot *row);

extern Size paxos_replaced_row_shmem_size(void);
extern void paxos_replaced_row_shmem_init(void);

#endif /* PAXOS_LOCKS_REPLACED_ROW_H */
