/*
 * point_read.h
 *	  Statements for which a row lock replaces the read index (reads/point_read.c).
 */
#ifndef PAXOS_READS_POINT_READ_H
#define PAXOS_READS_POINT_READ_H

#include "executor/execdesc.h"

/* Does a lock on a row or on a new key prove now that this node has applied all its changes? */
extern bool paxos_row_locks_replace_read_index(void);

/* Is it such a statement?  Then it need not wait before its executor starts. */
extern bool paxos_is_point_read(const PlannedStmt *stmt);

/* After the executor of such a statement has started: make it lock its row, or wait, before it scans. */
extern void paxos_point_read_watch(QueryDesc *query);

#endif /* PAXOS_READS_POINT_READ_H */
