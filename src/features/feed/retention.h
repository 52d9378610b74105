/*
 * retention.h
 *	  Subscriptions as claims on recorded changes (feed/retention.c).
 */
#ifndef PAXOS_FEED_RETENTION_H
#define PAXOS_FEED_RETENTION_H

#include "nodes/pg_list.h"

typedef struct PaxosClaim
{
	char *name;     /* of the subscription */
	int64 position; /* changes after it are claimed */
	int limit_mb;   /* paxos.change_hold_size of its owner; 0: none */
} PaxosClaim;

/*
 * Those of all subscriptions that have a position of this cluster, the slowest first.  Returns false if there
 * are too many to read.
 */
extern bool paxos_claims_read(List **claims);

#endif /* PAXOS_FEED_RETENTION_H */
