/*
 * cost_limit.h
 *	  A limit on the work of a keyed command's conditions and expressions (keyed/cost_limit.c).
 */
#ifndef PAXOS_KEYED_COST_LIMIT_H
#define PAXOS_KEYED_COST_LIMIT_H

#include "nodes/execnodes.h"

/* For each command.  Those of version 1.1 are not 'limited'. */
extern void paxos_cost_begin(bool limited);

/* The size of a value of variable length, or 0. */
extern Size paxos_cost_size_of(Oid type, Datum value);

/* Counts a value that is read, and returns that size.  Raises 54000 if the command exceeds the limit. */
extern Size paxos_cost_count_value(Oid type, Datum value);

/* The same for testing whether a stored value is equal to an operand. */
extern void paxos_cost_count_equality(Oid type, Datum a, Datum b);

/* The same for rows that are scanned. */
extern void paxos_cost_count_rows(uint64 n);

/* Makes the expression count its function calls.  It must not have been evaluated yet. */
extern void paxos_cost_count_calls(ExprState *state);

#endif /* PAXOS_KEYED_COST_LIMIT_H */
