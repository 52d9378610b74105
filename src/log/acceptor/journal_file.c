/*
 * journal_file.c
 *	  The journal's file, pg_wal/paxos_ext.journal.<database>: creating, writing, reading and removing it.
 *
 * Not its business: its bytes (acceptor/journal_format.c), when it is needed (acceptor/journal.c).
 *
 * The file lies beside the write-ahead log, so it is on the disk that the operator chose for flushes, and
 * base backups leave it out.  It is written whole when it is made.  So a flush has no size or extent to record,
 * and needs no room.  It gets its name by a rename, so a crash never leaves half a file under that name.
 *
 * State: this process's descriptor of the file, and the inode of the file that it has created.
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/fd.h"
#include "utils/memutils.h"

#include "acceptor/journal_file.h"
#include "base/compat.h"
#include "base/log_rate.h"

#define FILE_NAME XLOGDIR "/" PAXOS_JOURNAL_FILE_PREFIX "%u"
#define NEW_FILE_NAME FILE_NAME ".new"

static int journal_fd = -1;
static uint64 opened_salt = 0;
static ino_t created_inode = 0;

const char *
paxos_journal_file_name(void)
{
	static char name[MAXPGPATH];

	snprintf(name, sizeof(name), FILE_NAME, MyDatabaseId);
	return name;
}

/* ---- writing ---- */

/* Logs what errno says.  The log table takes the entries meanwhile, so it is no error. */
static void
log_failure(void)
{
	static PaxosLogRate said;
	int why = errno;

	if (!paxos_may_log(&said, strerror(why)))
		return;
	errno = why;
	ereport(LOG, (errcode_for_file_access(),
				  errmsg("paxos: could not write file \"%s\": %m", paxos_journal_file_name()),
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
open_file(const char *name, int flags)
{
	close_file();
	if (!AcquireExternalFD())
		return false;
	flags |= O_WRONLY | O_CLOEXEC | PG_BINARY;
	journal_fd = BasicOpenFile(name, flags | PG_O_DIRECT);
	if (journal_fd < 0 && errno == EINVAL)
		journal_fd = BasicOpenFile(name, flags);
	if (journal_fd < 0)
		ReleaseExternalFD();
	return journal_fd >= 0;
}

static char *
align_to_block(char *memory)
{
	return memory + (TYPEALIGN(PAXOS_JOURNAL_BLOCK_BYTES, memory) - (uintptr_t) memory);
}

static bool
write_blocks(const char *buffer, Size block, Size blocks)
{
	Size bytes = blocks * PAXOS_JOURNAL_BLOCK_BYTES;
	ssize_t written;

	do
		written = pg_pwrite(journal_fd, buffer, bytes, (off_t) (block * PAXOS_JOURNAL_BLOCK_BYTES));
	while (written < 0 && errno == EINTR);
	if (written == (ssize_t) bytes)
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

uint64
paxos_journal_file_create(const PaxosJournalOwner *owner)
{
	char *memory;
	char name[MAXPGPATH];
	struct stat st;
	uint64 salt;

	if (!pg_strong_random(&salt, sizeof(salt)))
		elog(ERROR, "could not generate random values");

	/* Not zero, which stands for no file. */
	salt |= 1;
	memory = palloc(PAXOS_JOURNAL_FILE_BYTES + PAXOS_JOURNAL_BLOCK_BYTES);
	paxos_journal_format_file(align_to_block(memory), owner, salt);
	snprintf(name, sizeof(name), NEW_FILE_NAME, MyDatabaseId);
	if (open_file(name, O_CREAT | O_TRUNC) &&
		write_blocks(align_to_block(memory), 0, PAXOS_JOURNAL_FILE_BLOCKS) &&
		pg_fsync(journal_fd) == 0 && fstat(journal_fd, &st) == 0 &&
		rename(name, paxos_journal_file_name()) == 0 &&
		fsync_fname_ext(XLOGDIR, true, false, LOG) == 0)
		created_inode = st.st_ino;
	else
	{
		log_failure();
		(void) unlink(name);
		salt = 0;
	}
	close_file();
	pfree(memory);
	return salt;
}

bool
paxos_journal_file_is_in_place(void)
{
	struct stat st;

	return stat(paxos_journal_file_name(), &st) == 0 && st.st_ino == created_inode &&
		   st.st_size == PAXOS_JOURNAL_FILE_BYTES;
}

void
paxos_journal_file_remove(Oid database)
{
	static PaxosLogRate said;
	char name[MAXPGPATH];

	snprintf(name, sizeof(name), NEW_FILE_NAME, database);
	(void) unlink(name);
	snprintf(name, sizeof(name), FILE_NAME, database);
	if (unlink(name) == 0)
		(void) fsync_fname_ext(XLOGDIR, true, false, LOG);
	else if (errno != ENOENT && paxos_may_log(&said, name))
		ereport(LOG, (errcode_for_file_access(),
					  errmsg("paxos: could not remove file \"%s\": %m", name)));
}

bool
paxos_journal_file_write(PaxosJournalPlace *place, px_slot base, const px_entry *entries, int n)
{
	static uint32 wait_event = 0;
	static char *buffer = NULL;
	uint32 blocks;
	bool written;

	if (buffer == NULL)
		buffer = align_to_block(MemoryContextAlloc(
			TopMemoryContext, (PAXOS_JOURNAL_RECORD_BLOCKS + 1) * PAXOS_JOURNAL_BLOCK_BYTES));
	blocks = paxos_journal_format_record(buffer, place, base, entries, n);
	PX_ASSERT(1 + place->block + blocks < PAXOS_JOURNAL_FILE_BLOCKS);

	pgstat_report_wait_start(paxos_wait_event(&wait_event, "PaxosJournal"));
	written = (opened_salt == place->salt || open_file(paxos_journal_file_name(), 0)) &&
			  write_blocks(buffer, 1 + place->block, blocks) && flush_data();
	pgstat_report_wait_end();
	if (!written)
	{
		log_failure();
		close_file();
		return false;
	}
	opened_salt = place->salt;
	place->records++;
	place->block += blocks;
	return true;
}

/* ---- reading ---- */

/*
 * Reads all of the file, and returns its size; -1 and errno if it cannot.  It is flushed first: a process may have
 * died between its write and its flush, and from now on this node answers for what it finds.
 */
static ssize_t
read_file(char *buffer)
{
	int fd = OpenTransientFile(paxos_journal_file_name(), O_RDWR | PG_BINARY);
	Size done = 0;
	ssize_t got;
	int why;

	if (fd < 0)
		return -1;
	if (pg_fsync(fd) != 0)
		ereport(data_sync_elevel(ERROR),
				(errcode_for_file_access(),
				 errmsg("could not fsync file \"%s\": %m", paxos_journal_file_name())));
	while ((got = read(fd, buffer + done, PAXOS_JOURNAL_FILE_BYTES - done)) > 0)
		done += got;
	why = errno;
	(void) CloseTransientFile(fd);
	errno = why;
	return got < 0 ? -1 : (ssize_t) done;
}

PaxosJournalContents *
paxos_journal_file_read(const PaxosJournalOwner *owner, PaxosJournalRow row, px_slot table_end)
{
	PaxosJournalContents *contents = palloc0(sizeof(PaxosJournalContents));
	char *file = palloc0(PAXOS_JOURNAL_FILE_BYTES);
	ssize_t size = read_file(file);

	if (size >= 0)
		paxos_journal_parse(file, size, owner, row, table_end, contents);
	else if (errno == ENOENT)
		contents->problem = row.salt != 0 ? "is missing" : NULL;
	else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == EINTR)
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not read file \"%s\": %m", paxos_journal_file_name())));
	else
		contents->problem = psprintf("cannot be read (%m)");
	return contents;
}
