/*
 * queue.h
 *	  Of many sessions that want one row, one waits at the row, and the others wait in a queue
 *	  (row_locks/queue.c).
 */
#ifndef PAXOS_ROW_LOCKS_QUEUE_H
#define PAXOS_ROW_LOCKS_QUEUE_H

#include "executor/execdesc.h"

/* A statement that has been started, and changes rows of consensus tables. */
extern void paxos_row_queue_watch(QueryDesc *query);

/* A scan for rows of this consensus table, which are to be changed or locked as if they were. */
extern void paxos_row_queue_watch_scan(PlanState *scan);

/* This transaction has done its work, and waits for the log: who is next may go to its rows, and wait there. */
extern void paxos_row_queue_call_next(void);

extern void paxos_row_locks_queue_forget(void);

#endif /* PAXOS_ROW_LOCKS_QUEUE_H */
