/*
 * progress.h
 *	  How far the subscriptions of all nodes have come (logical/progress.c).
 */
#ifndef PAXOS_LOGICAL_PROGRESS_H
#define PAXOS_LOGICAL_PROGRESS_H

#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/* The table in schema paxos. */
#define PAXOS_PROGRESS_TABLE "logical_progress"

/* Of a worker of this node. */
typedef struct PaxosLogicalProgress
{
	Oid subscription;
	int64 table_id; /* whose initial copy it makes; 0 for the apply worker */
	Oid relid;      /* of that table then */
	XLogRecPtr lsn; /* on the publisher; invalid: the entry is to be deleted */
} PaxosLogicalProgress;

/* The entries of this node, as it has applied the log. */
extern List *paxos_logical_progress_of_node(void);

/* The names of the slots that a node has recorded, as String *.  An earlier node can have had its number. */
extern List *paxos_logical_slots_of(px_node node, bool of_this_server);

/* The row of a write set that stores or deletes an entry of this node. */
extern PaxosSetRow paxos_logical_progress_row(const PaxosLogicalProgress *progress,
											  const char *subscription_name);

/* Does what such a row says.  55000 if the table is missing. */
extern void paxos_logical_progress_apply(const PaxosSetRow *row);

#endif /* PAXOS_LOGICAL_PROGRESS_H */
