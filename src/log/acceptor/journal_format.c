/*
 * journal_format.c
 *	  The bytes of the journal's file: how records are laid out, and found again.
 *
 * Not its business: reading and writing (acceptor/journal_file.c), which records count (core/px_journal.c), the
 * records that version 1.1 wrote (acceptor/journal_format_1.c).
 *
 *	block 0			Head: format, owner, salt
 *	block 1 ...		eight Sectors each
 *
 * A record is the ballot, the length of each value, and the values, spread over the sectors of one or more whole
 * blocks.  No block is written again while the journal needs it, so a torn write harms no record that was
 * acknowledged.  After the entries have moved to the log table, records begin at block 1 again.
 *
 * Every sector has a checksum of its own, also one that only pads a block or has never held a record.  The checksum
 * covers the file's salt and the sector's position, so a sector of another file, or in the wrong place, is invalid.
 *
 * Numbers are in the byte order of the machine, like all of a data directory.
 */
#include "postgres.h"

#include "acceptor/journal_format.h"
#include "acceptor/journal_format_1.h"
#include "core/px_value.h"

#define JOURNAL_FORMAT 2

/* What a disk writes completely or not at all.  PostgreSQL assumes the same for pg_control. */
#define SECTOR_BYTES 512
#define SECTOR_DATA_BYTES 480
#define BLOCK_SECTORS ((uint32) (PAXOS_JOURNAL_BLOCK_BYTES / SECTOR_BYTES))
#define BLOCK_DATA_BYTES (BLOCK_SECTORS * SECTOR_DATA_BYTES)
#define FILE_SECTORS ((PAXOS_JOURNAL_FILE_BLOCKS - 1) * BLOCK_SECTORS)

#define RECORD_HEAD_BYTES(n) (sizeof(px_ballot) + (n) * sizeof(uint32))

/* The same in all formats. */
typedef struct Head
{
	uint32 crc; /* of what follows */
	uint32 format;
	uint64 salt;
	PaxosJournalOwner owner;
} Head;

typedef struct Sector
{
	uint32 crc;  /* of what follows, as far as it is used */
	uint32 used; /* bytes of data */
	px_journal_stamp stamp;
	char data[SECTOR_DATA_BYTES];
} Sector;

StaticAssertDecl(sizeof(Sector) == SECTOR_BYTES, "a Sector must fill a sector");
StaticAssertDecl(RECORD_HEAD_BYTES(PX_MAX_WINDOW) + PAXOS_JOURNAL_RECORD_BYTES <=
					 PAXOS_JOURNAL_RECORD_BLOCKS * BLOCK_DATA_BYTES,
				 "the largest record must fit");

/* Each record wastes less than a block.  The head needs one, and so does the end of the run. */
StaticAssertDecl((PAXOS_JOURNAL_BYTES + PX_JOURNAL_ENTRIES * RECORD_HEAD_BYTES(1)) /
							 BLOCK_DATA_BYTES +
						 PX_JOURNAL_ENTRIES + 2 <
					 PAXOS_JOURNAL_FILE_BLOCKS,
				 "the longest run must fit");

static uint32
head_checksum(const Head *head)
{
	return px_crc32c(0, &head->format, sizeof(Head) - offsetof(Head, format));
}

static uint32
sector_checksum(const Sector *sector, uint64 salt, uint32 position)
{
	return px_crc32c((uint32) (salt >> 32) ^ position, &sector->used,
					 offsetof(Sector, data) - offsetof(Sector, used) + sector->used);
}

/* ---- writing ---- */

void
paxos_journal_format_file(char *buffer, const PaxosJournalOwner *owner, uint64 salt)
{
	Head *head = (Head *) buffer;
	Sector *sectors = (Sector *) (buffer + PAXOS_JOURNAL_BLOCK_BYTES);

	memset(buffer, 0, PAXOS_JOURNAL_FILE_BYTES);
	head->format = JOURNAL_FORMAT;
	head->salt = salt;
	head->owner = *owner;
	head->crc = head_checksum(head);
	for (uint32 i = 0; i < FILE_SECTORS; i++)
		sectors[i].crc = sector_checksum(&sectors[i], salt, i);
}

/* Adds bytes to the sector, and to those after it.  Returns the sector that takes the next ones. */
static Sector *
put_bytes(Sector *sector, const void *data, Size len)
{
	while (len > 0)
	{
		Size part = Min(len, SECTOR_DATA_BYTES - sector->used);

		memcpy(sector->data + sector->used, data, part);
		sector->used += part;
		data = (const char *) data + part;
		len -= part;
		if (sector->used == SECTOR_DATA_BYTES)
			sector++;
	}
	return sector;
}

uint32
paxos_journal_format_record(char *buffer, const PaxosJournalPlace *place, px_slot base,
							const px_entry *entries, int n)
{
	Sector *sectors = (Sector *) buffer;
	Sector *next;
	Size bytes = RECORD_HEAD_BYTES(n);
	uint32 blocks;
	px_journal_stamp stamp = {
		.number = place->records + 1, .base = base, .offset = entries[0].slot - base, .n = n};

	for (int i = 0; i < n; i++)
		bytes += entries[i].value.len;
	blocks = (bytes + BLOCK_DATA_BYTES - 1) / BLOCK_DATA_BYTES;
	PX_ASSERT(blocks <= PAXOS_JOURNAL_RECORD_BLOCKS);
	memset(buffer, 0, blocks * PAXOS_JOURNAL_BLOCK_BYTES);

	next = put_bytes(sectors, &entries[0].ballot, sizeof(px_ballot));
	for (int i = 0; i < n; i++)
		next = put_bytes(next, &entries[i].value.len, sizeof(uint32));
	for (int i = 0; i < n; i++)
		next = put_bytes(next, entries[i].value.data, entries[i].value.len);

	stamp.sectors = blocks * BLOCK_SECTORS;
	for (uint32 i = 0; i < stamp.sectors; i++)
	{
		sectors[i].stamp = stamp;
		sectors[i].stamp.index = i;
		sectors[i].crc =
			sector_checksum(&sectors[i], place->salt, place->block * BLOCK_SECTORS + i);
	}
	return blocks;
}

/* ---- reading ---- */

static bool
sector_is_valid(const Sector *sector, uint64 salt, uint32 position)
{
	const px_journal_stamp *s = &sector->stamp;

	return sector->used <= SECTOR_DATA_BYTES &&
		   sector->crc == sector_checksum(sector, salt, position) && s->index <= position &&
		   s->n <= PX_MAX_WINDOW && s->offset + s->n <= PX_JOURNAL_ENTRIES;
}

/* Gives a whole record its ballot and values. */
static void
read_values(const Sector *sectors, px_journal_record *record)
{
	uint32 n_sectors = sectors[0].stamp.sectors;
	uint8 *data = palloc(n_sectors * SECTOR_DATA_BYTES);
	px_bytes *values = palloc(sizeof(px_bytes) * record->n);
	Size at = RECORD_HEAD_BYTES(record->n);

	for (uint32 i = 0; i < n_sectors; i++)
		memcpy(data + i * SECTOR_DATA_BYTES, sectors[i].data, SECTOR_DATA_BYTES);
	memcpy(&record->ballot, data, sizeof(px_ballot));
	for (uint32 i = 0; i < record->n; i++)
	{
		memcpy(&values[i].len, data + RECORD_HEAD_BYTES(i), sizeof(uint32));
		values[i].data = data + at;
		at += values[i].len;
	}
	PX_ASSERT(at <= n_sectors * SECTOR_DATA_BYTES);
	record->values = values;
}

static px_journal_loss
read_records(const char *file, Size size, PaxosJournalRow row, PaxosJournalContents *contents)
{
	const Sector *sectors = (const Sector *) (file + PAXOS_JOURNAL_BLOCK_BYTES);
	px_journal_sector *seen = palloc(sizeof(px_journal_sector) * FILE_SECTORS);
	px_journal_found *found = palloc(sizeof(px_journal_found) * PX_JOURNAL_ENTRIES);
	px_journal_file input = {.sectors = seen,
							 .n_sectors = FILE_SECTORS,
							 .block_sectors = BLOCK_SECTORS,
							 .moved = row.moved};
	px_journal_loss loss;

	for (uint32 i = 0; i < FILE_SECTORS; i++)
	{
		seen[i].valid =
			(const char *) &sectors[i] < file + size && sector_is_valid(&sectors[i], row.salt, i);
		seen[i].stamp = sectors[i].stamp;
	}
	loss = px_journal_scan(&input, found, &contents->n_records);
	for (uint32 i = 0; i < contents->n_records; i++)
	{
		contents->records[i] = found[i].record;
		if (found[i].whole)
			read_values(&sectors[found[i].at], &contents->records[i]);
	}
	return loss;
}

/* What is wrong with the head; NULL if nothing is. */
static const char *
check_head(const Head *head, Size size)
{
	if (size == 0)
		return "is empty";
	if (head->crc != head_checksum(head))
		return "has a damaged header";
	return head->format > JOURNAL_FORMAT ? "was written by a newer version of paxos_ext" : NULL;
}

void
paxos_journal_parse(const char *file, Size size, const PaxosJournalOwner *owner,
					PaxosJournalRow row, px_slot table_end, PaxosJournalContents *contents)
{
	const Head *head = (const Head *) file;
	px_journal_loss loss;

	contents->problem = check_head(head, size);
	if (row.salt == 0)
	{
		/* No file is needed, unless version 1.1 wrote it: that version kept no row. */
		if (contents->problem == NULL && head->format == 1 &&
			memcmp(&head->owner, owner, sizeof(PaxosJournalOwner)) == 0)
			paxos_journal_parse_format_1(file, size, head->salt, table_end, contents);
		return;
	}

	/* Even under a damaged head, for an operator who has no other copy of them. */
	loss = read_records(file, size, row, contents);
	if (contents->problem != NULL)
		return;
	if (head->salt != row.salt)
		contents->problem = memcmp(&head->owner, owner, sizeof(PaxosJournalOwner)) == 0
								? "is not the one that this node wrote last"
								: "belongs to another node";
	else if (loss != PX_JOURNAL_COMPLETE && size < PAXOS_JOURNAL_FILE_BYTES)
		contents->problem = "is truncated";
	else if (loss == PX_JOURNAL_OLDER)
		contents->problem = "is older than the tables";
	else if (loss == PX_JOURNAL_END_UNKNOWN)
		contents->problem = "is damaged at the end of its records";
}
