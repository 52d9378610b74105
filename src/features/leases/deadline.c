/*
 * deadline.c
 *	  A backend's own timer for the leases that its connection must not outlive.
 *
 * A connection that holds advisory locks, or has called paxos_session(), must be closed before another
 * node can end its session (protocol.md § 9.1).  That cannot be left to the keeper, because a keeper that
 * hangs is one of the reasons why a lease runs out.  The keeper only moves the deadline forward, in shared
 * memory.  The backend sleeps until the deadline that it saw last, reads it again in the signal handler, and
 * either sets the timer anew or sends itself SIGTERM.  This works whether it is idle, waiting or computing.
 *
 * The timer is a POSIX timer and not one of utils/timeout.h, which PostgreSQL cancels after every error and
 * which follow the wall clock.
 *
 * State: the timer and the deadlines that this process watches.
 */
#include "postgres.h"

#include <signal.h>
#include <time.h>

#include "miscadmin.h"
#include "storage/ipc.h"

#include "base/shmem.h"
#include "leases/deadline.h"

#ifdef CLOCK_BOOTTIME
#define TIMER_CLOCK CLOCK_BOOTTIME
#else
#define TIMER_CLOCK CLOCK_MONOTONIC
#endif

typedef struct Watched
{
	int64 session;
	PaxosDeadline *volatile deadline; /* NULL: unused */
} Watched;

static Watched watched[PAXOS_SESSIONS_PER_CONNECTION];
static timer_t timer;
static volatile sig_atomic_t expired = false;

/* Milliseconds modulo 2^32: an atomic of 64 bits may need a spinlock. */
void
paxos_deadline_set(PaxosDeadline *deadline, px_usec at)
{
	pg_atomic_write_u32(deadline, (uint32) (at / 1000));
}

/* Runs in the signal handler, so it calls only async-signal-safe functions. */
static void
check_deadlines(SIGNAL_ARGS)
{
	int saved_errno = errno;
	uint32 now_ms = (uint32) (paxos_now_us() / 1000);
	int32 left_ms = PG_INT32_MAX;

	for (int i = 0; i < lengthof(watched); i++)
	{
		PaxosDeadline *deadline = watched[i].deadline;
		int32 ms = deadline != NULL ? (int32) (pg_atomic_read_u32(deadline) - now_ms) : left_ms;

		left_ms = Min(left_ms, ms);
	}
	if (left_ms <= 0)
	{
		expired = true;
		(void) kill(MyProcPid, SIGTERM);
	}
	else if (left_ms != PG_INT32_MAX)
	{
		struct itimerspec next = {.it_value = {left_ms / 1000, left_ms % 1000 * 1000000L}};

		(void) timer_settime(timer, 0, &next, NULL);
	}
	errno = saved_errno;
}

/* PostgreSQL reports SIGTERM as an administrator's command. */
static void
report_expiry(int code, Datum arg)
{
	if (expired)
		ereport(LOG_SERVER_ONLY,
				(errmsg("connection was terminated because this node could not renew the lease of "
						"its session in time"),
				 errhint("Check that this node reaches a majority, and that the process \"paxos "
						 "keeper\" is running.")));
}

void
paxos_deadline_prepare(void)
{
	static bool prepared = false;
	struct sigaction action = {.sa_handler = check_deadlines, .sa_flags = SA_RESTART};
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN};

	if (prepared)
		return;
	sigemptyset(&action.sa_mask);
	if (sigaction(SIGRTMIN, &action, NULL) != 0 || timer_create(TIMER_CLOCK, &event, &timer) != 0)
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_RESOURCES),
						errmsg("could not create a timer for the session: %m")));
	before_shmem_exit(report_expiry, (Datum) 0);
	prepared = true;
}

void
paxos_deadline_watch(int64 session, PaxosDeadline *deadline)
{
	static const struct itimerspec at_once = {.it_value = {0, 1}};
	Watched *entry = NULL;

	for (int i = 0; i < lengthof(watched); i++)
	{
		if (watched[i].session == session || (entry == NULL && watched[i].deadline == NULL))
			entry = &watched[i];
	}
	if (entry == NULL || entry->deadline == deadline)
	{
		Assert(entry != NULL || deadline == NULL);
		return;
	}
	entry->session = session;
	entry->deadline = deadline;

	/* The handler works out the time, so that it cannot race with this function. */
	if (deadline != NULL)
		(void) timer_settime(timer, 0, &at_once, NULL);
}
