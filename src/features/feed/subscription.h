/*
 * subscription.h
 *	  Owners of subscriptions (feed/subscription.c).
 */
#ifndef PAXOS_FEED_SUBSCRIPTION_H
#define PAXOS_FEED_SUBSCRIPTION_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

#include "command/command.h"

/* Columns of paxos.subscription; src/sql/1.1/90-change.sql. */
#define PAXOS_SUBSCRIPTION_NAME 1
#define PAXOS_SUBSCRIPTION_POSITION 2
#define PAXOS_SUBSCRIPTION_COLUMNS 2

/* The name of an owner row is this, followed by the name of its subscription. */
#define PAXOS_OWNER_PREFIX "\001"

extern bool paxos_is_owner_row(const char *name);

/* The number that stands for a role on every node.  No role has zero. */
extern int64 paxos_role_tag(const char *role);

/* The local role with this tag, or InvalidOid. */
extern Oid paxos_role_of_tag(int64 tag);

/* The tag of the subscription's owner; zero if it has none.  'rel' is paxos.subscription. */
extern int64 paxos_subscription_owner_tag(Relation rel, const char *name);

/*
 * Session, before a command is sent: name the current user in its operations on paxos.subscription.
 * Returns the same command.
 */
extern const PaxosCommand *paxos_subscription_sign(const PaxosCommand *command);

/*
 * Learner, for a signed operation that will change this row: raise 42501 if it is another role's.
 * Then, after a row was inserted or deleted: record or remove its owner.
 */
extern void paxos_subscription_check(Relation rel, const PaxosKeyedOp *op, TupleTableSlot *row);
extern void paxos_subscription_applied(Relation rel, const PaxosKeyedOp *op, TupleTableSlot *row,
									   bool inserted);

/*
 * Session, after a statement of a write set has changed a row; either version may be NULL.  Raises 42501
 * if it is another role's.  Returns the owner rows (HeapTuple) that were written or deleted for it.
 */
extern List *paxos_subscription_changed(Relation rel, TupleTableSlot *old, TupleTableSlot *new);

/* Session, before TRUNCATE: raise 42501 if any subscription is another role's. */
extern void paxos_subscription_check_truncate(Oid relid);

#endif /* PAXOS_FEED_SUBSCRIPTION_H */
