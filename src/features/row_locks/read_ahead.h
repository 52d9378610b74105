/*
 * read_ahead.h
 *	  One round trip for the locks of many rows of a statement (row_locks/read_ahead.c).
 */
#ifndef PAXOS_ROW_LOCKS_READ_AHEAD_H
#define PAXOS_ROW_LOCKS_READ_AHEAD_H

#include "executor/execdesc.h"
#include "utils/relcache.h"

/* The running statements that may read ahead, or NULL. */
extern struct PaxosReader *paxos_readers_ahead;

/* Is a row being read now whose turn has not come? */
extern bool paxos_reading_ahead;

/* A statement that changes consensus tables has been started, and nothing else will replace the functions of its nodes. */
extern void paxos_read_ahead_watch(QueryDesc *query);

/* A row of this table is about to wait for an answer of the lock manager.  Returns whether many rows can share that. */
extern bool paxos_read_ahead_before_message(Relation rel);

/* Was this the key of a drawn number when its row was read?  A sequence knows only its last number. */
extern bool paxos_read_ahead_has_drawn(uint64 key);

#endif /* PAXOS_ROW_LOCKS_READ_AHEAD_H */
