/*
 * row_handover.c
 *	  Who makes way for the learner hands its rows to it, and to nobody else.
 *
 * Many sessions may want one row.  One has it, and the others sleep until its transaction has
 * ended.  If the learner needs the row it ends that transaction; but then the next one is awake at
 * once, and takes the row before the learner comes.  So it had to end one after the other, and
 * nobody on this node committed anything, while others changed the row.
 *
 * PostgreSQL aborts a transaction in this order: others see that it is no longer in progress; extensions
 * are called; its locks are released, and who sleeps wakes up.  So where extensions are called, the
 * session wakes the learner and waits until that has the row.  The sleepers then find it
 * locked by the learner, and go on with what that makes of it.  One transaction is lost, that which
 * had the row, and had lost anyway.
 *
 * No circle: the learner says that it has what it needs before it asks for anything that the session holds
 * still, such as the lock of a table (session/yield.c), and when its own transaction ends, however it does.
 * The wait has a bound nevertheless.
 *
 * A savepoint that is rolled back gives back its own rows.  If the one that is awaited is not among them, the
 * session does not wait, for the learner has to wait until the rest is aborted, too.
 *
 * State: in shared memory.  The learner writes 'xid' and then 'awaited' before it signals the session, and raises
 * 'done' when it is through.  A crash clears it.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "session/row_handover.h"

#define HAND_OVER_US UINT64CONST(20000)

/* Of a row with many locks all holders are ended; so many of them are woken behind it. */
#define GIVERS 8

typedef struct HandOver
{
	pg_atomic_uint32 awaited; /* process id */
	pg_atomic_uint32 xid;     /* of its (sub)transaction that has the row */
	pg_atomic_uint64 done;    /* so often the learner has had what it waited for */
} HandOver;

static HandOver *hand_over = NULL;

/* learner */
static int givers[GIVERS];
static int n_givers = 0;
static bool awaits = false;

Size
paxos_hand_over_shmem_size(void)
{
	return MAXALIGN(sizeof(HandOver));
}

void
paxos_hand_over_shmem_init(void)
{
	bool found;

	hand_over = paxos_shmem_part("paxos hand over", paxos_hand_over_shmem_size(), &found);
	if (found)
		return;
	pg_atomic_init_u32(&hand_over->awaited, 0);
	pg_atomic_init_u32(&hand_over->xid, InvalidTransactionId);
	pg_atomic_init_u64(&hand_over->done, 0);
}

/* ---- session ---- */

void
paxos_hand_over(bool savepoint)
{
	static uint32 wait_event = 0;
	uint32 me = (uint32) MyProcPid;
	px_usec until;
	uint64 done;
	int events = 0;

	if (hand_over == NULL || pg_atomic_read_u32(&hand_over->awaited) != me)
		return;
	done = pg_atomic_read_u64(&hand_over->done);
	pg_memory_barrier();
	if (pg_atomic_read_u32(&hand_over->awaited) != me)
		return; /* the learner has it already */
	if (savepoint && TransactionIdIsCurrentTransactionId(pg_atomic_read_u32(&hand_over->xid)))
		return; /* it is of what goes on */
	paxos_wake_learner();
	until = paxos_now_us() + HAND_OVER_US;
	while (pg_atomic_read_u64(&hand_over->done) == done && paxos_now_us() < until &&
		   (events & WL_POSTMASTER_DEATH) == 0)
	{
		/* not WL_EXIT_ON_PM_DEATH: this may be part of an exit */
		events = WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH, 2,
						   paxos_wait_event(&wait_event, "PaxosHandOver"));
		ResetLatch(MyLatch);
	}
	SetLatch(MyLatch); /* it may have been set for something else */

	/* a learner that has gone would be waited for at every abort */
	(void) pg_atomic_compare_exchange_u32(&hand_over->awaited, &me, 0);
}

/* ---- learner ---- */

void
paxos_hand_over_await(int number, int pid, TransactionId xid)
{
	awaits = true;
	if (n_givers < GIVERS && (n_givers == 0 || givers[n_givers - 1] != number))
		givers[n_givers++] = number;
	pg_atomic_write_u32(&hand_over->xid, xid);
	pg_write_barrier();
	pg_atomic_write_u32(&hand_over->awaited, (uint32) pid);
}

void
paxos_hand_over_done(void)
{
	if (!awaits)
		return;
	awaits = false;
	pg_atomic_write_u32(&hand_over->awaited, 0);
	pg_memory_barrier();
	pg_atomic_fetch_add_u64(&hand_over->done, 1);
	while (n_givers > 0)
		SetLatch(PaxosProcLatch(givers[--n_givers]));
}
