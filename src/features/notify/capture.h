/*
 * capture.h
 *	  What the running transaction notifies of, for listeners on other nodes (notify/capture.c).
 */
#ifndef PAXOS_NOTIFY_CAPTURE_H
#define PAXOS_NOTIFY_CAPTURE_H

#include "nodes/primnodes.h"

#include "session/send_parts.h"

/* PostgreSQL has taken this notification; payload may be NULL. */
extern void paxos_notified(const char *channel, const char *payload);

/* Adds to the write set all that has not been rolled back, in its order and each once. */
extern void paxos_notified_put(PaxosPartRows *rows);

/* They are proposed even without a change of a consensus table. */
extern void paxos_notified_alone(bool *needs_set);

/*
 * Can the log do without this transaction, and listeners here hear all of it from the process "paxos
 * notifier"?  Not what was said with paxos.notify = off.
 */
extern bool paxos_notified_by_log(void);

/* In a query that is about to be planned: a call of pg_notify() becomes one that is heard here. */
extern void paxos_notified_replace(FuncExpr *call);

extern void paxos_notify_capture_at_rollback(SubTransactionId ended);
extern void paxos_notify_capture_forget(void);

#endif /* PAXOS_NOTIFY_CAPTURE_H */
