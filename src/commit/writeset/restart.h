/*
 * restart.h
 *	  Starting an autocommit statement over with another plan (writeset/restart.c).
 */
#ifndef PAXOS_WRITESET_RESTART_H
#define PAXOS_WRITESET_RESTART_H

#include "executor/execdesc.h"

#include "base/hook_call.h"
#include "core/px_base.h"

/*
 * To be called in ExecutorRun of an autocommit statement that has had no effect, and returns no
 * rows from this run.  The statement starts over when the run returns, without the fast path.
 * The first function takes the plan for that, which must last as long as the statement; NULL keeps the present one.
 *
 * The second function plans it again first, once this node has applied the given slot.  It
 * requires paxos_restart_can_replan().
 */
extern void paxos_restart(PlannedStmt *plan);
extern void paxos_restart_replanned(px_slot slot);

/*
 * The statement has released its locks on these sequences, and gets them back when it has been planned.
 * nextval() locks a sequence once in a transaction, and relies on that afterwards.
 */
extern void paxos_restart_relock(const List *sequences);

extern bool paxos_restart_can_replan(void);

/*
 * To be called in ExecutorStart, also in a transaction block.  The query is planned again before it runs.  Returns false if that
 * is not possible, because it is not the client's own statement.
 */
extern bool paxos_restart_outdated(const QueryDesc *query);

/* Is the statement at hand being started over? */
extern bool paxos_restarting(void);

/* Releases the locks that parsing and planning the statement have taken on these relations. */
extern void paxos_release_statement_locks(List *relids);

/* Does the transaction have a portal beside that of the running statement? */
extern bool paxos_has_open_cursor(void);

extern PaxosExecutorHandler paxos_restart_run;

#endif /* PAXOS_WRITESET_RESTART_H */
