/*
 * px_ahead.h
 *	  When a learner may carry a slot out before it is chosen, and when it may commit that (protocol.md § 6, "Ahead").
 */
#ifndef PX_AHEAD_H
#define PX_AHEAD_H

#include "px_acceptor.h"

/* This node's acceptor has the entry, or is flushing it; all slots before it are applied. */
extern bool px_ahead_may_begin(const px_acceptor *a, const px_entry *entry);

typedef enum px_ahead_step
{
	PX_AHEAD_WAIT,
	PX_AHEAD_ROLL_BACK,
	PX_AHEAD_COMPARE /* the slot is chosen: read the log, and ask px_ahead_commits() */
} px_ahead_step;

/* The entry has been carried out, and its transaction is open.  It stays so until 'deadline' at most. */
extern px_ahead_step px_ahead_next(const px_acceptor *a, const px_entry *entry, px_usec deadline,
								   px_usec now);

/* chosen: what the log has in the slot now. */
extern bool px_ahead_commits(const px_entry *entry, px_bytes chosen);

#endif /* PX_AHEAD_H */
