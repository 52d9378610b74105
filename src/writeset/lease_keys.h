/*
 * lease_keys.h
 *	  The leases and locks whose rows a large write set has locked (writeset/lease_keys.c).
 */
#ifndef PAXOS_WRITESET_LEASE_KEYS_H
#define PAXOS_WRITESET_LEASE_KEYS_H

#include "command/command.h"
#include "nodes/pg_list.h"

/* Adds a locked row of paxos.session or paxos.lock to the list, in the current memory context. */
extern List *paxos_lease_keys_note(List *noted, uint64 key, PaxosHold hold);

/* Puts them into a set that has no keys, because those are in its parts.  Returns false if they are too many. */
extern bool paxos_lease_keys_put(PaxosWriteSet *set, const List *noted);

#endif /* PAXOS_WRITESET_LEASE_KEYS_H */
