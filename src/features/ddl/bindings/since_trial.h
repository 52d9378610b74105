/*
 * since_trial.h
 *	  Casts and overloads that have come since a statement was tried (ddl/bindings/since_trial.c).
 */
#ifndef PAXOS_DDL_BINDINGS_SINCE_TRIAL_H
#define PAXOS_DDL_BINDINGS_SINCE_TRIAL_H

#include "command/command.h"
#include "ddl/origin/retry.h"

/* Calls the function, which must not end the transaction.  The following refer to its start, and are false outside of it. */
extern bool paxos_watch_attempt(PaxosUtility *u, PaxosDdlAttempt function, void *arg);

/* Has another transaction created or dropped a cast that the command may use? */
extern bool paxos_casts_have_changed(const PaxosDdlOp *op);

/* Or a replicated overload that could capture one of its calls? */
extern bool paxos_overloads_have_changed(const PaxosDdlOp *op);

/* Raises 40001 in either case. */
extern void paxos_require_same_meaning(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_BINDINGS_SINCE_TRIAL_H */
