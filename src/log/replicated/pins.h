/*
 * pins.h
 *	  The keys that prepared transactions have pinned, in shared memory (replicated/pins.c).
 *
 * A prepared transaction is named by the slot of its PREPARE.  A *blocker* is such a slot, or 0 for none.
 */
#ifndef PAXOS_REPLICATED_PINS_H
#define PAXOS_REPLICATED_PINS_H

#include "access/xact.h"
#include "port/atomics.h"
#include "storage/lockdefs.h"

#include "command/command.h"
#include "command/result.h"
#include "core/px_pins.h"
#include "replicated/watermark.h"

/* What sessions know of a prepared transaction without reading its table. */
typedef struct PaxosPinned
{
	px_slot slot;
	px_node origin;
	TimestampTz since;
	char gid[GIDSIZE];
} PaxosPinned;

/* An identifier that begins so belongs to a transaction that is committing (roles/mixed.c).  Users do not see it. */
#define PAXOS_HIDDEN_GID "paxos_ext: commit "

static inline bool
paxos_gid_is_hidden(const char *gid)
{
	return strncmp(gid, PAXOS_HIDDEN_GID, strlen(PAXOS_HIDDEN_GID)) == 0;
}

typedef struct PaxosPinsOfSet
{
	PaxosPinned is;
	px_claim claim;
} PaxosPinsOfSet;

extern pg_atomic_uint32 *paxos_pinned_sets;

static inline bool
paxos_pins_exist(void)
{
	return unlikely(pg_atomic_read_u32(paxos_pinned_sets) != 0);
}

/* ---- learner ---- */

/* In the current memory context. */
extern PaxosPinsOfSet *paxos_pins_of(const PaxosPrepareOp *op, px_slot slot, px_node origin);

/*
 * The same with row pins, for a set of which the former pins whole tables.  Returns NULL for other sets, and if it has more
 * keys than 'room'.  Its parts are those of the origin 'parts_at'.
 */
extern PaxosPinsOfSet *paxos_pins_of_rows(const PaxosPrepareOp *op, px_slot slot, px_node origin,
										  const PaxosReplicated *r, px_node parts_at, uint32 room);
extern uint32 paxos_pins_room_for_rows(void);

/* The blocker of a command at its slot. */
extern px_slot paxos_pins_stop_set(const PaxosReplicated *r, px_node origin,
								   const PaxosWriteSet *set);
extern px_slot paxos_pins_stop_keyed(const uint64 *changes, int n);
extern px_slot paxos_pins_stop_ddl(const PaxosDdlOp *op, const uint64 *changes, int n);
extern px_slot paxos_pins_stop_prepare(const PaxosPinsOfSet *pins);

/* The result of a command that has a blocker. */
extern void paxos_pins_result(px_slot blocker, PaxosCommandResult *result);

/* Call before the slot commits.  Returns false if there is no room. */
extern bool paxos_pins_add(const PaxosPinsOfSet *pins);

/* Call after the slot has committed. */
extern void paxos_pins_remove(px_slot slot);

/* All pins at once, from a list of PaxosPinsOfSet.  Also for a session that has cleared the node. */
extern void paxos_pins_replace(const List *all);

/* ---- sessions ---- */

/* The blocker that such a result names. */
extern px_slot paxos_pins_blocker(const PaxosCommandResult *result);

/* Who has locked one of these keys; who changes or locks rows of the table; who holds a lock that conflicts with this one. */
extern px_slot paxos_pins_locker(const uint64 *keys, int n);
extern px_slot paxos_pins_user(int64 table_id);
extern px_slot paxos_pins_table_blocker(int64 table_id, LOCKMODE mode);

/*
 * Waits until this node has applied the end of the blocker.  Returns false when '*waited_us', to which the wait is added,
 * exceeds the timeout.  0 is no timeout.
 */
extern bool paxos_pins_await(px_slot blocker, int timeout_ms, px_usec *waited_us);

/* The same with lock_timeout, and its error. */
extern void paxos_pins_await_lock(px_slot blocker, px_usec *waited_us);

/* False if that one is not prepared, or if none is.  The second also counts those that were prepared before a time. */
extern bool paxos_pins_find(px_slot slot, PaxosPinned *found);
extern int paxos_pins_older_than(TimestampTz time, PaxosPinned *oldest);

extern Size paxos_pins_shmem_size(void);
extern void paxos_pins_shmem_init(void);

/* Copies of the PaxosPinned of any cluster of this server. */
extern List *paxos_pins_in(int cluster);

#endif /* PAXOS_REPLICATED_PINS_H */
