/*
 * preemption.c
 *	  Lets long work give way to a duty of the same process that cannot wait.
 *
 * The keeper renews leases this way while it goes through ended sessions or recorded changes, of which there can
 * be any number.  Work that is over within WORK_US is never interrupted, and longer work always gets that much
 * time between two calls of the duty.
 *
 * State: the duty of this process, and when it is called next.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/shmem.h"
#include "base/preemption.h"

#define WORK_US UINT64CONST(20000)

static void (*urgent)(void) = NULL;
static px_usec due_us = 0;

void
paxos_set_urgent(void (*duty)(void))
{
	urgent = duty;
	due_us = paxos_now_us() + WORK_US;
}

/* The clock is read every time, because the caller may have waited for a lock since the last check. */
void
paxos_check_urgent(void)
{
	void (*duty)(void) = urgent;

	CHECK_FOR_INTERRUPTS(); /* the learner terminates a process that does not give way in time */
	if (duty == NULL || paxos_now_us() < due_us)
		return;
	urgent = NULL; /* it must not interrupt itself */
	duty();
	paxos_set_urgent(duty);
}
