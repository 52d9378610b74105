/*
 * unlocked.h
 *	  Rows on which a call depends although it has no lock on them (keyed/unlocked.c).
 */
#ifndef PAXOS_KEYED_UNLOCKED_H
#define PAXOS_KEYED_UNLOCKED_H

#include "keyed/call.h"

/* A slot that the next query of this transaction will show, at least. */
extern px_slot paxos_unlocked_since(void);

/* Keeps other transactions from inserting the operation's key, if row locks are cluster-wide. */
extern void paxos_unlocked_reserve(const PaxosCallOp *op);

/* Can the operation's row have been inserted, changed or deleted after that slot, as far as this node knows? */
extern bool paxos_unlocked_has_changed(const PaxosCallOp *op, px_slot since);

/* The transaction is to commit only if that does not happen. */
extern void paxos_unlocked_rely_on(const PaxosCallOp *op, px_slot since);

#endif /* PAXOS_KEYED_UNLOCKED_H */
