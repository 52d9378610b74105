/*
 * unblock.h
 *	  Cancels ordinary sessions that block the extension's internal tables, or a commit that the learner waits for.
 */
#ifndef PAXOS_SESSION_UNBLOCK_H
#define PAXOS_SESSION_UNBLOCK_H

#define PAXOS_UNBLOCK_INTERVAL_MS 100

/*
 * To be called outside a transaction, at least every PAXOS_UNBLOCK_INTERVAL_MS, by a process that never waits
 * longer than that for a lock.  'was_blocked' says that the caller has just given up such a wait.
 */
extern void paxos_unblock_internal_tables(bool was_blocked);

#endif /* PAXOS_SESSION_UNBLOCK_H */
