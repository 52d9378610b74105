/*
 * new_rows.h
 *	  Rows of a write set that no table has yet, stored many at a time (apply/new_rows.c).
 */
#ifndef PAXOS_APPLY_NEW_ROWS_H
#define PAXOS_APPLY_NEW_ROWS_H

#include "apply/open_table.h"

typedef struct PaxosNewRows PaxosNewRows;

/* Has the last attempt ended in an error?  Then rows are looked for, until one has succeeded. */
extern bool paxos_new_rows_failed(void);
extern void paxos_new_rows_forgive(void);

/*
 * Is there no room for one more?  Then those that wait have to be stored first.  The next one, empty,
 * to be filled with what lives until then.
 */
extern bool paxos_new_rows_full(const PaxosApplyTable *t);
extern TupleTableSlot *paxos_new_rows_next(PaxosApply *apply, PaxosApplyTable *t);

/* Store those that wait, if any. */
extern void paxos_new_rows_store(PaxosApply *apply, PaxosApplyTable *t);

/* No more of them will come; and the table is closed. */
extern void paxos_new_rows_end(PaxosApplyTable *t);
extern void paxos_new_rows_drop(PaxosApplyTable *t);

#endif /* PAXOS_APPLY_NEW_ROWS_H */
