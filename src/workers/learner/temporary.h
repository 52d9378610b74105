/*
 * temporary.h
 *	  Ends the sessions whose temporary objects stop the learner (learner/temporary.c).
 */
#ifndef PAXOS_LEARNER_TEMPORARY_H
#define PAXOS_LEARNER_TEMPORARY_H

#include "core/px_base.h"

/* After paxos_learner_trouble() for this error of that slot, or of a snapshot if it is 0.  It can advance the next attempt. */
extern void paxos_learner_clear_temporary(const ErrorData *error, px_slot slot);

#endif /* PAXOS_LEARNER_TEMPORARY_H */
