/*
 * renew_ahead.h
 *	  Renewing leases while the learner or the keeper is busy (leases/renew_ahead.c).
 */
#ifndef PAXOS_LEASES_RENEW_AHEAD_H
#define PAXOS_LEASES_RENEW_AHEAD_H

/*
 * To be called outside a transaction, several times between two heartbeats, by a process that never waits for the
 * learner.  Errors are logged, not raised.
 */
extern void paxos_renew_ahead(void);

#endif /* PAXOS_LEASES_RENEW_AHEAD_H */
