/*
 * generated_columns.h
 *	  UPDATE computes the same generated columns as for a local table (hooks/generated_columns.c).
 */
#ifndef PAXOS_HOOKS_GENERATED_COLUMNS_H
#define PAXOS_HOOKS_GENERATED_COLUMNS_H

#include "executor/executor.h"

/* Calls 'start' for a statement that has result relations. */
extern void paxos_generated_start_executor(ExecutorStart_hook_type start, QueryDesc *query,
										   int flags);

#endif /* PAXOS_HOOKS_GENERATED_COLUMNS_H */
