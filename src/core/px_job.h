/*
 * px_job.h
 *	  A write set that a worker applies before its slot: the states of such a job, and who waits for whom
 *	  (architecture.md § 6).
 */
#ifndef PX_JOB_H
#define PX_JOB_H

#include "px_base.h"

/* These numbers are part of the protocol. */
typedef enum px_job_state
{
	PX_JOB_FREE,
	PX_JOB_REQUESTED, /* the learner has not seen the announcement yet */
	PX_JOB_STARTING,
	PX_JOB_APPLYING,
	PX_JOB_READY,
	PX_JOB_TURN, /* the worker may commit */
	PX_JOB_COMMITTING,
	PX_JOB_ENDED /* it has committed, or never will */
} px_job_state;

typedef enum px_job_event
{
	PX_JOB_REQUEST, /* the origin asks for the first time */

	/* by the learner */
	PX_JOB_START,
	PX_JOB_NOT_STARTED, /* the worker's process is gone */
	PX_JOB_GIVE_TURN,   /* it has certified the set, and waits until the job has ended */
	PX_JOB_CANCEL,
	PX_JOB_RELEASE, /* the set has been decided or given up, and the worker has left */

	/* by the worker */
	PX_JOB_TAKE,
	PX_JOB_APPLIED,
	PX_JOB_TAKE_TURN,
	PX_JOB_COMMIT, /* its transaction has ended, in whichever way */
	PX_JOB_LEAVE
} px_job_event;

/* Returns false, and keeps the state, if the event comes too early or too late. */
extern bool px_job_step(px_job_state *state, px_job_event event);

/* ---- the learner ---- */

/* All zeros at first. */
typedef struct px_job_silence
{
	px_usec since; /* the origin's last request, once that is long ago */
	px_slot chosen_then;
} px_job_silence;

/* To be called when the origin's last request, at 'asked_at', is long ago.  Should the job be canceled? */
extern bool px_job_is_abandoned(px_job_silence *s, px_usec asked_at, px_slot applied,
								px_slot chosen);

/* ---- the origin ---- */

typedef struct px_job_report
{
	px_node node;
	px_job_state state;
	px_slot applied;
	px_usec received_at;
} px_job_report;

/* One for each other member.  All but 'node' and 'progress_at' are 0 at first. */
typedef struct px_job_member
{
	px_node node;
	px_usec asked_at;
	px_usec progress_at;
	px_slot applied; /* by then */
} px_job_member;

/*
 * Returns whether the member is worth waiting for, and sets *ask if the request is to be sent again.  'report' is its
 * last one, or NULL.  A member may make no progress for 'idle_us'.
 */
extern bool px_job_poll(px_job_member *m, const px_job_report *report, px_usec now, px_usec idle_us,
						bool *ask);

#endif /* PX_JOB_H */
