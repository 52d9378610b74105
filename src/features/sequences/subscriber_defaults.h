/*
 * subscriber_defaults.h
 *	  Defaults that a subscription's worker draws from ordered sequences (sequences/subscriber_defaults.c).
 */
#ifndef PAXOS_SEQUENCES_SUBSCRIBER_DEFAULTS_H
#define PAXOS_SEQUENCES_SUBSCRIBER_DEFAULTS_H

#include "commands/trigger.h"

/* In the backstop, for a row that the worker inserts.  Returns the row to store. */
extern HeapTuple paxos_subscriber_defaults(Oid subscription, const TriggerData *trigger);

#endif /* PAXOS_SEQUENCES_SUBSCRIBER_DEFAULTS_H */
