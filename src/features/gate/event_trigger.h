/*
 * event_trigger.h
 *	  The user and the settings of an event trigger that fires for replicated DDL (gate/event_trigger.c).
 */
#ifndef PAXOS_GATE_EVENT_TRIGGER_H
#define PAXOS_GATE_EVENT_TRIGGER_H

#include "fmgr.h"

typedef struct PaxosEventTrigger
{
	Oid function;
	Oid issuer;        /* of the DDL, if that is an ordinary role */
	bool calls_issuer; /* it has called a function of the role that issued the DDL */
} PaxosEventTrigger;

/* The outermost one that is running.  NULL also while we try a statement for it, or have switched the user for one. */
extern PaxosEventTrigger *paxos_event_trigger(void);

/* The name of an enabled event trigger with this function, or NULL.  'for_origin': one that does not fire when DDL is applied. */
extern char *paxos_event_trigger_with(Oid function, bool for_origin);

/* Must the function manager tell us of the calls of this function? */
extern bool paxos_event_trigger_needs_hook(Oid function);

/* A call begins.  Returns true if it is that of an outermost event trigger. */
extern bool paxos_event_trigger_enter(FmgrInfo *function);

/* A call begins within one. */
extern void paxos_event_trigger_prepare_call(FmgrInfo *function);

#endif /* PAXOS_GATE_EVENT_TRIGGER_H */
