/*
 * deadlock.h
 *	  Deadlock detection across nodes (session/deadlock.c).
 */
#ifndef PAXOS_SESSION_DEADLOCK_H
#define PAXOS_SESSION_DEADLOCK_H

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

/*
 * From now on this backend holds and awaits locks on behalf of a session of another node, and its
 * waits count as that session's.  That ends with node 0, or when the backend exits.
 */
extern void paxos_deadlock_act_for(px_node node, int pid);

#endif /* PAXOS_SESSION_DEADLOCK_H */
