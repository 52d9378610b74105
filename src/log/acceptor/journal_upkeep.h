/*
 * journal_upkeep.h
 *	  What the learner does for the journal (acceptor/journal_upkeep.c).
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_UPKEEP_H
#define PAXOS_ACCEPTOR_JOURNAL_UPKEEP_H

/* Cheap enough for every turn of the learner's loop. */
extern bool paxos_journal_upkeep_is_due(void);

/* Outside a transaction.  Raises an error if the log table cannot be written. */
extern void paxos_journal_upkeep(void);

#endif /* PAXOS_ACCEPTOR_JOURNAL_UPKEEP_H */
