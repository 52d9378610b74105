/*
 * apply.h
 *	  What the transaction of a write set notifies of, at its slot (notify/apply.c).
 */
#ifndef PAXOS_NOTIFY_APPLY_H
#define PAXOS_NOTIFY_APPLY_H

#include "command/command.h"
#include "replicated/watermark.h"

/* Columns of paxos.notification; src/sql/1.1/95-notify.sql. */
#define PAXOS_NOTIFICATION_SLOT 1
#define PAXOS_NOTIFICATION_NUMBER 2
#define PAXOS_NOTIFICATION_CHANNEL 3
#define PAXOS_NOTIFICATION_PAYLOAD 4
#define PAXOS_NOTIFICATION_COLUMNS 4

/* Learner: leave it for the notifier.  True if there is any. */
extern bool paxos_apply_notifications(const PaxosReplicated *r, px_node origin,
									  const PaxosWriteSet *set);

#endif /* PAXOS_NOTIFY_APPLY_H */
