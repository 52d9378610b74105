/*
 * position.h
 *	  Positions as users have them: up to where in the log, and in whose (feed/position.c).
 */
#ifndef PAXOS_FEED_POSITION_H
#define PAXOS_FEED_POSITION_H

#include "core/px_base.h"

/* The last position of a slot, as it is known here. */
extern int64 paxos_position_of_end(px_slot slot);

/* The slot of a position, one that users have or not; 0: from before a majority was lost. */
extern px_slot paxos_position_slot(int64 position);

/* Is it the same place, but for what comes behind it in its slot? */
extern bool paxos_position_same_slot(int64 a, int64 b);

/* What users get for a position that is known here. */
extern int64 paxos_position_say(int64 position);

/* What a user has got, as it is known here.  False, and nothing changed: from another cluster. */
extern bool paxos_position_hear(int64 *position);

#endif /* PAXOS_FEED_POSITION_H */
