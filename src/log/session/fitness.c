/*
 * fitness.c
 *	  Which nodes are fit to hold locks and sequences, as far as this node knows (protocol.md § 6.6).
 *
 * The leader judges (core/px_fitness.c), and tells all nodes with its appointments of the lock manager
 * (row_locks/manager.c).  Row locks, table locks, sequences, waits for the learner and monitoring all ask here.  A
 * cluster judges nobody, and all its nodes count as fit, until it uses a lock or an ordered sequence, or a wait outlasts its timeout.
 *
 * Being unfit for a moment is no error: sessions wait, for paxos.statement_timeout at most.
 *
 * A learner that applies one large command moves the watermark no more than one that hangs.  A timer in the
 * learner tells them apart, because it fires only while the process can run.
 *
 * State: in shared memory.  After a crash it is empty until the leader is heard.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "storage/spin.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "session/fitness.h"
#include "session/running_command.h"
#include "session/wait.h"

#define POLL_MS 20
#define PULSE_MS 100

typedef struct Shared
{
	slock_t mutex; /* protects the next two */
	px_roster roster;
	px_usec stream_closed_at;
	pg_atomic_uint32 wanted;
	volatile sig_atomic_t pulses; /* in the learner's current transaction; only it writes this */
} Shared;

static Shared *shared = NULL;
static TimeoutId pulse_timer = MAX_TIMEOUTS;

Size
paxos_fitness_shmem_size(void)
{
	return MAXALIGN(sizeof(Shared));
}

void
paxos_fitness_shmem_init(void)
{
	bool found;

	shared = paxos_shmem_part("paxos fitness", sizeof(Shared), &found);
	if (found)
		return;
	memset(shared, 0, sizeof(Shared));
	SpinLockInit(&shared->mutex);
	pg_atomic_init_u32(&shared->wanted, 0);
}

void
paxos_fitness_publish(const px_roster *roster)
{
	SpinLockAcquire(&shared->mutex);
	shared->roster = *roster;
	SpinLockRelease(&shared->mutex);
}

px_rating
paxos_rating(px_node node)
{
	px_usec now = paxos_now_us();
	px_rating rating;

	SpinLockAcquire(&shared->mutex);
	rating = px_roster_get(&shared->roster, node, now);
	SpinLockRelease(&shared->mutex);
	return rating;
}

px_grade
paxos_grade(px_node node)
{
	return paxos_rating(node).grade;
}

bool
paxos_is_fit(px_node node)
{
	return px_is_fit(paxos_grade(node));
}

bool
paxos_is_judged_fit(px_node node)
{
	bool judged;

	SpinLockAcquire(&shared->mutex);
	judged = shared->roster.valid_until != 0;
	SpinLockRelease(&shared->mutex);
	return judged && paxos_is_fit(node);
}

void
paxos_fitness_stream_closed(px_usec now)
{
	SpinLockAcquire(&shared->mutex);
	shared->stream_closed_at = now;
	SpinLockRelease(&shared->mutex);
}

/* The leader waits for a silent node, but not for one whose connection has closed.  It cannot tell that one, either. */
bool
paxos_fitness_is_certain(void)
{
	px_usec timeout_us = (px_usec) paxos_election_timeout_ms * 1000;
	bool graded_since;

	SpinLockAcquire(&shared->mutex);
	graded_since = shared->roster.valid_until == 0 ||
				   shared->roster.valid_until > shared->stream_closed_at + timeout_us;
	SpinLockRelease(&shared->mutex);
	return graded_since && paxos_is_fit(paxos_shared->node_id);
}

const char *
paxos_grade_text(px_grade grade)
{
	if (grade == PX_UNFIT_LAGGING)
		return "lags behind the majority";
	return grade == PX_UNFIT_STALLING ? "responds too slowly"
									  : "cannot reach the leader, or be reached by it";
}

char *
paxos_why_unfit(void)
{
	px_grade grade = paxos_grade(paxos_shared->node_id);

	return px_is_fit(grade) ? NULL : psprintf("This node %s.", paxos_grade_text(grade));
}

/* ---- sessions ---- */

void
paxos_fitness_want(void)
{
	pg_atomic_write_u32(&shared->wanted, 1);
}

bool
paxos_fitness_take_wanted(void)
{
	return pg_atomic_exchange_u32(&shared->wanted, 0) != 0;
}

bool
paxos_fitness_check(px_usec began)
{
	px_rating own = paxos_rating(paxos_shared->node_id);

	if (px_is_fit(own.grade))
		return true;
	paxos_require_member();
	paxos_refuse_if_stuck();
	if (paxos_statement_timeout_ms == 0 ||
		paxos_now_us() < Max(began, own.since) + (px_usec) paxos_statement_timeout_ms * 1000)
		return false;
	ereport(
		ERROR,
		(errcode(ERRCODE_CANNOT_CONNECT_NOW),
		 errmsg("this node did not become fit to hold locks within %d ms",
				paxos_statement_timeout_ms),
		 errdetail("This node %s.", paxos_grade_text(own.grade)),
		 errhint(
			 "Retry the transaction on another node.  See paxos_health() and paxos.members on this one.")));
}

void
paxos_fitness_require(void)
{
	px_usec began = paxos_now_us();

	paxos_fitness_want();
	while (!paxos_fitness_check(began))
		PAXOS_SLEEP(POLL_MS, "PaxosFitness");
}

bool
paxos_fitness_await(px_usec grace_us)
{
	for (;;)
	{
		px_rating own = paxos_rating(paxos_shared->node_id);

		if (px_is_fit(own.grade) || paxos_now_us() >= own.since + grace_us)
			return px_is_fit(own.grade);
		PAXOS_SLEEP(POLL_MS, "PaxosFitness");
	}
}

/* ---- the learner ---- */

/* Runs in a signal handler.  Waiting for a lock is no work. */
static void
pulse(void)
{
	if (!proc_exit_inprogress && MyProc->waitLock == NULL && !MyProc->lwWaiting)
		shared->pulses++;
	paxos_running_pulse();
}

void
paxos_fitness_work_begin(void)
{
	if (pulse_timer == MAX_TIMEOUTS)
		pulse_timer = RegisterTimeout(USER_TIMEOUT, pulse);
	shared->pulses = 0;
	enable_timeout_every(pulse_timer, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), PULSE_MS),
						 PULSE_MS);
}

void
paxos_fitness_work_end(void)
{
	disable_timeout(pulse_timer, false);
	shared->pulses = 0;
}

px_usec
paxos_fitness_command_us(void)
{
	return (px_usec) shared->pulses * PULSE_MS * 1000;
}
