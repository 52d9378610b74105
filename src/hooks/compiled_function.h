/*
 * compiled_function.h
 *	  What PL/pgSQL has compiled for the functions of indexes (hooks/compiled_function.c).
 */
#ifndef PAXOS_HOOKS_COMPILED_FUNCTION_H
#define PAXOS_HOOKS_COMPILED_FUNCTION_H

#include "fmgr.h"
#include "nodes/pg_list.h"

/* Gets the OIDs of the types of a function's variables, before it runs. */
typedef void (*PaxosVariableCheck)(const List *types);

/*
 * For the function manager's hook, when the settings are fixed.  If the function is written in PL/pgSQL, its calls
 * through 'info' use only what has been compiled for such a call since paxos_compiled_forget(), and has passed 'check'.
 */
extern void paxos_compiled_require_fresh(FmgrInfo *info, PaxosVariableCheck check);
extern void paxos_compiled_forget(void);

#endif /* PAXOS_HOOKS_COMPILED_FUNCTION_H */
