/*
 * events.h
 *	  Event triggers on the origin of replicated DDL (ddl/origin/events.c).
 */
#ifndef PAXOS_DDL_ORIGIN_EVENTS_H
#define PAXOS_DDL_ORIGIN_EVENTS_H

#include "fmgr.h"

#include "base/hook_call.h"

/* Calls 'route' for any statement, and fires the last events of one that has turned out to be replicated. */
extern void paxos_events_around(PaxosUtility *u, PaxosUtilityHandler *route);

/*
 * The current statement is going to be replicated: fires ddl_command_start, once.  Returns true if triggers
 * follow it, so that it must be part of a transaction.
 */
extern bool paxos_events_begin(void);

/* It has turned out not to be local. */
extern void paxos_events_note_sent(void);

/* One of its steps is about to be executed, with the learner's powers.  Returns the value for paxos_ddl_subcommand_of. */
extern CommandTag paxos_events_begin_step(void);

/* For the function manager's hooks. */
extern bool paxos_events_need_hook(Oid function);
extern void paxos_events_on_call(FmgrHookEventType event, FmgrInfo *function);

/* True for the function of an event trigger in a database worker.  Its call then does nothing. */
extern bool paxos_events_skip_call(FmgrInfo *function);

#endif /* PAXOS_DDL_ORIGIN_EVENTS_H */
