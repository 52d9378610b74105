/*
 * repeat.h
 *	  Lone statements are carried out again when they were overtaken (writeset/repeat.c).
 */
#ifndef PAXOS_WRITESET_REPEAT_H
#define PAXOS_WRITESET_REPEAT_H

#include "base/hook_call.h"

/* Called when an attempt has been rolled back and the statement will run again. */
extern void (*paxos_retry_hook)(void);

/*
 * An attempt is being rolled back although its write set has been sent.  The session must send
 * nothing else until it has the result.
 */
extern bool paxos_retry_awaits_set;

/* Counts the session's commands that take a slot and change no rows.  They are no reason for another attempt. */
extern uint64 paxos_rowless_commands;

/*
 * Makes attempts of the call that the running query consists of.  Its write set may be certified on return.  Returns NULL, or
 * the error of the last attempt, which has been rolled back.  Other errors are raised.
 */
extern ErrorData *paxos_repeat_call(QueryDesc *query, void (*call)(void *arg), void *arg);

extern PaxosExecutorHandler paxos_repeat_run;
extern PaxosExecutorHandler paxos_repeat_finish;

/* ExecutorStart() without the permission hooks: they have seen the statement, and an auditor should log it once. */
extern void (*paxos_repeat_start)(QueryDesc *query);

extern void paxos_repeat_at_abort(void);

#endif /* PAXOS_WRITESET_REPEAT_H */
