/*
 * concurrently.h
 *	  CREATE INDEX CONCURRENTLY and DROP INDEX CONCURRENTLY on the origin (indexes/concurrently.c).
 */
#ifndef PAXOS_INDEXES_CONCURRENTLY_H
#define PAXOS_INDEXES_CONCURRENTLY_H

#include "ddl/origin/retry.h"

typedef struct PaxosIndexBuild PaxosIndexBuild;

/* In an attempt: can the cluster, and this statement, work with pending indexes? */
extern bool paxos_concurrently_possible(void);

/* In an attempt, instead of paxos_ddl_submit().  The result is in 'context', which must outlive the transaction. */
extern PaxosIndexBuild *paxos_concurrently_prepare(const PaxosDdlOp *op, const char *name,
												   MemoryContext context);

/*
 * Commits the transaction, has the index built, and sends the command.  Returns false if other DDL came first, so
 * that the statement has to be tried again.
 */
extern bool paxos_concurrently_create(PaxosUtility *u, PaxosIndexBuild *build);

/* paxos_ddl_until_done() and paxos_ddl_submit() for a command behind whose lock writers must not queue for long. */
extern void paxos_concurrently_until_done(PaxosUtility *u, PaxosDdlAttempt attempt, void *arg);
pg_nodiscard extern bool paxos_concurrently_submit(PaxosDdlOp *op);

/* After the command of DROP INDEX CONCURRENTLY: commits, and waits until no node keeps the index for a transaction. */
extern void paxos_concurrently_await_drop(int64 table_id);

/* If this is what a failed statement has left, waits until the learner has dropped it, and returns true. */
extern bool paxos_concurrently_await_leftover(Oid index);

#endif /* PAXOS_INDEXES_CONCURRENTLY_H */
