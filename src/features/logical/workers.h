/*
 * workers.h
 *	  PostgreSQL's workers of a subscription on this node, and their replication origins (logical/workers.c).
 */
#ifndef PAXOS_LOGICAL_WORKERS_H
#define PAXOS_LOGICAL_WORKERS_H

#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

/* Tells the worker that copies this table to end, or all but the caller if 'relid' is invalid.  Does not wait. */
extern void paxos_subscription_signal_workers(Oid oid, Oid relid);

/* Ends all, and waits for that.  The caller has locked the subscription, so that no new one gets far. */
extern void paxos_subscription_stop_workers(Oid oid);

/* In these, 'relid' is the table of an initial copy, or InvalidOid for the apply worker. */
extern XLogRecPtr paxos_origin_position(Oid oid, Oid relid);

/* Creates the origin if it is missing.  Returns false if it has reached 'lsn' already. */
extern bool paxos_origin_advance(Oid oid, Oid relid, XLogRecPtr lsn);

/* Drops the origins of a subscription, except for those of the listed tables.  Their workers have been told to end. */
extern void paxos_origins_drop(Oid oid, const List *kept);

#endif /* PAXOS_LOGICAL_WORKERS_H */
