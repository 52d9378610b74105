/*
 * journal_drop.h
 *	  Removing the journal's file with its extension or database (acceptor/journal_drop.c).
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_DROP_H
#define PAXOS_ACCEPTOR_JOURNAL_DROP_H

#include "base/hook_call.h"

extern PaxosAccessHandler paxos_journal_drop_access;

/* Removes the files of databases that do not exist.  In a transaction. */
extern void paxos_journal_remove_orphans(void);

extern void paxos_journal_drop_at_end(bool committed);
extern void paxos_journal_drop_at_rollback(SubTransactionId ended);

#endif /* PAXOS_ACCEPTOR_JOURNAL_DROP_H */
