/*
 * transaction.h
 *	  The cluster-wide row locks of the running transaction (row_locks/transaction.c).
 */
#ifndef PAXOS_ROW_LOCKS_TRANSACTION_H
#define PAXOS_ROW_LOCKS_TRANSACTION_H

#include "nodes/lockoptions.h"

#include "core/px_lock_table.h"

/* A transaction with more locks escalates.  A keyed operation then locks the whole table. */
#define PAXOS_ESCALATE_AFTER 4096

/* Locks on rows of one table that are needed together. */
typedef struct PaxosRowLocks
{
	int64 table_id;
	const char *table_name; /* for messages */
	bool keyed;             /* for a keyed operation */
	uint8 table_modes;      /* modes in which all rows are needed */
	int n;
	int room;
	px_lock *locks; /* from 1 to n; the first element is for the intent lock */
} PaxosRowLocks;

/* Adds one, in the current memory context.  'modes' are PX_LOCK_* bits. */
extern void paxos_row_locks_add(PaxosRowLocks *wanted, uint64 key, uint8 modes);

/*
 * Acquires them until the end of the transaction or subtransaction, and waits until this node has applied what
 * their former holders have committed.  Returns false if the policy is LockWaitSkip and one is not available.
 * Frees the list.
 */
extern bool paxos_row_locks_acquire(PaxosRowLocks *wanted, LockWaitPolicy policy);

/* Would that have to wait for the answer of another node, in a table in which the transaction has not escalated? */
extern bool paxos_row_locks_need_message(PaxosRowLocks *wanted);

/* Asks this node to keep them ahead, so that acquiring them later needs no message.  Nothing is locked yet. */
extern void paxos_row_locks_keep_ahead(PaxosRowLocks *wanted);

/* The same for any rows of a table, in these modes. */
extern void paxos_row_locks_keep_table_ahead(int64 table_id, uint8 modes);

/* Gives back the rows that are kept ahead.  The locks that have been acquired stay. */
extern void paxos_row_locks_give_back_ahead(void);

/* How often the transaction has waited for the lock manager. */
extern uint64 paxos_row_locks_waits(void);

/*
 * Requests them without waiting for the answer, because no other transaction can commit a change under them.  Returns
 * false if they must be acquired instead; otherwise frees the list.
 */
extern bool paxos_row_locks_request_unawaited(PaxosRowLocks *wanted);

/* The modes in which the transaction has a key, or has requested it so. */
extern uint8 paxos_row_locks_modes(uint64 key, px_lock_scope scope);

/* Releases the row locks that were acquired since the mark was taken.  They must not have been used. */
extern int paxos_row_locks_mark(void);
extern void paxos_row_locks_release_since(int mark);

/* The same for the locks of a keyed operation that has its result. */
extern void paxos_row_locks_release_applied(int mark);

/*
 * Before a write set is sent, which must not abort the next holder of a lock that this node has lost.  Waits until
 * the node is fit and has all locks of the transaction, or raises 57P03 or 40001.
 */
extern void paxos_row_locks_confirm(void);

extern void paxos_row_locks_transaction_at_end(void);
extern void paxos_row_locks_transaction_at_rollback(SubTransactionId ended);

#endif /* PAXOS_ROW_LOCKS_TRANSACTION_H */
