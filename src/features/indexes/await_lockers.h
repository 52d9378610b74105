/*
 * await_lockers.h
 *	  Waiting for the transactions that use a table, on all nodes (indexes/await_lockers.c).
 */
#ifndef PAXOS_INDEXES_AWAIT_LOCKERS_H
#define PAXOS_INDEXES_AWAIT_LOCKERS_H

/* Returns when those that have it locked now have ended, and it has no pending index.  lock_timeout applies. */
extern void paxos_await_lockers(int64 table_id);

#endif /* PAXOS_INDEXES_AWAIT_LOCKERS_H */
