/*
 * function_uses.h
 *	  Checking the objects that the function of an index uses (gate/function_uses.c).
 */
#ifndef PAXOS_GATE_FUNCTION_USES_H
#define PAXOS_GATE_FUNCTION_USES_H

#include "catalog/objectaddress.h"
#include "fmgr.h"
#include "nodes/parsenodes.h"

typedef struct PaxosRunningFunction
{
	FmgrInfo *info;
	bool is_installed;
	bool is_trusted;
} PaxosRunningFunction;

/* paxos_objects_involved() for the types of the actual arguments. */
extern List *paxos_objects_of_arguments(FmgrInfo *info);

/* Each raises an error unless the function may use the query that it has parsed, or variables of these types. */
extern void paxos_uses_check_query(const PaxosRunningFunction *function, Query *query,
								   const char *source);
extern void paxos_uses_check_types(const PaxosRunningFunction *function, const List *types);

/* For the result of paxos_function_hiding_objects(), with the search path of the call. */
extern void paxos_uses_check_hiding(const PaxosRunningFunction *function, const List *objects);

/* Raises 42501.  'why' is a sentence. */
extern void paxos_uses_refuse_call(const PaxosRunningFunction *function, const char *why);

/* Raises 0A000 for any relation, unless it is a system catalog and the function is trusted. */
extern void paxos_uses_check_relations(const PaxosRunningFunction *function,
									   const List *range_table);

#endif /* PAXOS_GATE_FUNCTION_USES_H */
