/*
 * step_role.h
 *	  The privileges with which a transaction's DDL was executed (privileges/step_role.c).
 */
#ifndef PAXOS_PRIVILEGES_STEP_ROLE_H
#define PAXOS_PRIVILEGES_STEP_ROLE_H

#include "nodes/pg_list.h"

#include "command/command.h"

typedef struct PaxosStepRole PaxosStepRole;

/* Before the step is executed.  The result is in the current memory context. */
extern PaxosStepRole *paxos_step_role(const PaxosDdlOp *op);

/* Afterwards, in the same context: the step has also relied on these roles' being superusers. */
extern void paxos_step_role_add_superusers(PaxosStepRole *role, const List *superusers);

/* Can another transaction have taken one of those privileges away since? */
extern bool paxos_step_role_has_lost(const PaxosStepRole *role);

#endif /* PAXOS_PRIVILEGES_STEP_ROLE_H */
