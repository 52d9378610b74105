/*
 * next_locks.h
 *	  The locks that the next rows of a statement will need (row_locks/next_locks.c).
 */
#ifndef PAXOS_ROW_LOCKS_NEXT_LOCKS_H
#define PAXOS_ROW_LOCKS_NEXT_LOCKS_H

#include "nodes/execnodes.h"

/* Is it a table or partition whose rows the node changes? */
extern bool paxos_statement_stores_in(const ModifyTableState *modify, Relation rel);

/* If so: has the locks kept ahead that these rows of the node's source will need there. */
extern void paxos_keep_next_locks(const ModifyTableState *modify, Relation rel, HeapTuple *rows,
								  int n);

#endif /* PAXOS_ROW_LOCKS_NEXT_LOCKS_H */
