/*
 * detector.h
 *	  The keeper detects deadlocks across nodes (deadlocks/detector.c).
 */
#ifndef PAXOS_DEADLOCKS_DETECTOR_H
#define PAXOS_DEADLOCKS_DETECTOR_H

#include "core/px_base.h"

/* When paxos_deadlock_detect() has work, or this must be asked again; 0: not before the latch is set. */
extern px_usec paxos_deadlock_detect_at(void);

/* Takes the next step, without waiting for other nodes.  Needs a transaction. */
extern void paxos_deadlock_detect(void);

#endif /* PAXOS_DEADLOCKS_DETECTOR_H */
