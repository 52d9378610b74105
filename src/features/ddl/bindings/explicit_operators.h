/*
 * explicit_operators.h
 *	  Spelling out comparisons whose text cannot name their operator (ddl/bindings/explicit_operators.c).
 */
#ifndef PAXOS_DDL_BINDINGS_EXPLICIT_OPERATORS_H
#define PAXOS_DDL_BINDINGS_EXPLICIT_OPERATORS_H

#include "base/hook_call.h"

extern void paxos_explicit_operators_install(void);
extern PaxosAccessHandler paxos_explicit_operators_access;

#endif /* PAXOS_DDL_BINDINGS_EXPLICIT_OPERATORS_H */
