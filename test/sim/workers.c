/*
 * workers.c
 *	  Parallel apply workers (px_job.h) against lost messages, slow nodes, and the end of any process at any step.
 *
 * What the rest of the simulator proves is taken for granted: there is one log, and every node applies it at its own
 * pace.  An origin announces one heavy set, waits for the other members, and proposes it; or it is canceled, or crashes.
 * The learner and the worker of each member take turns at random, between any two steps that share no lock.
 *
 * At no moment
 *	- does a set take effect twice on a node, or at another slot than its own, or without being certified;
 *	- does a learner apply the set itself in a run without faults, however slow the node is.
 * In the end the origin has stopped waiting, a certified set has taken effect everywhere, and no job or worker is left.
 *
 * usage: workers [--stop] FIRST [LAST]	the seeds; --stop: until one fails.  Ends with "N passed, N failed".
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "px_job.h"

#define MEMBERS 3
#define STEP_US 10000
#define IDLE_US 2000000
#define SILENCE_US 3000000
#define ANNOUNCED_AT 5
#define MOST_STEPS 100000

typedef enum Worker
{
	NO_WORKER,
	FORKED,
	APPLYING,
	WAITING,
	COMMITTING,
	COMMITTED,
	EXITING
} Worker;

typedef struct Member
{
	px_job_state job;
	px_usec asked_at;
	px_job_silence silence;
	Worker worker;
	int work;      /* steps that the worker still needs */
	bool has_job;  /* the worker has taken it, and has not left */
	bool in_turn;  /* the learner waits for the job to end */
	px_slot known; /* to the learner as applied */
	px_slot watermark;
	int effects;
	px_usec stalled_until; /* the learner applies nothing */
	bool request_sent;
	px_job_report reply; /* on its way, unless its node is 0 */
	px_job_report report;
	px_job_member polled;
} Member;

typedef enum Situation
{
	SEEN_BY_WORKER,
	SEEN_BY_LEARNER,
	SEEN_LATE_WORKER,
	SEEN_ABANDONED,
	SEEN_CRASH_IN_TURN,
	N_SITUATIONS
} Situation;

static const char *const situations[N_SITUATIONS] = {
	"a worker commits", "a learner applies the set", "a learner waits for a late worker",
	"a job is abandoned", "a node crashes in a turn"};
static uint64_t seen[N_SITUATIONS];

static struct
{
	uint64_t random;
	px_usec now;
	int calm; /* a fault comes once in so many steps; 0: never */
	bool origin_waits;
	px_slot chosen;
	px_slot set_at;   /* of the certified set; 0: none */
	px_slot parts_to; /* the slot that ends the parts; 0: none */
	const char *wrong;
	Member members[MEMBERS];
} world;

#define EACH_MEMBER(m) for (Member *m = world.members; m < world.members + MEMBERS; m++)

void
px_assert_failed(const char *fact, const char *file, int line)
{
	printf("%s:%d: %s does not hold\n0 passed, 1 failed\n", file, line, fact);
	exit(1);
}

static int
below(int n)
{
	return (int) (px_random(&world.random) % (uint64_t) n);
}

static bool
one_in(int n)
{
	return below(n) == 0;
}

static void
wrong(const char *what)
{
	if (world.wrong == NULL)
		world.wrong = what;
}

static void
take_effect(Member *m)
{
	if (m->effects++ > 0 || m->watermark + 1 != world.set_at)
		wrong("the set takes effect twice, or outside of its slot");
	m->watermark++;
}

/* ---- the origin, and its messages ---- */

static void
end_origin(bool certified)
{
	world.origin_waits = false;
	world.parts_to = ++world.chosen;
	world.set_at = certified ? world.chosen : 0;
}

static void
run_origin(void)
{
	bool waits = false;

	EACH_MEMBER(m)
	{
		bool ask;

		waits |= px_job_poll(&m->polled, m->report.node != 0 ? &m->report : NULL, world.now,
							 IDLE_US, &ask);
		m->request_sent |= ask;
	}
	if (!waits)
		end_origin(world.calm == 0 || !one_in(4));
	else if (one_in(50))
		world.chosen++; /* of other transactions */
}

static void
deliver(Member *m)
{
	if (m->reply.node != 0)
	{
		m->report = m->reply;
		m->report.received_at = world.now;
		m->reply.node = 0;
	}
	if (!m->request_sent)
		return;
	m->request_sent = false;
	(void) px_job_step(&m->job, PX_JOB_REQUEST);
	m->asked_at = world.now;
	m->reply = (px_job_report){1, m->job, m->known, 0};
}

/* ---- the learner ---- */

static void
look_after(Member *m)
{
	bool over = world.parts_to != 0 && m->known >= world.parts_to;

	if (m->job == PX_JOB_FREE)
		return;
	if (!over && world.now >= m->asked_at + SILENCE_US)
	{
		over = px_job_is_abandoned(&m->silence, m->asked_at, m->known, world.chosen);
		seen[SEEN_ABANDONED] += over;
	}
	if (over)
	{
		(void) px_job_step(&m->job, PX_JOB_CANCEL);
		if (!m->has_job && px_job_step(&m->job, PX_JOB_RELEASE))
		{
			m->silence = (px_job_silence){0};
			m->worker = NO_WORKER; /* one that starts late finds another serial number */
		}
	}
	else if (m->known >= ANNOUNCED_AT && px_job_step(&m->job, PX_JOB_START))
		m->worker = FORKED;
}

static void
finish_slot(Member *m)
{
	m->in_turn = false;
	if (m->watermark == m->known)
	{
		seen[SEEN_BY_LEARNER]++;
		if (world.calm == 0)
			wrong("a learner applies the set although nothing has failed");
		take_effect(m);
	}
	m->known = m->watermark;
}

static void
run_learner(Member *m)
{
	if (m->worker == NO_WORKER)
		(void) px_job_step(&m->job, PX_JOB_NOT_STARTED);
	if (m->in_turn)
	{
		(void) px_job_step(&m->job, PX_JOB_GIVE_TURN);
		if (m->job == PX_JOB_ENDED)
			finish_slot(m);
		return;
	}
	look_after(m);
	if (m->known == world.chosen || world.now < m->stalled_until)
		return;
	if (m->known + 1 != world.set_at)
		m->watermark = ++m->known;
	else if (m->job < PX_JOB_STARTING || m->job > PX_JOB_READY)
		finish_slot(m);
	else
	{
		seen[SEEN_LATE_WORKER] += m->job != PX_JOB_READY;
		m->in_turn = true;
	}
}

/* ---- the worker ---- */

static void
run_worker(Member *m)
{
	switch (m->worker)
	{
		case NO_WORKER:
			break;
		case FORKED:
			m->has_job = px_job_step(&m->job, PX_JOB_TAKE);
			m->worker = m->has_job ? APPLYING : NO_WORKER;
			m->work = below(one_in(4) ? 400 : 20);
			break;
		case APPLYING:
			if (m->work-- > 0)
				break;
			m->worker = px_job_step(&m->job, PX_JOB_APPLIED) ? WAITING : EXITING;

			/* The log can be slow from here on without the origin giving up. */
			if (one_in(4))
				m->stalled_until = world.now + (px_usec) below(4 * SILENCE_US);
			break;
		case WAITING:
			if (m->job != PX_JOB_READY)
				m->worker = px_job_step(&m->job, PX_JOB_TAKE_TURN) ? COMMITTING : EXITING;
			break;
		case COMMITTING:
			seen[SEEN_BY_WORKER]++;
			take_effect(m);
			m->worker = COMMITTED;
			break;
		case COMMITTED:
			(void) px_job_step(&m->job, PX_JOB_COMMIT);
			m->worker = EXITING;
			break;
		case EXITING:
			(void) px_job_step(&m->job, PX_JOB_LEAVE);
			m->has_job = false;
			m->worker = NO_WORKER;
			break;
	}
}

/* ---- faults ---- */

static void
crash(Member *m)
{
	seen[SEEN_CRASH_IN_TURN] += m->in_turn;
	m->job = PX_JOB_FREE;
	m->silence = (px_job_silence){0};
	m->worker = NO_WORKER;
	m->has_job = m->in_turn = false;
	m->known = m->watermark;
}

static void
fault(Member *m)
{
	switch (below(7))
	{
		case 0:
			crash(m);
			break;
		case 1: /* an error in the worker, or it could not be forked */
			m->worker = m->has_job ? EXITING : NO_WORKER;
			break;
		case 2: /* the learner ends the job, and goes on if it has succeeded */
			if (px_job_step(&m->job, PX_JOB_CANCEL))
				m->in_turn = false;
			break;
		case 3:
			m->request_sent = false;
			m->reply.node = 0;
			break;
		case 4:
			m->stalled_until = world.now + (px_usec) below(4 * IDLE_US);
			break;
		case 5: /* the session is canceled, or stops waiting */
			if (world.origin_waits)
				end_origin(one_in(2));
			break;
		default: /* its node crashes */
			world.origin_waits &= !one_in(3);
			break;
	}
}

static bool
is_over(void)
{
	EACH_MEMBER(m)
	{
		if (m->known < world.chosen || m->job != PX_JOB_FREE || m->worker != NO_WORKER ||
			m->request_sent)
			return false;
	}
	return !world.origin_waits;
}

static const char *
run(uint64_t seed)
{
	memset(&world, 0, sizeof(world));
	world.random = seed;
	world.now = 10 * (px_usec) SILENCE_US;
	world.calm = one_in(4) ? 0 : 5 + below(200);
	world.origin_waits = true;
	world.chosen = ANNOUNCED_AT;
	EACH_MEMBER(m)
	{
		m->polled.progress_at = world.now;
		m->known = m->watermark = (px_slot) below(ANNOUNCED_AT + 1);
	}
	for (int i = 0; !is_over(); i++)
	{
		if (i == MOST_STEPS)
			return "somebody waits for ever";
		world.now += STEP_US;
		if (world.origin_waits)
			run_origin();
		EACH_MEMBER(m)
		{
			if (world.calm != 0 && one_in(world.calm))
				fault(m);
			if (one_in(2))
				deliver(m);
			if (one_in(2))
				run_learner(m);
			if (one_in(2))
				run_worker(m);
		}
	}
	EACH_MEMBER(m)
	{
		if (m->effects != (world.set_at != 0))
			wrong("the nodes differ");
	}
	return world.wrong;
}

int
main(int argc, char **argv)
{
	bool stop = argc > 1 && strcmp(argv[1], "--stop") == 0;
	int a = stop ? 2 : 1;
	uint64_t first;
	uint64_t last;
	int passed = 0;
	int failed = 0;

	if (a >= argc)
	{
		fprintf(stderr, "usage: workers [--stop] FIRST [LAST]\n");
		return 2;
	}
	first = strtoull(argv[a], NULL, 10);
	last = a + 1 < argc ? strtoull(argv[a + 1], NULL, 10) : first;
	for (uint64_t seed = first; seed <= last && !(stop && failed > 0); seed++)
	{
		const char *what = run(seed);

		passed += what == NULL;
		failed += what != NULL;
		if (what != NULL)
			printf("seed %" PRIu64 ": %s\n", seed, what);
	}

	/* A set of this size reaches every situation. */
	for (int i = 0; i < N_SITUATIONS && passed >= 1000; i++)
	{
		if (seen[i] == 0)
			printf("never seen: %s\n", situations[i]);
		failed += seen[i] == 0;
	}
	printf("%d passed, %d failed\n", passed, failed);
	return failed != 0;
}
