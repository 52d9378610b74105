/*
 * locking_clause.h
 *	  Rows of consensus tables that a statement locks (row_locks/locking_clause.c), for the dispatcher.
 */
#ifndef PAXOS_ROW_LOCKS_LOCKING_CLAUSE_H
#define PAXOS_ROW_LOCKS_LOCKING_CLAUSE_H

#include "executor/execdesc.h"
#include "nodes/plannodes.h"

/*
 * Does the statement change or lock the rows of this range table entry, and so need the privileges for that?  The only
 * scan below ModifyTable or LockRows need not: it can be that of a view with an INSTEAD OF trigger, for example.
 */
extern bool paxos_plan_locks_rows_of(const PlannedStmt *stmt, Index scanrelid);

/* Before the executor starts: does it lock rows of consensus tables? */
extern bool paxos_rowlock_announce(PlannedStmt *stmt);

/* It has started. */
extern void paxos_rowlock_watch(QueryDesc *query);

#endif /* PAXOS_ROW_LOCKS_LOCKING_CLAUSE_H */
