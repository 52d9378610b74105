/*
 * px_lock_keep.h
 *	  Locks that a node keeps between transactions: which are worth it, and which it has (protocol.md § 6.4).
 */
#ifndef PX_LOCK_KEEP_H
#define PX_LOCK_KEEP_H

#include "px_lock_table.h"

/* Consecutive requests after which a node keeps a row, or all rows of a table in a mode that nodes can share. */
#define PX_KEEP_ROW_AFTER 3
#define PX_KEEP_TABLE_AFTER 16

/* After a recall, a table is kept for keyed operations again only when no transaction has wanted it for so long. */
#define PX_KEEP_PAUSE_US UINT64_C(1000000)

/* A lock that is not used for so long is given back. */
#define PX_KEEP_US UINT64_C(30000000)

/* The credit of a table that is kept ahead.  A saved round trip adds one, and an inquiry costs one. */
#define PX_KEEP_FIRST_CREDIT 8
#define PX_KEEP_MOST_CREDIT 256

/* It holds no pointers, and is followed by its arrays. */
typedef struct px_lock_keep
{
	uint32_t n_places; /* for this node's kept locks */
	uint32_t n_runs;
	uint32_t hand;  /* the place that was taken last */
	bool for_keyed; /* tables may be kept for keyed operations */
} px_lock_keep;

/* 'capacity' is that of the lock table. */
extern size_t px_lock_keep_bytes(uint32_t capacity);
extern void px_lock_keep_init(px_lock_keep *k, uint32_t capacity);

/* ---- the manager ---- */

/* Counts a transaction's request.  Returns PX_LOCK_KEEP_ROW, PX_LOCK_KEEP_TABLE or 0. */
extern uint8_t px_lock_keep_advise(px_lock_keep *k, const px_lock_table *t, const px_lock *request,
								   px_usec now);

/* A kept lock has been refused or recalled, so the count starts again. */
extern void px_lock_keep_discourage(px_lock_keep *k, const px_lock_table *t, const px_lock *kept,
									px_usec now);

/* May a node keep this lock, for which it waits?  Not if anybody else holds or awaits a conflicting one. */
extern bool px_lock_keep_is_free(px_lock_table *t, px_lock_ref ref);

/* The next kept row after 'ref' (0: the first) that conflicts with a lock on its whole table. */
extern px_lock_ref px_lock_keep_next_row(px_lock_table *t, const px_lock *table, px_lock_ref ref);

/* ---- the other nodes ---- */

/* Does every lock that conflicts with 'lock' conflict with 'kept', or need an intent lock that does? */
extern bool px_lock_keep_includes(const px_lock *kept, const px_lock *lock);

/* A kept lock in this state that includes 'lock', or 0.  Those that are kept ahead do not count. */
extern px_lock_ref px_lock_keep_find(px_lock_table *t, const px_lock *lock, px_lock_state state);

/* The same among those of one keeper on the node of 'lock'. */
extern px_lock_ref px_lock_keep_find_of(px_lock_table *t, uint32_t keeper, const px_lock *lock,
										px_lock_state state);

/* The granted table that is kept ahead for the owner of a row lock, and has its modes; or 0. */
extern px_lock_ref px_lock_keep_table_ahead(px_lock_table *t, const px_lock *row);

/* The owner for a new kept lock.  If it still has one, that must be given back first. */
extern uint32_t px_lock_keep_next_owner(px_lock_keep *k);

/* When the lock of a keeper was last used.  0 if it has none. */
extern px_usec *px_lock_keep_used_at(px_lock_keep *k, uint32_t owner);

#endif /* PX_LOCK_KEEP_H */
