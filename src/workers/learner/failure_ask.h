/*
 * failure_ask.h
 *	  Asking other members about a command that cannot be applied (learner/failure_ask.c).  Learner
 *	  only, outside of a transaction.
 */
#ifndef PAXOS_LEARNER_FAILURE_ASK_H
#define PAXOS_LEARNER_FAILURE_ASK_H

#include "acceptor/failure_record.h"
#include "core/px_failure.h"

/* The other nodes that are members now, or were at the slot. */
typedef struct PaxosReports
{
	px_config config; /* the newest that this node knows */
	int n;
	px_report of[2 * PX_MAX_MEMBERS];
} PaxosReports;

/* Who they are; nobody is asked.  Slot 0: the members of now alone. */
extern void paxos_reports_begin(px_slot slot, PaxosReports *reports);

/*
 * Ask one of them about the command of a record, and tell it of an operator's order if the record
 * is one.  The report stays as it is if there is no answer.  It may take paxos.connect_timeout.
 */
extern void paxos_report_ask(const PaxosFailureRecord *about, px_report *report);

/* Has that member interrupt the command if it is in it.  True if it is, or has been interrupted a moment ago. */
extern bool paxos_report_interrupt(const PaxosFailureRecord *about, px_node node);

/* After an error. */
extern void paxos_report_close(void);

#endif /* PAXOS_LEARNER_FAILURE_ASK_H */
