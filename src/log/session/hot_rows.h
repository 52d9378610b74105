/*
 * hot_rows.h
 *	  Sessions wait for their node's reservation at rows that several nodes want (session/hot_rows.c).
 */
#ifndef PAXOS_SESSION_HOT_ROWS_H
#define PAXOS_SESSION_HOT_ROWS_H

#include "core/px_base.h"

/* ---- session ---- */

/*
 * Before a set that depends on these keys is queued: wait, not for long, as long as it is another
 * node's reservation.  Returns early if the transaction is doomed.
 */
extern void paxos_rotation_let_pass(const uint64 *keys, int n);

/* Is anything contended at the moment? */
extern bool paxos_rotation_is_active(void);

/*
 * Before a session goes to a row that it is to change, by the key of the row: is it to leave the row
 * to other nodes for the moment?  And the wait for that.
 */
extern bool paxos_rotation_rests(uint64 key);
extern void paxos_rotation_rest(uint64 key);

/* ---- learner ---- */

/* A transaction of this node, which was to change these, has lost at a slot with this stamp; one has changed them. */
extern void paxos_rotation_lost(px_node node, const uint64 *keys, int n, uint64 log_time_us);
extern void paxos_rotation_won(px_node node, const uint64 *keys, int n, uint64 log_time_us);

extern Size paxos_rotation_shmem_size(void);
extern void paxos_rotation_shmem_init(void);

#endif /* PAXOS_SESSION_HOT_ROWS_H */
