/*
 * subscribed.h
 *	  Consensus tables in this node's subscriptions, when they are dropped (logical/subscribed.c).
 */
#ifndef PAXOS_LOGICAL_SUBSCRIBED_H
#define PAXOS_LOGICAL_SUBSCRIBED_H

#include "nodes/pg_list.h"

#include "base/hook_call.h"

typedef struct PaxosSubscribed
{
	Oid subscription;
	Oid relid;
	int64 table_id;
	char state; /* as in pg_subscription_rel */
	XLogRecPtr lsn;
} PaxosSubscribed;

/* The consensus tables of all subscriptions, as a list of these. */
extern List *paxos_subscribed_tables(void);

/* All tables of one.  A local table has table_id 0. */
extern List *paxos_subscription_entries(Oid subscription);

/* A snapshot has replaced the tables of such a list.  Subscribes their successors. */
extern void paxos_subscribed_restore(const List *tables);

/* This node leaves its cluster, and drops its consensus tables.  Disables the subscriptions that have any. */
extern void paxos_subscribed_disable(void);

extern PaxosAccessHandler paxos_subscribed_access;

#endif /* PAXOS_LOGICAL_SUBSCRIBED_H */
