/*
 * entry.h
 *	  Index entries that fit on every node (indexes/entry.c).
 */
#ifndef PAXOS_INDEXES_ENTRY_H
#define PAXOS_INDEXES_ENTRY_H

#include "nodes/parsenodes.h"
#include "utils/relcache.h"

#include "base/hook_call.h"

/* Call this for an open index of a consensus table.  It is enough to have it open when a row is stored. */
extern void paxos_index_entry_prepare(Relation index);

/*
 * SET STORAGE and SET COMPRESSION also change an index whose keys have another type than the column, such as the elements of
 * an array in GIN.  A node that creates the index later would not get that change, so this undoes it.
 */
extern void paxos_index_entry_after_alter(const AlterTableStmt *stmt);

extern PaxosAccessHandler paxos_index_entry_access;
extern void paxos_index_entry_install_hooks(void);

#endif /* PAXOS_INDEXES_ENTRY_H */
