/*
 * parallel_apply.h
 *	  The origin of a heavy write set waits until the other members have applied it
 *	  (writeset/parallel_apply.c).
 */
#ifndef PAXOS_WRITESET_PARALLEL_APPLY_H
#define PAXOS_WRITESET_PARALLEL_APPLY_H

#include "replicated/parallel_apply.h"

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

#endif /* PAXOS_WRITESET_PARALLEL_APPLY_H */
