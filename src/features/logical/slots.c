/*
 * slots.c
 *	  A snapshot invalidates this node's logical slots.
 *
 * The node has never applied the transactions that the snapshot includes, so its slots cannot deliver them.  They are marked
 * like slots that have lost their WAL.  Dropping them would not do, because many consumers create a missing slot and go on.
 *
 * This happens just before the snapshot commits.  A slot that is created later has to wait for that commit, and begins after it.
 *
 * No state.
 */
#include "postgres.h"

#include <signal.h>

#include "miscadmin.h"
#include "replication/slot.h"
#include "storage/latch.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "logical/slots.h"
#include "session/terminate.h"

#define LOOK_MS 10

/*
 * Makes the slot MyReplicationSlot if it has to be invalidated.  Returns the process that has it instead, or 0.
 * ReplicationSlotAcquire() would either fail, or wait for a consumer that has connected again.
 */
static int
try_to_acquire(ReplicationSlot *slot)
{
	int holder = 0;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	SpinLockAcquire(&slot->mutex);
	if (slot->in_use && slot->data.database == MyDatabaseId && !PaxosSlotIsLost(slot))
	{
		holder = slot->active_pid;
		if (holder == 0)
		{
			slot->active_pid = MyProcPid;
			MyReplicationSlot = slot;
		}
	}
	SpinLockRelease(&slot->mutex);
	LWLockRelease(ReplicationSlotControlLock);
	return holder;
}

static void
end_holder(int pid)
{
	static uint32 wait_event = 0;

	(void) kill(pid, SIGTERM);
	(void) paxos_stalled_client_drop(pid);
	(void) WaitLatch(MyLatch, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, LOOK_MS,
					 paxos_wait_event(&wait_event, "PaxosLearnerYield"));
	CHECK_FOR_INTERRUPTS();
}

/* If saving fails, PostgreSQL writes the slot at the next checkpoint. */
static void
invalidate(ReplicationSlot *slot)
{
	NameData name = slot->data.name;

	SpinLockAcquire(&slot->mutex);
	PaxosSlotMarkLost(slot);
	slot->data.restart_lsn = InvalidXLogRecPtr;
	SpinLockRelease(&slot->mutex);
	ReplicationSlotMarkDirty();
	PG_TRY();
	{
		ReplicationSlotSave();
	}
	PG_FINALLY();
	{
		ReplicationSlotRelease();
	}
	PG_END_TRY();
	ReplicationSlotsComputeRequiredXmin(false);
	ReplicationSlotsComputeRequiredLSN();
	ereport(
		WARNING,
		(errmsg(
			 "paxos learner: invalidating replication slot \"%s\" because this node loads a snapshot",
			 NameStr(name)),
		 errdetail("The slot cannot deliver the changes that the snapshot includes."),
		 errhint("Drop the slot, and copy the tables to its consumer again.")));
}

void
paxos_slots_invalidate(void)
{
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];
		int holder;

		while ((holder = try_to_acquire(slot)) != 0)
			end_holder(holder);
		if (MyReplicationSlot != NULL)
			invalidate(slot);
	}
}
