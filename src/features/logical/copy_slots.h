/*
 * copy_slots.h
 *	  The publisher's slots of initial copies that another node has begun (logical/copy_slots.c).
 */
#ifndef PAXOS_LOGICAL_COPY_SLOTS_H
#define PAXOS_LOGICAL_COPY_SLOTS_H

#include "catalog/pg_subscription.h"

#include "logical/subscription_rows.h"

/* The name that PostgreSQL uses on this node. */
extern char *paxos_copy_slot_name(Oid oid, Oid relid);

/* Once in the worker that copies the table, while its connection is idle.  The slot of 'state' is replaced by this node's. */
extern void paxos_copy_slot_take(const PaxosSubscriptionState *state);

/* Drops the slots of these names, or warns if the publisher cannot be reached. */
extern void paxos_copy_slots_drop(const Subscription *subscription, const List *names);

#endif /* PAXOS_LOGICAL_COPY_SLOTS_H */
