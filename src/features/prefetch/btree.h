/*
 * btree.h
 *	  Where a key is in a B-tree, without reading its leaf (prefetch/btree.c).
 */
#ifndef PAXOS_PREFETCH_BTREE_H
#define PAXOS_PREFETCH_BTREE_H

#include "access/nbtree.h"

/*
 * From the values of a table's row, by attribute number.  The index has no expressions.  The key stands before all equal
 * entries, or behind them if it is for a new one.
 */
extern BTScanInsert paxos_btree_key(Relation index, const NullableDatum *row, bool is_new);

/* Reads only inner pages.  InvalidBlockNumber if the index is empty, or has just changed. */
extern BlockNumber paxos_btree_leaf(Relation index, BTScanInsert key);

/* Reads the leaf, and returns how many places of rows with that key it has stored. */
extern int paxos_btree_places(Relation index, BTScanInsert key, BlockNumber leaf,
							  ItemPointerData *places, int most);

#endif /* PAXOS_PREFETCH_BTREE_H */
