/*
 * origin.h
 *	  DDL that affects the code of indexes, on its origin (gate/origin.c).
 */
#ifndef PAXOS_GATE_ORIGIN_H
#define PAXOS_GATE_ORIGIN_H

#include "nodes/pg_list.h"

#include "command/command.h"

/* Can executing the statement run such code?  Then it has to be part of a transaction. */
extern bool paxos_code_in_statement(const PaxosDdlOp *op);

/* Raises 42501 unless the indexes of a table that is to be converted may use their functions.  Takes its copy. */
extern void paxos_code_check_conversion(Oid copy);

/* Before a local table is converted: evaluates the indexes of its empty copy for all its rows, as a learner will. */
extern void paxos_code_try_rows(Oid copy, Oid relid);

typedef struct PaxosCodeBefore
{
	List *users;
	List *exact;      /* the same, without functions of other roles that they merely mention */
	char *definition; /* of the object that the step redefines, or NULL */
} PaxosCodeBefore;

/* Call these around each step of a transaction.  The second can raise an error, and can add steps. */
extern PaxosCodeBefore paxos_code_before_step(const PaxosDdlOp *op);
extern void paxos_code_after_step(const PaxosDdlOp *op, const PaxosCodeBefore *before);

/* Adds a step to the transaction that builds the index again on every node. */
extern void paxos_ddl_rebuild_index(Oid index);

#endif /* PAXOS_GATE_ORIGIN_H */
