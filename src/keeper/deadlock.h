/*
 * deadlock.h
 *	  The keeper detects deadlocks across nodes (keeper/deadlock.c).
 */
#ifndef PAXOS_KEEPER_DEADLOCK_H
#define PAXOS_KEEPER_DEADLOCK_H

#include "core/px_base.h"

/* When paxos_deadlock_detect() has work, or this must be asked again; 0: not before the latch is set. */
extern px_usec paxos_deadlock_detect_at(void);

/* Takes the next step, without waiting for other nodes.  Needs a transaction. */
extern void paxos_deadlock_detect(void);

#endif /* PAXOS_KEEPER_DEADLOCK_H */
