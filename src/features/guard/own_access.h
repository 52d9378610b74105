/*
 * own_access.h
 *	  No role blocks the extension's internal tables, or attaches code to them (guard/own_access.c).
 */
#ifndef PAXOS_GUARD_OWN_ACCESS_H
#define PAXOS_GUARD_OWN_ACCESS_H

#include "nodes/parsenodes.h"

#include "base/hook_call.h"

/* Before LOCK TABLE is executed: 42501 if it would keep the extension from using one of its tables. */
extern void paxos_own_check_lock(const LockStmt *stmt);

extern PaxosExecutorHandler paxos_own_access_start;
extern PaxosAccessHandler paxos_own_access_check_trigger;
extern PaxosAnalyzeHandler paxos_own_access_analyze;

#endif /* PAXOS_GUARD_OWN_ACCESS_H */
