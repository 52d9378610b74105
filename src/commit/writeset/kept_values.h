/*
 * kept_values.h
 *	  The TOASTed values that a transaction has left unchanged (writeset/kept_values.c).
 */
#ifndef PAXOS_WRITESET_KEPT_VALUES_H
#define PAXOS_WRITESET_KEPT_VALUES_H

#include "executor/tuptable.h"
#include "nodes/bitmapset.h"
#include "utils/snapshot.h"

#include "writeset/capture.h"

/* Can this stored row have such values, and can all members read a set that leaves them out? */
extern bool paxos_kept_values_possible(TupleTableSlot *row);

/* Shows the rows as they were before the transaction.  The caller unregisters it. */
extern Snapshot paxos_kept_values_snapshot(void);

/*
 * The numbers of the columns that need not be sent with 'row'.  In a table with a primary key, 'former' is what that
 * snapshot shows under the same key, and is overwritten.  Otherwise it is the version that other nodes will replace.
 */
extern Bitmapset *paxos_kept_values(const PaxosCapture *set, const PaxosCaptureTable *table,
									Relation rel, TupleTableSlot *former, TupleTableSlot *row);

/* The same if other nodes repeat the update from 'former' to 'row' (writeset/in_order.c). */
extern Bitmapset *paxos_kept_by_update(TupleTableSlot *former, TupleTableSlot *row);

#endif /* PAXOS_WRITESET_KEPT_VALUES_H */
