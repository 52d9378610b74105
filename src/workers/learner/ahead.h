/*
 * ahead.h
 *	  A slot is carried out while it is being decided (learner/ahead.c).  Learner only.
 */
#ifndef PAXOS_LEARNER_AHEAD_H
#define PAXOS_LEARNER_AHEAD_H

#include "core/px_acceptor.h"

/* What is proposed for the slot, in the current memory context; false if it is better to wait until it is chosen. */
extern bool paxos_ahead_find(px_slot slot, px_entry *entry);

/* It has been carried out.  Returns when it is chosen; raises an error if another value is, or none in time. */
extern void paxos_ahead_await(const px_entry *entry);

/* The transaction has been rolled back, for no fault of a command. */
extern void paxos_ahead_in_vain(px_slot slot, const char *why);

#endif /* PAXOS_LEARNER_AHEAD_H */
