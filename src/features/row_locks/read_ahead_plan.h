/*
 * read_ahead_plan.h
 *	  Which statements can read their rows early (row_locks/read_ahead_plan.c).
 */
#ifndef PAXOS_ROW_LOCKS_READ_AHEAD_PLAN_H
#define PAXOS_ROW_LOCKS_READ_AHEAD_PLAN_H

#include "nodes/execnodes.h"

typedef enum PaxosReadAhead
{
	PAXOS_READ_AHEAD_UNKNOWN,
	PAXOS_READ_AHEAD_NEVER,
	PAXOS_READ_AHEAD_DRAWS, /* an INSERT into one table, which would draw its numbers early */
	PAXOS_READ_AHEAD_FREELY
} PaxosReadAhead;

/* May the node's source run before the node has stored the earlier rows? */
extern PaxosReadAhead paxos_plan_can_read_ahead(ModifyTableState *modify);

#endif /* PAXOS_ROW_LOCKS_READ_AHEAD_PLAN_H */
