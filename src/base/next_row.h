/*
 * next_row.h
 *	  Finds rows by their key without an index, if they are sought in the order in which they are stored.
 */
#ifndef PAXOS_BASE_NEXT_ROW_H
#define PAXOS_BASE_NEXT_ROW_H

#include "executor/tuptable.h"
#include "storage/block.h"
#include "storage/itemptr.h"
#include "utils/relcache.h"

/* One that is filled with zeros finds nothing. */
typedef struct PaxosNextRow
{
	ItemPointerData last; /* of the row that was found last */
	BlockNumber blocks;   /* of the table, when the search began */
	int misses;           /* since the last row that was found here */
} PaxosNextRow;

/* The caller keeps a lock on the table from here on. */
extern void paxos_next_row_begin(PaxosNextRow *next, Relation rel);

/* Notes a row that was found in another way. */
extern void paxos_next_row_after(PaxosNextRow *next, const TupleTableSlot *row);

/*
 * Looks for the key among the rows that follow the last one, with SnapshotSelf.  False does not mean that the table
 * has no such row.  'row' must have been made by table_slot_create().
 */
extern bool paxos_next_row_find(PaxosNextRow *next, Relation rel, int n_key, const AttrNumber *key,
								const Datum *values, TupleTableSlot *row);

#endif /* PAXOS_BASE_NEXT_ROW_H */
