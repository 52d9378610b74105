/*
 * wait_exchange.h
 *	  Collecting the other nodes' reports of lock waits (deadlocks/wait_exchange.c).
 */
#ifndef PAXOS_DEADLOCKS_WAIT_EXCHANGE_H
#define PAXOS_DEADLOCKS_WAIT_EXCHANGE_H

#include "deadlocks/wait_report.h"

/* Returns the number of a round that begins after this call.  The keeper is woken at its end if it asks. */
extern uint64 paxos_wait_exchange_request(void);

/* Has that round ended?  If not, sets *poll_at to when it must be asked again at the latest. */
extern bool paxos_wait_exchange_done(uint64 round, px_usec *poll_at);

/* Sleeps until that round has ended, at most twice paxos.election_timeout. */
extern void paxos_wait_exchange_await(uint64 round);

/* The reports of the last round that has ended, and this node's as it is now.  Needs a transaction. */
extern PaxosWaitReport paxos_wait_exchange_result(void);

/* Keeper: are other nodes waiting for this node's report?  Sending it needs a transaction. */
extern bool paxos_wait_exchange_asked(void);
extern void paxos_wait_exchange_answer(void);

/* For hooks/mail.c. */
extern void paxos_wait_exchange_receive(px_node from, const char *data, uint32 len);
extern void paxos_wait_exchange_mail_lost(px_node node);

extern Size paxos_wait_exchange_shmem_size(void);
extern void paxos_wait_exchange_shmem_init(void);

#endif /* PAXOS_DEADLOCKS_WAIT_EXCHANGE_H */
