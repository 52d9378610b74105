/*
 * explain.h
 *	  EXPLAIN ANALYZE of a statement that creates a consensus table from a query (ddl/explain.c).
 */
#ifndef PAXOS_DDL_EXPLAIN_H
#define PAXOS_DDL_EXPLAIN_H

#include "base/utility.h"

/* The CREATE TABLE AS or CREATE MATERIALIZED VIEW that the statement executes, or NULL. */
extern CreateTableAsStmt *paxos_explained_creation(const ExplainStmt *stmt);

/* Executes such an EXPLAIN. */
extern void paxos_explain_creation(PaxosUtility *u);

#endif /* PAXOS_DDL_EXPLAIN_H */
