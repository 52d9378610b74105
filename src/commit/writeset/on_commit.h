/*
 * on_commit.h
 *	  The ON COMMIT actions of temporary tables (writeset/on_commit.c).
 */
#ifndef PAXOS_WRITESET_ON_COMMIT_H
#define PAXOS_WRITESET_ON_COMMIT_H

#include "base/hook_call.h"

/* Can the transaction have any? */
extern bool paxos_on_commit_possible(void);

/* Performs them now.  No cursor may be open, and deferred triggers must have fired. */
extern void paxos_on_commit_run(void);

/* After that, in XACT_EVENT_PRE_COMMIT: keeps PostgreSQL from repeating them. */
extern void paxos_on_commit_done(void);

extern PaxosPlannerHandler paxos_on_commit_plan;
extern PaxosExecutorHandler paxos_on_commit_start;
extern PaxosUtilityHandler paxos_on_commit_utility;

#endif /* PAXOS_WRITESET_ON_COMMIT_H */
