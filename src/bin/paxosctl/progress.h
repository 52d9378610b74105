/*
 * progress.h
 *	  Waiting for a joining node to catch up.
 */
#ifndef PAXOSCTL_PROGRESS_H
#define PAXOSCTL_PROGRESS_H

#include <stdbool.h>

/* Shows the progress until this node has the data, and its vote if it is to get one, in all of its databases. */
extern void wait_until_caught_up(bool voter);

/* The same after the root has rejoined.  Further databases stay quarantined until it has its data. */
extern void wait_until_rejoined(bool voter);

#endif /* PAXOSCTL_PROGRESS_H */
