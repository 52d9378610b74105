/*
 * lock_wait.h
 *	  Sessions of this node that wait for locks, and which of them is woken (leases/lock_wait.c).
 */
#ifndef PAXOS_LEASES_LOCK_WAIT_H
#define PAXOS_LEASES_LOCK_WAIT_H

#include "core/px_base.h"

#define PAXOS_LINES 256

/* Locks that may have got another holder, by their names: bits, and some have one in common. */
typedef struct PaxosFreed
{
	uint64 bits[PAXOS_LINES / 64];
} PaxosFreed;

extern void paxos_lock_wait_note(PaxosFreed *freed, const char *lock);
extern void paxos_lock_wait_note_all(PaxosFreed *freed);

/* Learner, when that can be seen: the first in line for each of them looks. */
extern void paxos_lock_wait_call(const PaxosFreed *freed);

/*
 * This process waits for a lock, with this token; and no more.  Between joining and leaving it looks
 * whether it holds the lock, and then sleeps until it should look again; false: until 'deadline'.
 */
extern void paxos_lock_wait_join(const char *lock, int64 token);
extern bool paxos_lock_wait_wait(px_usec deadline);
extern void paxos_lock_wait_leave(void);

extern Size paxos_lock_wait_shmem_size(void);
extern void paxos_lock_wait_shmem_init(void);

#endif /* PAXOS_LEASES_LOCK_WAIT_H */
