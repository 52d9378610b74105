/*
 * call_rewrite.h
 *	  What a query says and is to mean something more where there are other nodes (hooks/call_rewrite.c).
 */
#ifndef PAXOS_HOOKS_CALL_REWRITE_H
#define PAXOS_HOOKS_CALL_REWRITE_H

#include "nodes/primnodes.h"

#include "base/hook_call.h"

/* False where the hooks stand aside, and in a database without the extension. */
extern bool paxos_calls_are_replaced(void);

/* Replace this call, and return whether that was done; or all calls in an expression.  In place. */
extern bool paxos_replace_call(FuncExpr *call);
extern void paxos_replace_calls(Node *expression);

/* Might this SQL text name one of the functions? */
extern bool paxos_text_names_replaced(const char *text);
extern bool paxos_text_has_word(const char *text, const char *word);

/* Is it a function in SQL whose body might? */
extern bool paxos_function_names_replaced(Oid function);

extern void paxos_replaced_install(void);
extern PaxosPlannerHandler paxos_call_rewrite_plan;

#endif /* PAXOS_HOOKS_CALL_REWRITE_H */
