/*
 * local_waits.h
 *	  Waits in PostgreSQL's own lock manager: listing and ending them (deadlocks/local_waits.c).
 */
#ifndef PAXOS_DEADLOCKS_LOCAL_WAITS_H
#define PAXOS_DEADLOCKS_LOCAL_WAITS_H

#include "storage/lock.h"

#include "deadlocks/wait_report.h"

/* When the backend began to sleep; 0 if it does not, or is connected to another database. */
extern TimestampTz paxos_local_wait_start(PGPROC *proc);

/* Qualified and quoted; "" if there is no such relation. */
extern const char *paxos_wait_relation_name(Oid relid);

/* All of this database, as a list of PaxosLockWait.  Needs a transaction. */
extern List *paxos_local_waits(px_node self);

/* These do nothing if the wait has ended.  The first makes it fail with 40P01. */
extern void paxos_local_wait_abort(const PaxosLockWait *wait, const char *detail);

/* Grants the lock ahead of other waiters, unless a holder conflicts. */
extern void paxos_local_wait_grant(const PaxosLockWait *wait);

/* Is another sharer of this lock, which the caller shares, waiting to upgrade it? */
extern bool paxos_local_upgrade_waits(const LOCKTAG *tag);

#endif /* PAXOS_DEADLOCKS_LOCAL_WAITS_H */
