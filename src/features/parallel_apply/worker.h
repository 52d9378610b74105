/*
 * worker.h
 *	  The process "paxos parallel apply" (parallel_apply/worker.c).
 */
#ifndef PAXOS_PARALLEL_APPLY_WORKER_H
#define PAXOS_PARALLEL_APPLY_WORKER_H

/* In bgw_extra. */
typedef struct PaxosWorkerArgument
{
	int cluster;
	int job; /* its place in paxos_jobs */
	uint64 serial;
} PaxosWorkerArgument;

extern PGDLLEXPORT void paxos_parallel_worker_main(Datum arg);

extern void paxos_parallel_worker_after_locks(void);

#endif /* PAXOS_PARALLEL_APPLY_WORKER_H */
