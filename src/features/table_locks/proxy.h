/*
 * proxy.h
 *	  What a lock proxy is asked, and what it answers (table_locks/proxy.c).
 */
#ifndef PAXOS_TABLE_LOCKS_PROXY_H
#define PAXOS_TABLE_LOCKS_PROXY_H

/* What paxos.lock_table() locks.  These numbers are part of the protocol. */
typedef enum PaxosLockTarget
{
	PAXOS_TARGET_TABLE = 0,
	PAXOS_TARGET_ARBITER = 1, /* the table's arbiter lock */
	PAXOS_TARGET_OBJECT = 2   /* an object or a name, by its key (table_locks/object_lock.c) */
} PaxosLockTarget;

/* The result of paxos.lock_table().  These numbers are part of the protocol. */
typedef enum PaxosLockAnswer
{
	PAXOS_LOCK_GRANTED = 0,
	PAXOS_LOCK_NO_TABLE = 1, /* this node is behind, or has dropped the table already */
	PAXOS_LOCK_BUSY = 2,     /* with NOWAIT */
	PAXOS_LOCK_REQUEUE = 3,  /* release what has been granted, and ask again */
	PAXOS_LOCK_CANCELED = 4,
	PAXOS_LOCK_DEADLOCK = 5
} PaxosLockAnswer;

extern void paxos_proxy_at_abort(void);

#endif /* PAXOS_TABLE_LOCKS_PROXY_H */
