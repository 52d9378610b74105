/*
 * doomed.h
 *	  Between sessions with write sets and the learner: who is in its way
 *	  (session/doomed.c).
 */
#ifndef PAXOS_SESSION_DOOMED_H
#define PAXOS_SESSION_DOOMED_H

#include "storage/lock.h"
#include "storage/lockdefs.h"

#include "base/compat.h"
#include "core/px_base.h"

typedef enum PaxosDoom
{
	PAXOS_NOT_DOOMED,
	PAXOS_DOOMED_LOST,   /* by a command that changes one of its keys */
	PAXOS_DOOMED_UNKNOWN /* by something else */
} PaxosDoom;

/* ---- session ---- */

/* Its transaction begins to change consensus tables; and has ended. */
extern void paxos_doomed_register(void);
extern void paxos_doomed_unregister(void);

/* When it began.  What the learner saw before was another transaction. */
extern px_usec paxos_doomed_registered_at(void);

/* The learner has marked this session's transaction. */
extern PaxosDoom paxos_is_doomed(void);

/* This transaction has sent parts of the set of this number. */
extern void paxos_doomed_sends(uint64 set);

/* Has the learner recently found this process blocking it, and canceled it? */
extern bool paxos_doomed_canceled_lately(void);

/* The cancellation that has just come is the learner's; of any session. */
extern bool paxos_doomed_canceled(void);

/* Is the error such a cancellation?  It may have become 40001 already (writeset/cancel.c). */
extern bool paxos_doomed_caused(const ErrorData *error);

/*
 * It has been dealt with.  The next one is a user's, unless the learner looks again; or, if 'again',
 * comes at once.
 */
extern void paxos_doomed_heard(bool again);

/* It is, and this session has had no lock since then: asked once, for it is forgotten. */
extern bool paxos_doomed_canceled_in_vain(px_usec since);

/*
 * The learner has seen its running transaction in the way, and it is still; of rows it is not known
 * what a savepoint has given back since, so what was seen before 'since' does not count.
 */
extern bool paxos_doomed_in_the_way(px_usec since);

/* It has the lock of a table or another object still for which the learner has cancelled it. */
extern bool paxos_doomed_holds_lock(void);

/* A command of this session has been decided: what the client sent is not to be tried again. */
extern void paxos_doomed_decided(void);

/* That command has failed, so it is no reason against a retry after all. */
extern void paxos_doomed_had_no_effect(void);

/* The running transaction has begun on a node that may have lacked acknowledged DDL (reads/transparent_read.c). */
extern bool paxos_began_behind;

/* For ereport(): 57P03, because such a transaction has met that DDL. */
extern int paxos_err_missed_ddl(void);

/* For ereport(): why the learner has canceled the transaction.  40001, or the error above. */
extern int paxos_err_doomed(void);

#define PAXOS_DOOMED_DETAIL "The transaction blocked the replication of a committed change."
extern void paxos_doomed_raise(void) pg_attribute_noreturn();

/*
 * Before the set is queued: its keys, so that the learner can tell whether it has
 * lost.  40001 if it is doomed already.
 */
extern void paxos_doomed_publish(const uint64 *keys, int n);

/* ---- learner ---- */

/* Is any other transaction changing consensus tables here?  If not, nothing of its kind can
 * be in the way. */
extern bool paxos_doomed_anyone(void);

/* Is this process one of them? */
extern bool paxos_doomed_is_registered(const PGPROC *proc);

/* Has the transaction of this process called paxos_doomed_publish()? */
extern bool paxos_doomed_has_published(const PGPROC *proc);

/* Is the transaction of this process registered, and does it take cluster-wide row locks? */
extern bool paxos_doomed_has_row_locks(const PGPROC *proc);

/* What the command at hand changes, for paxos_doom(); 'keys' stays valid. */
extern void paxos_doomed_changing(const uint64 *keys, int n);

/*
 * The process, by number and id, was seen in the way of a lock at that moment with this transaction,
 * and is about to be cancelled: mark it, and its transaction if it has one of ours.
 */
extern void paxos_doom(int number, int pid, LocalTransactionId transaction, const LOCKTAG *tag,
					   LOCKMODE mode, px_usec seen_us);

/* Is there a transaction that has sent parts of this set? */
extern bool paxos_doomed_has_sent(uint64 set);

extern Size paxos_doomed_shmem_size(void);
extern void paxos_doomed_shmem_init(void);

#endif /* PAXOS_SESSION_DOOMED_H */
