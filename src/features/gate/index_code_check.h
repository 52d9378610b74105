/*
 * index_code_check.h
 *	  Checks that every node can execute the code of an index or similar object (gate/index_code_check.c).
 */
#ifndef PAXOS_GATE_INDEX_CODE_CHECK_H
#define PAXOS_GATE_INDEX_CODE_CHECK_H

#include "gate/index_code.h"

/* For messages. */
extern char *paxos_code_describe(const PaxosCodeUser *user);

/* Raises 0A000 unless every node can execute the user's code.  Only the origin of DDL asks. */
extern void paxos_code_check(const PaxosCodeUser *user);

/* The same for the users of a new or altered table.  What they need is noted in 'op'. */
extern void paxos_code_check_table(PaxosDdlOp *op, Oid relid);

#endif /* PAXOS_GATE_INDEX_CODE_CHECK_H */
