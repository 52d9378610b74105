/*
 * trim.h
 *	  Recorded changes that are kept no more (feed/trim.c).
 */
#ifndef PAXOS_FEED_TRIM_H
#define PAXOS_FEED_TRIM_H

#include "core/px_base.h"

/*
 * One step, in the caller's transaction.  Returns when the next is due, in microseconds; 0: never, as long
 * as no table is recorded.
 */
extern px_usec paxos_trim(void);

#endif /* PAXOS_FEED_TRIM_H */
