/*
 * transaction.h
 *	  The one place that registers transaction callbacks (hooks/transaction.c).
 */
#ifndef PAXOS_HOOKS_TRANSACTION_H
#define PAXOS_HOOKS_TRANSACTION_H

extern void paxos_transaction_install(void);

/* Deferred triggers have fired.  Raises an error if the transaction cannot be prepared. */
extern void paxos_transaction_check_prepare(void);

#endif /* PAXOS_HOOKS_TRANSACTION_H */
