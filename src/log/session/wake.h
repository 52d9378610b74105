/*
 * wake.h
 *	  Waking a session that is idle in a transaction and in the way of the learner.
 */
#ifndef PAXOS_SESSION_WAKE_H
#define PAXOS_SESSION_WAKE_H

#include "utils/syscache.h"

/*
 * Learner: the process, whose transaction is marked or has its turn, looks whether it waits for its
 * client in it.
 */
extern void paxos_idle_wake(int pid);

/* Session: when it next reads invalidations it watches errors again (writeset/cancel.c). */
extern void paxos_idle_remind(void);

/*
 * Parsers of text search: who looks them up anew has lost nothing.  A callback for a cache of
 * relations would do, too, but there is room for ten of those in a process.
 */
#define PAXOS_WAKING_CACHE TSPARSEROID

#endif /* PAXOS_SESSION_WAKE_H */
