/*
 * open_transactions.h
 *	  Waiting for the transactions that are open on any node (convert/open_transactions.c).
 */
#ifndef PAXOS_CONVERT_OPEN_TRANSACTIONS_H
#define PAXOS_CONVERT_OPEN_TRANSACTIONS_H

/*
 * Waits for the other transactions of this database that are open now: for paxos.connect_timeout on this
 * node, and as long again on the members that respond.  Returns false if one of them is still open.
 */
extern bool paxos_await_open_transactions(void);

#endif /* PAXOS_CONVERT_OPEN_TRANSACTIONS_H */
