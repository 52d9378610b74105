/*
 * cost_limit.h
 *	  A limit on the work of a keyed command's conditions and expressions (apply/cost_limit.c).
 */
#ifndef PAXOS_APPLY_COST_LIMIT_H
#define PAXOS_APPLY_COST_LIMIT_H

#include "nodes/execnodes.h"

/* For each command.  Those of version 1.1 are not 'limited'. */
extern void paxos_cost_begin(bool limited);

/* Counts a value that is read.  Raises 54000 if the command exceeds the limit. */
extern void paxos_cost_count_value(Oid type, Datum value);

/* Makes the expression count its function calls.  It must not have been evaluated yet. */
extern void paxos_cost_count_calls(ExprState *state);

#endif /* PAXOS_APPLY_COST_LIMIT_H */
