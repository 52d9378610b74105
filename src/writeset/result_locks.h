/*
 * result_types.h
 *	  Locks on the row types in a statement's result (writeset/result_types.c).
 */
#ifndef PAXOS_WRITESET_RESULT_TYPES_H
#define PAXOS_WRITESET_RESULT_TYPES_H

#include "executor/tuptable.h"

/* Can a value of one of these columns be or contain a row of a table or composite type? */
extern bool paxos_result_may_hold_rows(TupleDesc desc);

/* Takes the locks that formatting the row can need.  'seen' is what the call for the previous row has returned, or NIL. */
extern List *paxos_result_lock_types(TupleTableSlot *row, List *seen);

#endif /* PAXOS_WRITESET_RESULT_TYPES_H */
