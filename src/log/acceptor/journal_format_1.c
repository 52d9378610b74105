/*
 * journal_format_1.c
 *	  Reading a journal file that version 1.1 wrote.  The first start after an upgrade moves its entries to the log
 *	  table and removes it.
 *
 *	block 0			the head, as in the current format
 *	block 1 ...		Record, the length of each value, the values; zeros up to the end of the block
 *
 * A record has one checksum, so a torn one cannot be told from a damaged one.  It counts as damaged, which is the
 * safe choice: its slots are fetched if its header still names them, and otherwise the node does not vote.
 *
 * A run overwrites the file from the front.  So a record of an earlier run whose first block is left is still whole.
 */
#include "postgres.h"

#include "acceptor/journal_format_1.h"
#include "core/px_value.h"

typedef struct Record
{
	uint32 crc; /* of what follows, the values included */
	uint32 bytes;
	uint64 salt; /* as in the head, so that a value cannot pass for a record */
	px_slot base;
	px_slot first;
	px_ballot ballot;
	uint32 n;
	uint32 lengths[FLEXIBLE_ARRAY_MEMBER];
} Record;

#define RECORD_HEAD_BYTES(n) (offsetof(Record, lengths) + (n) * sizeof(uint32))

/* Do the fields of the header agree with each other? */
static bool
is_plausible(const Record *record, Size room)
{
	uint64 bytes = RECORD_HEAD_BYTES(record->n);

	if (record->n == 0 || record->n > PX_MAX_WINDOW || record->bytes > room ||
		record->first < record->base ||
		record->first - record->base > PX_JOURNAL_ENTRIES - record->n)
		return false;
	for (uint32 i = 0; i < record->n; i++)
		bytes += record->lengths[i];
	return bytes == record->bytes;
}

static bool
is_whole(const Record *record, Size room, uint64 salt)
{
	return record->salt == salt && is_plausible(record, room) &&
		   record->crc == px_crc32c(0, &record->bytes, record->bytes - offsetof(Record, bytes));
}

static const px_bytes *
values_of(const Record *record)
{
	const uint8 *value = (const uint8 *) record + RECORD_HEAD_BYTES(record->n);
	px_bytes *values = palloc(sizeof(px_bytes) * record->n);

	for (uint32 i = 0; i < record->n; i++)
	{
		values[i] = (px_bytes){.data = value, .len = record->lengths[i]};
		value += record->lengths[i];
	}
	return values;
}

/*
 * Follows the run from the block after its last whole record.  base, next: what the next record of the run would
 * have as its base and first slot; 0 if no record of the run is whole.
 */
static void
read_damaged_end(const char *file, Size at, uint64 salt, px_slot table_end, px_slot base,
				 px_slot next, PaxosJournalContents *contents)
{
	while (at < PAXOS_JOURNAL_FILE_BYTES)
	{
		const Record *record = (const Record *) (file + at);
		Size room = PAXOS_JOURNAL_FILE_BYTES - at;
		bool continues = next != 0 ? record->base == base && record->first == next
								   : record->base == record->first && record->base > table_end;

		if (is_whole(record, room, salt))
			return;
		if (!continues || !is_plausible(record, room))
		{
			if (record->salt == salt && Max(record->base, record->first) > table_end)
				contents->problem = "is damaged at the end of its records";
			return;
		}
		contents->records[contents->n_records++] =
			(px_journal_record){.base = record->base, .first = record->first, .n = record->n};
		base = record->base;
		next = record->first + record->n;
		at += TYPEALIGN(PAXOS_JOURNAL_BLOCK_BYTES, record->bytes);
	}
}

void
paxos_journal_parse_format_1(const char *file, Size size, uint64 salt, px_slot table_end,
							 PaxosJournalContents *contents)
{
	Size end = PAXOS_JOURNAL_BLOCK_BYTES;
	px_slot base = 0;
	px_slot next = 0;

	for (Size at = end; at < PAXOS_JOURNAL_FILE_BYTES; at += PAXOS_JOURNAL_BLOCK_BYTES)
	{
		const Record *record = (const Record *) (file + at);

		if (!is_whole(record, PAXOS_JOURNAL_FILE_BYTES - at, salt) || record->base <= table_end)
			continue;
		contents->records[contents->n_records++] = (px_journal_record){.base = record->base,
																	   .first = record->first,
																	   .ballot = record->ballot,
																	   .n = record->n,
																	   .values = values_of(record)};
		base = record->base;
		next = record->first + record->n;
		end = at + TYPEALIGN(PAXOS_JOURNAL_BLOCK_BYTES, record->bytes);
	}
	read_damaged_end(file, end, salt, table_end, base, next, contents);
	if (size < PAXOS_JOURNAL_FILE_BYTES)
		contents->problem = "is truncated";
}
