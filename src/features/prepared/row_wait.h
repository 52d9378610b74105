/*
 * row_wait.h
 *	  Waiting for the rows and unique values of prepared transactions (prepared/row_wait.c).
 */
#ifndef PAXOS_PREPARED_ROW_WAIT_H
#define PAXOS_PREPARED_ROW_WAIT_H

#include "access/twophase.h"
#include "executor/tuptable.h"
#include "nodes/lockoptions.h"
#include "storage/lmgr.h"

#include "replicated/pins.h"

/* Can a row belong to a prepared transaction, or to one of this node that will become one? */
static inline bool
paxos_rows_may_be_prepared(void)
{
	return unlikely((max_prepared_xacts | (int) pg_atomic_read_u32(paxos_pinned_sets)) != 0);
}

/* What the heap is about to do. */
typedef struct PaxosRowRequest
{
	Relation rel;
	ItemPointerData tid;
	LockTupleMode mode;
	XLTW_Oper operation;   /* XLTW_Lock, XLTW_Update or XLTW_Delete */
	TupleTableSlot *after; /* for an update */
	LockWaitPolicy policy;
	bool is_queued; /* set by the wait */
} PaxosRowRequest;

/* Returns false if the row is to be skipped.  Otherwise call the heap, and then the second function. */
extern bool paxos_prepared_await_row(PaxosRowRequest *request);
extern void paxos_prepared_leave_queue(PaxosRowRequest *request);

extern void paxos_prepared_await_new_rows(Relation rel, TupleTableSlot **rows, int n);

#endif /* PAXOS_PREPARED_ROW_WAIT_H */
