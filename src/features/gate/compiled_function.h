/*
 * compiled_function.h
 *	  Making PL/pgSQL compile a function again (gate/compiled_function.c).
 */
#ifndef PAXOS_GATE_COMPILED_FUNCTION_H
#define PAXOS_GATE_COMPILED_FUNCTION_H

#include "fmgr.h"
#include "nodes/pg_list.h"

typedef struct PaxosCompiled
{
	/* Gets the OIDs of the types of a function's variables, before it runs.  Can be NULL. */
	void (*check_variables)(const List *types);

	/* Forms of ordinary calls will do, too.  The set only keeps a third role's type from those calls. */
	bool takes_any;
} PaxosCompiled;

/*
 * For the function manager's hook, before each call.  If the function is written in PL/pgSQL, the call uses only what has
 * been compiled for this set since paxos_compiled_forget().
 */
extern void paxos_compiled_require_fresh(PaxosCompiled *set, FmgrInfo *info);
extern void paxos_compiled_forget(PaxosCompiled *set);

#endif /* PAXOS_GATE_COMPILED_FUNCTION_H */
