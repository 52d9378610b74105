/*
 * find_rows.h
 *	  Finding the rows that a write set changes or locks in a table without a primary key (apply/find_rows.c).
 */
#ifndef PAXOS_APPLY_FIND_ROWS_H
#define PAXOS_APPLY_FIND_ROWS_H

#include "apply/open_table.h"
#include "command/command.h"

/* Before any row of the set is changed: call the first for each row with a key, and then the second. */
extern void paxos_find_want(PaxosApply *apply, PaxosApplyTable *t, const PaxosSetRow *row);
extern void paxos_find_rest(PaxosApplyTable *t);

/* Fetches the row into t->found.  Each change gets another one of several equal rows. */
extern bool paxos_find_take(PaxosApplyTable *t, const PaxosSetRow *row);

/*
 * An update is applied as a delete of t->found, and later as an insert of t->proposed.  The inserts come in the order of
 * the deletes, and each is linked to its old version.
 */
extern void paxos_find_replaces(PaxosApplyTable *t);
extern void paxos_find_replaced(PaxosApplyTable *t);

/* The set has been applied. */
extern void paxos_find_end(PaxosApplyTable *t);

/* Notes where this node has stored a row's 'new_version'.  '*versions' is created in 'cxt' if it is NULL. */
extern void paxos_versions_put(HTAB **versions, MemoryContext cxt, int64 table_id, uint64 version,
							   ItemPointerData tid);

/* Finds an 'old_version', and forgets it. */
extern bool paxos_versions_take(HTAB *versions, int64 table_id, uint64 version, ItemPointer tid);

#endif /* PAXOS_APPLY_FIND_ROWS_H */
