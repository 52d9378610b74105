/*
 * fixed_statement.h
 *	  Statements that write to a table whose expressions depend on settings (hooks/fixed_statement.c).
 */
#ifndef PAXOS_HOOKS_FIXED_STATEMENT_H
#define PAXOS_HOOKS_FIXED_STATEMENT_H

#include "base/hook_call.h"

extern PaxosExecutorHandler paxos_fixed_statement_start;
extern PaxosUtilityHandler paxos_fixed_statement_utility;

#endif /* PAXOS_HOOKS_FIXED_STATEMENT_H */
