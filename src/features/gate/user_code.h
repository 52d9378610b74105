/*
 * user_code.h
 *	  Limits on users' functions while replicated DDL is tried or applied.
 */
#ifndef PAXOS_GATE_USER_CODE_H
#define PAXOS_GATE_USER_CODE_H

#include "fmgr.h"
#include "nodes/plannodes.h"

/* A function is about to be used in an expression: raises 42501 if it must not run here. */
extern void paxos_user_code_check_function(Oid function);

/* Would a call be rejected now, unless an index makes it? */
extern bool paxos_user_code_is_refused(Oid function);

/* Is it an event trigger of replicated DDL, or a function of the issuing role within one? */
extern bool paxos_user_code_is_of_event_trigger(Oid function);

/* A utility statement begins in a trial: raises an error if a user's function must not run it. */
extern void paxos_user_code_check_statement(const PlannedStmt *stmt, const char *text);

/* A query in a trial changes this table: raises an error if an event trigger's change would be lost. */
extern void paxos_user_code_check_write(Oid table);

/* An error if an event trigger that has our settings writes through a rule or view of the issuing role. */
extern void paxos_user_code_check_rules(const PlannedStmt *stmt);

/* For hooks/chains.c. */
extern void paxos_user_code_on_call(FmgrHookEventType event, FmgrInfo *function);

#endif /* PAXOS_GATE_USER_CODE_H */
