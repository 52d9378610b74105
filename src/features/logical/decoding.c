/*
 * decoding.c
 *	  Whether any member can decode logically.
 *
 * The origin of a transaction must know that, because a write set otherwise has only the net effect.  The answer may be
 * "yes" in vain, which costs some space in the log.  So it becomes "no" only when all members have answered
 * (proposer/ask_decoding.c).
 *
 * State: the answer, in shared memory.  While it is "yes", a file exists, so that a node which restarts remembers a member
 * that is down.
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog.h"
#include "miscadmin.h"
#include "replication/slot.h"
#include "storage/fd.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "logical/decoding.h"
#include "session/mailbox.h"

#define DIRECTORY "pg_logical"

typedef enum Answer
{
	NOT_LOADED,
	NO,
	YES
} Answer;

static pg_atomic_uint32 *answer = NULL;

Size
paxos_decoding_shmem_size(void)
{
	return MAXALIGN(sizeof(*answer));
}

void
paxos_decoding_shmem_init(void)
{
	bool found;

	answer = paxos_shmem_part("paxos decoding", sizeof(*answer), &found);
	if (!found)
		pg_atomic_init_u32(answer, NOT_LOADED);
}

static void
file_name(char path[MAXPGPATH])
{
	snprintf(path, MAXPGPATH, DIRECTORY "/paxos_ext.decoding.%u", MyDatabaseId);
}

static Answer
saved_answer(void)
{
	char path[MAXPGPATH];

	file_name(path);
	return access(path, F_OK) == 0 ? YES : NO;
}

static Answer
current_answer(void)
{
	uint32 expected = NOT_LOADED;

	if (pg_atomic_read_u32(answer) == NOT_LOADED)
		(void) pg_atomic_compare_exchange_u32(answer, &expected, saved_answer());
	return (Answer) pg_atomic_read_u32(answer);
}

bool
paxos_decoding_wanted(void)
{
	return XLogLogicalInfoActive() || current_answer() == YES;
}

bool
paxos_decoding_has_slot(void)
{
	bool found = false;

	if (!XLogLogicalInfoActive())
		return false;
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots && !found; i++)
	{
		const ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		found = slot->in_use && slot->data.database == MyDatabaseId;
	}
	LWLockRelease(ReplicationSlotControlLock);
	return found;
}

void
paxos_decoding_note(bool any)
{
	if (current_answer() != (any ? YES : NO))
		pg_atomic_write_u32(answer, any ? YES : NO);
}

/* An error would end the proposer, and the answer in memory is still right. */
void
paxos_decoding_save(void)
{
	static Answer saved = NOT_LOADED;
	Answer now = current_answer();
	char path[MAXPGPATH];
	int file;

	if (saved == NOT_LOADED)
		saved = saved_answer();
	if (now == saved)
		return;
	saved = now;
	file_name(path);
	if (now == NO)
	{
		(void) unlink(path);
		return;
	}
	file = OpenTransientFile(path, O_CREAT | O_WRONLY | PG_BINARY);
	if (file < 0)
	{
		ereport(WARNING,
				(errcode_for_file_access(), errmsg("could not create file \"%s\": %m", path)));
		return;
	}
	(void) CloseTransientFile(file);
	(void) fsync_fname_ext(DIRECTORY, true, false, WARNING);
}

void
paxos_decoding_report(px_node member)
{
	(void) paxos_mailbox_send(member, PAXOS_MAIL_DECODING, "", 0);
}

void
paxos_decoding_receive(px_node from, const char *data, uint32 len)
{
	pg_atomic_write_u32(answer, YES);
}
