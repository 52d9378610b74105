/*
 * index_entry.h
 *	  Index entries that fit on every node (apply/index_entry.c).
 */
#ifndef PAXOS_APPLY_INDEX_ENTRY_H
#define PAXOS_APPLY_INDEX_ENTRY_H

#include "executor/tuptable.h"
#include "nodes/parsenodes.h"
#include "utils/relcache.h"

/* Can this value of the row get another form when the row is stored?  It is not null, and 'column' counts from 0. */
extern bool paxos_index_entry_may_compress(Relation rel, TupleTableSlot *row, int column);

/*
 * SET STORAGE and SET COMPRESSION also change an index whose keys have another type than the column, such as the elements of
 * an array in GIN.  A node that creates the index later would not get that change, so this undoes it.
 */
extern void paxos_index_entry_after_alter(const AlterTableStmt *stmt);

extern void paxos_index_entry_install_hooks(void);

#endif /* PAXOS_APPLY_INDEX_ENTRY_H */
