/*
 * row_handover.h
 *	  Who makes way for the learner hands its rows to it, and to nobody else
 *	  (session/row_handover.c).
 */
#ifndef PAXOS_SESSION_ROW_HANDOVER_H
#define PAXOS_SESSION_ROW_HANDOVER_H

#include "postgres.h"

/*
 * Session, while its transaction is aborted, or what came behind a savepoint: it has ended for
 * everybody who asks, and its locks are held still.  If the learner waits for it, it takes what it
 * needs first.
 */
extern void paxos_hand_over(bool savepoint);

/* Learner: it waits for this (sub)transaction of the process. */
extern void paxos_hand_over_await(int number, int pid, TransactionId xid);

/* It has what it waited for, or needs it no more. */
extern void paxos_hand_over_done(void);

extern Size paxos_hand_over_shmem_size(void);
extern void paxos_hand_over_shmem_init(void);

#endif /* PAXOS_SESSION_ROW_HANDOVER_H */
