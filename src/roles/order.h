/*
 * order.h
 *	  The order between changes of roles, in the root's log, and definitions in the logs of further databases (roles/order.c).
 */
#ifndef PAXOS_ROLES_ORDER_H
#define PAXOS_ROLES_ORDER_H

#include "utils/snapshot.h"

#include "command/command.h"

/* In the root, before DROP ROLE looks for dependent objects: this node has applied what further databases have acknowledged. */
extern void paxos_roles_catch_up(void);

/* From another database: the same for the root, and if wanted for the others, too. */
extern void paxos_roles_catch_up_root(bool and_further);

/* In a further database, before the trial of DDL.  Returns the roles for paxos_roles_digest(). */
extern List *paxos_roles_before_trial(void);

/* At its slot, the same without waiting. */
extern List *paxos_roles_of_fence(void);

/* For each attempt to commit a write set (replicated/set_feature.h), and when its transaction is over. */
extern void paxos_order_before_attempt(void);
extern void paxos_order_check(void);
extern void paxos_order_after_locks(void);

/* The learner, before a command.  It waits a little for another log, and then raises an error that lets it try again. */
extern void paxos_order_await(const PaxosCommand *command, px_slot slot);

/* What a snapshot of a further database says of the roles that it names; and the same check where it is loaded. */
extern List *paxos_order_describe(List *changes, Snapshot snapshot);
extern void paxos_order_await_snapshot(const char *description);

/* A role that the root's log has dropped is still needed by a further database here. */
extern void paxos_role_drop_later(Oid role);
extern void paxos_roles_drop_unneeded(void);

#endif /* PAXOS_ROLES_ORDER_H */
