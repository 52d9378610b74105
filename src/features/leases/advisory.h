/*
 * advisory.h
 *	  PostgreSQL's advisory locks over the whole cluster (leases/advisory.c).
 */
#ifndef PAXOS_LEASES_ADVISORY_H
#define PAXOS_LEASES_ADVISORY_H

#include "nodes/primnodes.h"

struct PaxosPartRows;

/* paxos.advisory_locks */
typedef enum PaxosAdvisoryLocks
{
	PAXOS_ADVISORY_LOCAL,
	PAXOS_ADVISORY_CLUSTER
} PaxosAdvisoryLocks;

extern int paxos_advisory_locks;

/* A call of pg_advisory_lock() or one of its kin becomes one of ours; any other stays. */
extern void paxos_advisory_replace(FuncExpr *call);

/* Does this built-in function acquire an advisory lock?  Would that be a cluster-wide one now? */
extern bool paxos_advisory_acquires(Oid function);
extern bool paxos_advisory_is_cluster_wide(void);

/* DISCARD ALL has released those of the session. */
extern void paxos_advisory_discard(void);

/*
 * The lock that a connection has by a name of its own choice, which no function takes: is it this one, or
 * none if the name is empty?  And: it gives back the one that it has, and takes this one, waiting for it like
 * pg_advisory_lock(), in a transaction that does nothing else.  Like that one it goes with DISCARD ALL.
 * paxos.locks has it by the text that is returned, palloc'd.
 */
extern bool paxos_advisory_has_named(const char *name);
extern void paxos_advisory_take_named(const char *name);
extern char *paxos_advisory_named(const char *name);

extern void paxos_advisory_install(void);

/* Lets the write set release the locks that end with its transaction; and: this transaction's set must not. */
extern void paxos_advisory_put_releases(struct PaxosPartRows *rows);
extern void paxos_advisory_before_submit(void);
extern void paxos_advisory_after_failure(void);
extern void paxos_advisory_turn_begins(void);
extern void paxos_advisory_hold_past_set(void);

extern void paxos_advisory_before_prepare(void);
extern void paxos_advisory_after_locks(bool committed, bool top_level);

#endif /* PAXOS_LEASES_ADVISORY_H */
