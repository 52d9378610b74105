/*
 * session.h
 *	  The part of deadlock detection across nodes that runs in sessions (deadlocks/session.c).
 */
#ifndef PAXOS_DEADLOCKS_SESSION_H
#define PAXOS_DEADLOCKS_SESSION_H

#include "datatype/timestamp.h"
#include "storage/proc.h"

#include "core/px_base.h"

/*
 * A session brackets each wait for a lock outside of this node's lock manager with begin and end.
 * In between it calls paxos_deadlock_check() at least every 100 ms, in a transaction and without
 * holding an LWLock.  That raises 40P01 if the session is the victim of a deadlock.  The caller
 * ends the wait after an error, too; ending it twice is harmless.
 */
extern void paxos_deadlock_wait_begin(void);
extern void paxos_deadlock_check(void);
extern void paxos_deadlock_wait_end(void);

/* Instead of paxos_deadlock_wait_begin(), for the row of paxos.lock that has this token. */
extern void paxos_deadlock_wait_begin_queued(int64 token);

/*
 * From now on this backend holds and awaits locks on behalf of a session of another node, and its
 * waits count as that session's.  That ends with node 0, or when the backend exits.
 */
extern void paxos_deadlock_act_for(px_node node, int pid);

/* ---- for the detector (deadlocks/detector.c) ---- */

/* What a backend has published with the functions above. */
typedef struct PaxosBackendWait
{
	TimestampTz since; /* 0: it is in no such wait */
	int64 token;       /* or 0 */
	int timeout_ms;    /* its deadlock_timeout, also while it does not wait */
	px_node for_node;  /* 0: it acts for itself */
	int for_pid;
} PaxosBackendWait;

extern PaxosBackendWait paxos_deadlock_wait_of(const PGPROC *proc);

/*
 * Makes the backend the victim, if its wait that began at 'since' goes on.  A wait in PostgreSQL's lock
 * manager only gets its DETAIL from this, and must be ended by the caller.
 */
extern void paxos_deadlock_choose(PGPROC *proc, TimestampTz since, const char *detail);

extern void paxos_deadlock_install(void);
extern Size paxos_deadlock_shmem_size(void);
extern void paxos_deadlock_shmem_init(void);

/* For hooks/chains.c. */
extern void paxos_deadlock_add_detail(ErrorData *edata);

#endif /* PAXOS_DEADLOCKS_SESSION_H */
