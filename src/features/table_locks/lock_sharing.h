/*
 * lock_sharing.h
 *	  Which of a session's table locks the learner may share for a command (table_locks/lock_sharing.c).
 */
#ifndef PAXOS_TABLE_LOCKS_LOCK_SHARING_H
#define PAXOS_TABLE_LOCKS_LOCK_SHARING_H

#include "command/command.h"

/* Lasts until paxos_bypass_end().  Raises 55006 if the transaction relies on a lock that would be shared or in the way. */
extern void paxos_share_locks_for(const PaxosDdlOp *op);

#endif /* PAXOS_TABLE_LOCKS_LOCK_SHARING_H */
