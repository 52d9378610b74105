/*
 * normalize.h
 *	  A row is stored as other nodes will read it from its text (tables/normalize.c).
 */
#ifndef PAXOS_TABLES_NORMALIZE_H
#define PAXOS_TABLES_NORMALIZE_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

/* Replaces the values that would change, in either the generated columns or the others.  Returns their numbers. */
extern List *paxos_normalize_values(TupleTableSlot *row, bool generated);

/* For a row that the executor has checked already. */
extern void paxos_normalize_row(Relation rel, TupleTableSlot *row);

#endif /* PAXOS_TABLES_NORMALIZE_H */
