/*
 * call_rows.h
 *	  Does a statement use the rows that its call returns (keyed/call_rows.c)?
 */
#ifndef PAXOS_KEYED_CALL_ROWS_H
#define PAXOS_KEYED_CALL_ROWS_H

#include "nodes/plannodes.h"

/* The plan consists of one call of this function (writeset/lone_call.c).  True if in doubt. */
extern bool paxos_plan_uses_rows(const Plan *plan, Oid function);

#endif /* PAXOS_KEYED_CALL_ROWS_H */
