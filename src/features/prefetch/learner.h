/*
 * learner.h
 *	  Requests the blocks of rows that are about to be applied (prefetch/learner.c).
 */
#ifndef PAXOS_PREFETCH_LEARNER_H
#define PAXOS_PREFETCH_LEARNER_H

#include "command/command.h"
#include "core/px_value.h"

/* Around the slots of one transaction of the learner. */
extern void paxos_prefetch_begin(void);
extern void paxos_prefetch_end(void);

/* Would the slot wait for the disk, while a session waits for the learner?  Then the earlier slots are committed first. */
extern bool paxos_prefetch_is_under_way(px_slot slot);

/* Before the slot is executed.  The value stays valid until then. */
extern void paxos_prefetch_slot(px_slot slot, const px_value_view *value);

/* Before each keyed operation. */
extern void paxos_prefetch_op(void);

/* Before each row of a write set, also in a parallel apply worker; see paxos_apply_before_row. */
extern void paxos_prefetch_set_row(const PaxosWriteSet *body, int row);

#endif /* PAXOS_PREFETCH_LEARNER_H */
