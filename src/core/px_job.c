/*
 * px_job.c
 *	  A write set that a worker applies before its slot: the states of such a job, and who waits for whom
 *	  (architecture.md § 6).
 *
 * No verdict depends on a job.  What must hold is that the set takes effect once on each node: the worker commits only in
 * its turn, and the learner applies the set itself only if the job has ended and the watermark has not moved.  So a job
 * that is committing cannot be canceled, and one that was canceled cannot take its turn.
 *
 * A job stays ENDED while its set is alive, so that a further request does not start a worker that has failed.
 *
 * Not its business: processes and messages (parallel_apply/leader.c, parallel_apply/state.c).
 */
#include "px_job.h"

/* A member that is not waited for is still asked so often, which keeps its worker alive. */
#define REMINDER_US 500000

/* An event applies to a range of states. */
static const struct
{
	px_job_state first;
	px_job_state last;
	px_job_state next;
} transitions[] = {
	[PX_JOB_REQUEST] = {PX_JOB_FREE, PX_JOB_FREE, PX_JOB_REQUESTED},
	[PX_JOB_START] = {PX_JOB_REQUESTED, PX_JOB_REQUESTED, PX_JOB_STARTING},
	[PX_JOB_NOT_STARTED] = {PX_JOB_STARTING, PX_JOB_STARTING, PX_JOB_ENDED},
	[PX_JOB_GIVE_TURN] = {PX_JOB_READY, PX_JOB_READY, PX_JOB_TURN},
	[PX_JOB_CANCEL] = {PX_JOB_REQUESTED, PX_JOB_TURN, PX_JOB_ENDED},
	[PX_JOB_RELEASE] = {PX_JOB_ENDED, PX_JOB_ENDED, PX_JOB_FREE},
	[PX_JOB_TAKE] = {PX_JOB_STARTING, PX_JOB_STARTING, PX_JOB_APPLYING},
	[PX_JOB_APPLIED] = {PX_JOB_APPLYING, PX_JOB_APPLYING, PX_JOB_READY},
	[PX_JOB_TAKE_TURN] = {PX_JOB_TURN, PX_JOB_TURN, PX_JOB_COMMITTING},
	[PX_JOB_COMMIT] = {PX_JOB_COMMITTING, PX_JOB_COMMITTING, PX_JOB_ENDED},
	[PX_JOB_LEAVE] = {PX_JOB_APPLYING, PX_JOB_ENDED, PX_JOB_ENDED},
};

bool
px_job_step(px_job_state *state, px_job_event event)
{
	if (*state < transitions[event].first || *state > transitions[event].last)
		return false;
	*state = transitions[event].next;
	return true;
}

/*
 * The parts of an origin that has crashed stay for minutes, which is too long for a worker's locks.  An origin
 * also stops asking when it proposes the set, so this node must first have applied what had been chosen.
 */
bool
px_job_is_abandoned(px_job_silence *s, px_usec asked_at, px_slot applied, px_slot chosen)
{
	if (s->since != asked_at)
		*s = (px_job_silence){asked_at, chosen};
	return applied >= s->chosen_then;
}

/* A member that has no worker yet makes progress only by applying the log. */
bool
px_job_poll(px_job_member *m, const px_job_report *report, px_usec now, px_usec idle_us, bool *ask)
{
	px_job_report last = {.state = PX_JOB_REQUESTED};
	bool waits;

	if (m->asked_at != 0 && report != NULL)
		last = *report;
	if (last.state != PX_JOB_REQUESTED || last.applied > m->applied)
	{
		m->progress_at = last.received_at;
		m->applied = last.applied;
	}
	waits = last.state < PX_JOB_READY && now < m->progress_at + idle_us;
	*ask = (waits && last.received_at >= m->asked_at) || now >= m->asked_at + REMINDER_US;
	if (*ask)
		m->asked_at = now;
	return waits;
}
