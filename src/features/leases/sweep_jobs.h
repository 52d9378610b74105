/*
 * sweep_jobs.h
 *	  Starting and supervising sweepers, in the keeper (leases/sweep_jobs.c).
 */
#ifndef PAXOS_LEASES_SWEEP_JOBS_H
#define PAXOS_LEASES_SWEEP_JOBS_H

#include "leases/sweeper.h"

/* Is a sweeper running for the sessions of this owner?  Is any? */
extern bool paxos_sweep_job_runs(Oid owner);
extern bool paxos_sweep_jobs_run(void);

/*
 * Start a sweeper for a copy of the job.  Returns false if there is no room for another process.
 * If the job is 'urgent', a sweeper that has used up its time slice is then told to make room.  Needs a transaction.
 */
extern bool paxos_sweep_job_start(const PaxosSweepJob *job, bool urgent);

/* If a sweeper has ended, copy its job and forget it. */
extern bool paxos_sweep_job_collect(PaxosSweepJob *ended);

/* Terminate all sweepers, without waiting. */
extern void paxos_sweep_jobs_stop(void);

#endif /* PAXOS_LEASES_SWEEP_JOBS_H */
