/*
 * verdict.h
 *	  What a worker in the root does for a mixed transaction (roles/verdict.c).  Each function fills a transaction.
 */
#ifndef PAXOS_ROLES_VERDICT_H
#define PAXOS_ROLES_VERDICT_H

#include "roles/decision.h"

/*
 * Follows the statements that take nothing.  'take' executes the others, whose changes are kept for later.  40001 if the
 * transaction has been aborted.
 */
extern void paxos_verdict_commit(PaxosMixedId of, void (*take)(void *arg), void *arg);

/* Returns false if the transaction has committed. */
extern bool paxos_verdict_abort(PaxosMixedId of);

/* Only when this node has applied the end of its write set. */
extern void paxos_verdict_complete(PaxosMixedId of);

#endif /* PAXOS_ROLES_VERDICT_H */
