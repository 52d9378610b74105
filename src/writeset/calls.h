/*
 * calls.h
 *	  Queries that call functions which may read or write consensus tables (writeset/calls.c).
 */
#ifndef PAXOS_WRITESET_CALLS_H
#define PAXOS_WRITESET_CALLS_H

#include "nodes/plannodes.h"

#include "base/hook_call.h"

/* A function that may read with the snapshot of the statement that calls it. */
extern bool paxos_calls_reader(const PlannedStmt *stmt);

/* A SELECT that calls a function which may write a consensus table. */
extern bool paxos_calls_writer(const PlannedStmt *stmt);

/* A SELECT that calls a function with a body, for which 'test' is true. */
extern bool paxos_calls_user_function(const PlannedStmt *stmt, bool (*test)(Oid function));

/* A function such as has_table_privilege(). */
extern bool paxos_calls_privilege_inquiry(const PlannedStmt *stmt);

extern PaxosPlannerHandler paxos_calls_plan;

#endif /* PAXOS_WRITESET_CALLS_H */
