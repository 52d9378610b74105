/*
 * change_wait.c
 *	  Sessions that sleep until a table has been changed here.
 *
 * Every table has a bell, and some have one in common: then a session wakes up early, and finds
 * nothing new.  The learner notes which tables a transaction of its own changes, and rings after
 * the commit.  So whoever has heard a bell sees the change, and nobody asks again and again.
 * Who has the result of a command, and finds the bell of a table as it was, knows that the table is.
 *
 * Owns: the slot at which each bell was rung last, and who sleeps at it.  Not its business: who may
 * wait, and how long (feed/wait.c).
 *
 * Invariants:
 * - The slot is written before the sleepers are woken, and looked at after one has joined them.
 * - It is written before any session hears what came of that slot.
 * - A learner that begins rings all bells: what was applied before a crash, or came with a
 *	 snapshot, may have changed any table.
 *
 * State: in shared memory.  A crash loses it, and all who sleep.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/atomics.h"
#include "port/pg_bitutils.h"
#include "storage/condition_variable.h"
#include "storage/latch.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "core/px_table.h"
#include "feed/change_wait.h"

typedef struct Bell
{
	pg_atomic_uint64 rung; /* at this slot */
	ConditionVariable sleepers;
} Bell;

static Bell *bells = NULL;
static uint32 wait_event = 0;

Size
paxos_change_wait_shmem_size(void)
{
	return MAXALIGN(sizeof(Bell) * PAXOS_BELLS);
}

void
paxos_change_wait_shmem_init(void)
{
	bool found;

	bells = paxos_shmem_part("paxos bells", paxos_change_wait_shmem_size(), &found);
	for (int i = 0; i < PAXOS_BELLS && !found; i++)
	{
		pg_atomic_init_u64(&bells[i].rung, 0);
		ConditionVariableInit(&bells[i].sleepers);
	}
}

static int
bell_of(int64 table_id)
{
	return (int) (px_key_any(table_id) % PAXOS_BELLS);
}

void
paxos_change_wait_note(PaxosRinging *ringing, int64 table_id)
{
	int bell = bell_of(table_id);

	ringing->bits[bell / 64] |= UINT64CONST(1) << bell % 64;
}

void
paxos_change_wait_note_all(PaxosRinging *ringing)
{
	memset(ringing->bits, 0xff, sizeof(ringing->bits));
}

/* The next one after 'bell' (-1: the first), or PAXOS_BELLS: of so many a transaction rings one or two. */
static int
next_noted(const PaxosRinging *ringing, int bell)
{
	for (bell++; bell < PAXOS_BELLS; bell = (bell / 64 + 1) * 64)
	{
		uint64 rest = ringing->bits[bell / 64] >> bell % 64;

		if (rest != 0)
			return bell + pg_rightmost_one_pos64(rest);
	}
	return PAXOS_BELLS;
}

void
paxos_change_wait_write(const PaxosRinging *ringing, px_slot applied)
{
	for (int i = next_noted(ringing, -1); i < PAXOS_BELLS; i = next_noted(ringing, i))
		pg_atomic_write_u64(&bells[i].rung, applied);
}

void
paxos_change_wait_ring(const PaxosRinging *ringing)
{
	for (int i = next_noted(ringing, -1); i < PAXOS_BELLS; i = next_noted(ringing, i))
		ConditionVariableBroadcast(&bells[i].sleepers);
}

bool
paxos_change_wait_is_quiet(int64 table_id, int64 position)
{
	px_slot rung = pg_atomic_read_u64(&bells[bell_of(table_id)].rung);

	return px_number(rung + 1, 0) - 1 <= position;
}

bool
paxos_change_wait_wait(int64 table_id, int64 *position, px_usec deadline)
{
	Bell *bell = &bells[bell_of(table_id)];
	px_slot rung;

	ConditionVariablePrepareToSleep(&bell->sleepers);
	while (px_number(rung = pg_atomic_read_u64(&bell->rung), 0) <= *position)
	{
		px_usec now = paxos_now_us();

		if (now >= deadline)
			break;
		(void) ConditionVariableTimedSleep(&bell->sleepers, (long) ((deadline - now) / 1000 + 1),
										   paxos_wait_event(&wait_event, "PaxosChange"));
	}
	(void) ConditionVariableCancelSleep();
	if (px_number(rung, 0) <= *position)
		return false;
	*position = px_number(rung + 1, 0) - 1;
	return true;
}

void
paxos_change_wait_sleep(int64 table_id, int64 position, px_usec deadline)
{
	Bell *bell = &bells[bell_of(table_id)];
	px_usec now = paxos_now_us();

	ConditionVariablePrepareToSleep(&bell->sleepers);
	if (px_number(pg_atomic_read_u64(&bell->rung), 0) <= position && now < deadline)
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						 (long) ((deadline - now) / 1000 + 1),
						 paxos_wait_event(&wait_event, "PaxosChange"));
	(void) ConditionVariableCancelSleep();
}
