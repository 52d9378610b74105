/*
 * sender_locks.h
 *	  How the sender of a snapshot and the processes that need its tables find each other.
 */
#ifndef PAXOS_SESSION_SENDER_LOCKS_H
#define PAXOS_SESSION_SENDER_LOCKS_H

#include "nodes/pg_list.h"
#include "storage/lock.h"

/* This process is a sender, until the current resource owner releases its locks. */
extern void paxos_sender_mark(void);

/*
 * In a sender: the OIDs of the relations that others need for themselves.  '*awaited' says whether some of them
 * wait for the end of this transaction.
 */
extern List *paxos_sender_wanted_tables(bool *awaited);

/* In a sender: those that wait for the end of this transaction go on. */
extern void paxos_sender_wake_waiters(void);

/* Before WaitForLockers(): tells the senders which table is meant. */
extern void paxos_sender_ask_for(Oid relid);

/* Is this one of 'locks' held by a sender that is going to release it? */
extern bool paxos_sender_gives_way(const LockData *locks, const LockInstanceData *lock);

/* Does such a sender keep this lock from being granted? */
extern bool paxos_sender_blocks(const LOCKTAG *tag, LOCKMODE mode);

#endif /* PAXOS_SESSION_SENDER_LOCKS_H */
