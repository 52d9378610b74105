/*
 * node_row.h
 *	  The row paxos.node: who this node is, and whether it may vote.
 */
#ifndef PAXOS_ACCEPTOR_NODE_ROW_H
#define PAXOS_ACCEPTOR_NODE_ROW_H

#include "utils/uuid.h"

#include "base/shmem.h"

/*
 * For a transaction that has changed the row, under the acceptor lock.  From its commit until the
 * next paxos_node_load() the node is "starting", as after a restart: statements wait instead of
 * acting on the former state.  The commit wakes the workers, which load it.
 */
extern void paxos_node_reload_at_commit(void);

/*
 * ---- the row of paxos.node, for those that form a cluster ----
 */
#define PAXOS_STAMP_BYTES 96

typedef struct PaxosNodeRow
{
	pg_uuid_t cluster_id;
	px_node node_id;
	bool begun;   /* state 'member' or 'removed', else 'forming' */
	bool removed; /* state 'removed': told so by another member, or by the log */
	uint64 incarnation;
	uint64 system_identifier;
	uint32 timeline;
	char sentinel[PAXOS_STAMP_BYTES];     /* acceptor/identity.c; "": none */
	char backup_label[PAXOS_STAMP_BYTES]; /* of backup_label.old; "": none */
	char doubt[PAXOS_ERROR_TEXT];         /* found to have forgotten something:
										 * does not vote; "": not so */
	px_ballot overruled_promised;         /* an operator said that this node has */
	px_slot overruled_accepted;           /* forgotten nothing, whatever members
										 * remember, up to here */
} PaxosNodeRow;

/* Under the active snapshot; false if there is none. */
extern bool paxos_node_row_read(PaxosNodeRow *row);

/* Insert it, or replace the one there.  Needs the acceptor lock. */
extern void paxos_node_row_write(const PaxosNodeRow *row);

extern void paxos_node_row_at_outcome(bool committed);

#endif /* PAXOS_ACCEPTOR_NODE_ROW_H */
