/*
 * lock.h
 *	  The lock that guards the log and the acceptor's row for the length of a transaction.
 */
#ifndef PAXOS_ACCEPTOR_LOCK_H
#define PAXOS_ACCEPTOR_LOCK_H

/*
 * Heavyweight locks of ours: LOCKTAG_ADVISORY with a field 4 that no user's
 * advisory lock has, and one number each.
 */
#define PAXOS_LOCK_FIELD4 0x5058
#define PAXOS_LOCK_ACCEPTOR 1  /* acceptor/log.c, transaction-long */
#define PAXOS_LOCK_FORMING 2   /* admin/form.c, session-long */
#define PAXOS_LOCK_CONFIGURE 3 /* admin/leader_side.c, one change at a time */

/* The same for rows, each by its key (row_locks/queue.c). */
#define PAXOS_LOCK_ROW 0x5059

/*
 * Give the acceptor lock back before the transaction's end, for a caller that
 * only read.  A caller that wrote keeps it: the next holder must see its
 * commit.
 */
extern void paxos_acceptor_lock_release(void);

/* The transaction's commit waits for our own disk and for no standby's. */
extern void paxos_commit_locally(void);

/* The transaction-long acceptor lock; released after the commit record is
 * flushed.  Ends a holder that keeps it beyond a bound. */
extern void paxos_acceptor_lock_acquire(void);

extern void paxos_acceptor_lock_forget(void);

#endif /* PAXOS_ACCEPTOR_LOCK_H */
