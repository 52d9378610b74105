/*
 * leader.h
 *	  The learner starts parallel apply workers, gives them their turns, and ends them
 *	  (parallel_apply/leader.c).
 */
#ifndef PAXOS_PARALLEL_APPLY_LEADER_H
#define PAXOS_PARALLEL_APPLY_LEADER_H

#include "core/px_value.h"
#include "parallel_apply/state.h"

/* Outside of a transaction: starts and ends workers as needed.  True: look again within a second. */
extern bool paxos_parallel_look(void);

/* No worker that exists now will commit.  Does not wait for them to exit. */
extern void paxos_parallel_end_all(void);

/* The job whose worker has applied the write set in this batch, or is doing so; or NULL. */
extern PaxosJob *paxos_parallel_job_of(const px_batch_view *batch);

/*
 * The set is certified, and paxos_turn_write() has been called.  Waits until the worker has applied the set and has
 * had its turn, or has failed.  Only the watermark tells whether it has committed.
 */
extern void paxos_parallel_give_turn(PaxosJob *job);

#endif /* PAXOS_PARALLEL_APPLY_LEADER_H */
