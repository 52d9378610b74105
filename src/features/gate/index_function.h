/*
 * index_function.h
 *	  The gate through which the functions of indexes run (gate/index_function.c).
 */
#ifndef PAXOS_GATE_INDEX_FUNCTION_H
#define PAXOS_GATE_INDEX_FUNCTION_H

#include "fmgr.h"

#include "base/hook_call.h"
#include "gate/function_uses.h"

/* For the hooks of the function manager (gate/inlining.c, gate/user_code.c). */
extern bool paxos_index_function_needs_hook(Oid function);
extern void paxos_index_function_enter(FmgrInfo *call);
extern void paxos_index_function_leave(const FmgrInfo *call, bool succeeded);

/* May PostgreSQL inline it all the same? */
extern bool paxos_index_function_may_inline(Oid function);

/* May a learner make this call, even if the function belongs to an ordinary role? */
extern bool paxos_index_function_admits(const FmgrInfo *call);

/* PostgreSQL is about to use this function in an expression: raises 42501 unless the running one may call it. */
extern void paxos_index_function_check_call(Oid function);

/* The innermost one that is running, or NULL. */
extern const PaxosRunningFunction *paxos_index_function(void);

extern PaxosAnalyzeHandler paxos_index_function_analyze;
extern PaxosExecutorHandler paxos_index_function_start;
extern PaxosUtilityHandler paxos_index_function_utility;

#endif /* PAXOS_GATE_INDEX_FUNCTION_H */
