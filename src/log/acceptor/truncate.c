/*
 * truncate.c
 *	  Cutting the log (protocol.md § 8): how much of it this node keeps, and
 *	  deleting the rest, a little at a time; paxos_truncate_log().
 *
 * Owns: the decision where the log shall begin.  Not its business: the table
 * (acceptor/log.c), the watermark "truncated" (acceptor/transition.c publishes it), vacuum
 * (autovacuum, by the settings on paxos.log_entry).
 *
 * The learner does it, between two of its transactions: it alone knows what is
 * *durably* applied here, and it reads the log in slot order anyway.  A process
 * for this alone would have nothing to do most of the time.
 *
 * What may go is
 *
 *		min(durably applied here, truncatable, above a snapshot being served)
 *
 * and nothing that is still in the journal.
 * Truncatable came with the leader's last Accept: durably applied on every
 * member whose stream is open.  Of that, the youngest paxos.log_retention_slots,
 * and no more than paxos.log_retention_size of them, stay for members that are
 * away.  A member that is there and slow, or whose learner is stuck, holds
 * paxos.log_hold_size of it: what is beyond goes, and it is sent a copy of the tables if its
 * own log does not have what it lacks.  paxos_truncate_log(keep) overrides all that.  Durably, because after a crash the
 * learner goes on from what was flushed: a slot cut above that is lost here.
 *
 * None of that makes a witness delete a slot that too few data nodes have applied (px_quorum_in_tables()): it has no
 * tables to give instead.  The proposer asks the members how far they are every few seconds; one that has not answered
 * counts as an empty data node.  The witness's room for such slots is paxos.log_hold_size, or most of its disk.  When that is
 * used up, the other nodes send no more writes.  It goes on voting, so that reads and the removal of a member work.
 *
 * An entry that a part of a write set refers to (replicated/part_reference.c) does not hold the watermark
 * back, but stays in the table until the part is gone.
 *
 * Bytes are counted by reading the log once more behind the watermark, MARK_SLOTS
 * at a time: so nothing needs counting when entries are written, and after a start
 * the same loop counts what is there already, without anybody waiting for it.
 *
 * One transaction deletes a few hundred entries under the acceptor lock, so
 * voting waits for some milliseconds, and never for a flush: the commit is
 * asynchronous like all of the learner's.  After a crash the log may begin below
 * what was said to be truncated, which harms nobody: those slots are durably
 * applied here, and acknowledged without being stored either way.
 *
 * Private memory only; a crash loses the counts, and they are made again.
 */
#include "postgres.h"

#include <float.h>
#include <sys/statvfs.h>

#include "access/xact.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "acceptor/journal.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "acceptor/transition.h"
#include "acceptor/truncate.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "replicated/part_reference.h"

#define MARK_SLOTS 16

/* Marks counted in one go, so that the learner comes back to its work. */
#define MARKS_AT_ONCE 64

/* Fewer slots than this are cut only when nothing was for so long. */
#define WORTH_SLOTS 256
#define WAIT_US UINT64CONST(1000000)

/* After an error. */
#define RETRY_US UINT64CONST(10000000)

/* A witness leaves a fifth of its disk space for the WAL, and for the writes that are under way. */
#define ROOM_OF_DISK 0.8

PG_FUNCTION_INFO_V1(paxos_truncate_log);

/* mark[i]: bytes of the values of slots base + i * MARK_SLOTS + 1 .. + MARK_SLOTS */
static uint64 *marks = NULL;
static int n_marks = 0;
static int room = 0;
static px_slot base = 0;
static uint64 marked_bytes = 0; /* sum of all marks */

static px_slot swept = 0; /* only entries that parts refer to stand at or below it */
static px_usec last_cut_at = 0;
static px_usec retry_at = 0;
static px_usec measured_at = 0;

void
paxos_truncate_reset(void)
{
	n_marks = 0;
	base = 0;
	marked_bytes = 0;
	swept = 0;
	retry_at = 0;
	paxos_shared->witness_room_used = 0;
}

void
paxos_truncate_failed(void)
{
	paxos_truncate_reset();
	retry_at = paxos_now_us() + RETRY_US;
}

/* Forget the marks of what has been cut. */
static void
drop_marks(px_slot truncated)
{
	int n = 0;

	if (n_marks == 0)
	{
		base = truncated;
		return;
	}
	while (n < n_marks && base + MARK_SLOTS <= truncated)
	{
		marked_bytes -= marks[n++];
		base += MARK_SLOTS;
	}
	n_marks -= n;
	memmove(marks, marks + n, sizeof(uint64) * n_marks);
	if (n_marks == 0)
		base = Max(base, truncated);
}

/* Count what is durably applied and not counted yet.  True if there is more. */
static bool
count_some(px_slot durable)
{
	px_slot counted = base + (px_slot) n_marks * MARK_SLOTS;

	if (counted + MARK_SLOTS > durable)
		return false;
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	for (int i = 0; i < MARKS_AT_ONCE && counted + MARK_SLOTS <= durable; i++)
	{
		uint64 bytes = paxos_log_bytes(counted + 1, counted + MARK_SLOTS);

		if (n_marks == room)
		{
			room = Max(room * 2, 1024);
			if (marks == NULL)
				marks = MemoryContextAlloc(TopMemoryContext, sizeof(uint64) * room);
			else
				marks = repalloc_huge(marks, sizeof(uint64) * room);
		}
		marks[n_marks++] = bytes;
		marked_bytes += bytes;
		counted += MARK_SLOTS;
	}
	PopActiveSnapshot();
	CommitTransactionCommand();
	return counted + MARK_SLOTS <= durable;
}

/* Up to where the log would go if so many bytes stayed; at most to 'limit'. */
static px_slot
beyond_bytes(uint64 most, px_slot limit)
{
	px_slot to = base;
	uint64 bytes = marked_bytes;

	for (int i = 0; i < n_marks && bytes > most && to < limit; i++)
	{
		bytes -= marks[i];
		to += MARK_SLOTS;
	}
	return Min(to, limit);
}

/* Up to where the log may go by the two settings; at most to 'limit'. */
static px_slot
beyond_retention(px_slot durable, px_slot limit)
{
	px_slot slots = (px_slot) paxos_log_retention_slots;
	px_slot by_slots = durable > slots ? durable - slots : 0;

	return Max(Min(by_slots, limit), beyond_bytes((uint64) paxos_log_retention_kb * 1024, limit));
}

/* Up to where this witness may cut.  *newest: how far the foremost data node was at the same time. */
static px_slot
in_tables(const px_config *config, px_slot *newest)
{
	bool witness[PX_MAX_MEMBERS] = {false};
	px_slot durable[PX_MAX_MEMBERS] = {0};

	*newest = 0;
	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];
		int at = px_config_find(config, peer->node);

		if (at < 0)
			continue;
		witness[at] = peer->look.witness || peer->node == paxos_shared->node_id;
		durable[at] = peer->look.durable;
		if (!witness[at])
			*newest = Max(*newest, durable[at]);
	}
	LWLockRelease(paxos_proposer_lock);
	return px_quorum_in_tables(config, witness, durable);
}

/* How much of this witness's room the slots above 'after' take, up to 'last', in percent. */
static int
room_used(px_slot after, px_slot last)
{
	double most = paxos_log_hold_mb > 0 ? paxos_log_hold_mb * 1024.0 * 1024.0 : DBL_MAX;
	uint64 held = 0;
	struct statvfs disk;

	for (int i = 0; i < n_marks; i++)
	{
		px_slot end = base + (px_slot) (i + 1) * MARK_SLOTS;

		if (end > after && end <= last)
			held += marks[i];
	}
	if (held == 0)
		return 0;
	if (statvfs(DatabasePath, &disk) == 0)
		most = Min(most, ROOM_OF_DISK * ((double) disk.f_bavail * disk.f_frsize + held));
	return (int) Min(100, 100.0 * held / most);
}

const char *
paxos_show_witness_room_used(void)
{
	return psprintf("%d", paxos_shared != NULL ? paxos_shared->witness_room_used : 0);
}

/* Cut up to 'to', or as far as one transaction goes. */
static void
cut(px_slot to)
{
	px_slot reached;

	StartTransactionCommand();
	paxos_references_load(); /* voting must not wait for this */
	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot()); /* after the lock; see acceptor/log.c */
	reached = paxos_log_delete(swept + 1, to, paxos_slot_is_referenced);
	if (reached > paxos_acceptor_look().truncated)
		paxos_acceptor_stage_cut(reached);
	PopActiveSnapshot();
	CommitTransactionCommand();
	swept = reached;
	last_cut_at = paxos_now_us();
}

bool
paxos_truncate_some(void)
{
	px_acceptor a = paxos_acceptor_look();
	px_usec now = paxos_now_us();
	px_slot journal;
	px_slot durable;
	px_slot ordered;
	px_slot most; /* whoever still needs more */
	px_slot released = paxos_references_take_released();
	px_slot to;
	bool more;

	if (released != 0)
		swept = Min(swept, released - 1);
	if (now < retry_at)
		return false;

	journal = paxos_journal_first();
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	durable = journal == 0 ? paxos_shared->durable : Min(paxos_shared->durable, journal - 1);
	ordered = Min(paxos_shared->cut_ordered, durable);
	most = durable;
	if (now < paxos_shared->serving_until)
		most = Min(most, paxos_shared->serving_slot);
	LWLockRelease(paxos_learner_lock);

	drop_marks(a.truncated);
	more = count_some(durable);
	if (paxos_witness)
	{
		px_slot newest;
		px_slot safe = in_tables(&a.config, &newest);

		most = Min(most, safe);
		if (!more && now >= measured_at + WAIT_US)
		{
			paxos_shared->witness_room_used = room_used(safe, newest);
			measured_at = now;
		}
	}
	to = Max(beyond_retention(durable, Min(most, a.truncatable)), ordered);
	if (paxos_log_hold_mb > 0)
		to = Max(to, beyond_bytes((uint64) paxos_log_hold_mb * 1024 * 1024, most));

	/* Behind a snapshot entries stand at or below truncated. */
	to = Max(to, a.truncated);
	if (to <= swept)
		return more;
	if (to - swept < WORTH_SLOTS && now < last_cut_at + WAIT_US && ordered <= a.truncated)
		return more;
	cut(to);
	return true;
}

/*
 * paxos_truncate_log(keep_slots)
 *
 * Done by the learner.  Without an argument it is only made to look now; with one,
 * whatever the settings say or members still need goes, but for so many slots, and for what a witness must keep.
 */
Datum
paxos_truncate_log(PG_FUNCTION_ARGS)
{
	TimestampTz began = GetCurrentTimestamp();
	px_slot to = 0;
	bool in_time = true;

	paxos_require_member();
	if (!PG_ARGISNULL(0))
	{
		int64 keep = PG_GETARG_INT64(0);
		px_acceptor a = paxos_acceptor_look();
		px_slot newest;
		px_slot most = paxos_witness ? in_tables(&a.config, &newest) : PG_UINT64_MAX;

		if (keep < 0)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("keep_slots must not be negative")));
		LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
		if (paxos_shared->durable > (px_slot) keep)
			to = Min(paxos_shared->durable - keep, most);
		paxos_shared->cut_ordered = Max(paxos_shared->cut_ordered, to);
		LWLockRelease(paxos_learner_lock);
	}
	paxos_wake_learner();

	while (paxos_acceptor_look().truncated < to && in_time)
	{
		PAXOS_SLEEP(10L, "PaxosTruncate");
		in_time =
			paxos_statement_timeout_ms == 0 ||
			!TimestampDifferenceExceeds(began, GetCurrentTimestamp(), paxos_statement_timeout_ms);
	}
	if (!in_time)
		ereport(ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("the log has not been truncated up to slot " UINT64_FORMAT " yet", to),
				 errhint("The apply worker truncates it in the background; see paxos.status.")));
	PG_RETURN_INT64((int64) paxos_acceptor_look().truncated);
}
