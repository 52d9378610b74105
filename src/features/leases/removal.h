/*
 * removal.h
 *	  Deleting the rows of ended sessions from paxos.session (leases/removal.c).
 */
#ifndef PAXOS_LEASES_REMOVAL_H
#define PAXOS_LEASES_REMOVAL_H

#include "core/px_base.h"
#include "leases/session_key.h"

/* The most sessions in one transaction; other writers wait for it. */
#define PAXOS_SWEEP_AT_ONCE 100

typedef enum PaxosProbe
{
	PAXOS_PROBE_DONE,
	PAXOS_PROBE_LOCKED,   /* the table is locked, or has just been altered */
	PAXOS_PROBE_TOO_SLOW, /* it cannot be searched in time */
	PAXOS_PROBE_NEEDS_CAST
} PaxosProbe;

/* By when the keeper has to finish a round of probes that it begins now. */
extern px_usec paxos_probe_deadline(void);

/*
 * As paxos_session_key_find(), but takes the lock, without waiting, and releases it.  'deadline' is 0 where there
 * is no hurry.
 */
extern PaxosProbe paxos_probe(const PaxosSessionKey *key, const int64 *sessions, int n,
							  px_usec deadline, bool *found);

/*
 * Delete those of the sessions, which are sorted, that have ended and that nothing refers to, and set removed[i]
 * for them.  Runs no code of users and waits for no row lock.  Returns the reason if a table could not be searched;
 * nothing is deleted then.  The caller is a superuser, and commits.
 */
extern PaxosProbe paxos_remove_sessions(const int64 *sessions, int n, px_usec deadline,
										bool *removed);

#endif /* PAXOS_LEASES_REMOVAL_H */
