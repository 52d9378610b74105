/*
 * lone_call.h
 *	  Does a SELECT consist of one call of paxos_cas() or a related function (writeset/lone_call.c)?
 */
#ifndef PAXOS_WRITESET_LONE_CALL_H
#define PAXOS_WRITESET_LONE_CALL_H

#include "catalog/pg_proc.h"
#include "nodes/plannodes.h"

/* Is it one of these functions? */
extern bool paxos_is_keyed_function(const FormData_pg_proc *function);

/* Or a view. */
extern bool paxos_plan_names_table(const PlannedStmt *stmt);

/* For a query with one call of the function: its location in the text if the plan does nothing else, or -1. */
extern int paxos_lone_call_location(const PlannedStmt *stmt, Oid function);

#endif /* PAXOS_WRITESET_LONE_CALL_H */
