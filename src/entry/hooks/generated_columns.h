/*
 * generated_columns.h
 *	  UPDATE computes the same generated columns as for a local table (hooks/generated_columns.c).
 */
#ifndef PAXOS_HOOKS_GENERATED_COLUMNS_H
#define PAXOS_HOOKS_GENERATED_COLUMNS_H

#include "base/hook_call.h"

/* paxos_executor_pass() for the start of a statement that has result relations. */
extern void paxos_generated_start_executor(PaxosExecutorCall *e);

#endif /* PAXOS_HOOKS_GENERATED_COLUMNS_H */
