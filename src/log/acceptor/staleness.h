/*
 * staleness.h
 *	  How new a state this node's tables show (acceptor/staleness.c).
 */
#ifndef PAXOS_ACCEPTOR_STALENESS_H
#define PAXOS_ACCEPTOR_STALENESS_H

#include "core/px_acceptor.h"

/* The learner has published what it has applied; learner_lock is held. */
extern void paxos_fresh_note(const px_acceptor *a);

/* An Accept has come, and nothing in it has been looked at yet. */
extern void paxos_fresh_before_accept(void);

/*
 * Everything that was known to be decided at that moment (CLOCK_BOOTTIME us) is applied here.
 * 0: no leader has been heard since the server started, or not all of it is applied.
 */
extern px_usec paxos_fresh_at(const px_acceptor *a);

/* Is a leader being heard?  Its Accept may be on its way to the disk. */
extern bool paxos_leader_heard(const px_acceptor *a, px_usec now);

#endif /* PAXOS_ACCEPTOR_STALENESS_H */
