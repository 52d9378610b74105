/*
 * journal.h
 *	  The youngest entries of the log, before they are in its table (acceptor/journal.c).
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_H
#define PAXOS_ACCEPTOR_JOURNAL_H

#include "acceptor/journal_file.h"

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

/* Makes an Accept durable, if px_journal_takes() it and the file can be written.  False: the table must. */
extern bool paxos_journal_append(const px_acceptor_todo *todo, const px_entry *entries,
								 px_slot table_end);

/* Must the transaction that cuts the log up to this slot move the entries to the table? */
extern bool paxos_journal_moves_with_cut(px_slot cut);

/*
 * All entries, which the caller puts into the log table in a transaction that it flushes.  They leave the
 * journal when that commits.  Returns how many; 0, too, if this transaction has them already.
 */
extern int paxos_journal_hand_over(Oid log_relid, px_entry entries[PX_JOURNAL_ENTRIES]);

/* In a commit callback, for who cannot wait for the journal's own. */
extern void paxos_journal_committed(void);

/* ---- for everybody ---- */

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
