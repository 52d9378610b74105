/*
 * definitions.h
 *	  Statements see all DDL that has returned before they began (reads/definitions.c).
 */
#ifndef PAXOS_READS_DEFINITIONS_H
#define PAXOS_READS_DEFINITIONS_H

#include "executor/execdesc.h"

#include "base/hook_call.h"

/* Does it ask which objects or privileges there are? */
extern bool paxos_reads_definitions(const PlannedStmt *stmt);

extern bool paxos_plan_has_consensus_table(const PlannedStmt *stmt);

/*
 * For a query that has waited for the log.  If its plan is outdated, it is planned again before it runs, or 57P03 is
 * raised.  'query' is NULL if it is running already.
 */
extern void paxos_definitions_confirm(QueryDesc *query);

/* For any other query.  Waits if this node has a doubt.  'reads': it reads consensus tables, with an older snapshot. */
extern void paxos_definitions_check(QueryDesc *query, bool reads);

extern PaxosUtilityHandler paxos_definitions_utility;

#endif /* PAXOS_READS_DEFINITIONS_H */
