/*
 * pending_rows.h
 *	  Storing rows in pending indexes (apply/pending_rows.c).
 */
#ifndef PAXOS_APPLY_PENDING_ROWS_H
#define PAXOS_APPLY_PENDING_ROWS_H

#include "access/tableam.h"

#include "apply/open_table.h"
#include "base/compat.h"

/* Moves the table's pending indexes from t->result, where they have just been opened, to t->pending. */
extern void paxos_pending_set_apart(PaxosApplyTable *t);
extern void paxos_pending_close(PaxosApplyTable *t);

/* Adds a row that has been stored to those indexes. */
extern void paxos_pending_insert(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row,
								 bool update, PaxosUpdateIndexes which);

/* Has that raised an error, and the index not been given up yet? */
extern bool paxos_pending_failed(void);

/* Returns that index, or InvalidOid, and forgets it. */
extern Oid paxos_pending_take_failed(void);

/* INDEX_ATTR_BITMAP_KEY as it is on a node without pending indexes. */
extern Bitmapset *paxos_key_columns_without_pending(Relation rel);

#endif /* PAXOS_APPLY_PENDING_ROWS_H */
