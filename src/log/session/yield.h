/*
 * yield.h
 *	  Nobody stands in the learner's way: it never waits for a local session, but
 *	  ends whoever holds a lock it needs (protocol.md § 6).
 */
#ifndef PAXOS_SESSION_YIELD_H
#define PAXOS_SESSION_YIELD_H

#include "executor/tuptable.h"
#include "nodes/lockoptions.h"
#include "storage/lock.h"

#include "core/px_base.h"

/*
 * Learner only: take a relation lock without ever waiting for a local session:
 * whoever holds a conflicting lock is cancelled, and terminated after a short
 * bound (protocol.md § 6).  Afterwards the lock is held to the transaction's end.
 * False: the relation does not exist.
 */
extern bool paxos_lock_for_apply(Oid relid, LOCKMODE mode);

/* The same of a table that a DDL command names, or at the other end of its foreign keys.  Readers of paxos.session stay. */
extern bool paxos_lock_for_ddl(Oid relid, LOCKMODE mode);

/* The same of something else in the catalogs. */
extern void paxos_lock_object_for_apply(Oid class_id, Oid object_id, LOCKMODE mode);

/* And of a role or a database. */
extern void paxos_lock_shared_for_apply(Oid class_id, Oid object_id, uint16 sub_id, LOCKMODE mode);

/*
 * Learner only: see that no transaction holds a lock on this row that conflicts with
 * 'mode', which it is about to take.
 */
extern void paxos_clear_row_locks(TupleTableSlot *row, LockTupleMode mode);

/* Learner only: end the local transaction xid (the same way), and see it gone. */
extern void paxos_end_transaction_in_the_way(TransactionId xid);

/* Waits in the lock's queue for so long at most, and disturbs nobody.  The lock goes to the current (sub)transaction. */
extern bool paxos_lock_in_time(const LOCKTAG *tag, LOCKMODE mode, int ms);

/* Returns the signal for the session 'proc', which holds or requests a conflicting lock; or 0 to leave it alone. */
typedef int (*PaxosSignalChoice)(const LockInstanceData *lock, const PGPROC *proc, void *arg);

/* In another process: signal those that keep the learner from getting the lock for which it waits. */
extern void paxos_signal_in_the_way_of(const LockInstanceData *request, PaxosSignalChoice choose,
									   void *arg);

/* In a parallel apply worker: is this process to be waited for, instead of ended? */
extern bool (*paxos_yield_spares)(const PGPROC *proc);

/* ---- learner ---- */

/*
 * Patience with a session.  Time counts as far as the learner has slept through it: of a nap that
 * took longer than it was to take, the rest is not the session's doing.  A machine that stands
 * still for seconds does so with both of them; by the clock alone the first to wake up would give
 * up on the other.
 */
typedef struct PaxosPatience
{
	px_usec looked_us;
	px_usec spent_us;
} PaxosPatience;

extern PaxosPatience paxos_patience_begin(void);

/* Behind a nap: is it over? */
extern bool paxos_patience_over(PaxosPatience *p, px_usec nap_us, px_usec most_us);

/* Learner: sleeps for a moment.  Returns false instead once half of paxos.yield_timeout has been spent so. */
extern bool paxos_yield_nap(PaxosPatience *p);

/* Is this node drained, and running maintenance that its workers have to wait for? */
extern bool paxos_waiting_is_planned(void);

#endif /* PAXOS_SESSION_YIELD_H */
