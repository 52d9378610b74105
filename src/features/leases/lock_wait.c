/*
 * lock_wait.c
 *	  Sessions of this node that wait for locks, and which of them is woken.
 *
 * Of those who wait for one lock nobody gets it before the one with the lowest token has it: those who hold
 * a lock are the first in its queue (leases/lock_queue.c).  So when a lock changes hands, each node
 * wakes one process, the *first in line* here.  It looks; if it has the lock it leaves, and so wakes the
 * next, who may have it, too, if it is shared.  A thousand who wait cost no more than one.
 *
 * Who sleeps here looks now and then by itself.  So a line that is led by a process that does not run
 * goes on, later.
 *
 * Owns: the lines.  Not its business: who holds a lock, which the tables say.
 *
 * Invariants:
 * - In each line the one with the lowest token is first, and no other.
 * - 'called' is set after the change can be seen, and taken back before looking.
 *
 * State: in shared memory, one entry for each process, under line_lock.  A crash clears it, with those who
 * wait.  Two locks whose names have one digest would be one line, whose members wake up late, so users must not be
 * able to compute such a name.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/text_digest.h"
#include "leases/lock_wait.h"

typedef struct Waiter
{
	uint64 lock; /* hash of its name; 0: waits for none */
	int64 token;
	bool first;
	volatile bool called;
} Waiter;

typedef struct Lines
{
	pg_atomic_uint32 n; /* who wait */
	int end;            /* behind the highest process that ever has */
	Waiter waiters[FLEXIBLE_ARRAY_MEMBER];
} Lines;

static Lines *lines = NULL;

Size
paxos_lock_wait_shmem_size(void)
{
	return MAXALIGN(add_size(offsetof(Lines, waiters), mul_size(sizeof(Waiter), MaxBackends)));
}

void
paxos_lock_wait_shmem_init(void)
{
	bool found;

	lines = paxos_shmem_part("paxos lines", paxos_lock_wait_shmem_size(), &found);
	if (!found)
	{
		memset(lines, 0, paxos_lock_wait_shmem_size());
		pg_atomic_init_u32(&lines->n, 0);
	}
}

static uint64
hash_of(const char *lock)
{
	return paxos_text_digest(lock) | 1;
}

static int
bit_of(uint64 hash)
{
	return (int) ((hash >> 1) % PAXOS_LINES);
}

/* ---- the learner ---- */

void
paxos_lock_wait_note(PaxosFreed *freed, const char *lock)
{
	int bit = bit_of(hash_of(lock));

	freed->bits[bit / 64] |= UINT64CONST(1) << bit % 64;
}

void
paxos_lock_wait_note_all(PaxosFreed *freed)
{
	memset(freed->bits, 0xff, sizeof(freed->bits));
}

static void
call(int process)
{
	lines->waiters[process].called = true;
	SetLatch(PaxosProcLatch(process));
}

/* Who joins later than we look here looks at the tables after that, and sees the change. */
void
paxos_lock_wait_call(const PaxosFreed *freed)
{
	bool any = false;

	for (int i = 0; i < lengthof(freed->bits); i++)
		any = any || freed->bits[i] != 0;
	pg_memory_barrier();
	if (!any || pg_atomic_read_u32(&lines->n) == 0)
		return;
	LWLockAcquire(paxos_lock_wait_lock, LW_SHARED);
	for (int i = 0; i < lines->end; i++)
	{
		const Waiter *w = &lines->waiters[i];
		int bit = bit_of(w->lock);

		if (w->lock != 0 && w->first && (freed->bits[bit / 64] & UINT64CONST(1) << bit % 64) != 0)
			call(i);
	}
	LWLockRelease(paxos_lock_wait_lock);
}

/* ---- who waits ---- */

/* The first in line but for this process; -1: nobody. */
static int
first_of(uint64 lock)
{
	int first = -1;

	for (int i = 0; i < lines->end; i++)
	{
		if (lines->waiters[i].lock == lock && i != PaxosMyProcNumber() &&
			(first < 0 || lines->waiters[i].token < lines->waiters[first].token))
			first = i;
	}
	return first;
}

void
paxos_lock_wait_join(const char *lock, int64 token)
{
	int self = PaxosMyProcNumber();
	Waiter *me = &lines->waiters[self];
	uint64 hash = hash_of(lock);
	int first;

	LWLockAcquire(paxos_lock_wait_lock, LW_EXCLUSIVE);
	Assert(me->lock == 0);
	lines->end = Max(lines->end, self + 1);
	first = first_of(hash);
	*me = (Waiter){.lock = hash, .token = token};
	me->first = first < 0 || token < lines->waiters[first].token;
	if (me->first && first >= 0)
		lines->waiters[first].first = false;
	pg_atomic_fetch_add_u32(&lines->n, 1); /* a barrier: we look at the tables after it */
	LWLockRelease(paxos_lock_wait_lock);
}

void
paxos_lock_wait_leave(void)
{
	Waiter *me = &lines->waiters[PaxosMyProcNumber()];
	int next;

	if (me->lock == 0)
		return;
	LWLockAcquire(paxos_lock_wait_lock, LW_EXCLUSIVE);
	next = me->first ? first_of(me->lock) : -1;
	if (next >= 0)
	{
		lines->waiters[next].first = true;
		call(next);
	}
	me->lock = 0;
	pg_atomic_fetch_sub_u32(&lines->n, 1);
	LWLockRelease(paxos_lock_wait_lock);
}

bool
paxos_lock_wait_wait(px_usec deadline)
{
	Waiter *me = &lines->waiters[PaxosMyProcNumber()];
	px_usec now;
	bool called;

	while (!me->called && (now = paxos_now_us()) < deadline)
	{
		PAXOS_SLEEP((long) ((deadline - now) / 1000 + 1), "PaxosLock");
	}
	called = me->called;
	me->called = false;
	pg_memory_barrier();
	return called;
}
