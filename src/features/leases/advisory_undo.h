/*
 * advisory_undo.h
 *	  Session-level advisory locks in a statement that may be retried (leases/advisory_undo.c).
 */
#ifndef PAXOS_LEASES_ADVISORY_UNDO_H
#define PAXOS_LEASES_ADVISORY_UNDO_H

#include "storage/lock.h"

/*
 * Call the first before a session-level lock is acquired or released, and the second if that has
 * succeeded, with a change of +1 or -1.  The second cannot fail.  Outside an attempt they do
 * nothing.
 */
extern void paxos_advisory_undo_prepare(const LOCKTAG *tag, LOCKMODE mode, int change);
extern void paxos_advisory_undo_record(const LOCKTAG *tag, LOCKMODE mode, int change);

/*
 * Complete the deferred releases of this lock, or of all locks if 'tag' is NULL; they can no longer
 * be reverted.  Returns whether there were any.
 */
extern bool paxos_advisory_undo_let_go(const LOCKTAG *tag);

/* pg_advisory_unlock_all() has released them all, for good. */
extern void paxos_advisory_undo_forget(void);

/* The attempt has been rolled back and will be retried: restore the locks that it began with. */
extern void paxos_advisory_undo(void);

#endif /* PAXOS_LEASES_ADVISORY_UNDO_H */
