/*
 * availability.h
 *	  Whether this node can serve clients, as far as that can be found out quickly
 *	  (reads/availability.c).
 */
#ifndef PAXOS_READS_AVAILABILITY_H
#define PAXOS_READS_AVAILABILITY_H

/* Is this a client's session in a database that paxos.database names, on a primary? */
extern bool paxos_serves_client(void);

/* Is this node a member with tables, and up to date by its own knowledge?  Does not wait. */
extern bool paxos_looks_available(void);

/*
 * Wait until this node has applied every commit that was acknowledged before the call.  Returns false,
 * without an error, if the node is unavailable.  Needs no transaction.  A cancel raises its error.
 */
extern bool paxos_try_catch_up(void);

/* The same for the cluster of this process, during or after authentication.  It succeeds at once if it has done so before. */
extern bool paxos_try_catch_up_for_login(void);

/* After such a wait has failed: is the cluster at work on a long command, so that no other node would serve sooner? */
extern bool paxos_all_are_as_late(void);

/* The same wait until this node is fit, if writes need that. */
extern bool paxos_try_become_fit(void);

#endif /* PAXOS_READS_AVAILABILITY_H */
