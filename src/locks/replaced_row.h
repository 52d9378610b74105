/*
 * replaced_row.h
 *	  Rows that the learner has updated by a delete and an insert (locks/replaced_row.c).
 */
#ifndef PAXOS_LOCKS_REPLACED_ROW_H
#define PAXOS_LOCKS_REPLACED_ROW_H

#include "storage/itemptr.h"
#include "utils/relcache.h"

/* The learner is about to replace a row. */
extern void paxos_replaced_row_note(void);

/*
 * The heap has reported this row version as deleted, or a later version of it.  If the learner has in fact
 * replaced the row, returns true and the place of its current version.
 */
extern bool paxos_replaced_row_find(Relation rel, ItemPointerData tid, ItemPointer current);

extern Size paxos_replaced_row_shmem_size(void);
extern void paxos_replaced_row_shmem_init(void);

#endif /* PAXOS_LOCKS_REPLACED_ROW_H */
