/*
 * apply.h
 *	  DDL that affects the code of indexes, at its slot (gate/apply.c).
 */
#ifndef PAXOS_GATE_APPLY_H
#define PAXOS_GATE_APPLY_H

#include "nodes/pg_list.h"

#include "command/command.h"

/* Call these around any DDL.  They raise 25P01 as the result of an autocommit command that has to be a transaction. */
extern List *paxos_code_before_command(const PaxosDdlOp *op);
extern void paxos_code_after_command(const PaxosDdlOp *op, const List *before);

/* Does the command create, change or drop objects that can be code? */
extern bool paxos_code_may_change(const PaxosDdlOp *op);

/* Executes the command and returns true, if it is one that rebuilds an index. */
extern bool paxos_code_rebuild(const PaxosDdlOp *op);

#endif /* PAXOS_GATE_APPLY_H */
