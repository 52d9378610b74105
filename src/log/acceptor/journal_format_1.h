/*
 * journal_format_1.h
 *	  Reading a journal file that version 1.1 wrote (acceptor/journal_format_1.c).
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_FORMAT_1_H
#define PAXOS_ACCEPTOR_JOURNAL_FORMAT_1_H

#include "acceptor/journal_format.h"

/* As paxos_journal_parse(), for a file whose head is valid and has this salt. */
extern void paxos_journal_parse_format_1(const char *file, Size size, uint64 salt,
										 px_slot table_end, PaxosJournalContents *contents);

#endif /* PAXOS_ACCEPTOR_JOURNAL_FORMAT_1_H */
