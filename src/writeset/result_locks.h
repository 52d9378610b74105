/*
 * result_locks.h
 *	  The locks that formatting a statement's result needs (writeset/result_locks.c).
 */
#ifndef PAXOS_WRITESET_RESULT_LOCKS_H
#define PAXOS_WRITESET_RESULT_LOCKS_H

#include "executor/tuptable.h"

/* For all rows of one result.  Begins as zeros. */
typedef struct PaxosResultLocks
{
	List *types;     /* whose relations are locked */
	bool external;   /* a value is stored out of line */
	bool incomplete; /* a value can need further locks */
} PaxosResultLocks;

/* Can a value of one of these columns need any? */
extern bool paxos_result_may_need_locks(TupleDesc desc);

/* Takes those of one row. */
extern void paxos_result_lock(TupleTableSlot *row, PaxosResultLocks *locks);

#endif /* PAXOS_WRITESET_RESULT_LOCKS_H */
