/*
 * failure_order.h
 *	  Carrying an operator's order to fail a command to the members that were away
 *	  (learner/failure_order.c).  Learner only, outside of a transaction.
 */
#ifndef PAXOS_LEARNER_FAILURE_ORDER_H
#define PAXOS_LEARNER_FAILURE_ORDER_H

#include "acceptor/failure_record.h"

/* The records have changed: every member is a suspect until it confirms the open orders. */
extern void paxos_orders_begin(void);

/* Is there an order that is not settled? */
extern bool paxos_orders_open(void);

/* Tell the suspects, if it is time.  Returns when it is time again; 0: there are none. */
extern px_usec paxos_orders_tell(void);

/* An order by which this node's tables are wrong; NULL: there is none. */
extern const PaxosFailureRecord *paxos_orders_overruling(void);

/* The tables have been replaced. */
extern void paxos_orders_rebuilt(void);

#endif /* PAXOS_LEARNER_FAILURE_ORDER_H */
