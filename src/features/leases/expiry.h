/*
 * expiry.h
 *	  What the keeper does about rows that expire (leases/expiry.c).
 */
#ifndef PAXOS_LEASES_EXPIRY_H
#define PAXOS_LEASES_EXPIRY_H

#include "leases/sweeper.h"

/* There may be new tables whose rows expire, or keys with a time to live. */
extern void paxos_expiry_may_have_changed(void);

/* When paxos_expiry_dispatch() has work; 0: not before the function above is called. */
extern px_usec paxos_expiry_next(void);

/* Starts sweepers for tables that have expired rows.  Needs a transaction, and runs no code of users. */
extern void paxos_expiry_dispatch(void);

/* Such a sweeper has ended. */
extern void paxos_expiry_note_result(const PaxosSweepJob *job);

#endif /* PAXOS_LEASES_EXPIRY_H */
