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

/* Adds the deletion of the places to an assembled set, or returns false.  Each must then be deleted in the set's turn. */
extern bool paxos_release_in_set(PaxosPartRows *rows, const PaxosPlace *const *places, int n);
extern void paxos_release_in_turn(const PaxosPlace *place);

#endif /* PAXOS_LEASES_RELEASE_IN_SET_H */
