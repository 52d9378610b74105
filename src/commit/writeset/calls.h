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

/* One of these that has a body, and for which 'test' is true. */
extern bool paxos_calls_reading_body(const PlannedStmt *stmt, bool (*test)(Oid function));

/* A function that looks a large object up. */
extern bool paxos_calls_large_object_lookup(const PlannedStmt *stmt);

/* A SELECT that calls a function which may write a consensus table. */
extern bool paxos_calls_writer(const PlannedStmt *stmt);

/* A SELECT that does nothing but this call of paxos_cas() or a related function.  It does not count as the former. */
extern bool paxos_consists_of_call(const PlannedStmt *stmt, const Node *call);

/* A SELECT that calls a function with a body, for which 'test' is true. */
extern bool paxos_calls_user_function(const PlannedStmt *stmt, bool (*test)(Oid function));

/* A function such as has_table_privilege(). */
extern bool paxos_calls_privilege_inquiry(const PlannedStmt *stmt);

/* What PostgreSQL's functions do with large objects, as bits. */
typedef enum PaxosLargeObjectUse
{
	PAXOS_LARGE_OBJECT_UNUSED = 0,
	PAXOS_LARGE_OBJECT_LOOKS_UP = 1, /* by its OID, so the node must be up to date */
	PAXOS_LARGE_OBJECT_CHANGES = 2,
	PAXOS_LARGE_OBJECT_LOOKS_UP_AND_CHANGES = 3
} PaxosLargeObjectUse;

extern PaxosLargeObjectUse paxos_large_object_use(Oid function);

extern PaxosPlannerHandler paxos_calls_plan;

#endif /* PAXOS_WRITESET_CALLS_H */
