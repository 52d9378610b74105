/*
 * state.c
 *	  The write sets that this node applies before their slots, and what their origins hear of that
 *	  (architecture.md § 6).
 *
 * The origin of a heavy write set asks the other members, through the mailbox, to apply it.  It repeats the
 * request until their workers are ready, and each request is answered with a report.  The first request makes a
 * *job*.  Its states are those of core/px_job.c.  The learner (parallel_apply/leader.c) and the worker
 * (parallel_apply/worker.c) move it through them.
 *
 * Nothing here is replicated, and no verdict depends on it.  If a message or a job is lost, the learner applies the
 * set at its slot.
 *
 * State: the jobs, and the reports for each session, under paxos_learner_lock.  A crash clears both, together with the
 * workers.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/idle_node.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "parallel_apply/state.h"
#include "session/mailbox.h"

/* A request or a report, in network byte order. */
typedef struct Message
{
	uint64 set;
	uint64 slot; /* of the announcement; in a report, the applied watermark */
	uint32 n_parts;
	uint32 session; /* the number of its process on the origin */
	uint64 state;   /* PX_JOB_FREE in a request */
} Message;

typedef struct Reports
{
	uint64 set;
	uint32 n_parts;
	int n;
	px_job_report of[PX_MAX_MEMBERS];
} Reports;

typedef struct Shared
{
	uint64 last_serial;
	PaxosJob jobs[PAXOS_PARALLEL_JOBS];
	Reports reports[FLEXIBLE_ARRAY_MEMBER]; /* by process */
} Shared;

static Shared *shared = NULL;
PaxosJob *paxos_jobs = NULL;

Size
paxos_jobs_shmem_size(void)
{
	return MAXALIGN(add_size(offsetof(Shared, reports), mul_size(sizeof(Reports), MaxBackends)));
}

void
paxos_jobs_shmem_init(void)
{
	bool found;

	shared = paxos_shmem_part("paxos parallel apply", paxos_jobs_shmem_size(), &found);
	paxos_jobs = shared->jobs;
	if (found)
		return;
	memset(shared, 0, paxos_jobs_shmem_size());
	for (int i = 0; i < PAXOS_PARALLEL_JOBS; i++)
	{
		paxos_jobs[i].procno = -1;
		pg_atomic_init_u32(&paxos_jobs[i].part, 0);
	}
}

px_job_state
paxos_job_state(const PaxosJob *job)
{
	px_job_state state;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	state = job->state;
	LWLockRelease(paxos_learner_lock);
	return state;
}

bool
paxos_job_step(PaxosJob *job, px_job_event event)
{
	bool moves;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	moves = px_job_step(&job->state, event);
	LWLockRelease(paxos_learner_lock);
	return moves;
}

/* ---- the other members ---- */

/* The caller holds the lock.  NULL if the job is new and there is no room for it. */
static PaxosJob *
find_or_add(px_node origin, const PaxosAnnouncement *announced)
{
	PaxosJob *unused = NULL;

	for (PaxosJob *job = paxos_jobs; job < paxos_jobs + PAXOS_PARALLEL_JOBS; job++)
	{
		if (job->state == PX_JOB_FREE)
			unused = job;
		else if (job->origin == origin && job->announced.set == announced->set &&
				 job->announced.n_parts == announced->n_parts)
			return job;
	}
	if (unused == NULL)
		return NULL;
	(void) px_job_step(&unused->state, PX_JOB_REQUEST);
	unused->serial = ++shared->last_serial;
	unused->origin = origin;
	unused->announced = *announced;
	unused->started = GetCurrentTimestamp();
	unused->certified = false;
	pg_atomic_write_u32(&unused->part, 0);
	return unused;
}

static void
answer_request(px_node from, Message *message)
{
	PaxosAnnouncement announced = {pg_ntoh64(message->set), pg_ntoh32(message->n_parts),
								   pg_ntoh64(message->slot)};
	px_job_state state = PX_JOB_ENDED;
	PaxosJob *job = NULL;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	if (!paxos_witness && paxos_shared->learner_works && !paxos_shared->stuck)
		job = find_or_add(from, &announced);
	if (job != NULL)
	{
		job->asked_at = paxos_now_us();
		state = job->state;
	}
	message->slot = pg_hton64(paxos_shared->applied);
	LWLockRelease(paxos_learner_lock);

	if (state == PX_JOB_REQUESTED)
	{
		paxos_use_note(); /* an unused node would apply the log only now and then */
		paxos_wake_learner();
	}
	message->state = pg_hton64((uint64) state);
	(void) paxos_mailbox_reply(from, PAXOS_MAIL_PARALLEL_APPLY, message, sizeof(Message));
}

/* ---- the origin ---- */

void
paxos_job_request(px_node node, const PaxosAnnouncement *announced)
{
	Reports *reports = &shared->reports[PaxosMyProcNumber()];
	Message message = {pg_hton64(announced->set), pg_hton64(announced->slot),
					   pg_hton32(announced->n_parts), pg_hton32((uint32) PaxosMyProcNumber()),
					   PX_JOB_FREE};

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	if (reports->set != announced->set || reports->n_parts != announced->n_parts)
		*reports = (Reports){announced->set, announced->n_parts};
	LWLockRelease(paxos_learner_lock);
	(void) paxos_mailbox_send(node, PAXOS_MAIL_PARALLEL_APPLY, &message, sizeof(message));
}

/* reports->n if there is none. */
static int
position_of(const Reports *reports, px_node node)
{
	int at = 0;

	while (at < reports->n && reports->of[at].node != node)
		at++;
	return at;
}

bool
paxos_job_report(px_node node, px_job_report *report)
{
	const Reports *reports = &shared->reports[PaxosMyProcNumber()];
	int at;
	bool found;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	at = position_of(reports, node);
	found = at < reports->n;
	if (found)
		*report = reports->of[at];
	LWLockRelease(paxos_learner_lock);
	return found;
}

static void
store_report(px_node from, const Message *message)
{
	uint32 session = pg_ntoh32(message->session);
	uint64 state = pg_ntoh64(message->state);
	Reports *reports;
	int at;

	if (session >= (uint32) MaxBackends || state > PX_JOB_ENDED)
		return;
	reports = &shared->reports[session];
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	at = position_of(reports, from);
	if (reports->set == pg_ntoh64(message->set) &&
		reports->n_parts == pg_ntoh32(message->n_parts) && at < PX_MAX_MEMBERS)
	{
		reports->of[at] =
			(px_job_report){from, (px_job_state) state, pg_ntoh64(message->slot), paxos_now_us()};
		reports->n = Max(reports->n, at + 1);
	}
	LWLockRelease(paxos_learner_lock);
	if (state >= PX_JOB_READY)
		SetLatch(PaxosProcLatch((int) session));
}

void
paxos_jobs_receive(px_node from, const char *data, uint32 len)
{
	Message message;

	if (len != sizeof(message))
		return;
	memcpy(&message, data, len);
	if (message.state == PX_JOB_FREE)
		answer_request(from, &message);
	else
		store_report(from, &message);
}
