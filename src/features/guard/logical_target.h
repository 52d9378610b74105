/*
 * logical_target.h
 *	  Keeps logical replication out of the internal tables (guard/logical_target.c).
 */
#ifndef PAXOS_GUARD_LOGICAL_TARGET_H
#define PAXOS_GUARD_LOGICAL_TARGET_H

#include "base/hook_call.h"

extern PaxosAccessHandler paxos_logical_target_access;

extern void paxos_logical_target_before_commit(void);

#endif /* PAXOS_GUARD_LOGICAL_TARGET_H */
