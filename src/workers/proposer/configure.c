/*
 * configure.c
 *	  A change of the members, asked for by a session of the leader's server, as the proposer takes it up
 *	  and answers it.
 *
 * The request stands in shared memory (paxos_shared->configure); admin/leader_side.c puts it there.
 */
#include "postgres.h"

#include "storage/latch.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "proposer/configure.h"

bool
paxos_configure_take(px_configure *configure)
{
	static uint8 value[PX_MAX_CONFIG_BYTES];
	PaxosConfigure *c = &paxos_shared->configure;
	bool wanted;

	/* Looked at in every pass of the loop: without the lock, which the session
	 * takes before it sets the latch. */
	if (*(volatile PaxosConfigureState *) &c->state != PAXOS_CONFIGURE_WANTED)
		return false;
	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	wanted = c->state == PAXOS_CONFIGURE_WANTED;
	if (wanted)
	{
		c->state = PAXOS_CONFIGURE_TAKEN;
		memset(configure, 0, sizeof(*configure));
		configure->request = c->request;
		configure->base = c->base;
		configure->force = c->force;
		memcpy(value, c->value, c->len);
		configure->value.data = value;
		configure->value.len = c->len;
	}
	LWLockRelease(paxos_proposer_lock);
	return wanted;
}

void
paxos_configure_answer(uint64 request, px_change_result result, px_slot at)
{
	PaxosConfigure *c = &paxos_shared->configure;
	int waiter = -1;

	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	if (c->request == request && c->state == PAXOS_CONFIGURE_TAKEN)
	{
		c->state = PAXOS_CONFIGURE_ANSWERED;
		c->result = result;
		c->slot = at;
		waiter = c->waiter;
	}
	LWLockRelease(paxos_proposer_lock);
	if (waiter >= 0)
		SetLatch(PaxosProcLatch(waiter));
}

void
paxos_configure_abandon(void)
{
	PaxosConfigure *c = &paxos_shared->configure;

	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	if (c->state == PAXOS_CONFIGURE_WANTED || c->state == PAXOS_CONFIGURE_TAKEN)
	{
		c->result = PX_CHANGE_UNKNOWN;
		c->slot = 0;
		c->state = PAXOS_CONFIGURE_ANSWERED;
	}
	LWLockRelease(paxos_proposer_lock);
}
