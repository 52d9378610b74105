/*
 * row_wait.h
 *	  Which transactions wait for the row locks of which others (locks/manager.c).
 */
#ifndef PAXOS_LOCKS_ROW_WAIT_H
#define PAXOS_LOCKS_ROW_WAIT_H

#include "nodes/pg_list.h"

#include "core/px_base.h"

typedef struct PaxosRowWait
{
	px_node node;
	int pid;
	px_node blocker_node;
	int blocker_pid;
	int64 table_id;
	const char *mode;
} PaxosRowWait;

/* All waits of the cluster if this node is the lock manager, and NIL otherwise. */
extern List *paxos_row_lock_waits(void);

#endif /* PAXOS_LOCKS_ROW_WAIT_H */
