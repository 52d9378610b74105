/*
 * subscription_send.h
 *	  Changes of replicated subscriptions in the current transaction's write set (logical/subscription_send.c).
 */
#ifndef PAXOS_LOGICAL_SUBSCRIPTION_SEND_H
#define PAXOS_LOGICAL_SUBSCRIPTION_SEND_H

#include "logical/subscription_rows.h"
#include "session/send_parts.h"

/* Raises an error if the transaction cannot have a write set. */
extern void paxos_subscription_require_set(void);

/* The caller has changed the catalogs, and has locked the definition or its row.  'old' is NULL or 'new' is, if there is none. */
extern void paxos_subscription_send(const PaxosSubscription *old, const PaxosSubscription *new);
extern void paxos_subscription_send_state(PaxosSubscriptionAction action,
										  const PaxosSubscriptionState *state);

/* Makes that node the holder, or none for 0.  The caller has locked the definition. */
extern void paxos_subscription_hand_to(Oid oid, const PaxosSubscription *s, px_node holder);

/* The set is to fail if the holder changes after its base. */
extern void paxos_subscription_fence(int64 id);

/* For hooks/write_sets.c and hooks/transaction.c. */
extern void paxos_subscription_put_keys(PaxosPartRows *rows);
extern void paxos_subscription_check_sent(void);
extern void paxos_subscription_forget_keys(void);

/* Whether this transaction has changed or dropped a subscription of that name. */
extern bool paxos_subscription_name_is_sent(const char *name);

#endif /* PAXOS_LOGICAL_SUBSCRIPTION_SEND_H */
