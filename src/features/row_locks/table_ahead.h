/*
 * table_ahead.h
 *	  No more round trips for a transaction that locks row after row (row_locks/table_ahead.c).
 */
#ifndef PAXOS_ROW_LOCKS_TABLE_AHEAD_H
#define PAXOS_ROW_LOCKS_TABLE_AHEAD_H

#include "utils/relcache.h"

#include "row_locks/transaction.h"

/* Most transactions wait less often for the lock manager. */
#define PAXOS_TABLE_AHEAD_AFTER 8

/* A transaction that has waited so often is about to wait again, for these locks. */
extern void paxos_table_ahead_before_message(Relation rel, const PaxosRowLocks *wanted);

#endif /* PAXOS_ROW_LOCKS_TABLE_AHEAD_H */
