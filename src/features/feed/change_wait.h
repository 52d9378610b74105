/*
 * change_wait.h
 *	  Sessions that sleep until a table has been changed here (feed/change_wait.c).
 */
#ifndef PAXOS_FEED_CHANGE_WAIT_H
#define PAXOS_FEED_CHANGE_WAIT_H

#include "core/px_base.h"

#define PAXOS_BELLS 256

/* The bells that are to be rung when a transaction of the learner has committed: bits. */
typedef struct PaxosRinging
{
	uint64 bits[PAXOS_BELLS / 64];
} PaxosRinging;

extern Size paxos_change_wait_shmem_size(void);
extern void paxos_change_wait_shmem_init(void);

/* Learner: a table was changed; or it is not known which were. */
extern void paxos_change_wait_note(PaxosRinging *ringing, int64 table_id);
extern void paxos_change_wait_note_all(PaxosRinging *ringing);

/* Learner, when all up to this slot can be seen: before sessions are told of it; and then. */
extern void paxos_change_wait_write(const PaxosRinging *ringing, px_slot applied);
extern void paxos_change_wait_ring(const PaxosRinging *ringing);

/*
 * Sleep until the table may have been changed behind this position, which is moved to the last
 * that can be seen then.  False: it has not by 'deadline' (CLOCK_BOOTTIME).
 */
extern bool paxos_change_wait_wait(int64 table_id, int64 *position, px_usec deadline);

/* The same, but it also ends when the latch is set, and leaves the position as it is. */
extern void paxos_change_wait_sleep(int64 table_id, int64 position, px_usec deadline);

/* Has the table certainly not been changed behind this position, as far as can be seen here? */
extern bool paxos_change_wait_is_quiet(int64 table_id, int64 position);

#endif /* PAXOS_FEED_CHANGE_WAIT_H */
