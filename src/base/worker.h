/*
 * worker.h
 *	  How every worker of ours begins and ends (base/worker.c).
 */
#ifndef PAXOS_BASE_WORKER_H
#define PAXOS_BASE_WORKER_H

#include "postmaster/bgworker.h"
#include "storage/lwlock.h"

/* One of the PAXOS_WORKERS of a cluster, or the launcher.  'database' is for its name, and may be NULL. */
#define PAXOS_LAUNCHER 4
extern void paxos_worker_describe(BackgroundWorker *worker, int cluster, int which,
								  const char *database);

/*
 * Returns when the process is connected to the database, with settings that nobody can break.
 * on_reload, on_end: what SIGHUP and SIGTERM do.  *procno: under this lock, the place in shared memory
 * where the worker is found as long as it lives; -1: it does not.
 */
extern void paxos_worker_begin(pqsigfunc on_reload, pqsigfunc on_end, LWLock *lock, int *procno);

/* A part of that: fixes the settings and the user of a connected worker, and keeps users' code out of it. */
extern void paxos_worker_secure(void);

/* On every turn: whoever wants it to end is obeyed, and settings are read that are new. */
extern void paxos_worker_heed(void);

/* After the session user has changed: shows it in pg_stat_activity. */
extern void paxos_worker_report_user(void);

/* From a worker: starts another for this cluster, whose number is its argument.  False if none is free. */
extern bool paxos_worker_launch(const char *name, const char *function);

#endif /* PAXOS_BASE_WORKER_H */
