/*
 * propose.h
 *	  Transactions that change consensus tables by write set: what statements announce,
 *	  and ask (writeset/capture.c).
 */
#ifndef PAXOS_WRITESET_PROPOSE_H
#define PAXOS_WRITESET_PROPOSE_H

#include "command/command.h"
#include "writeset/capture.h"

/* Transactions as write sets. */
extern void paxos_writeset_install_hooks(void); /* writeset/propose.c */

/*
 * Before its commit: propose what the transaction has changed.  True: it is certified, the learner
 * waits for this session, and interrupts are held until the transaction has ended.  False: there
 * is nothing to propose.  40001 and the others as from a COMMIT.
 */
extern bool paxos_writeset_certify(void);

/* Has the transaction changed or locked anything that its commit will propose? */
extern bool paxos_writeset_pending(void);

/* Called before a set is proposed, if not NULL.  It may add steps, or raise an error. */
extern void (*paxos_writeset_before_proposal)(void);

/* The transaction has DDL that other nodes should execute before its slot. */
extern void paxos_writeset_is_heavy(void);

/* All that it has changed has been rolled back: as if it began now. */
extern void paxos_writeset_begin_anew(void);

/*
 * The rows changed since the last step, as they are now, and what they take; false: there are none
 * (writeset/propose.c).  In memory of the transaction, or sent.
 */
extern bool paxos_writeset_rows_so_far(PaxosCapture *set, PaxosWriteSet *rows, Size *bytes);

/* Say in the log that it holds these tables; false: another transaction does (writeset/propose.c). */
extern bool paxos_writeset_send_held(const PaxosWriteSet *body);

/* Sends a part that only a step will read, as paxos_part_send_ahead() does.  Returns the number of the set. */
extern uint64 paxos_writeset_send_part(const PaxosWriteSet *body);

extern void paxos_writeset_before_commit(void);
extern void paxos_writeset_before_prepare(void);
extern void paxos_writeset_at_outcome(bool committed);
extern void paxos_writeset_at_prepare(void);
extern void paxos_writeset_at_rollback(SubTransactionId ended);

#endif /* PAXOS_WRITESET_PROPOSE_H */
