/*
 * explain.h
 *	  EXPLAIN ANALYZE of a statement that creates a consensus table from a query (ddl/origin/explain.c).
 */
#ifndef PAXOS_DDL_ORIGIN_EXPLAIN_H
#define PAXOS_DDL_ORIGIN_EXPLAIN_H

#include "base/utility.h"

/* The CREATE TABLE AS or CREATE MATERIALIZED VIEW that the statement executes, or NULL. */
extern CreateTableAsStmt *paxos_explained_creation(const ExplainStmt *stmt);

/* Executes such an EXPLAIN. */
extern void paxos_explain_creation(PaxosUtility *u);

/* The target of a prepared statement that creates a table, if the statement executes one; or NULL. */
extern IntoClause *paxos_explained_prepared_into(const ExplainStmt *stmt);

#endif /* PAXOS_DDL_ORIGIN_EXPLAIN_H */
