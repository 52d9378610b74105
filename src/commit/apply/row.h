/*
 * row.h
 *	  The learner takes a row: to lock it, to replace it, to delete it, without waiting in the heap
 *	  for a session of this node.
 */
#ifndef PAXOS_APPLY_ROW_H
#define PAXOS_APPLY_ROW_H

#include "access/tableam.h"
#include "nodes/lockoptions.h"

#include "apply/open_table.h"
#include "base/compat.h"

/*
 * Lock t->found, to the transaction's end; delete it; put t->fresh in its place.  Whoever has it is
 * ended.  'indexes': those that want a new entry.
 */
extern void paxos_apply_lock(PaxosApplyTable *t, LockTupleMode mode);
/* With 'moved', a statement that has seen the row fails instead of skipping it. */
extern void paxos_apply_delete(PaxosApplyTable *t, bool moved);
extern void paxos_apply_replace(PaxosApplyTable *t, PaxosUpdateIndexes *indexes);

/* Makes t->found the successor of a row version that this transaction has deleted. */
extern void paxos_apply_link(PaxosApplyTable *t, ItemPointerData deleted);

#endif /* PAXOS_APPLY_ROW_H */
