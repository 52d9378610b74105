/*
 * journal.h
 *	  The youngest entries of the log, before they are in its table (acceptor/journal.c).
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_H
#define PAXOS_ACCEPTOR_JOURNAL_H

#include "acceptor/journal_file.h"

typedef enum PaxosJournalState
{
	PAXOS_JOURNAL_UNLOADED,
	PAXOS_JOURNAL_NONE,   /* the node needs no file */
	PAXOS_JOURNAL_OPEN,   /* the file takes records */
	PAXOS_JOURNAL_CLOSED, /* it takes no more, and is needed until the next move to the log table */
	PAXOS_JOURNAL_LOST    /* records may be missing: the node must not vote */
} PaxosJournalState;

extern Size paxos_journal_shmem_size(void);
extern void paxos_journal_shmem_init(void);

/* ---- for who holds the acceptor lock ---- */

/*
 * The journal belongs to this node and this log table from now on.  If it did not before, its file is read.
 * end: the last slot that the table has, or has had.
 */
extern void paxos_journal_load(const PaxosJournalOwner *owner, Oid log_relid, px_slot end,
							   px_slot applied);

/* This server is no node any more. */
extern void paxos_journal_unload(void);

/* If the journal is lost, says why. */
extern bool paxos_journal_is_lost(char *why, Size size);

/* The file that was created for this owner takes records when this transaction has committed. */
extern void paxos_journal_open(const PaxosJournalOwner *owner, uint64 salt);

/* The file takes no more records. */
extern void paxos_journal_close(void);

/* The node needs the file no more when this transaction has committed.  Its entries must have been handed over. */
extern void paxos_journal_release(void);

/* Makes an Accept durable, if px_journal_takes() it and the file can be written.  False: the table must. */
extern bool paxos_journal_append(const px_acceptor_todo *todo, const px_entry *entries,
								 px_slot table_end);

/* Must the transaction that cuts the log up to this slot move the entries to the table? */
extern bool paxos_journal_moves_with_cut(px_slot cut);

/*
 * All entries, which the caller puts into the log table in this transaction.  They leave the journal when that
 * commits, which is flushed.  Returns how many; 0, too, if this transaction has them already.
 */
extern int paxos_journal_hand_over(Oid log_relid, px_entry entries[PX_JOURNAL_ENTRIES]);

extern void paxos_journal_at_outcome(bool committed);

/* ---- for everybody ---- */

/* Without the acceptor lock it may be out of date at once. */
extern PaxosJournalState paxos_journal_state(void);

extern PaxosJournalOwner paxos_journal_owner(void);

/*
 * Copies of the entries from .. to, in the current memory context; returns how many.  *last: the journal's
 * highest slot, 0 if it is empty.  What is missing here is in the table for a snapshot that is taken afterwards.
 */
extern int paxos_journal_copy(Oid log_relid, px_slot from, px_slot to, px_entry *entries,
							  px_slot *last);

/* A copy of the entry for the slot, even if its flush is still under way. */
extern bool paxos_journal_proposed(px_slot slot, px_entry *entry);

/* Its lowest slot; 0 if it is empty. */
extern px_slot paxos_journal_first(void);

/* When its entries are to move to the table although no Accept comes; 0 if it is empty. */
extern px_usec paxos_journal_idle_at(void);

#endif /* PAXOS_ACCEPTOR_JOURNAL_H */
