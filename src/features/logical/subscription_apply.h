/*
 * subscription_apply.h
 *	  Replicated subscriptions follow the log and snapshots (logical/subscription_apply.c).
 */
#ifndef PAXOS_LOGICAL_SUBSCRIPTION_APPLY_H
#define PAXOS_LOGICAL_SUBSCRIPTION_APPLY_H

#include "catalog/objectaccess.h"

#include "logical/subscription_rows.h"

/* Of another transaction than the current one. */
extern void paxos_subscription_apply(const PaxosSetRow *row);

/* The holder of the subscription changes.  Ends this node's workers if that was this node. */
extern void paxos_subscription_end_term(Oid oid, const PaxosSubscription *old);

/* Before a snapshot takes effect: empties the two tables, and returns the subscriptions that they had. */
extern List *paxos_subscriptions_clear(void);

/* When it has been loaded. */
extern void paxos_subscriptions_reload(const List *before);

/* This node leaves its cluster.  They are dropped here, or become local. */
extern void paxos_subscriptions_leave(bool become_local);

extern void paxos_subscriptions_access(ObjectAccessType access, Oid class_id, Oid object_id,
									   int sub_id, void *arg);

#endif /* PAXOS_LOGICAL_SUBSCRIPTION_APPLY_H */
