/*
 * running_command.c
 *	  Which command the learner is in, and how it is kept from one (protocol.md § 6.3).
 *
 * A command can be failed only if it raises an error.  One that never ends, or that ends its process, raises none.  So it is
 * *barred*: it raises an error instead of beginning, and learner/failure.c treats that like any other.
 *
 * - An operator's call bars a command for some seconds, in which the members can be asked.  If the command is running, the
 *	 learner cancels it from its own timer, so that the cancel cannot hit other work.  If that does not help, it exits.
 * - A command in which several learners have ended is barred until the server is shut down cleanly.
 *
 * Shared memory does not survive a crash, so these ends are counted in a file.  It is written before each command, but only
 * for slots that an earlier learner may have begun.  It is not flushed, because a command cannot crash the machine, and
 * an error in writing it only costs the count.
 *
 * Not its business: promises.  A bar says nothing about whether the command has been applied before a crash.
 *
 * State: the running command and the operator's bar, in shared memory; the file.
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "common/file_perm.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/latch.h"
#include "storage/shmem.h"
#include "storage/spin.h"

#include "base/clusters.h"
#include "base/shmem.h"
#include "session/running_command.h"

/* Longer than the learner's longest pause between two attempts. */
#define BAR_US UINT64CONST(15000000)

/* A command that has begun less long ago is taken to end by itself. */
#define LONG_US UINT64CONST(1000000)

#define CANCELS_BEFORE_EXIT 20

/* The end that has made the learner start counting is not among them. */
#define MAX_ENDS 3

typedef struct Shared
{
	slock_t mutex; /* protects all but 'had_learner', which only the learner uses */
	PaxosCommandPlace running;
	px_usec since_us;
	PaxosCommandPlace barred;
	px_usec barred_until_us;
	volatile sig_atomic_t interrupt; /* the running command is barred */
	bool had_learner;
} Shared;

typedef struct Ends
{
	PaxosCommandPlace place;
	int n;
} Ends;

typedef struct EndsFile
{
	pg_uuid_t cluster_id;
	Ends past;
	Ends current; /* takes the place of 'past' if this process ends now */
} EndsFile;

static Shared *shared = NULL;

/* The timer's handler uses these only while 'in_command' is set. */
static volatile sig_atomic_t in_command = false;
static volatile sig_atomic_t cancels = 0;
static PaxosCommandPlace own_place;
static EndsFile file;
static char path[MAXPGPATH];
static int fd = -1;

static px_slot counts_up_to = 0;

Size
paxos_running_shmem_size(void)
{
	return MAXALIGN(sizeof(Shared));
}

void
paxos_running_shmem_init(void)
{
	bool found;

	shared = paxos_shmem_part("paxos running command", sizeof(Shared), &found);
	if (found)
		return;
	memset(shared, 0, sizeof(Shared));
	SpinLockInit(&shared->mutex);
}

static bool
is_same(PaxosCommandPlace a, PaxosCommandPlace b)
{
	return a.slot == b.slot && a.command == b.command;
}

/* ---- any process ---- */

PaxosCommandPlace
paxos_running_command(px_usec *since_us)
{
	PaxosCommandPlace place;

	SpinLockAcquire(&shared->mutex);
	place = shared->running;
	*since_us = shared->since_us;
	SpinLockRelease(&shared->mutex);
	return place;
}

void
paxos_running_bar(PaxosCommandPlace place)
{
	px_usec now = paxos_now_us();

	SpinLockAcquire(&shared->mutex);
	shared->barred = place;
	shared->barred_until_us = now + BAR_US;
	if (place.slot != 0 && is_same(place, shared->running))
		shared->interrupt = true;
	SpinLockRelease(&shared->mutex);
}

PaxosCommandPlace
paxos_running_barred(void)
{
	px_usec now = paxos_now_us();
	PaxosCommandPlace place = {0};

	SpinLockAcquire(&shared->mutex);
	if (now < shared->barred_until_us)
		place = shared->barred;
	SpinLockRelease(&shared->mutex);
	return place;
}

bool
paxos_running_interrupt(PaxosCommandPlace first)
{
	px_usec since_us;
	PaxosCommandPlace place = paxos_running_command(&since_us);

	if (place.slot != first.slot || place.command < first.command)
		return paxos_running_barred().slot == first.slot;
	if (paxos_now_us() >= since_us + LONG_US)
		paxos_running_bar(place);
	return true;
}

/* ---- the file ---- */

/* Async-signal-safe.  A file that cannot be written is outdated, and is removed like one that has nothing to say. */
static void
save_file(void)
{
	bool is_needed = file.past.place.slot != 0 || file.current.place.slot != 0;

	if (is_needed && fd < 0)
		fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, pg_file_create_mode);
	if (is_needed && fd >= 0 && pwrite(fd, &file, sizeof(file), 0) == sizeof(file))
		return;
	if (fd >= 0)
		(void) close(fd);
	fd = -1;
	(void) unlink(path);
}

static bool
read_file(void)
{
	int in = open(path, O_RDONLY | O_CLOEXEC);
	bool whole = in >= 0 && read(in, &file, sizeof(file)) == sizeof(file);

	if (in >= 0)
		(void) close(in);
	return whole;
}

void
paxos_running_load(px_slot lost_up_to, px_slot chosen)
{
	static bool has_loaded = false;
	bool after_shutdown = !shared->had_learner && GetXLogReplayRecPtr(NULL) == InvalidXLogRecPtr;
	pg_uuid_t cluster_id;

	/* An earlier learner may have gone ahead by one slot. */
	counts_up_to = Max(lost_up_to, shared->had_learner && !has_loaded ? chosen + 1 : 0);
	shared->had_learner = has_loaded = true;
	SpinLockAcquire(&shared->mutex);
	shared->running.slot = 0;
	shared->interrupt = false;
	SpinLockRelease(&shared->mutex);

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	cluster_id = paxos_shared->cluster_id;
	LWLockRelease(paxos_identity_lock);
	snprintf(path, sizeof(path), PG_STAT_TMP_DIR "/paxos_ext.running.%u", MyDatabaseId);
	if (after_shutdown || !read_file() ||
		memcmp(&file.cluster_id, &cluster_id, sizeof(cluster_id)) != 0)
		file = (EndsFile){.cluster_id = cluster_id};
	if (file.current.place.slot != 0)
		file.past = file.current;
	file.current = (Ends){0};
	counts_up_to = Max(counts_up_to, file.past.place.slot);
	save_file();
}

/* ---- the learner ---- */

static void
raise_interrupted(void)
{
	ereport(ERROR, (errcode(ERRCODE_QUERY_CANCELED),
					errmsg("the command was interrupted by an operator")));
}

void
paxos_running_begin(PaxosCommandPlace place, bool executes)
{
	int ends = is_same(place, file.past.place) ? file.past.n : 0;
	px_usec now = paxos_now_us();
	bool is_barred;

	in_command = false;
	if (cancels > 0)
		raise_interrupted();
	if (executes && ends >= MAX_ENDS)
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR),
				 errmsg("the apply worker has ended in this command, and does not begin it again"),
				 errhint("To try again, shut the server down cleanly and start it.")));
	if (place.slot <= counts_up_to || fd >= 0)
	{
		if (place.slot > file.past.place.slot)
			file.past = (Ends){0};
		file.current = place.slot <= counts_up_to ? (Ends){place, ends + 1} : (Ends){0};
		save_file();
	}
	own_place = place;

	SpinLockAcquire(&shared->mutex);
	shared->running = place;
	shared->since_us = now;
	shared->interrupt = false;
	is_barred = now < shared->barred_until_us && is_same(place, shared->barred);
	SpinLockRelease(&shared->mutex);
	in_command = true;
	if (executes && is_barred)
		raise_interrupted();
}

bool
paxos_running_leave(void)
{
	bool was_interrupted;

	in_command = false;
	if (own_place.slot == 0)
		return false;
	SpinLockAcquire(&shared->mutex);
	shared->running.slot = 0;
	shared->interrupt = false;
	SpinLockRelease(&shared->mutex);
	if (file.current.place.slot != 0)
	{
		file.current = (Ends){0};
		save_file();
	}
	was_interrupted = cancels > 0;
	if (was_interrupted)
	{
		QueryCancelPending = false;
		paxos_running_bar(own_place); /* paxos_resync() has not done so */
	}
	cancels = 0;
	own_place.slot = 0;
	return was_interrupted;
}

void
paxos_running_end(void)
{
	if (paxos_running_leave())
		raise_interrupted();
}

void
paxos_running_pulse(void)
{
	if (!in_command || (!shared->interrupt && !*(volatile bool *) &paxos_shared->snapshot_ordered))
		return;

	/* If the command ignores interrupts, the operator has to restart the server. */
	if (cancels++ == 0)
	{
		file.current = (Ends){own_place, MAX_ENDS};
		save_file();
	}
	if (cancels > CANCELS_BEFORE_EXIT)
		ProcDiePending = true;
	QueryCancelPending = true;
	InterruptPending = true;
	SetLatch(MyLatch);
}
