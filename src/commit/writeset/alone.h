/*
 * alone.h
 *	  Is a statement the one that the client has sent (writeset/alone.c)?
 */
#ifndef PAXOS_WRITESET_ALONE_H
#define PAXOS_WRITESET_ALONE_H

#include "nodes/plannodes.h"
#include "utils/resowner.h"

#include "base/hook_call.h"

/*
 * Is the plan that of a statement of its own, not one in a block, function or DO?  'depth': of the
 * executor's runs around the caller.  May read the client's next message.
 */
extern bool paxos_stands_alone(PlannedStmt *plan, int depth);

/*
 * In ExecutorRun: is it the plan of the statement that the client has sent, with nothing before or
 * behind it in the transaction?
 */
extern bool paxos_runs_alone(PlannedStmt *plan);

/* In a function: the query that calls it directly, if that runs alone and is a SELECT that names no table; or NULL. */
extern QueryDesc *paxos_alone_select(void);

/* Before it runs: is it the only plan of the statement that the client has sent, in a transaction block or not? */
extern bool paxos_is_clients_only_plan(const PlannedStmt *plan);

/* How many queries are running, one within the other. */
extern int paxos_executor_depth(void);

/* The name of the prepared statement, if the client has sent EXECUTE; else NULL. */
extern const char *paxos_alone_prepared_name(void);

/* Make all constraints immediate, and fire deferred triggers until none is left for the commit. */
extern void paxos_alone_fire_triggers(void);

/* The plan has run.  Can the apply worker wait for the rest of the statement, and for its commit? */
extern bool paxos_alone_ends_quickly(void);

/* It cannot, in this transaction: the commit has other work. */
extern void paxos_alone_ends_slowly(void);

/* This plan has replaced that of the client's statement (writeset/restart.c).  NULL: none has. */
extern void paxos_alone_adopt(const PlannedStmt *plan);

/* The statement has taken effect as a keyed operation.  From now on its errors are reported as 40003. */
extern void paxos_alone_committed(void);

/* The resource owner of the outermost utility statement, or NULL. */
extern ResourceOwner paxos_alone_utility_owner(void);

extern PaxosPlannerHandler paxos_alone_plan;
extern PaxosExecutorHandler paxos_alone_run;
extern PaxosExecutorHandler paxos_alone_finish;
extern PaxosUtilityHandler paxos_alone_utility;

#endif /* PAXOS_WRITESET_ALONE_H */
