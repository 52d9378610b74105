/*
 * journal_file.h
 *	  The journal's file (acceptor/journal_file.c).
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_FILE_H
#define PAXOS_ACCEPTOR_JOURNAL_FILE_H

#include "acceptor/journal_format.h"

#define PAXOS_JOURNAL_FILE_PREFIX "paxos_ext.journal."

/* The path of this database's file from the data directory, in static memory. */
extern const char *paxos_journal_file_name(void);

/* Puts an empty file in the place of the one there is, and returns its salt.  0: it could not, and has logged why. */
extern uint64 paxos_journal_file_create(const PaxosJournalOwner *owner);

/* Does the name still lead to the file that this process has created last, at its full size? */
extern bool paxos_journal_file_is_in_place(void);

/* Removes the file of a database, if there is one.  A failure is only logged. */
extern void paxos_journal_file_remove(Oid database);

/*
 * Writes entries of one ballot and consecutive slots as one record of the run with this base, flushes it and moves
 * *place behind it.  False: it could not, and has logged why; the record may be there or not.  Needs the acceptor lock.
 */
extern bool paxos_journal_file_write(PaxosJournalPlace *place, px_slot base,
									 const px_entry *entries, int n);

/* The owner's records that the log table does not have, in the current memory context.  Needs the acceptor lock. */
extern PaxosJournalContents *paxos_journal_file_read(const PaxosJournalOwner *owner,
													 PaxosJournalRow row, px_slot table_end);

#endif /* PAXOS_ACCEPTOR_JOURNAL_FILE_H */
