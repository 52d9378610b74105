/*
 * child_key.h
 *	  New keys that contain the key of a new parent row (row_locks/child_key.c).
 */
#ifndef PAXOS_ROW_LOCKS_CHILD_KEY_H
#define PAXOS_ROW_LOCKS_CHILD_KEY_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

/* Do all unique values of this new row contain a foreign key to a row that the transaction has inserted? */
extern bool paxos_has_new_parent(Relation rel, TupleTableSlot *row);

#endif /* PAXOS_ROW_LOCKS_CHILD_KEY_H */
