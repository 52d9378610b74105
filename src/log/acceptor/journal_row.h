/*
 * journal_row.h
 *	  The row of paxos.journal_file (acceptor/journal_row.c).
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_ROW_H
#define PAXOS_ACCEPTOR_JOURNAL_ROW_H

#include "storage/block.h"

typedef struct PaxosJournalRow
{
	uint64 salt;  /* of the file that the node needs; 0: it needs none */
	uint64 moved; /* the number of the last record that is in the log table */
} PaxosJournalRow;

/* All zero if there is no such table.  Needs the acceptor lock. */
extern PaxosJournalRow paxos_journal_row_read(void);

/* *page: where the row is expected, which may be wrong; it is set to where it is now.  Needs the acceptor lock. */
extern void paxos_journal_row_write(PaxosJournalRow row, BlockNumber *page);

#endif /* PAXOS_ACCEPTOR_JOURNAL_ROW_H */
