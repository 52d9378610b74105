/*
 * lock_statement.h
 *	  LOCK TABLE and TRUNCATE on all nodes (hooks/lock_statement.c).
 */
#ifndef PAXOS_HOOKS_LOCK_STATEMENT_H
#define PAXOS_HOOKS_LOCK_STATEMENT_H

#include "nodes/parsenodes.h"

/* Both are called before PostgreSQL executes the statement, and do nothing with paxos.table_locks = local. */
extern void paxos_lock_for_lock_table(const LockStmt *stmt, bool top_level);
extern void paxos_lock_for_truncate(const TruncateStmt *stmt);

#endif /* PAXOS_HOOKS_LOCK_STATEMENT_H */
