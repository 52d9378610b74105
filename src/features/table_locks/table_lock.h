/*
 * table_lock.h
 *	  Table locks on all nodes (table_locks/table_lock.c).
 */
#ifndef PAXOS_TABLE_LOCKS_TABLE_LOCK_H
#define PAXOS_TABLE_LOCKS_TABLE_LOCK_H

#include "storage/lockdefs.h"

#include "command/command.h"

/* Does the transaction hold any lock on all nodes, on a table or on an object? */
extern bool paxos_holds_locks_everywhere(void);

/*
 * Locks a replicated table, view or sequence on all nodes that respond, until the transaction ends or rolls back
 * to an earlier savepoint.  Afterwards this node has applied all that was committed under conflicting
 * locks.  The caller has checked privileges.  Other relations and weak modes are ignored.
 */
extern void paxos_lock_table(Oid relid, LOCKMODE mode, bool nowait);

/* The same for several, in this order. */
extern void paxos_lock_tables(const List *relids, LOCKMODE mode, bool nowait);

/* Locks as many of the first ones as can be had together, without waiting for any holder.  That only saves round trips. */
extern void paxos_lock_tables_ahead(const List *relids, LOCKMODE mode);

/* The same as paxos_lock_tables(), for DDL.  Returns whether any lock is new to the transaction. */
extern bool paxos_lock_tables_for_ddl(const List *relids, LOCKMODE mode);

/*
 * The same for a statement that rewrites the table or its indexes on this node alone.  'mode' is the lock here.  The
 * other nodes only keep writers out, so that the learner does not need the table.  Requires paxos_locks_tables_everywhere().
 */
extern void paxos_lock_to_rebuild(Oid relid, LOCKMODE mode);

/*
 * VACUUM has several transactions.  If the table has been locked in ACCESS EXCLUSIVE mode, it stays so from the first call to the
 * end of the transaction that makes the second, or to an abort.
 */
extern void paxos_keep_lock_for_vacuum(Oid relid);
extern void paxos_vacuum_has_ended(void);

/*
 * Takes the locks that the learners need for this DDL.  Returns false if it needs none.  '*acquired'
 * says whether any of them is new to the transaction.
 */
extern bool paxos_lock_tables_of_ddl(const PaxosDdlOp *op, bool in_transaction, bool *acquired);

typedef struct PaxosObjectLock
{
	int64 key;
	LOCKMODE mode;
	const char *what; /* for messages */
} PaxosObjectLock;

/*
 * Takes these object locks in order, for as long as a table lock is held.  Returns false if the transaction has
 * them already.  This node may not have applied yet what the former holders have committed.
 */
extern bool paxos_lock_at_arbiter(const List *locks);

/* Call before a write set that has lost is proposed again.  May wait for further locks. */
extern void paxos_lock_out_writers(px_slot base);

/* Until paxos_bypass_end(), the learner may share those of these modes.  Locking such a table again waits for the learner. */
extern void paxos_share_table_locks(LOCKMASK modes);

extern void paxos_table_lock_after_locks(bool committed);
extern void paxos_table_lock_release_all(SubTransactionId subtransaction);

#endif /* PAXOS_TABLE_LOCKS_TABLE_LOCK_H */
