/*
 * origin.h
 *	  The origin of a heavy write set waits until the other members have applied it
 *	  (parallel_apply/origin.c).
 */
#ifndef PAXOS_PARALLEL_APPLY_ORIGIN_H
#define PAXOS_PARALLEL_APPLY_ORIGIN_H

#include "parallel_apply/state.h"

/* paxos.parallel_apply_threshold */
extern int paxos_parallel_apply_threshold_kb;

/* Is a write set or a table of this size too large to be processed at a slot? */
extern bool paxos_is_heavy(uint64 bytes);

/* Is there another member that could apply a set before its slot? */
extern bool paxos_parallel_possible(void);

/*
 * Returns when each other member is ready to commit the set, or is not worth waiting for.  A cancel request or a
 * conflict raises its error; the set has not been proposed.
 */
extern void paxos_parallel_await(const PaxosAnnouncement *announced);

/* Set for a transaction that waits for the workers without a time limit, and fails if one of them does. */
extern bool paxos_parallel_apply_required;

#endif /* PAXOS_PARALLEL_APPLY_ORIGIN_H */
