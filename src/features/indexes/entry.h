/*
 * entry.h
 *	  Index entries that fit on every node (indexes/entry.c).
 */
#ifndef PAXOS_INDEXES_ENTRY_H
#define PAXOS_INDEXES_ENTRY_H

#include "nodes/execnodes.h"
#include "nodes/parsenodes.h"
#include "utils/relcache.h"

#include "base/hook_call.h"

/* Call this for an open index of a consensus table.  It is enough to have it open when a row is stored. */
extern void paxos_index_entry_prepare(Relation index);

/* Has it a BRIN, GiST or SP-GiST index? */
extern bool paxos_has_limited_index(Relation table);

/* Raises 54000 if the row exceeds the limits of such an index, among those that are open. */
extern void paxos_index_entry_check_row(const ResultRelInfo *table, TupleTableSlot *row,
										EState *estate);

/* The same for all rows, if other nodes are about to get them.  Expressions are evaluated as the table's owner. */
extern void paxos_index_entry_check_table(Oid relid);

/*
 * SET STORAGE and SET COMPRESSION also change an index whose keys have another type than the column, such as the elements of
 * an array in GIN.  A node that creates the index later would not get that change, so this undoes it.
 */
extern void paxos_index_entry_after_alter(const AlterTableStmt *stmt);

extern PaxosAccessHandler paxos_index_entry_access;
extern void paxos_index_entry_install_hooks(void);

#endif /* PAXOS_INDEXES_ENTRY_H */
