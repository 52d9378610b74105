/*
 * commit_lock.h
 *	  NOTIFY in a transaction with a write set (notify/commit_lock.c).
 */
#ifndef PAXOS_NOTIFY_COMMIT_LOCK_H
#define PAXOS_NOTIFY_COMMIT_LOCK_H

/* Finds out whether the transaction notifies.  If not, the other two do nothing. */
extern void paxos_notify_before_assembly(bool *may_leave);

/* Before the set is sent: wait until nobody holds up those who notify. */
extern void paxos_notify_look(void);

/* In its turn: see that PostgreSQL will not have to wait. */
extern void paxos_notify_lock(void);

#endif /* PAXOS_NOTIFY_COMMIT_LOCK_H */
