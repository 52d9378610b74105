/*
 * watchdog.h
 *	  Raises the alarm "held up", which names what a worker waits for or is busy with (session/watchdog.c).
 */
#ifndef PAXOS_SESSION_WATCHDOG_H
#define PAXOS_SESSION_WATCHDOG_H

#include "fmgr.h"

#include "core/px_base.h"

extern int paxos_watchdog_timeout_ms; /* 0: off */

/* For the notifier: ten times a second, outside a transaction. */
extern void paxos_watchdog_look(px_usec now);

/* This worker waits for that transaction outside of the lock manager.  InvalidTransactionId: no longer. */
extern void paxos_watchdog_awaits(TransactionId xid);

extern void paxos_watchdog_on_call(FmgrHookEventType event, const FmgrInfo *function);

/* Once for the server. */
extern Size paxos_watchdog_shmem_size(void);
extern void paxos_watchdog_shmem_init(void);

#endif /* PAXOS_SESSION_WATCHDOG_H */
