/*
 * latch.h
 *	  Short waits for a process's latch, and waking a process from them (latch.c).
 */
#ifndef PAXOS_BASE_LATCH_H
#define PAXOS_BASE_LATCH_H

#include "storage/latch.h"

extern Size paxos_latch_shmem_size(void);
extern void paxos_latch_shmem_init(void);

/* SetLatch() for the process with this number. */
extern void paxos_latch_set(int number);

/*
 * WaitLatch() for MyLatch, where the wait is mostly short and paxos_latch_set() ends it.  'events' has
 * WL_LATCH_SET.  A signal ends it as ever; a plain SetLatch() by another process may be noticed 20 ms late.
 */
extern int paxos_latch_wait(int events, long timeout_ms, uint32 wait_event);

#endif /* PAXOS_BASE_LATCH_H */
