/*
 * learner.c
 *	  Requests the blocks of rows that are about to be applied.
 *
 * Rows are applied one by one, so without this a node would read one block at a time.  There are two ways ahead:
 *
 * - over the chosen entries of the log, for their keyed operations and small write sets;
 * - over the rows of the large set or part that is being applied.  A parallel apply worker has only this one.
 *
 * Looking ahead finds each row twice.  That is wasted on blocks in shared buffers, and also on those in the kernel's cache.
 * So it begins when the process has slept during a read, and ends when that has not happened again for a while, or
 * when it finds nothing to request.  Until then, a row costs a few comparisons.
 *
 * State: private, and no result depends on it.  Sessions learn of it from paxos_shared->learner_reads.
 */
#include "postgres.h"

#include "executor/instrument.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "storage/latch.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#include "acceptor/log.h"
#include "base/shmem.h"
#include "prefetch/learner.h"
#include "prefetch/queue.h"
#include "session/queue.h"

/* A step is a row or a keyed operation.  Looking ahead lasts for so many after a wait, and for each requested block. */
#define STEPS_AFTER_WAIT 4096
#define STEPS_FOR_REQUEST 64

/* Sleeps are counted in so many transactions after a read. */
#define WATCHED_TRANSACTIONS 16

/* Sessions are told of a request for another node's row during so many steps. */
#define STEPS_AFTER_OTHERS 64

/* Of the expected time of a read.  With more, a wrong estimate would confirm itself. */
#define SHARE_ON_LATCH 0.5

/* How far ahead in the log.  An entry counts as one row, and as another one for so many bytes. */
#define LOG_ROWS PAXOS_PREFETCH_ROWS
#define BYTES_AS_ROW 1024

/* How far ahead in a set.  And how far back, for the new rows that wait for their index entries. */
#define SET_ROWS 1024
#define SET_ROWS_BACK 256

static struct
{
	int64 reads;    /* blocks that this process has read */
	long sleeps;    /* its voluntary context switches, as of that count; valid while 'watched' */
	int watched;    /* transactions */
	int after_wait; /* steps that are left, by each of the rules */
	int for_requests;
	int after_others;

	/* from the request for a slot to the end of its first step, the last two times */
	px_usec latency_us[2];
} disk;

typedef struct Entry
{
	uint64 rows_before;   /* in all entries that were looked at */
	px_usec requested_at; /* its latest block; or 0 */
	bool has_set;         /* whose rows have been added */
} Entry;

static struct
{
	px_slot slot; /* being applied; 0 in a parallel apply worker */
	px_value_view value;
	bool is_prepared;   /* all blocks of that slot have been requested */
	px_usec reached_at; /* that slot, until its first step has ended; or 0 */
	px_slot looked;     /* up to this slot, the rows have been added */
	uint64 rows;
	Entry entries[LOG_ROWS]; /* from 'slot' to 'looked' */
	PaxosPrefetchQueue queue;
} ahead;

static struct
{
	const PaxosWriteSet *body;
	int n_rows;
	int row;    /* being applied */
	int looked; /* so many rows */
} set;

static Entry *
entry_of(px_slot slot)
{
	return &ahead.entries[slot % LOG_ROWS];
}

/* ---- is the data on the disk? ---- */

static void
note_reads(void)
{
	long sleeps = paxos_look_sleeps();

	if (disk.watched > 0 && sleeps > disk.sleeps && maintenance_io_concurrency > 0)
	{
		disk.after_wait = STEPS_AFTER_WAIT;
		disk.for_requests = Max(disk.for_requests, STEPS_FOR_REQUEST);
	}
	disk.reads = pgBufferUsage.shared_blks_read;
	disk.sleeps = sleeps;
	disk.watched = WATCHED_TRANSACTIONS;
}

/* A slot that was reached long after its request says nothing of the disk. */
static void
note_latency(void)
{
	px_usec now;
	px_usec age;

	if (ahead.reached_at == 0)
		return;
	now = paxos_now_us();
	age = now - entry_of(ahead.slot)->requested_at;
	if (now - ahead.reached_at >= age / 4)
	{
		disk.latency_us[1] = disk.latency_us[0];
		disk.latency_us[0] = age;
	}
	ahead.reached_at = 0;
}

/* Until that share of the latency has passed for the slot.  0 unless somebody waits for the learner. */
static long
time_left_ms(px_slot slot, double share)
{
	px_usec until = entry_of(slot)->requested_at +
					(px_usec) (share * (double) Min(disk.latency_us[0], disk.latency_us[1]));
	px_usec now = paxos_now_us();

	return slot <= ahead.looked && until > now && paxos_queue_anyone_waits()
			   ? (long) ((until - now) / 1000)
			   : 0;
}

/* Counts a step.  Returns whether to look ahead. */
static inline bool
is_cold_step(void)
{
	if (unlikely(disk.reads != pgBufferUsage.shared_blks_read))
		note_reads();
	if (likely(disk.for_requests == 0))
		return false;
	note_latency();
	disk.for_requests = --disk.after_wait == 0 ? 0 : disk.for_requests - 1;
	disk.after_others = Max(disk.after_others - 1, 0);
	return true;
}

static bool
look(void (*function)(PaxosLook *look, void *arg))
{
	int requests;
	bool succeeded = paxos_look(function, NULL, &requests);

	if (disk.after_wait > 0)
		disk.for_requests = Min(disk.for_requests + requests * STEPS_FOR_REQUEST, STEPS_AFTER_WAIT);
	return succeeded;
}

/* ---- the log ---- */

static void
add_command(PaxosLook *look, px_slot slot, px_bytes bytes)
{
	PaxosCommand command;
	const PaxosWriteSet *small = &command.u.set;

	if (!paxos_command_decode((const char *) bytes.data, bytes.len, &command))
		return;
	paxos_prefetch_add_ops(look, &ahead.queue, slot, &command);
	ahead.rows += paxos_prefetch_count_ops(&command);
	if (command.kind != PAXOS_COMMAND_SET || small->n_rows > LOG_ROWS || small->n_parts > 0 ||
		PaxosSetDefines(small))
		return;
	paxos_prefetch_add_rows(look, &ahead.queue, slot, small, 0, small->n_rows);
	ahead.rows += small->n_rows;
	entry_of(slot)->has_set = true;
}

/* The rows of a set of this node have just been stored by its session. */
static void
add_value(PaxosLook *look, px_slot slot, const px_value_view *value)
{
	px_batch_view batch;
	uint32_t at = 0;

	while (value->kind == PX_VALUE_BATCHES && px_value_next_batch(value, &at, &batch))
	{
		bool is_own = batch.origin == paxos_shared->node_id;
		int requests = paxos_look_requests(look);
		px_command_view command;
		uint32_t in_batch = 0;

		while (!(is_own && batch.alone) && px_batch_next_command(&batch, &in_batch, &command))
			add_command(look, slot, command.bytes);
		if (!is_own && paxos_look_requests(look) > requests)
			disk.after_others = STEPS_AFTER_OTHERS;
	}
	ahead.rows += value->parts.len / BYTES_AS_ROW;
}

/* An entry that raises an error is not looked at again. */
static void
add_next_entry(PaxosLook *look)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos prefetch entry", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(cxt);
	px_slot slot = ++ahead.looked;
	px_value_view value = ahead.value;
	px_entry entry;

	*entry_of(slot) = (Entry){.rows_before = ahead.rows++};
	if (slot == ahead.slot || (paxos_log_get(slot, &entry) && px_value_open(entry.value, &value)))
		add_value(look, slot, &value);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
}

/* Is there an entry to add, within so many rows of the slot that is being applied? */
static bool
has_entry_within(uint64 rows, px_slot chosen)
{
	return ahead.looked < ahead.slot ||
		   (ahead.looked < chosen && ahead.rows - entry_of(ahead.slot)->rows_before < rows);
}

static bool
slot_has_waiting_rows(void)
{
	return ahead.queue.n > 0 && ahead.queue.waiting[0].slot <= ahead.slot;
}

static void
look_at_log(PaxosLook *look, void *arg)
{
	px_slot chosen = paxos_acceptor_look().chosen;

	while (has_entry_within(LOG_ROWS, chosen))
		add_next_entry(look);
	if (slot_has_waiting_rows() && time_left_ms(ahead.slot, SHARE_ON_LATCH) == 0)
		paxos_prefetch_advance(look, &ahead.queue, ahead.slot);
}

/*
 * A read cannot be interrupted.  The reads of an entry that is chosen meanwhile would begin late, and its client would
 * wait for both.  So a share of the expected time is spent on the latch.
 */
static void
request_until_slot_is_ready(void)
{
	for (;;)
	{
		long ms = time_left_ms(ahead.slot, SHARE_ON_LATCH);

		/* A look has its own cost, so a learner that is far behind adds many entries at once. */
		if (has_entry_within(LOG_ROWS / 2, paxos_acceptor_look().chosen) ||
			(ms == 0 && slot_has_waiting_rows()))
		{
			if (!look(look_at_log))
				return;
			continue;
		}
		if (ms == 0)
			return;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, ms,
						 WAIT_EVENT_DATA_FILE_PREFETCH);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
}

static void
note_request(px_slot slot)
{
	entry_of(slot)->requested_at = paxos_now_us();
}

static void
prepare_slot(void)
{
	bool starts_over = ahead.looked < ahead.slot || ahead.looked >= ahead.slot + LOG_ROWS;

	if (ahead.slot == 0 || ahead.is_prepared)
		return;
	ahead.is_prepared = true;
	ahead.queue.cxt = TopMemoryContext;
	ahead.queue.on_request = note_request;
	if (starts_over)
		ahead.looked = ahead.slot - 1;
	paxos_prefetch_keep_from(&ahead.queue, starts_over ? PG_UINT64_MAX : ahead.slot);
	ahead.reached_at = paxos_now_us();
	request_until_slot_is_ready();
}

void
paxos_prefetch_begin(void)
{
	ahead.reached_at = 0;
	disk.reads = pgBufferUsage.shared_blks_read;
	if (disk.watched > 0 && --disk.watched > 0)
		disk.sleeps = paxos_look_sleeps();
}

void
paxos_prefetch_end(void)
{
	PaxosLearnerReads reads = PAXOS_READS_NOTHING;

	note_latency();
	if (disk.reads != pgBufferUsage.shared_blks_read)
		note_reads();
	if (disk.for_requests > 0)
		reads = disk.after_others > 0 ? PAXOS_READS_ROWS_OF_OTHERS : PAXOS_READS_OWN_ROWS;
	if (pg_atomic_read_u32(&paxos_shared->learner_reads) != reads)
		pg_atomic_write_u32(&paxos_shared->learner_reads, reads);
}

bool
paxos_prefetch_is_under_way(px_slot slot)
{
	return disk.for_requests > 0 && time_left_ms(slot, 1) > 0;
}

void
paxos_prefetch_slot(px_slot slot, const px_value_view *value)
{
	note_latency();
	ahead.slot = slot;
	ahead.value = *value;
	ahead.is_prepared = false;
}

void
paxos_prefetch_op(void)
{
	if (is_cold_step())
		prepare_slot();
}

/* ---- a large set ---- */

static void
look_at_set(PaxosLook *look, void *arg)
{
	PaxosPrefetchQueue queue = {.cxt = CurrentMemoryContext};
	int from = Max(set.looked, set.row - SET_ROWS_BACK);

	set.looked = Min(set.row + SET_ROWS, set.n_rows);
	paxos_prefetch_add_rows(look, &queue, 0, set.body, from, set.looked);
	paxos_prefetch_finish(look, &queue);
}

void
paxos_prefetch_set_row(const PaxosWriteSet *body, int row)
{
	if (body != NULL)
	{
		/* The parts of a set have one address. */
		if (body != set.body || body->n_rows != set.n_rows || row <= set.row)
			set.looked = 0;
		set.body = body;
		set.n_rows = body->n_rows;
		set.row = row;
	}
	if (!is_cold_step())
		return;
	prepare_slot();
	if (set.row >= set.looked && (ahead.slot == 0 || !entry_of(ahead.slot)->has_set))
		(void) look(look_at_set);
}
