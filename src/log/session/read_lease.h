/*
 * read_lease.h
 *	  This node's read lease (session/read_lease.c).
 */
#ifndef PAXOS_SESSION_READ_LEASE_H
#define PAXOS_SESSION_READ_LEASE_H

#include "core/px_message.h"

/* paxos.lease_reads, a px_lease_wish */
extern int paxos_lease_reads;

typedef enum PaxosLeaseCover
{
	PAXOS_LEASE_ABSENT,
	PAXOS_LEASE_PENDING, /* the mark is not known to be chosen, and may never be */
	PAXOS_LEASE_COVERS
} PaxosLeaseCover;

/*
 * A linearizable read begins, and counts as a reason to hold a lease.  Unless the lease is absent, the read may
 * take its snapshot when this node has applied *mark.  It needs no transaction.
 */
extern PaxosLeaseCover paxos_read_lease_use(px_slot *mark);

/* A node that is draining returns its lease with its next answer to the leader. */
extern bool paxos_read_lease_is_held(void);

/* For the acceptor: what to ask for in the answer to an Accept that says so much is chosen. */
extern px_lease_wish paxos_read_lease_wish(px_slot chosen, px_usec now);

#endif /* PAXOS_SESSION_READ_LEASE_H */
