/*
 * transaction.h
 *	  The one place that registers transaction callbacks (hooks/transaction.c).
 */
#ifndef PAXOS_HOOKS_TRANSACTION_H
#define PAXOS_HOOKS_TRANSACTION_H

extern void paxos_transaction_install(void);

#endif /* PAXOS_HOOKS_TRANSACTION_H */
