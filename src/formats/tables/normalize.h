/*
 * normalize.h
 *	  A row is stored as other nodes will read it from its text (tables/normalize.c).
 */
#ifndef PAXOS_TABLES_NORMALIZE_H
#define PAXOS_TABLES_NORMALIZE_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

/* For a row that the executor has checked already.  'old' is the row that it replaces, or NULL. */
extern void paxos_normalize_row(Relation rel, TupleTableSlot *row, ItemPointer old);

/* For a row whose generated columns have just been computed. */
extern void paxos_normalize_generated(Relation rel, TupleTableSlot *row);

/* For a value that ALTER TABLE has computed in this session, and that is not null. */
extern void paxos_normalize_computed(const FormData_pg_attribute *att, Datum *value);

#endif /* PAXOS_TABLES_NORMALIZE_H */
