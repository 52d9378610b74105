/*
 * identity.c
 *	  Is this data directory the one that this node last ran with, and this server
 *	  the only one with it?  (protocol.md § 10)
 *
 * Consensus is lost if an acceptor forgets what it promised or accepted.  A
 * data directory that was put back from a copy has forgotten what was answered
 * since the copy was made, and nothing in it says so by itself: tables, log,
 * system identifier and (after a plain file copy) timeline are those of the node.
 *
 * Owns: the sentinel, a file in the data directory, and the judgement at the start;
 * paxos_trust_node(), by which an operator overrules it.  Not its business: the
 * row of paxos.node (acceptor/node.c), what other members remember
 * (acceptor/memory.c), what a node does that may not vote.
 *
 * The sentinel says cluster, node and incarnation.  It is written anew, as another
 * file, before each incarnation is recorded in paxos.node; the row keeps its inode
 * and change time.  A copy has another inode or change time, whatever tool made it
 * and however faithfully: nobody can set a change time.  Written at every start,
 * so that also a tool that skips unchanged files (rsync) replaces it.
 *
 * What was at hand when the node stopped is what must be there when it starts:
 *
 *		file of incarnation		inode, change time
 *		as in the row			as in the row			its own
 *		as in the row			others					copied: in doubt
 *		row's + 1				any						its own: the crash came between the
 *														file and the row
 *		anything else, none								in doubt
 *
 * The third line is a hole exactly as wide as the time between the two writes at
 * the moment of the copy; what members remember (acceptor/memory.c) covers it,
 * and a block device rolled back under the node, which no file shows.
 *
 * Judged once for each start of the server, before the first vote: while it
 * runs, memory goes on, and chown -R on a running server must not quarantine it.
 *
 * Touched is not copied.  chown and chmod move the change time too, and there are those who
 * call them on every file before each start (Kubernetes, for a volume with an fsGroup).
 * So a second file, the mark, says by what else the sentinel is known: by its inode,
 * the time at which it was born, its modification time, and that it is *sealed*.  A
 * file that was put in its place was born later.  One whose bytes were put back into it, with
 * the modification time of the copy, is no longer sealed: that is disk space allocated behind
 * its end, which truncating gives back and no tool copies.  The mark counts only for
 * the sentinel of which the row speaks, whose inode and change time it begins with.  Where
 * the file system knows no time of birth, or allocates nothing in advance, there is no
 * mark, and a touched sentinel counts as copied; so it does for version 1.0, which leaves
 * the mark alone.
 *
 * Flushing switched off: what the node promised before may be lost as well, because a
 * checkpoint then gives up WAL whose pages are on no disk.  As long as the
 * machine runs they are in its memory.  So a second file says that, and in which boot of the
 * machine.  A start with everything on again flushes all there is, if it is the
 * same boot, and the file goes; else the directory is in doubt, and stays so as long as
 * the file is there.
 *
 * A server with several clusters has these files for each of them.
 *
 * A node whose journal is lost (acceptor/journal.c) has forgotten something, too.  That is judged last, so an operator
 * who vouches for a moved data directory still hears that the journal was left behind.
 *
 * Two servers with one identity at once: the copy is usually in doubt by its
 * sentinel.  One that is not (a block device cloned with its inodes) claims to be
 * the node at the node's address: before it uses an incarnation at all, a proposer
 * looks whether that address leads to itself.  It matters more than it seems: a
 * clone that took the original's acceptor for its own would get promises for
 * ballots that the original uses, too.
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "acceptor/configuration.h"
#include "acceptor/identity.h"
#include "acceptor/journal.h"
#include "acceptor/lineage.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "acceptor/memory.h"
#include "acceptor/node_row.h"
#include "base/alarm.h"
#include "base/clusters.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "net/connection.h"

PG_FUNCTION_INFO_V1(paxos_trust_node);

void (*paxos_trust_hook)(void) = NULL;

/*
 * In the data directory, which is every server process's working directory.  The node that was the
 * server's only one when it got its files goes on with these names; behind those of others stands the
 * number of their database.
 */
static char sentinel_file[64];
static char sentinel_new[64];
static char mark_file[64];
static char unflushed_file[64];
#define BACKUP_LABEL_OLD "backup_label.old"
#define BOOT_ID "/proc/sys/kernel/random/boot_id" /* of Linux; no other is ever the same */
#define BOOT_ID_BYTES 64

#define SENTINEL_BYTES 200
#define SEAL_BYTES (64 * 1024)
#define MARK_LINE_BYTES 400
#define ADDRESS_TIMEOUT_MS 2000

/* ---- the files ---- */

/* As much of the file as fits; false if there is none. */
static bool
read_text(const char *path, char *text, Size size)
{
	int fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	ssize_t n;

	if (fd < 0)
	{
		if (errno == ENOENT)
			return false;
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not open file \"%s\": %m", path)));
	}
	n = read(fd, text, size - 1);
	if (n < 0)
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not read file \"%s\": %m", path)));
	(void) CloseTransientFile(fd);
	text[n] = '\0';
	return true;
}

static bool
first_line(const char *path, char *line, Size size)
{
	if (!read_text(path, line, size))
		return false;
	line[strcspn(line, "\n")] = '\0';
	return true;
}

/* Under which names this node has them, or will have them. */
static void
find_files(const PaxosNodeRow *row)
{
	char line[SENTINEL_BYTES];
	char numbered[64];
	char number[16] = "";

	snprintf(numbered, sizeof(numbered), "paxos_ext.node.%u", MyDatabaseId);
	if (access(numbered, F_OK) == 0 || PaxosIsFurther(paxos_cluster) ||
		(paxos_n_clusters > 1 && (!first_line("paxos_ext.node", line, sizeof(line)) ||
								  strstr(line, paxos_uuid_text(&row->cluster_id)) == NULL)))
		snprintf(number, sizeof(number), ".%u", MyDatabaseId);
	snprintf(sentinel_file, sizeof(sentinel_file), "paxos_ext.node%s", number);
	snprintf(sentinel_new, sizeof(sentinel_new), "paxos_ext.node%s.new", number);
	snprintf(mark_file, sizeof(mark_file), "paxos_ext.mark%s", number);
	snprintf(unflushed_file, sizeof(unflushed_file), "paxos_ext.unflushed%s", number);
}

/* ---- the sentinel ---- */

/* What a file is known by; "" if there is none. */
static void
file_stamp(const char *path, char *stamp, Size size)
{
	struct stat st;
	long nanoseconds;

	stamp[0] = '\0';
	if (stat(path, &st) != 0)
	{
		if (errno == ENOENT)
			return;
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not stat file \"%s\": %m", path)));
	}
#ifdef __APPLE__
	nanoseconds = (long) st.st_ctimespec.tv_nsec;
#else
	nanoseconds = (long) st.st_ctim.tv_nsec;
#endif
	snprintf(stamp, size, "inode %llu, changed %lld.%09ld", (unsigned long long) st.st_ino,
			 (long long) st.st_ctime, nanoseconds);
}

static void
sentinel_text(const PaxosNodeRow *row, char *text)
{
	snprintf(text, SENTINEL_BYTES,
			 "cluster %s, node %u, incarnation " UINT64_FORMAT
			 "\npaxos_ext knows by this file that its data directory is no copy\n",
			 paxos_uuid_text(&row->cluster_id), row->node_id, row->incarnation);
}

/*
 * A line of the mark: what else a file is known by that has this stamp, or had it before it
 * was touched.  False if the file system does not say enough.  bin/paxosctl/copy.c reads it, too.
 */
static bool
mark_line(const char *path, const char *stamp, char *line)
{
#ifdef STATX_BTIME
	struct statx st;
	bool sealed;

	if (stamp[0] == '\0' || statx(AT_FDCWD, path, 0, STATX_BASIC_STATS | STATX_BTIME, &st) != 0 ||
		!(st.stx_mask & STATX_BTIME))
		return false;
	sealed = st.stx_blocks * 512 >= SEAL_BYTES;
	snprintf(line, MARK_LINE_BYTES, "%s: %s; inode %llu, born %lld.%09u, modified %lld.%09u, %s\n",
			 path, stamp, (unsigned long long) st.stx_ino, (long long) st.stx_btime.tv_sec,
			 st.stx_btime.tv_nsec, (long long) st.stx_mtime.tv_sec, st.stx_mtime.tv_nsec,
			 sealed ? "sealed" : "not sealed");
	return sealed || strcmp(path, sentinel_file) != 0;
#else
	return false;
#endif
}

/* Nothing depends on the mark's being there: without it a touched file counts as copied. */
static void
write_mark(const PaxosNodeRow *row)
{
	char sentinel[MARK_LINE_BYTES];
	char label[MARK_LINE_BYTES];
	int fd;

	if (!mark_line(sentinel_file, row->sentinel, sentinel))
		sentinel[0] = '\0';
	if (!mark_line(BACKUP_LABEL_OLD, row->backup_label, label))
		label[0] = '\0';
	fd = OpenTransientFile(mark_file, O_CREAT | O_TRUNC | O_WRONLY | PG_BINARY);
	if (fd < 0 || write(fd, sentinel, strlen(sentinel)) != (ssize_t) strlen(sentinel) ||
		write(fd, label, strlen(label)) != (ssize_t) strlen(label) || pg_fsync(fd) != 0)
		ereport(LOG,
				(errcode_for_file_access(), errmsg("could not write file \"%s\": %m", mark_file)));
	if (fd >= 0)
		(void) CloseTransientFile(fd);
}

/* The file has not this stamp any more.  Is it all the same the one that had it? */
static bool
only_touched(const char *path, const char *stamp)
{
	char line[MARK_LINE_BYTES];
	char mark[2 * MARK_LINE_BYTES];
	ssize_t n;
	int fd;

	if (!mark_line(path, stamp, line))
		return false;
	fd = OpenTransientFile(mark_file, O_RDONLY | PG_BINARY);
	if (fd < 0)
		return false;
	n = read(fd, mark, sizeof(mark) - 1);
	(void) CloseTransientFile(fd);
	mark[Max(n, 0)] = '\0';
	if (strstr(mark, line) == NULL)
		return false;
	ereport(LOG, (errmsg("paxos: file \"%s\" has been touched, but not replaced", path)));
	return true;
}

/* Is it the file that had this stamp?  ("": there was none.) */
static bool
same_file(const char *path, const char *stamp, const char *now)
{
	return strcmp(stamp, now) == 0 || only_touched(path, stamp);
}

void
paxos_identity_stamp(PaxosNodeRow *row)
{
	char text[SENTINEL_BYTES];
	int len;
	int fd;

	find_files(row);
	sentinel_text(row, text);
	len = (int) strlen(text);
	fd = OpenTransientFile(sentinel_new, O_CREAT | O_TRUNC | O_WRONLY | PG_BINARY);
	if (fd < 0)
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not create file \"%s\": %m", sentinel_new)));
#ifdef FALLOC_FL_KEEP_SIZE
	(void) fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, SEAL_BYTES); /* or there is no mark */
#endif
	errno = 0;
	if (write(fd, text, len) != len)
	{
		if (errno == 0)
			errno = ENOSPC;
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not write file \"%s\": %m", sentinel_new)));
	}
	if (CloseTransientFile(fd) != 0)
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not close file \"%s\": %m", sentinel_new)));

	/* Flushes the file and its directory: the row to come must not be durable
	 * without what it speaks of. */
	(void) durable_rename(sentinel_new, sentinel_file, ERROR);

	file_stamp(sentinel_file, row->sentinel, sizeof(row->sentinel));
	file_stamp(BACKUP_LABEL_OLD, row->backup_label, sizeof(row->backup_label));
	write_mark(row);
}

/* ---- flushing switched off ---- */

/* PostgreSQL's own functions for it do nothing when fsync is off. */
static void
flush_directory(void)
{
	int fd = OpenTransientFile(".", O_RDONLY | PG_BINARY);

	if (fd < 0 || fsync(fd) != 0)
		ereport(ERROR,
				(errcode_for_file_access(), errmsg("could not flush the data directory: %m")));
	(void) CloseTransientFile(fd);
}

/* One of an earlier boot stays: the harm may have been done then. */
static void
note_unflushed(void)
{
	char boot[BOOT_ID_BYTES];
	char line[BOOT_ID_BYTES + 1];
	int len;
	int fd;

	if (access(unflushed_file, F_OK) == 0)
		return;
	if (!first_line(BOOT_ID, boot, sizeof(boot)))
		boot[0] = '\0';
	len = snprintf(line, sizeof(line), "%s\n", boot);
	fd = OpenTransientFile(unflushed_file, O_CREAT | O_TRUNC | O_WRONLY | PG_BINARY);
	if (fd < 0 || write(fd, line, len) != len || fsync(fd) != 0)
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not write file \"%s\": %m", unflushed_file)));
	(void) CloseTransientFile(fd);
	flush_directory();
}

static void
forget_unflushed(void)
{
	if (unlink(unflushed_file) == 0)
		flush_directory();
	else if (errno != ENOENT)
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not remove file \"%s\": %m", unflushed_file)));
}

/* Flushing is on again.  Has the machine lost what was not flushed? */
static bool
flushed_too_late(void)
{
	char boot[BOOT_ID_BYTES];
	char then[BOOT_ID_BYTES];

	if (!first_line(unflushed_file, then, sizeof(then)))
		return false;
	if (!first_line(BOOT_ID, boot, sizeof(boot)) || strcmp(boot, then) != 0)
		return true;
	sync();
	forget_unflushed();
	return false;
}

static void
adopt_directory(PaxosNodeRow *row)
{
	find_files(row);
	row->system_identifier = GetSystemIdentifier();
	row->timeline = GetWALInsertionTimeLine();
	row->doubt[0] = '\0';
	paxos_identity_stamp(row);

	/* After the new sentinel: until the row is committed, that is what is in doubt. */
	forget_unflushed();
}

void
paxos_identity_adopt(PaxosNodeRow *row)
{
	paxos_log_accept_journal_loss();
	adopt_directory(row);
}

/* Of whose life does the sentinel speak? */
static px_sentinel
sentinel_says(const PaxosNodeRow *row)
{
	PaxosNodeRow next = *row;
	char expected[SENTINEL_BYTES];
	char found[SENTINEL_BYTES];

	if (!read_text(sentinel_file, found, sizeof(found)))
		return PX_SENTINEL_MISSING;

	sentinel_text(row, expected);
	if (strcmp(found, expected) == 0)
		return PX_SENTINEL_OF_ROW;
	next.incarnation++;
	sentinel_text(&next, expected);
	return strcmp(found, expected) == 0 ? PX_SENTINEL_OF_NEXT : PX_SENTINEL_OF_OTHER;
}

/* What is wrong with the data directory; false if nothing. */
static bool
directory_in_doubt(const PaxosNodeRow *row, char *why, Size size)
{
	char label[PAXOS_STAMP_BYTES];
	char stamp[PAXOS_STAMP_BYTES];

	if (flushed_too_late())
	{
		snprintf(why, size,
				 "file \"%s\": the server has run with fsync or full_page_writes off, and the "
				 "machine has been rebooted since: the node may have forgotten what it promised",
				 unflushed_file);
		return true;
	}
	file_stamp(BACKUP_LABEL_OLD, label, sizeof(label));
	file_stamp(sentinel_file, stamp, sizeof(stamp));
	switch (px_directory_judge(sentinel_says(row), same_file(sentinel_file, row->sentinel, stamp),
							   same_file(BACKUP_LABEL_OLD, row->backup_label, label)))
	{
		case PX_DOUBT_NONE:
			return false;
		case PX_DOUBT_BACKUP:
			snprintf(
				why, size,
				"file \"" BACKUP_LABEL_OLD
				"\" is not as it was (%s, now %s): the server was started from a base backup and may have forgotten what it promised",
				row->backup_label[0] ? row->backup_label : "none", label[0] ? label : "none");
			break;
		case PX_DOUBT_MISSING:
			snprintf(
				why, size,
				"file \"%s\" is missing: the data directory was copied or restored and may have forgotten what it promised",
				sentinel_file);
			break;
		case PX_DOUBT_OTHER:
			snprintf(
				why, size,
				"file \"%s\" does not belong to incarnation " UINT64_FORMAT
				": the data directory was assembled from several copies and may have forgotten "
				"what it promised",
				sentinel_file, row->incarnation);
			break;
		case PX_DOUBT_COPY:
			snprintf(
				why, size,
				"file \"%s\" is not the one last written (%s, now %s): the data directory was copied or restored and may have forgotten what it promised",
				sentinel_file, row->sentinel, stamp);
			break;
	}
	return true;
}

/*
 * Settings with which PostgreSQL goes on after it has lost data, or loses it when the machine
 * goes down.  What a session has set for itself is not the node's: some count only as the
 * workers have inherited them (base/worker_settings.c).
 */
static const struct
{
	const char *name;
	const char *forgetful;
	const char *safe;
	bool inherited;
} settings[] = {
	{"fsync", "off", "on", false},
	{"full_page_writes", "off", "on", false},
	{"data_sync_retry", "on", "off", false},
	{"ignore_invalid_pages", "on", "off", false},
	{"zero_damaged_pages", "on", "off", true},
	{"ignore_checksum_failure", "on", "off", true},
};

static bool
setting_forgets(char *why, Size size)
{
	for (int i = 0; i < lengthof(settings); i++)
	{
		if ((settings[i].inherited && MyBackendType != B_BG_WORKER) ||
			strcmp(GetConfigOption(settings[i].name, false, false), settings[i].forgetful) != 0)
			continue;
		snprintf(why, size,
				 "%s is %s, so that this node could forget what it promised; "
				 "turn it %s and restart the server",
				 settings[i].name, settings[i].forgetful, settings[i].safe);
		return true;
	}
	return false;
}

bool
paxos_identity_from_base_backup(const PaxosNodeRow *row)
{
	char label[PAXOS_STAMP_BYTES];

	file_stamp(BACKUP_LABEL_OLD, label, sizeof(label));
	return !same_file(BACKUP_LABEL_OLD, row->backup_label, label);
}

static PaxosAlarmKind
kind_of_doubt(const char *why)
{
	return strcmp(why, PAXOS_SUPERSEDED_REASON) == 0 ? PAXOS_ALARM_SUPERSEDED : PAXOS_ALARM_AMNESIA;
}

bool
paxos_identity_judge(const PaxosNodeRow *row, PaxosAlarmKind *kind, char *why, Size size)
{
	uint64 system = GetSystemIdentifier();
	uint32 timeline = GetWALInsertionTimeLine();

	find_files(row);
	why[0] = '\0';
	*kind = kind_of_doubt(row->doubt);
	if (!paxos_allow_unsafe_fsync && setting_forgets(why, size))
	{
		LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
		paxos_shared->unsafe_fsync_seen = true;
		LWLockRelease(paxos_identity_lock);
		if (!enableFsync || !fullPageWrites)
			note_unflushed();
		*kind = PAXOS_ALARM_FSYNC_OFF;
	}
	else if (paxos_shared->unsafe_fsync_seen && !paxos_allow_unsafe_fsync)
	{
		*kind = PAXOS_ALARM_FSYNC_OFF;
		snprintf(
			why, size,
			"a setting with which this node could forget what it promised, such as fsync = off, "
			"has been in force since the server started; restart the server now that the "
			"setting is corrected");
	}
	else if (row->doubt[0] != '\0')
		strlcpy(why, row->doubt, size);
	else if (row->system_identifier != system)
		snprintf(why, size,
				 "the node was formed on the server with system identifier " UINT64_FORMAT
				 ", this one has " UINT64_FORMAT ": these data were copied",
				 row->system_identifier, system);
	else if (row->timeline != timeline)
		snprintf(why, size,
				 "the node was formed on timeline %u, this server is on timeline %u: "
				 "it was promoted or restored and may have forgotten what it promised",
				 row->timeline, timeline);
	else if (!paxos_shared->identity_judged && directory_in_doubt(row, why, size))
		return false;
	else
	{
		LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
		paxos_shared->identity_judged = true;
		LWLockRelease(paxos_identity_lock);
		if (!paxos_shared->twin_seen)
			return !paxos_journal_is_lost(why, size);
		*kind = PAXOS_ALARM_TWIN;
		snprintf(why, size,
				 "this node's address leads to another server that claims to be this node");
	}
	return false;
}

void
paxos_identity_doubt(const char *why)
{
	PaxosNodeRow row;

	paxos_acceptor_lock_acquire();

	/* The node is quarantined already, and what members miss may be in the file.  If it is put back, they compare again. */
	if (paxos_journal_state() == PAXOS_JOURNAL_LOST)
		return;
	PushActiveSnapshot(GetLatestSnapshot());
	if (paxos_node_row_read(&row) && row.begun && row.doubt[0] == '\0')
	{
		strlcpy(row.doubt, why, sizeof(row.doubt));
		paxos_node_row_write(&row);
		paxos_commit_locally();
	}
	PopActiveSnapshot();

	/*
	 * At once, whatever becomes of the transaction: what was found is true, and
	 * the next start finds it again if it could not be written down.
	 */
	LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
	if (paxos_shared->membership == PAXOS_MEMBER)
	{
		paxos_shared->membership = PAXOS_QUARANTINED;
		paxos_shared->quarantine_kind = kind_of_doubt(why);
		strlcpy(paxos_shared->why_quarantined, why, sizeof(paxos_shared->why_quarantined));
		paxos_shared->identity_generation++;
	}
	LWLockRelease(paxos_identity_lock);
	paxos_alarm_raise(kind_of_doubt(why), 0, why);
	paxos_wake_proposer();
	paxos_wake_learner();
}

/* ---- two servers with one identity ---- */

static void
set_twin_seen(bool seen)
{
	LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
	if (paxos_shared->twin_seen != seen)
	{
		paxos_shared->twin_seen = seen;
		paxos_shared->identity_generation++;
	}
	LWLockRelease(paxos_identity_lock);
}

void
paxos_identity_twin(const char *why)
{
	set_twin_seen(true);
	paxos_alarm_raise(PAXOS_ALARM_TWIN, 0, why);
}

/*
 * An address that cannot be reached says nothing.  One that answers with another
 * instance leads to another server.
 */
bool
paxos_identity_check_address(void)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos own address", ALLOCSET_SMALL_SIZES);
	MemoryContext old;
	PaxosMember self;
	char *error;
	const char *params[1];
	const char *is_this;
	bool twin;
	bool known;

	StartTransactionCommand();
	known = paxos_node_member(paxos_shared->node_id, &self);
	CommitTransactionCommand();
	if (!known)
		return true;

	old = MemoryContextSwitchTo(cxt);
	params[0] = psprintf(UINT64_FORMAT, paxos_shared->instance);
	is_this =
		paxos_conn_ask_once(paxos_conn_open(self.conninfo, ADDRESS_TIMEOUT_MS, true, &error),
							"SELECT paxos.is_instance($1::bigint)", 1, params, ADDRESS_TIMEOUT_MS);
	known = is_this != NULL;
	twin = known && strcmp(is_this, "f") == 0;
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);

	if (twin)
		paxos_identity_twin(
			"this node's address leads to another server that claims to be this node");
	else if (known)
		set_twin_seen(false);
	return !paxos_shared->twin_seen;
}

/* ---- the operator's word ---- */

/*
 * The operator has vouched for the reason 'why'.  That covers a lost journal if it is that reason, or if the server comes
 * from a base backup, which never has one.  A data directory that was moved should have brought it along.
 */
static void
trust_journal(const PaxosNodeRow *row, const char *why)
{
	char journal_why[PAXOS_ERROR_TEXT];

	if (!paxos_journal_is_lost(journal_why, sizeof(journal_why)))
		return;
	if (strcmp(why, journal_why) == 0 || paxos_identity_from_base_backup(row))
		paxos_log_accept_journal_loss();
	else
		ereport(WARNING, (errmsg("this node stays quarantined for another reason"),
						  errdetail("%s.", journal_why),
						  errhint("%s", paxos_alarm_hint(PAXOS_ALARM_AMNESIA))));
}

/*
 * Files cannot be rolled back, so they are written when the transaction of paxos_trust_node() is
 * about to commit.  This is the subtransaction of its first call that still stands.
 */
static SubTransactionId trusted_in = InvalidSubTransactionId;

void
paxos_identity_before_commit(bool prepares)
{
	PaxosNodeRow row;

	if (trusted_in == InvalidSubTransactionId)
		return;
	trusted_in = InvalidSubTransactionId;
	if (prepares)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot PREPARE a transaction that has called paxos_trust_node()")));
	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	if (paxos_node_row_read(&row) && row.begun)
	{
		adopt_directory(&row);
		paxos_node_row_write(&row);
	}
	PopActiveSnapshot();
}

void
paxos_identity_at_rollback(SubTransactionId ended)
{
	if (trusted_in >= ended)
		trusted_in = InvalidSubTransactionId;
}

/*
 * paxos_trust_node(has_forgotten_nothing boolean)
 */
Datum
paxos_trust_node(PG_FUNCTION_ARGS)
{
	bool sure = !PG_ARGISNULL(0) && PG_GETARG_BOOL(0);
	PaxosNodeRow row;
	PaxosAlarmKind kind;
	char why[PAXOS_ERROR_TEXT];
	PaxosMemory claims;

	paxos_require_preload();
	if (RecoveryInProgress())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("a physical standby cannot be a node of a cluster")));

	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	if (!paxos_node_row_read(&row) || !row.begun)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is not in a cluster")));
	if (paxos_identity_judge(&row, &kind, why, sizeof(why)))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is not quarantined")));
	if (kind != PAXOS_ALARM_AMNESIA)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the quarantine of this node cannot be overridden"),
						errdetail("%s.", why), errhint("%s", paxos_alarm_hint(kind))));
	if (!sure)
		ereport(
			ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("cannot trust this node without confirmation that it has lost no data"),
			 errdetail("%s.", why),
			 errhint("Call paxos_trust_node(true) if the server runs on the same files it last ran "
					 "with, and no other server does.  If they come from a copy of any kind, the "
					 "cluster can lose data it has acknowledged: remove this node and add it again "
					 "instead.")));

	/*
	 * What members remember and this node does not show is overruled up to what
	 * they have told so far; if they come to say more, it is in doubt again.  The
	 * next life must not have the number of one they have heard.
	 */
	paxos_peer_memory_claims(&claims);
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	claims.incarnation =
		Max(claims.incarnation, px_origins_get(&paxos_shared->origins, row.node_id).incarnation);
	LWLockRelease(paxos_learner_lock);
	row.overruled_promised = Max(row.overruled_promised, claims.promised);
	row.overruled_accepted = Max(row.overruled_accepted, claims.accepted);
	row.incarnation = Max(row.incarnation, claims.incarnation);
	paxos_trust_hook();
	trust_journal(&row, why);
	if (trusted_in == InvalidSubTransactionId)
		trusted_in = GetCurrentSubTransactionId();
	paxos_node_row_write(&row);
	PopActiveSnapshot();
	paxos_commit_locally();
	ereport(LOG, (errmsg("paxos: this node is trusted at the request of \"%s\"",
						 GetUserNameFromId(GetUserId(), false)),
				  errdetail("%s.", why)));
	paxos_node_reload_at_commit();
	PG_RETURN_VOID();
}
