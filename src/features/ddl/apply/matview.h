/*
 * matview.h
 *	  Materialized views at the slot, and in a snapshot (ddl/apply/matview.c).
 */
#ifndef PAXOS_DDL_APPLY_MATVIEW_H
#define PAXOS_DDL_APPLY_MATVIEW_H

#include "nodes/parsenodes.h"

/* Parse analysis of CREATE MATERIALIZED VIEW, which PostgreSQL does before it executes the statement. */
extern CreateTableAsStmt *paxos_matview_analyze(Node *stmt, const char *sql);

/* Makes the relation a materialized view that is populated, or not.  Leaves its rows alone. */
extern void paxos_matview_set_state(const RefreshMatViewStmt *stmt);

/* Gives one that has no query yet that of the statement. */
extern void paxos_matview_set_query(Oid relid, Node *stmt, const char *sql);

/* Before all consensus tables are dropped: the materialized views among them depend on nothing any more. */
extern void paxos_matviews_to_tables(void);

#endif /* PAXOS_DDL_APPLY_MATVIEW_H */
