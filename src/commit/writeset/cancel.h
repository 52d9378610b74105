/*
 * cancel.h
 *	  What a client hears whose statement the learner has cancelled (writeset/cancel.c).
 */
#ifndef PAXOS_WRITESET_CANCEL_H
#define PAXOS_WRITESET_CANCEL_H

#include "base/hook_call.h"

extern void paxos_cancel_install(void);

/* For hooks/chains.c. */
extern PaxosExecutorHandler paxos_cancel_run;
extern PaxosExecutorHandler paxos_cancel_finish;
extern PaxosUtilityHandler paxos_cancel_utility;
extern void paxos_cancel_note_client(void);

extern void paxos_cancel_watch_errors(void);

#endif /* PAXOS_WRITESET_CANCEL_H */
