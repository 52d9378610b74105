/*
 * apply.h
 *	  What applying a write set needs for logical replication (logical/apply.c).
 */
#ifndef PAXOS_LOGICAL_APPLY_H
#define PAXOS_LOGICAL_APPLY_H

#include "command/command.h"

/* The columns of PAXOS_ROW_MESSAGE, from 0.  Those of PAXOS_ROW_PROGRESS are the ones of paxos.logical_progress. */
#define PAXOS_MESSAGE_TRANSACTIONAL 0 /* "t" or "f" */
#define PAXOS_MESSAGE_PREFIX 1
#define PAXOS_MESSAGE_CONTENT 2 /* a bytea in hex format */

/* For a row with PAXOS_NO_TABLE. */
extern void paxos_apply_extra_row(const PaxosSetRow *row);

#endif /* PAXOS_LOGICAL_APPLY_H */
