/*
 * statement.h
 *	  LOCK TABLE, TRUNCATE and maintenance commands on all nodes (table_locks/statement.c).
 */
#ifndef PAXOS_TABLE_LOCKS_STATEMENT_H
#define PAXOS_TABLE_LOCKS_STATEMENT_H

#include "nodes/parsenodes.h"

/* All are called before PostgreSQL executes the statement, and do nothing with paxos.row_locks = local. */
extern void paxos_lock_for_lock_table(const LockStmt *stmt, bool top_level);
extern void paxos_lock_for_truncate(const TruncateStmt *stmt);

/* Is it VACUUM FULL, CLUSTER, or REINDEX without CONCURRENTLY? */
extern bool paxos_is_rebuild(const Node *stmt);

/* For VACUUM FULL, CLUSTER and REINDEX of one table or index.  Other statements are ignored. */
extern void paxos_lock_for_maintenance(const Node *stmt, bool top_level);

/* Has the current user the privilege for such commands on the relation, which must exist? */
extern bool paxos_may_maintain(Oid relid);

#endif /* PAXOS_TABLE_LOCKS_STATEMENT_H */
