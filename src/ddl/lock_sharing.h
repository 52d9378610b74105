/*
 * lock_sharing.h
 *	  Which of a session's table locks the learner may share for a command (ddl/lock_sharing.c).
 */
#ifndef PAXOS_DDL_LOCK_SHARING_H
#define PAXOS_DDL_LOCK_SHARING_H

#include "command/command.h"

/* Lasts until paxos_bypass_end().  Raises 55006 if the transaction relies on a lock that would be shared or in the way. */
extern void paxos_share_locks_for(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_LOCK_SHARING_H */
