/*
 * lease_scan.h
 *	  The tables of sessions and their keepers, as the keeper reads them (leases/lease_scan.c).
 */
#ifndef PAXOS_LEASES_LEASE_SCAN_H
#define PAXOS_LEASES_LEASE_SCAN_H

#include "utils/snapshot.h"

#include "leases/lease_table.h"

/* All sessions, in 'cxt'.  Those that have not ended come first, ascending by id. */
extern PaxosSessionRow *paxos_scan_sessions(MemoryContext cxt, Snapshot snapshot, int *n,
											int *n_live);

/*
 * A beat sent at 'sent_us' has been chosen: vouch for the sessions that this node keeps, if they are still alive
 * and here.  Reads no other rows.  'in_doubt' says whether an unapplied command may have changed that for a session.
 */
extern void paxos_scan_vouch(px_node self, px_usec sent_us, bool (*in_doubt)(int64 session));

/* All nodes that have kept sessions but this one, ascending; of each its node and beat. */
extern px_pulse *paxos_scan_pulses(MemoryContext cxt, Snapshot snapshot, px_node self, int *n);

#endif /* PAXOS_LEASES_LEASE_SCAN_H */
