/*
 * fence.h
 *	  paxos.fence: a transaction commits only while a lock is held (leases/fence.c).
 */
#ifndef PAXOS_LEASES_FENCE_H
#define PAXOS_LEASES_FENCE_H

#include "utils/guc.h"

#include "command/command.h"
#include "session/send_parts.h"

/* The setting. */
extern bool paxos_check_fence(char **newval, void **extra, GucSource source);
extern void paxos_assign_fence(const char *newval, void *extra);

/*
 * Before a transaction's write set is proposed, or found not to be there: if the transaction has
 * changed anything, it depends on the lock from here on.  55P03 if that is not held.
 */
extern void paxos_fence_take(bool *needs_set);

/* Does this token hold its lock?  If so, the transaction depends on that from here on, or fails with 40001. */
extern bool paxos_fence_add(int64 held_token);

/* After either: makes the set conflict with the end of the lease that holds the lock. */
extern void paxos_fence_put(PaxosPartRows *rows);

/* 55P03 if the lock has been lost since.  Call it after the base of the set is chosen. */
extern void paxos_fence_check(void);

/*
 * For a keyed operation, which is no transaction: a comparison that the token holds its lock; and what to
 * raise if it did not.
 */
extern void paxos_fence_comparison(PaxosKeyedOp *comparison, int64 held);
extern int64 paxos_fence_token(void);
extern void paxos_fence_raise_not_held(void);

/* The token, if it has been set since the last call of paxos_fence_wait(); else 0. */
extern int64 paxos_fence_unseen(void);

/* Wait until new snapshots show what was done before the lock was got; returns the slot. */
extern px_slot paxos_fence_wait(void);

#endif /* PAXOS_LEASES_FENCE_H */
