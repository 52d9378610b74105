/*
 * propose.h
 *	  The commit of a transaction that has a write set (writeset/propose.c).
 */
#ifndef PAXOS_WRITESET_PROPOSE_H
#define PAXOS_WRITESET_PROPOSE_H

#include "command/command.h"
#include "writeset/capture.h"

/*
 * Before its commit: propose what the transaction has changed.  True: it is certified, the learner
 * waits for this session, and interrupts are held until the transaction has ended.  False: there
 * is nothing to propose.  40001 and the others as from a COMMIT.
 */
extern bool paxos_writeset_certify(void);

/* The same for PREPARE TRANSACTION.  True: all nodes store the set, and the transaction is to be rolled back. */
extern bool paxos_writeset_prepare(PaxosPreparation *as);

/* Has the transaction changed or locked anything that its commit will propose? */
extern bool paxos_writeset_pending(void);

/* The transaction has DDL that other nodes should execute before its slot. */
extern void paxos_writeset_is_heavy(void);

/* All that it has changed has been rolled back: as if it began now. */
extern void paxos_writeset_begin_anew(void);

extern void paxos_propose_before_commit(void);
extern void paxos_propose_before_prepare(void);
extern void paxos_propose_at_outcome(bool committed);
extern void paxos_propose_at_prepare(void);
extern void paxos_propose_at_rollback(SubTransactionId ended);

#endif /* PAXOS_WRITESET_PROPOSE_H */
