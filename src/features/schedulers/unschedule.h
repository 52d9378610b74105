/*
 * unschedule.h
 *	  cron.unschedule() deletes the job on all nodes (schedulers/unschedule.c).
 */
#ifndef PAXOS_SCHEDULERS_UNSCHEDULE_H
#define PAXOS_SCHEDULERS_UNSCHEDULE_H

#include "fmgr.h"

/* For needs_fmgr_hook and fmgr_hook. */
extern bool paxos_unschedule_needs_hook(Oid function);
extern void paxos_unschedule_on_call(FmgrHookEventType event, FmgrInfo *function);

#endif /* PAXOS_SCHEDULERS_UNSCHEDULE_H */
