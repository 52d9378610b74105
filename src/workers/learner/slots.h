/*
 * slots.h
 *	  The learner's work: applies chosen slots in order, each in one transaction with the watermark
 *	  that says so, and tells waiting sessions what became of their commands.
 */
#ifndef PAXOS_LEARNER_SLOTS_H
#define PAXOS_LEARNER_SLOTS_H

#include "core/px_acceptor.h"

/*
 * Read the row; from here on this process is the only one that changes it.  Throws what
 * goes wrong.
 */
extern void paxos_learner_load(void);

/*
 * Apply what is chosen and not applied, one transaction's worth, or go ahead with the next slot.  True if the
 * watermark moved or something else is to be tried at once.
 */
extern bool paxos_learner_apply(px_slot chosen);

/*
 * How long what is chosen may still be gathered; 0: apply now.
 */
extern px_usec paxos_learner_may_gather_us(const px_acceptor *a);

/* Commit records may have been flushed since. */
extern void paxos_learner_publish_durable(void);

/*
 * A value known chosen, and perhaps applied long ago, is damaged in the own log: ask the others for
 * it, who may need it from here.  True if that helped.
 */
extern bool paxos_learner_repair(px_slot slot, px_slot truncated);

#endif /* PAXOS_LEARNER_SLOTS_H */
