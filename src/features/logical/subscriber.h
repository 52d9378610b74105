/*
 * subscriber.h
 *	  The workers of a subscription write consensus tables (logical/subscriber.c).
 */
#ifndef PAXOS_LOGICAL_SUBSCRIBER_H
#define PAXOS_LOGICAL_SUBSCRIBER_H

#include "commands/trigger.h"

/* For the backstop: if this is a subscription's worker, announces the change to its write set, and returns true. */
extern bool paxos_subscriber_announce(const TriggerData *trigger);

/* If so, the row that an INSERT is to store. */
extern HeapTuple paxos_subscriber_new_row(const TriggerData *trigger);

extern void paxos_subscriber_before_commit(void);
extern void paxos_subscriber_at_end(bool aborted);

#endif /* PAXOS_LOGICAL_SUBSCRIBER_H */
