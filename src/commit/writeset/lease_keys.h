/*
 * lease_keys.h
 *	  The keys of leases and locks in a write set (writeset/lease_keys.c).
 */
#ifndef PAXOS_WRITESET_LEASE_KEYS_H
#define PAXOS_WRITESET_LEASE_KEYS_H

#include "command/command.h"
#include "nodes/pg_list.h"

/* Adds a key to a set that has been assembled. */
extern void paxos_lease_keys_add(PaxosWriteSet *set, uint64 key, PaxosHold hold);

/*
 * Makes the set conflict with the end of a lease, unless that is 0.  The caller must check that the lease is alive after it
 * has chosen the base of the set.
 */
extern void paxos_lease_keys_fence(PaxosWriteSet *set, int64 lease);

/* Adds a locked row of paxos.session or paxos.lock to the list of its table, in the current memory context. */
extern List *paxos_lease_keys_note(List *noted, uint64 key, PaxosHold hold);

/* Puts them into a set whose keys are in its parts.  Returns false if they are too many, or raises 54000 for paxos.lock. */
extern bool paxos_lease_keys_put(PaxosWriteSet *set, int64 table_id, const List *noted);

#endif /* PAXOS_WRITESET_LEASE_KEYS_H */
