/*
 * history.h
 *	  This node's history of changed keys, in shared memory (replicated/history.c).
 */
#ifndef PAXOS_REPLICATED_HISTORY_H
#define PAXOS_REPLICATED_HISTORY_H

#include "core/px_history.h"

extern Size paxos_history_shmem_size(void);
extern void paxos_history_shmem_init(void);

/* By the learner, before the slot can become a session's base.  See core/px_history.h. */
extern void paxos_history_add(px_slot slot, const uint64 *keys, int n);
extern void paxos_history_gap(px_slot applied);

/* By sessions. */
extern px_history_answer paxos_history_search(px_slot since, px_slot until, uint64 *keys, int n);

#endif /* PAXOS_REPLICATED_HISTORY_H */
