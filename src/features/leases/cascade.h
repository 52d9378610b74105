/*
 * cascade.h
 *	  Triggers that a cascade reaches run as the owner of their own table (leases/cascade.c).
 */
#ifndef PAXOS_LEASES_CASCADE_H
#define PAXOS_LEASES_CASCADE_H

#include "fmgr.h"

#include "base/hook_call.h"

/* For the rest of this process, whose statements run as the current user. */
extern void paxos_cascade_begin(void);
extern bool paxos_cascade_active;

/* For hooks/chains.c. */
extern PaxosAccessHandler paxos_cascade_access;
extern PaxosPlannerHandler paxos_cascade_plan;
extern PaxosExecutorHandler paxos_cascade_start;
extern PaxosExecutorHandler paxos_cascade_run;
extern PaxosExecutorHandler paxos_cascade_finish;
extern bool paxos_cascade_needs_hook(Oid function);
extern void paxos_cascade_on_call(FmgrHookEventType event, FmgrInfo *function);
extern void paxos_cascade_enter_call(void);

#endif /* PAXOS_LEASES_CASCADE_H */
