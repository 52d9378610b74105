/*
 * sweep.h
 *	  What the keeper does about sessions that have ended (leases/sweep.c).
 */
#ifndef PAXOS_LEASES_SWEEP_H
#define PAXOS_LEASES_SWEEP_H

#include "command/command.h"
#include "leases/lease_table.h"

/* paxos.session has been read, and these are all its rows. */
extern void paxos_sweep_note(const PaxosSessionRow *rows, int n, px_node self);

/*
 * The steps, each in a transaction of its own.  They run no code of users, and return whether they found work.
 *
 * release: add to the command the deletion of locks that are due; the caller submits it.
 * examine: find out what refers to some of the sessions, and delete those that nothing refers to.
 * dispatch: collect the results of sweepers, and start new ones.
 */
extern bool paxos_sweep_release(PaxosTxn *txn);
extern bool paxos_sweep_examine(void);
extern bool paxos_sweep_dispatch(void);

/* Is this node the leader, as far as it knows? */
extern bool paxos_sweep_node_leads(void);

/* The transaction of paxos_sweep_examine() was lost to a conflict, so it can be retried soon. */
extern void paxos_sweep_conflict(void);

/* When a step has work again; PG_UINT64_MAX: not before paxos.session changes or a sweeper ends. */
extern px_usec paxos_sweep_next(void);

#endif /* PAXOS_LEASES_SWEEP_H */
