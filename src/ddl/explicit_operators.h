/*
 * explicit_operators.h
 *	  Spelling out comparisons whose text cannot name their operator (ddl/explicit_operators.c).
 */
#ifndef PAXOS_DDL_EXPLICIT_OPERATORS_H
#define PAXOS_DDL_EXPLICIT_OPERATORS_H

extern void paxos_explicit_operators_install_hooks(void);

#endif /* PAXOS_DDL_EXPLICIT_OPERATORS_H */
