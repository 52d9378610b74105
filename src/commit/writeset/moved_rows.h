/*
 * moved_rows.h
 *	  What has become of the row that had a primary key before the transaction (writeset/moved_rows.c).
 */
#ifndef PAXOS_WRITESET_MOVED_ROWS_H
#define PAXOS_WRITESET_MOVED_ROWS_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

#include "writeset/capture.h"

/* A row has been changed.  'before' is NULL for an insert, and 'after' for a delete. */
extern void paxos_moved_rows_note(PaxosCaptureTable *t, TupleTableSlot *before,
								  TupleTableSlot *after);

/* False if every row of the table either still has its key, or was deleted and leaves the key unused. */
extern bool paxos_moved_rows_possible(const PaxosCaptureTable *t);

/* A registered snapshot that shows the rows as other nodes have them before they apply the current step. */
extern Snapshot paxos_moved_rows_snapshot(const PaxosCapture *set);

/*
 * 'row' is a version in that snapshot, and 'current' is the row that has its key now, or an empty slot.  For
 * PAXOS_FATE_NEW_KEY, the newest version is left in 'row'.
 */
extern PaxosRowFate paxos_moved_rows_follow(Relation rel, TupleTableSlot *row,
											const TupleTableSlot *current);

#endif /* PAXOS_WRITESET_MOVED_ROWS_H */
