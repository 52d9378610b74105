/*
 * sleep.h
 *	  The pause in a loop that waits for something.
 */
#ifndef PAXOS_BASE_SLEEP_H
#define PAXOS_BASE_SLEEP_H

#include "miscadmin.h"
#include "storage/latch.h"

#include "base/compat.h"

/* Until the latch is set, or for so long.  Interrupts are served afterwards. */
static inline void
paxos_sleep(long ms, uint32 wait_event)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, ms, wait_event);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
}

/* The same, with a wait event of this name. */
#define PAXOS_SLEEP(ms, name)                                      \
	do                                                             \
	{                                                              \
		static uint32 named_event = 0;                             \
                                                                   \
		paxos_sleep((ms), paxos_wait_event(&named_event, (name))); \
	} while (0)

#endif /* PAXOS_BASE_SLEEP_H */
