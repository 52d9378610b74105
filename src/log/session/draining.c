/*
 * draining.c
 *	  Whether this node is draining.
 *
 * State: one flag in shared memory, and the alarm that shows it.  A restart or a crash clears both, so a server
 * that comes back serves clients again.
 */
#include "postgres.h"

#include "port/atomics.h"
#include "storage/shmem.h"

#include "base/alarm.h"
#include "base/clusters.h"
#include "base/shmem.h"
#include "session/draining.h"

static pg_atomic_uint32 *flag = NULL;

Size
paxos_drain_state_shmem_size(void)
{
	return MAXALIGN(sizeof(pg_atomic_uint32));
}

void
paxos_drain_state_shmem_init(void)
{
	bool found;

	flag = paxos_shmem_part_of_root("paxos drain", paxos_drain_state_shmem_size(), &found);
	if (!found)
		pg_atomic_init_u32(flag, 0);
}

bool
paxos_is_draining(void)
{
	return pg_atomic_read_u32(flag) != 0;
}

bool
paxos_set_draining(bool draining)
{
	bool before = pg_atomic_exchange_u32(flag, draining) != 0;

	if (draining)
		paxos_alarm_raise(PAXOS_ALARM_DRAINING, 0, "this node turns clients away");
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_DRAINING, 0);
	paxos_wake_proposer();
	return before;
}
