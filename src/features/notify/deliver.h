/*
 * deliver.h
 *	  Delivers the notifications of other nodes' transactions (notify/deliver.c).
 */
#ifndef PAXOS_NOTIFY_DELIVER_H
#define PAXOS_NOTIFY_DELIVER_H

/* The next call begins at the oldest row. */
extern void paxos_deliver_rewind(void);

/* These run transactions of their own, and return true if there may be more to do. */
extern bool paxos_deliver_skip_deleted(void);
extern bool paxos_deliver_batch(bool drop, void (*after_commit)(void));

#endif /* PAXOS_NOTIFY_DELIVER_H */
