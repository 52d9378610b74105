/*
 * latch.c
 *	  Short waits for a process's latch, with fewer system calls.
 *
 * Every write puts its session to sleep and wakes it again.  PostgreSQL's latch does that with a signal, which
 * the sleeper gets through epoll and then reads from a descriptor.  A futex does it with one system call on
 * each side.  So a process *dozes* on a futex first, and only a wait that lasts goes on in WaitLatch().
 *
 * The latch stays the truth: paxos_latch_set() sets it, and the futex only ends the sleep.  So nothing is
 * lost where somebody knows the latch alone.  A signal interrupts the doze, and its handler has set the latch.
 * What the doze does miss is noticed at its end: SetLatch() by another process, the postmaster's death, and a
 * signal that comes between the last look at the latch and the system call.
 *
 * Without futexes this is SetLatch() and WaitLatch().
 *
 * State: a word in shared memory for each process of the server, 1 while it dozes.  One that is left at 1 costs
 * a system call in vain.
 */
#include "postgres.h"

#ifdef __linux__
#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#endif

#include "miscadmin.h"
#include "pgstat.h"
#include "port/atomics.h"
#include "storage/pmsignal.h"
#include "storage/proc.h"
#include "storage/shmem.h"

#include "base/compat.h"
#include "base/latch.h"
#include "base/shmem.h"

#if defined(SYS_futex) && !defined(PG_HAVE_ATOMIC_U32_SIMULATION) && SIZEOF_LONG == 8
#define HAVE_FUTEX
#endif

#define DOZE_MS 20L

static pg_atomic_uint32 *dozing = NULL;

Size
paxos_latch_shmem_size(void)
{
	return mul_size(MaxBackends, sizeof(pg_atomic_uint32));
}

void
paxos_latch_shmem_init(void)
{
	bool found;

	dozing = ShmemInitStruct("paxos latches", paxos_latch_shmem_size(), &found);
	for (int i = 0; !found && i < MaxBackends; i++)
		pg_atomic_init_u32(&dozing[i], 0);
}

#ifdef HAVE_FUTEX

/*
 * We set the latch and then look at the word; the sleeper sets the word and then looks at the latch.  Each has
 * a barrier between, so one sees the other.
 */
void
paxos_latch_set(int number)
{
	SetLatch(PaxosProcLatch(number));
	if (number < MaxBackends && pg_atomic_exchange_u32(&dozing[number], 0) != 0)
		(void) syscall(SYS_futex, &dozing[number].value, FUTEX_WAKE, 1, NULL, NULL, 0);
}

static bool
is_latch_set(void)
{
	return ((volatile Latch *) MyLatch)->is_set;
}

static void
doze(pg_atomic_uint32 *word, long ms, uint32 wait_event)
{
	struct timespec timeout = {.tv_nsec = ms * 1000000};

	pgstat_report_wait_start(wait_event);
	(void) pg_atomic_exchange_u32(word, 1);
	if (!is_latch_set())
		(void) syscall(SYS_futex, &word->value, FUTEX_WAIT, 1, &timeout, NULL, 0);
	(void) pg_atomic_exchange_u32(word, 0);
	pgstat_report_wait_end();
}

int
paxos_latch_wait(int events, long timeout_ms, uint32 wait_event)
{
	bool bounded = (events & WL_TIMEOUT) != 0;
	int number = PaxosMyProcNumber();
	px_usec began;

	if (number >= MaxBackends || !PostmasterIsAlive())
		return WaitLatch(MyLatch, events, timeout_ms, wait_event);
	began = paxos_now_us();
	doze(&dozing[number], bounded ? Min(timeout_ms, DOZE_MS) : DOZE_MS, wait_event);
	if (is_latch_set())
		return WL_LATCH_SET;
	if (bounded)
	{
		timeout_ms -= (long) ((paxos_now_us() - began) / 1000);
		if (timeout_ms <= 0)
			return WL_TIMEOUT;
	}
	return WaitLatch(MyLatch, events, timeout_ms, wait_event);
}

#else

void
paxos_latch_set(int number)
{
	SetLatch(PaxosProcLatch(number));
}

int
paxos_latch_wait(int events, long timeout_ms, uint32 wait_event)
{
	return WaitLatch(MyLatch, events, timeout_ms, wait_event);
}

#endif
