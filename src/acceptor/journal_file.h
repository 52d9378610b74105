/*
 * journal_file.h
 *	  The journal's file (acceptor/journal_file.c).  Every caller holds the acceptor lock.
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_FILE_H
#define PAXOS_ACCEPTOR_JOURNAL_FILE_H

#include "utils/uuid.h"

#include "core/px_journal.h"

/* The values that the journal holds at most, and those of one Accept in it. */
#define PAXOS_JOURNAL_BYTES (1024 * 1024)
#define PAXOS_JOURNAL_RECORD_BYTES (64 * 1024)

/* The node whose entries a file holds. */
typedef struct PaxosJournalOwner
{
	pg_uuid_t cluster;
	uint32 node;
} PaxosJournalOwner;

/* Where the next record goes. */
typedef struct PaxosJournalPlace
{
	uint64 salt;  /* of the file; 0: there is none to write to */
	uint32 block; /* 0: the record is the first one */
} PaxosJournalPlace;

/* Puts an empty file in the place of the one there is, and returns its salt.  0: it could not, and has logged why. */
extern uint64 paxos_journal_file_create(const PaxosJournalOwner *owner);

/*
 * Writes entries of one ballot and consecutive slots as one record of the run with this base, flushes it and moves
 * *place behind it.  False: it could not, and has logged why; the record may be there or not.
 */
extern bool paxos_journal_file_write(PaxosJournalPlace *place, px_slot base,
									 const px_entry *entries, int n);

/* The whole records that the owner has written, in the current memory context.  Returns how many. */
extern uint32 paxos_journal_file_read(const PaxosJournalOwner *owner, px_journal_record **records);

#endif /* PAXOS_ACCEPTOR_JOURNAL_FILE_H */
