/*
 * fixed_statement.h
 *	  Statements that write to a table whose expressions depend on settings (hooks/fixed_statement.c).
 */
#ifndef PAXOS_HOOKS_FIXED_STATEMENT_H
#define PAXOS_HOOKS_FIXED_STATEMENT_H

extern void paxos_fixed_statement_install_hooks(void);

#endif /* PAXOS_HOOKS_FIXED_STATEMENT_H */
