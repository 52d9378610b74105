/*
 * lock_delay.h
 *	  Deleting the locks of ended sessions, at once or after their delay (leases/lock_delay.c).
 */
#ifndef PAXOS_LEASES_LOCK_DELAY_H
#define PAXOS_LEASES_LOCK_DELAY_H

#include "command/command.h"

/* What the keeper knows about the locks of one ended session; all zero at first. */
typedef struct PaxosDelay
{
	px_usec since_us; /* when it first saw them */
	int64 last_token;
	int64 resume_token; /* the lock at which an unfinished pass goes on, or 0 */
	px_usec due_us;     /* the earliest that this pass has found, or 0 */
} PaxosDelay;

/*
 * Add to the command the deletion of some of the session's locks that are due.  Returns when to call again,
 * or 0 if the session has no locks left.  After the deadline it looks at no more than one lock.
 */
extern px_usec paxos_delay_release(int64 session, PaxosDelay *delay, px_usec deadline,
								   PaxosTxn *txn);

#endif /* PAXOS_LEASES_LOCK_DELAY_H */
