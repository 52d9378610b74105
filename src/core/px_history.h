/*
 * px_history.h
 *	  The keys that one node has seen change, in the order of their slots (px_history.c).
 */
#ifndef PX_HISTORY_H
#define PX_HISTORY_H

#include "px_window.h"

/* A view of a ring that the caller owns.  Words are numbered from 0, for ever. */
typedef struct px_history
{
	uint64_t *ring;
	uint64_t size; /* in words; a power of two */
	uint64_t end;  /* the number of the next word */
} px_history;

typedef enum px_history_answer
{
	PX_HISTORY_UNCHANGED,
	PX_HISTORY_CHANGED,
	PX_HISTORY_UNKNOWN
} px_history_answer;

/* This slot, which is not committed yet, changes these keys.  Takes one word more than there are keys. */
extern void px_history_add(px_history *h, px_slot slot, px_keys keys);

/* Slots up to this one are committed, and may not have been added.  Takes one word. */
extern void px_history_gap(px_history *h, px_slot applied);

/*
 * Has a slot after 'since', up to 'until', changed one of the keys?  Both slots must be committed.  The keys are
 * reordered.  *oldest is the first word on which the answer depends.
 */
extern px_history_answer px_history_search(const px_history *h, px_slot since, px_slot until,
										   uint64_t *keys, size_t n, uint64_t *oldest);

#endif /* PX_HISTORY_H */
