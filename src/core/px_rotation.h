/*
 * px_rotation.h
 *	  Nodes that want the same rows have them one after the other (protocol.md § 6.1, "Rotation").
 */
#ifndef PX_ROTATION_H
#define PX_ROTATION_H

#include "px_window.h"

/* So many claims are remembered, each by so many keys. */
#define PX_MAX_CLAIMS 64
#define PX_CLAIM_KEYS 16

/* A claim waits so long while others change its rows, and so long after the last of them did. */
#define PX_TENURE_US UINT64_C(50000)
#define PX_UNUSED_US UINT64_C(30000)

/* Then the others leave the rows alone, for so long at most. */
#define PX_RESERVATION_US UINT64_C(40000)

/* A learner hears of a slot so much later than another, at most. */
#define PX_LATE_US UINT64_C(15000)

typedef struct px_claim
{
	px_node node;
	bool busy;   /* the node wants the rows again and again */
	bool served; /* at 'since': it is kept only to tell whether the node comes again */
	px_usec since;
	px_node holder;     /* who has changed its rows last since then; 0: nobody */
	px_usec changed_at; /* when, or 'since' */
	int n;
	uint64_t keys[PX_CLAIM_KEYS];
} px_claim;

/* All zero: no claims. */
typedef struct px_rotation
{
	px_usec over_at; /* from then on no claim counts */
	int n;
	px_claim claims[PX_MAX_CLAIMS]; /* in the order of the log */

	/* The least that this node's clock was ahead of a slot's stamp: in the period that ends then, and in the one before. */
	px_usec period_ends;
	int64_t least_lag;
	int64_t least_lag_before;
} px_rotation;

/* A slot with this stamp is applied now.  When that would have been, had the news not waited anywhere. */
extern px_usec px_rotation_due_at(px_rotation *r, uint64_t log_time_us, px_usec now);

/*
 * A write set of this node, which was to change these rows, has lost; one has changed them.  'now' is when its slot
 * was due.
 */
extern void px_rotation_lost(px_rotation *r, px_node node, px_keys keys, px_usec now);
extern void px_rotation_won(px_rotation *r, px_node node, px_keys keys, px_usec now);

/* Is one of these rows reserved for another node than 'self'? */
extern bool px_rotation_yields(const px_rotation *r, px_node self, px_keys keys, px_usec now);

/* When the reservation begins that 'self' is waiting for, as things stand; 0: it waits for none. */
extern px_usec px_rotation_waits_until(const px_rotation *r, px_node self, px_keys keys,
									   px_usec now);

#endif /* PX_ROTATION_H */
