/*
 * built_in.h
 *	  Whether a built-in object is still as initdb has made it (base/built_in.c).
 */
#ifndef PAXOS_BASE_BUILT_IN_H
#define PAXOS_BASE_BUILT_IN_H

#include "catalog/pg_proc.h"
#include "nodes/nodes.h"

/*
 * Has it got another name, schema or meaning on this node?  Volatility, privileges, the owner and hints for the planner do
 * not count.  False for an object that is not built in.
 */
extern bool paxos_built_in_is_redefined(Oid class_id, Oid object_id);

/* As func_volatile(), but a built-in function has the volatility that it has on a new server. */
extern char paxos_original_volatility(Oid function);

/* Gives a copy of a built-in function's row the original name, language and volatility. */
extern void paxos_make_original(FormData_pg_proc *function);

/* As contain_mutable_functions(), but also for a built-in function that only this node takes for immutable. */
extern bool paxos_contains_mutable(Node *expr);

#endif /* PAXOS_BASE_BUILT_IN_H */
