/*
 * journal_format.h
 *	  The bytes of the journal's file (acceptor/journal_format.c).
 */
#ifndef PAXOS_ACCEPTOR_JOURNAL_FORMAT_H
#define PAXOS_ACCEPTOR_JOURNAL_FORMAT_H

#include "utils/uuid.h"

#include "acceptor/journal_row.h"
#include "core/px_journal.h"

/* The values that the journal holds at most, and those of one Accept in it. */
#define PAXOS_JOURNAL_BYTES (1024 * 1024)
#define PAXOS_JOURNAL_RECORD_BYTES (64 * 1024)

/* The unit of a write, and what direct I/O needs buffers to be aligned to. */
#define PAXOS_JOURNAL_BLOCK_BYTES ((Size) 4096)

/* The blocks of the largest record, and of the file. */
#define PAXOS_JOURNAL_RECORD_BLOCKS 18
#define PAXOS_JOURNAL_FILE_BLOCKS 577
#define PAXOS_JOURNAL_FILE_BYTES (PAXOS_JOURNAL_FILE_BLOCKS * PAXOS_JOURNAL_BLOCK_BYTES)

/* The node whose entries a file holds. */
typedef struct PaxosJournalOwner
{
	pg_uuid_t cluster;
	uint32 node;
} PaxosJournalOwner;

/* Where the next record goes. */
typedef struct PaxosJournalPlace
{
	uint64 salt;    /* of the file */
	uint64 records; /* how many have been written to it */
	uint32 block;   /* 0: the record is the first one of a run */
} PaxosJournalPlace;

/* What a start finds. */
typedef struct PaxosJournalContents
{
	px_journal_record records[PAXOS_JOURNAL_FILE_BLOCKS];
	uint32 n_records;
	const char *problem; /* why records may be missing, to follow the file's name; NULL: none are */
} PaxosJournalContents;

/* Fills the buffer with a new file, of PAXOS_JOURNAL_FILE_BYTES. */
extern void paxos_journal_format_file(char *buffer, const PaxosJournalOwner *owner, uint64 salt);

/* Fills the buffer with the record for this place, and returns its blocks.  The entries are of one Accept. */
extern uint32 paxos_journal_format_record(char *buffer, const PaxosJournalPlace *place,
										  px_slot base, const px_entry *entries, int n);

/*
 * Reads a file of the given size, which has been padded with zeros to PAXOS_JOURNAL_FILE_BYTES.  *contents must be
 * zero.  Values point into the file, or into the current memory context.
 */
extern void paxos_journal_parse(const char *file, Size size, const PaxosJournalOwner *owner,
								PaxosJournalRow row, px_slot table_end,
								PaxosJournalContents *contents);

#endif /* PAXOS_ACCEPTOR_JOURNAL_FORMAT_H */
