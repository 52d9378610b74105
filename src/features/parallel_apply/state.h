/*
 * state.h
 *	  The write sets that this node applies before their slots, and what their origins hear of that
 *	  (parallel_apply/state.c).
 */
#ifndef PAXOS_PARALLEL_APPLY_STATE_H
#define PAXOS_PARALLEL_APPLY_STATE_H

#include "datatype/timestamp.h"

#include "core/px_job.h"
#include "replicated/watermark.h"

#define PAXOS_PARALLEL_JOBS 8

/* A write set whose last part is a copy of the set itself. */
typedef struct PaxosAnnouncement
{
	uint64 set;
	uint32 n_parts;
	px_slot slot; /* the last part is at this slot or before */
} PaxosAnnouncement;

/* All fields are guarded by paxos_learner_lock, unless they say otherwise. */
typedef struct PaxosJob
{
	px_job_state state;
	uint64 serial; /* tells it from earlier jobs in its place */
	px_node origin;
	PaxosAnnouncement announced;
	px_usec asked_at; /* by the origin, last */
	TimestampTz started;
	PaxosReplicated replicated; /* when the worker was started */
	bool certified;             /* the learner waits at the set's slot */
	int pid;                    /* of the worker, until its transaction has ended; or 0 */
	int procno;                 /* or -1 */
	pg_atomic_uint32 part;      /* being applied; the worker writes it without the lock */
} PaxosJob;

/* PAXOS_PARALLEL_JOBS of them. */
extern PaxosJob *paxos_jobs;

extern px_job_state paxos_job_state(const PaxosJob *job);

/* px_job_step() under the lock. */
extern bool paxos_job_step(PaxosJob *job, px_job_event event);

/* ---- the origin's session ---- */

/* Asks a member to apply the set, or to go on with that, and for a report. */
extern void paxos_job_request(px_node node, const PaxosAnnouncement *announced);

/* Its last report on the set of this session's last request; false if there is none. */
extern bool paxos_job_report(px_node node, px_job_report *report);

/* For hooks/mail.c. */
extern void paxos_jobs_receive(px_node from, const char *data, uint32 len);

extern Size paxos_jobs_shmem_size(void);
extern void paxos_jobs_shmem_init(void);

#endif /* PAXOS_PARALLEL_APPLY_STATE_H */
