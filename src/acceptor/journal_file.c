/*
 * journal_file.c
 *	  The journal's file, pg_wal/paxos_ext.journal.<database>: how records are laid out, written and found again.
 *
 * Not its business: which entries go there, when they leave, and which records count (core/px_journal.c).
 *
 * The file lies beside the write-ahead log, so it is on the disk that the operator chose for flushes, and
 * base backups leave it out.  It is written whole when it is made.  So a flush has no size or extent to record,
 * and needs no room.
 *
 *	block 0			Head: format, owner, salt
 *	block 1 ...		Record, the length of each value, the values; zeros up to the end of the block
 *
 * A record begins a block, and no block is written again while the journal needs it.  So a write that a
 * power failure tears harms no record that was answered.  After the entries have moved to the log table, records
 * begin at block 1 again.
 *
 * The salt is a random number that each record repeats.  Without it a value, which users write, could pass
 * for a record where it crosses into another block.
 *
 * A record that fails its checksum at the end of its run was torn, and never answered; the write-ahead log
 * is read by the same rule.  Before a good one it was answered, and the disk has damaged it.
 *
 * Numbers are in the byte order of the machine, like all of a data directory.
 *
 * State: this process's descriptor of the file.
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/fd.h"
#include "utils/memutils.h"

#include "acceptor/journal_file.h"
#include "base/compat.h"
#include "base/said.h"
#include "core/px_value.h"

/* What disks write whole or not at all, and what direct I/O needs buffers to be aligned to. */
#define BLOCK_BYTES ((Size) 4096)

#define JOURNAL_FORMAT 1

typedef struct Head
{
	uint32 crc; /* of what follows */
	uint32 format;
	uint64 salt;
	PaxosJournalOwner owner;
} Head;

typedef struct Record
{
	uint32 crc; /* of what follows, the values included */
	uint32 bytes;
	uint64 salt;
	px_slot base;
	px_slot first;
	px_ballot ballot;
	uint32 n;
	uint32 lengths[FLEXIBLE_ARRAY_MEMBER];
} Record;

#define RECORD_HEAD_BYTES(n) (offsetof(Record, lengths) + (n) * sizeof(uint32))
#define RECORD_ROOM \
	TYPEALIGN(BLOCK_BYTES, RECORD_HEAD_BYTES(PX_MAX_WINDOW) + PAXOS_JOURNAL_RECORD_BYTES)

/* A record wastes less than a block, and its head less than a kilobyte. */
#define FILE_BLOCKS \
	(1 + PX_JOURNAL_ENTRIES + PX_JOURNAL_ENTRIES / 4 + (Size) PAXOS_JOURNAL_BYTES / BLOCK_BYTES)

static int journal_fd = -1;
static uint64 opened_salt = 0;

static const char *
file_name(void)
{
	static char name[MAXPGPATH];

	snprintf(name, sizeof(name), XLOGDIR "/paxos_ext.journal.%u", MyDatabaseId);
	return name;
}

/* Of a Head or a Record. */
static uint32
checksum(const void *start, Size bytes)
{
	return px_crc32c(0, (const char *) start + sizeof(uint32), bytes - sizeof(uint32));
}

/* ---- writing ---- */

/* RECORD_ROOM bytes. */
static char *
aligned_buffer(void)
{
	static char *buffer = NULL;

	if (buffer == NULL)
	{
		buffer = MemoryContextAlloc(TopMemoryContext, RECORD_ROOM + BLOCK_BYTES);
		buffer += TYPEALIGN(BLOCK_BYTES, buffer) - (uintptr_t) buffer;
	}
	return buffer;
}

/* Logs what errno says.  The log table takes the entries meanwhile, so it is no error. */
static void
log_failure(void)
{
	static PaxosSaid said;
	int why = errno;

	if (!paxos_may_say(&said, strerror(why)))
		return;
	errno = why;
	ereport(LOG, (errcode_for_file_access(),
				  errmsg("paxos: could not write file \"%s\": %m", file_name()),
				  errdetail("Log entries go straight to the log table, which is slower.")));
}

static void
close_file(void)
{
	if (journal_fd < 0)
		return;
	(void) close(journal_fd);
	ReleaseExternalFD();
	journal_fd = -1;
	opened_salt = 0;
}

/* Past the page cache where the file system lets us: nobody reads it while the server runs. */
static bool
open_file(int flags)
{
	close_file();
	if (!AcquireExternalFD())
		return false;
	flags |= O_WRONLY | O_CLOEXEC | PG_BINARY;
	journal_fd = BasicOpenFile(file_name(), flags | PG_O_DIRECT);
	if (journal_fd < 0 && errno == EINVAL)
		journal_fd = BasicOpenFile(file_name(), flags);
	if (journal_fd < 0)
		ReleaseExternalFD();
	return journal_fd >= 0;
}

static bool
write_blocks(const char *buffer, Size block, Size blocks)
{
	ssize_t written;

	do
		written =
			pg_pwrite(journal_fd, buffer, blocks * BLOCK_BYTES, (off_t) (block * BLOCK_BYTES));
	while (written < 0 && errno == EINTR);
	if (written == (ssize_t) (blocks * BLOCK_BYTES))
		return true;
	if (written >= 0)
		errno = ENOSPC;
	return false;
}

static bool
flush_data(void)
{
#ifdef HAVE_FSYNC_WRITETHROUGH
	return pg_fsync(journal_fd) == 0; /* heeds wal_sync_method = fsync_writethrough */
#else
	return pg_fdatasync(journal_fd) == 0;
#endif
}

static bool
fill_file(const Head *head)
{
	char *buffer = aligned_buffer();
	Size step = RECORD_ROOM / BLOCK_BYTES;

	memset(buffer, 0, RECORD_ROOM);
	for (Size block = 1; block < FILE_BLOCKS; block += step)
	{
		if (!write_blocks(buffer, block, Min(step, FILE_BLOCKS - block)))
			return false;
	}
	memcpy(buffer, head, sizeof(Head));
	return write_blocks(buffer, 0, 1) && pg_fsync(journal_fd) == 0 &&
		   fsync_fname_ext(XLOGDIR, true, false, LOG) == 0;
}

uint64
paxos_journal_file_create(const PaxosJournalOwner *owner)
{
	Head head;

	memset(&head, 0, sizeof(head));
	head.format = JOURNAL_FORMAT;
	head.owner = *owner;
	if (!pg_strong_random(&head.salt, sizeof(head.salt)))
		elog(ERROR, "could not generate random values");
	head.salt |= 1;
	head.crc = checksum(&head, sizeof(head));

	/* Another file, so that a copy that shares its blocks by a hard link stays as it is. */
	if ((unlink(file_name()) != 0 && errno != ENOENT) || !open_file(O_CREAT) || !fill_file(&head))
	{
		log_failure();
		close_file();
		(void) unlink(file_name());
		return 0;
	}
	opened_salt = head.salt;
	return head.salt;
}

/* Returns its blocks. */
static Size
put_record(char *buffer, const PaxosJournalPlace *place, px_slot base, const px_entry *entries,
		   int n)
{
	Record *record = (Record *) buffer;
	Size bytes = RECORD_HEAD_BYTES(n);

	record->salt = place->salt;
	record->base = base;
	record->first = entries[0].slot;
	record->ballot = entries[0].ballot;
	record->n = n;
	for (int i = 0; i < n; i++)
	{
		PX_ASSERT(bytes + entries[i].value.len <= RECORD_ROOM);
		record->lengths[i] = entries[i].value.len;
		memcpy(buffer + bytes, entries[i].value.data, entries[i].value.len);
		bytes += entries[i].value.len;
	}
	record->bytes = bytes;
	record->crc = checksum(record, bytes);
	memset(buffer + bytes, 0, TYPEALIGN(BLOCK_BYTES, bytes) - bytes);
	return TYPEALIGN(BLOCK_BYTES, bytes) / BLOCK_BYTES;
}

bool
paxos_journal_file_write(PaxosJournalPlace *place, px_slot base, const px_entry *entries, int n)
{
	static uint32 wait_event = 0;
	char *buffer = aligned_buffer();
	Size blocks = put_record(buffer, place, base, entries, n);
	bool written;

	PX_ASSERT(1 + place->block + blocks <= FILE_BLOCKS);
	pgstat_report_wait_start(paxos_wait_event(&wait_event, "PaxosJournal"));
	written = (opened_salt == place->salt || open_file(0)) &&
			  write_blocks(buffer, 1 + place->block, blocks) && flush_data();
	pgstat_report_wait_end();
	if (!written)
	{
		log_failure();
		close_file();
		return false;
	}
	opened_salt = place->salt;
	place->block += blocks;
	return true;
}

/* ---- reading ---- */

/*
 * All of the file, zeros where it is too short; NULL if there is none.  It is flushed first: a process may have
 * died between its write and its flush, and from now on this node answers for what it finds.
 */
static char *
read_file(void)
{
	int fd = OpenTransientFile(file_name(), O_RDWR | PG_BINARY);
	char *contents;
	Size done = 0;
	ssize_t got;

	if (fd < 0 && errno == ENOENT)
		return NULL;
	if (fd < 0)
		ereport(ERROR,
				(errcode_for_file_access(), errmsg("could not open file \"%s\": %m", file_name())));
	if (pg_fsync(fd) != 0)
		ereport(data_sync_elevel(ERROR), (errcode_for_file_access(),
										  errmsg("could not fsync file \"%s\": %m", file_name())));
	contents = palloc0(FILE_BLOCKS * BLOCK_BYTES);
	while ((got = read(fd, contents + done, FILE_BLOCKS * BLOCK_BYTES - done)) > 0)
		done += got;
	if (got < 0)
		ereport(ERROR,
				(errcode_for_file_access(), errmsg("could not read file \"%s\": %m", file_name())));
	(void) CloseTransientFile(fd);
	return contents;
}

/* The record that begins at this block; NULL if none does, or not a whole one. */
static const Record *
record_at(const char *contents, Size block, uint64 salt)
{
	const Record *record = (const Record *) (contents + block * BLOCK_BYTES);
	uint64 bytes;

	if (record->salt != salt || record->n == 0 || record->n > PX_MAX_WINDOW ||
		record->bytes < RECORD_HEAD_BYTES(record->n) ||
		record->bytes > (FILE_BLOCKS - block) * BLOCK_BYTES ||
		record->crc != checksum(record, record->bytes))
		return NULL;
	bytes = RECORD_HEAD_BYTES(record->n);
	for (uint32 i = 0; i < record->n; i++)
		bytes += record->lengths[i];
	if (bytes != record->bytes || record->first < record->base ||
		record->first - record->base > PX_JOURNAL_ENTRIES - record->n)
		return NULL;
	return record;
}

static px_journal_record
take_record(const Record *record)
{
	const uint8 *value = (const uint8 *) record + RECORD_HEAD_BYTES(record->n);
	px_bytes *values = palloc(sizeof(px_bytes) * record->n);

	for (uint32 i = 0; i < record->n; i++)
	{
		values[i] = (px_bytes){.data = value, .len = record->lengths[i]};
		value += record->lengths[i];
	}
	return (px_journal_record){.base = record->base,
							   .first = record->first,
							   .ballot = record->ballot,
							   .n = record->n,
							   .values = values};
}

/* False if the file has nothing for this owner. */
static bool
check_head(const char *contents, const PaxosJournalOwner *owner)
{
	const Head *head = (const Head *) contents;
	const Record *first = (const Record *) (contents + BLOCK_BYTES);

	if (head->crc == checksum(head, sizeof(Head)) && head->format == JOURNAL_FORMAT)
		return memcmp(&head->owner, owner, sizeof(PaxosJournalOwner)) == 0;
	if (record_at(contents, 1, first->salt) == NULL)
		return false; /* the crash came while it was made */
	ereport(
		ERROR,
		(errcode(ERRCODE_DATA_CORRUPTED),
		 errmsg("the head of file \"%s\" is damaged, or of a later version", file_name()),
		 errdetail("What this node has accepted last may be lost; it may not vote any more."),
		 errhint("Remove the node from its cluster, delete the file, and add the node again.")));
}

uint32
paxos_journal_file_read(const PaxosJournalOwner *owner, px_journal_record **records)
{
	const char *contents = read_file();
	uint32 n = 0;

	*records = palloc(sizeof(px_journal_record) * FILE_BLOCKS);
	if (contents == NULL || !check_head(contents, owner))
		return 0;
	for (Size block = 1; block < FILE_BLOCKS; block++)
	{
		const Record *record = record_at(contents, block, ((const Head *) contents)->salt);

		if (record != NULL)
			(*records)[n++] = take_record(record);
	}
	return n;
}
