/*
 * deadline.h
 *	  A backend's own timer for the leases that its connection must not outlive (leases/deadline.c).
 */
#ifndef PAXOS_LEASES_DEADLINE_H
#define PAXOS_LEASES_DEADLINE_H

#include "port/atomics.h"

#include "core/px_base.h"

/* A connection has two sessions at most (leases/session.c). */
#define PAXOS_SESSIONS_PER_CONNECTION 2

/* A point in time, less than 24 days away, in shared memory.  A signal handler can read it. */
typedef pg_atomic_uint32 PaxosDeadline;

/* Any process can set it.  It must only move forward while it is watched. */
extern void paxos_deadline_set(PaxosDeadline *deadline, px_usec at);

/* Create the timer of this process, unless it has one.  53000 if the system refuses. */
extern void paxos_deadline_prepare(void);

/*
 * Terminate this backend when the deadline of the session has passed; NULL cancels that.  The timer must have
 * been prepared.  Raises no error.
 */
extern void paxos_deadline_watch(int64 session, PaxosDeadline *deadline);

#endif /* PAXOS_LEASES_DEADLINE_H */
