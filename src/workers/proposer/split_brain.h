/*
 * split_brain.h
 *	  The alarm "split brain".
 */
#ifndef PAXOS_PROPOSER_SPLIT_BRAIN_H
#define PAXOS_PROPOSER_SPLIT_BRAIN_H

#include "proposer/life.h"

/* At the beginning of a life, outside a transaction; and at its end. */
extern void paxos_split_brain_begin(const PaxosLife *life);
extern void paxos_split_brain_end(void);

/* Once in a heartbeat.  It never waits. */
extern void paxos_split_brain_update(const PaxosLife *life);

#endif /* PAXOS_PROPOSER_SPLIT_BRAIN_H */
