/*
 * step_role.h
 *	  The privileges with which a transaction's DDL was executed (writeset/step_role.c).
 */
#ifndef PAXOS_WRITESET_STEP_ROLE_H
#define PAXOS_WRITESET_STEP_ROLE_H

#include "command/command.h"

typedef struct PaxosStepRole PaxosStepRole;

/* Before the step is executed.  The result is in the current memory context, or NULL if it has nothing to lose. */
extern PaxosStepRole *paxos_step_role(const PaxosDdlOp *op);

/* Can another transaction have taken one of those privileges away since? */
extern bool paxos_step_role_has_lost(const PaxosStepRole *role, bool changes_roles);

#endif /* PAXOS_WRITESET_STEP_ROLE_H */
