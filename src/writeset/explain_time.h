/*
 * explain_time.h
 *	  How long EXPLAIN takes to describe a plan (writeset/explain_time.c).
 */
#ifndef PAXOS_WRITESET_EXPLAIN_TIME_H
#define PAXOS_WRITESET_EXPLAIN_TIME_H

#include "executor/execdesc.h"
#include "nodes/parsenodes.h"

/* Is it too long for the apply worker to wait? */
extern bool paxos_explain_is_slow(const ExplainStmt *stmt, QueryDesc *query);

#endif /* PAXOS_WRITESET_EXPLAIN_TIME_H */
