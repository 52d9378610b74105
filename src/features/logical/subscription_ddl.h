/*
 * subscription_ddl.h
 *	  Statements about replicated subscriptions (logical/subscription_ddl.c).
 */
#ifndef PAXOS_LOGICAL_SUBSCRIPTION_DDL_H
#define PAXOS_LOGICAL_SUBSCRIPTION_DDL_H

#include "base/hook_call.h"

/* Executes such a statement.  Returns false for any other. */
extern bool paxos_subscription_statement(PaxosUtility *u);

/* After REASSIGN OWNED. */
extern void paxos_subscriptions_send_owners(void);

/* For paxos_replicate_database(): replicates this node's local subscriptions, or warns of them. */
extern void paxos_subscriptions_convert(bool tables_are_committed);

#endif /* PAXOS_LOGICAL_SUBSCRIPTION_DDL_H */
