/*
 * wait_report.h
 *	  What one node knows of lock waits, and its encoding for other nodes (deadlocks/wait_report.c).
 */
#ifndef PAXOS_DEADLOCKS_WAIT_REPORT_H
#define PAXOS_DEADLOCKS_WAIT_REPORT_H

#include "datatype/timestamp.h"
#include "nodes/pg_list.h"

#include "core/px_base.h"

/* Who waits or blocks: a process of a node or, where no process is known to own it, a lease. */
typedef uint64 PaxosParty;

#define PAXOS_PARTY_LEASE (UINT64CONST(1) << 63)

static inline PaxosParty
paxos_process_party(px_node node, int pid)
{
	return (uint64) node << 32 | (uint32) pid;
}

/* 0 for a lease. */
static inline px_node
paxos_party_node(PaxosParty party)
{
	return (party & PAXOS_PARTY_LEASE) != 0 ? 0 : (px_node) (party >> 32);
}

/* These numbers are part of the protocol. */
typedef enum PaxosLockKind
{
	PAXOS_LOCK_KIND_LOCAL,     /* PostgreSQL's lock manager */
	PAXOS_LOCK_KIND_ROW,       /* the row lock manager */
	PAXOS_LOCK_KIND_QUEUE,     /* paxos.lock */
	PAXOS_LOCK_KIND_SEMAPHORE, /* the same, and any one of the blockers can end the wait */
	PAXOS_LOCK_KIND_LEASE      /* no lock: a lease, and the process that waits in its name */
} PaxosLockKind;

typedef struct PaxosLockWait
{
	PaxosLockKind kind;
	PaxosParty waiter;
	TimestampTz since;
	int timeout_ms; /* 0: this wait cannot be aborted */

	/* PAXOS_LOCK_KIND_LOCAL: the waiter's backend, parallel worker or lock proxy that sleeps */
	PaxosParty sleeper;
	TimestampTz sleeps_since;
	bool soft; /* only other waiters are in its way */

	/* as in the view paxos.lock_waits; "" for null */
	const char *locktype;
	const char *mode;
	const char *relation;
	const char *object;

	int n_blockers;
	PaxosParty *blockers;
} PaxosLockWait;

/* A session that waits outside of PostgreSQL's lock manager (deadlocks/session.h). */
typedef struct PaxosClusterWait
{
	PaxosParty process;
	TimestampTz since;
	int timeout_ms;
	int64 token;
} PaxosClusterWait;

typedef struct PaxosLeaseOwner
{
	int64 lease;
	PaxosParty process;
} PaxosLeaseOwner;

/* The reports of any number of nodes. */
typedef struct PaxosWaitReport
{
	List *lock_waits;    /* PaxosLockWait */
	List *cluster_waits; /* PaxosClusterWait */
	List *lease_owners;  /* PaxosLeaseOwner */
	px_slot applied;     /* by the node that is furthest */
	List *missing;       /* int: members that have not reported */
} PaxosWaitReport;

/* A wait with room for so many blockers, and empty strings. */
extern PaxosLockWait *paxos_lock_wait_make(PaxosLockKind kind, PaxosParty waiter, int room);

/* Has a user chosen the name of its lock?  Only roles that can read paxos.locks may see that. */
extern bool paxos_lock_wait_is_named(const PaxosLockWait *wait);

/* Adds this node's report.  Needs a transaction. */
extern void paxos_wait_report_collect(PaxosWaitReport *report, px_node self);

/* A list of StringInfo, each of at most 'max_bytes', which can be decoded one by one.  Together they have at most 'max_total'. */
extern List *paxos_wait_report_encode(const PaxosWaitReport *report, int max_bytes, int max_total,
									  bool *is_complete);

/* Adds one such part, and points into it.  08P01 if it is malformed. */
extern void paxos_wait_report_decode(PaxosWaitReport *report, char *data, int len);

#endif /* PAXOS_DEADLOCKS_WAIT_REPORT_H */
