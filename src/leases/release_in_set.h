/*
 * release_in_set.h
 *	  A write set that releases its transaction's advisory locks (leases/release_in_set.c).
 */
#ifndef PAXOS_LEASES_RELEASE_IN_SET_H
#define PAXOS_LEASES_RELEASE_IN_SET_H

#include "leases/lock_queue.h"
#include "session/send_parts.h"

/* Beside the commands that have taken more locks, one that releases them does not matter. */
#define PAXOS_RELEASES_IN_SET 32

/* Deletes the places in this transaction and in its assembled set.  Returns for how many of the first ones that was possible. */
extern int paxos_release_in_set(PaxosPartRows *rows, const PaxosPlace *const *places, int n);

#endif /* PAXOS_LEASES_RELEASE_IN_SET_H */
