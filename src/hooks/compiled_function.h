/*
 * compiled_function.h
 *	  What PL/pgSQL has compiled for the functions of indexes (hooks/compiled_function.c).
 */
#ifndef PAXOS_HOOKS_COMPILED_FUNCTION_H
#define PAXOS_HOOKS_COMPILED_FUNCTION_H

#include "fmgr.h"

/*
 * For the function manager's hook, when the settings are fixed.  If the function is written in PL/pgSQL, its calls
 * through 'info' use only what has been compiled for such a call since paxos_compiled_forget().
 */
extern void paxos_compiled_require_fresh(FmgrInfo *info);
extern void paxos_compiled_forget(void);

#endif /* PAXOS_HOOKS_COMPILED_FUNCTION_H */
