/*
 * delegate.h
 *	  A worker that is connected to a cluster's database acts for a session of another database (roles/delegate.c).
 */
#ifndef PAXOS_ROLES_DELEGATE_H
#define PAXOS_ROLES_DELEGATE_H

#include "lib/stringinfo.h"
#include "nodes/pg_list.h"

#include "roles/decision.h"

/* Its type in pg_stat_activity. */
#define PAXOS_DELEGATE_TYPE "paxos role statement"

/* As the time to wait for a free worker. */
#define PAXOS_DELEGATE_NO_WAIT (-1)

typedef enum PaxosDelegateTask
{
	PAXOS_DELEGATE_ASK,     /* whether the database is replicated */
	PAXOS_DELEGATE_TRY,     /* the statements, and roll them back */
	PAXOS_DELEGATE_EXECUTE, /* them in one transaction */

	/* for a mixed transaction (roles/verdict.h) */
	PAXOS_DELEGATE_COMMIT,
	PAXOS_DELEGATE_ABORT,
	PAXOS_DELEGATE_COMPLETE
} PaxosDelegateTask;

typedef enum PaxosDelegated
{
	PAXOS_DELEGATED_NO_WORKER,      /* only with PAXOS_DELEGATE_NO_WAIT; nothing is known */
	PAXOS_DELEGATED_NOT_REPLICATED, /* nothing has been executed */
	PAXOS_DELEGATED_OF_1_2, /* version 1.2 has replicated it, under which such statements are local */
	PAXOS_DELEGATED_LOCAL,   /* the statements that were tried change nothing that it replicates */
	PAXOS_DELEGATED_ABORTED, /* the mixed transaction */
	PAXOS_DELEGATED_DONE
} PaxosDelegated;

/* A statement about roles with all that gives it its meaning now: the users and the settings. */
extern StringInfo paxos_delegate_describe(const char *sql, const Node *stmt);

/*
 * Has the task done in the database of that cluster.  'statements' are results of paxos_delegate_describe().  Their errors are
 * raised here, and so is 53400 if no worker is free within wait_ms (0: no limit).
 */
extern PaxosDelegated paxos_delegate(int cluster, PaxosDelegateTask task, const List *statements,
									 int wait_ms);

/* The same in the root, for a mixed transaction.  The worker is canceled after timeout_ms, unless that is 0.  False: it is aborted. */
extern bool paxos_delegate_verdict(PaxosDelegateTask task, PaxosMixedId of, const List *giving,
								   const List *taking, int timeout_ms);

#endif /* PAXOS_ROLES_DELEGATE_H */
