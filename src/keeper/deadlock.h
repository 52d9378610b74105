/*
 * deadlock.h
 *	  Sessions that wait for locks of one another (keeper/deadlock.c).
 */
#ifndef PAXOS_KEEPER_DEADLOCK_H
#define PAXOS_KEEPER_DEADLOCK_H

#include "replicated/lock_queue.h"

/*
 * Does its session wait at this place, over others, for itself, and has the place the highest token of
 * all that they wait at?  Then it has to give way.  'any': whatever their tokens.
 */
extern bool paxos_lock_deadlock(const PaxosPlace *place, bool any);

#endif /* PAXOS_KEEPER_DEADLOCK_H */
