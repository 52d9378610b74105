/*
 * row_wait.h
 *	  Which transactions wait for the row locks of which others (row_locks/manager.c).
 */
#ifndef PAXOS_ROW_LOCKS_ROW_WAIT_H
#define PAXOS_ROW_LOCKS_ROW_WAIT_H

#include "nodes/pg_list.h"

#include "core/px_base.h"

typedef struct PaxosRowLocker
{
	px_node node;
	int pid;
} PaxosRowLocker;

typedef struct PaxosRowWait
{
	PaxosRowLocker waiter;
	int64 table_id;
	const char *mode;
	int n_blockers;
	PaxosRowLocker blockers[FLEXIBLE_ARRAY_MEMBER];
} PaxosRowWait;

/* All waits of the cluster if this node is the lock manager, and NIL otherwise. */
extern List *paxos_row_lock_waits(void);

#endif /* PAXOS_ROW_LOCKS_ROW_WAIT_H */
