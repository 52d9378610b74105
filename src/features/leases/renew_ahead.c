/*
 * renew_ahead.c
 *	  Renewing leases while the learner or the keeper is busy (protocol.md § 9.1).
 *
 * The keeper waits for the result of each heartbeat, and that comes from the learner.  But a heartbeat needs no
 * result.  Once it is chosen, no other node can end this node's sessions at a later slot for 1.2 T.  What remains
 * to be shown is that no earlier slot has ended them.  The tables show that up to the applied watermark, and the
 * rest can be read in the log.
 *
 * So while the learner lags, heartbeats are sent from here, and the chosen slots are read ahead of the learner.
 * When one of these heartbeats turns up in a batch that will be executed, it renews each session that is alive in
 * the tables and that no unapplied command names.  Whether such a command takes effect is not worked out.
 *
 * The same is done while the keeper is late.  Users decide how long its steps take, and some of that time is spent
 * inside PostgreSQL, as when it loads a role with a huge password.  What is done here must therefore depend on nothing
 * but the sessions that this node keeps.
 *
 * The heartbeats also end the sessions whose clients have gone.  The served clock advances only with those that the
 * learner has applied, so no client counts as silent while the node lags: it may be waiting for the learner.
 *
 * A worker that is stuck, gone or frozen gets no such help, and its node loses its sessions.
 *
 * This runs in the notifier, because the keeper may be waiting for any command when the lag begins.
 *
 * State: how far the log has been read, and the last heartbeats.  After a crash or an error, reading begins again
 * at the applied watermark.
 */
#include "postgres.h"

#include <time.h>

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

#include "acceptor/log.h"
#include "base/compat.h"
#include "base/log_rate.h"
#include "base/require.h"
#include "base/secret_hash.h"
#include "base/shmem.h"
#include "base/version.h"
#include "command/compress.h"
#include "core/px_value.h"
#include "leases/keeper.h"
#include "leases/keyed_op.h"
#include "leases/lease_scan.h"
#include "leases/renew_ahead.h"
#include "session/cells.h"
#include "session/wait.h"
#include "tables/table.h"

/* One call reads the log for no longer than this. */
#define READ_US UINT64CONST(50000)

/* Any role's lease can make heartbeats frequent.  At that rate these still span twice the default time to live. */
#define BEATS_REMEMBERED (16 * PX_BEATS_PER_TTL)

typedef struct Beat
{
	px_usec sent_us;
	Size len; /* 0: none */
	char bytes[PAXOS_CELL_BYTES];
} Beat;

/* A session that a command in the log changes, or tries to. */
typedef struct Named
{
	int64 session; /* hash key */
	px_slot slot;  /* of the last such command */
} Named;

static Beat beats[BEATS_REMEMBERED];
static uint64 n_beats = 0;
static px_usec beaten_at = 0;
static px_slot beaten_in = 0; /* the slot in which one turned up last */
static bool awaited = false;  /* the last one has not turned up yet */

static uint64 beaten_by = 0; /* the proposer's incarnation just before the last one was sent */

static px_slot read_to = 0;
static px_origins origins; /* as of read_to */
static HTAB *named = NULL; /* NULL: nothing has been read */

static px_node self = 0;
static px_slot applied = 0; /* as of the start of this call */

/* ------------------------------------------------------------------
 * Is a worker busy?
 * ------------------------------------------------------------------
 */

/* Has a slot been chosen for so long, and is still not applied? */
static bool
lags(px_slot chosen, px_usec now, px_usec for_us)
{
	static px_slot mark = 0;
	static px_usec marked_at = 0;

	if (applied >= mark || chosen < mark)
	{
		mark = chosen;
		marked_at = now;
	}
	return now >= marked_at + for_us;
}

/* Has its heartbeat been due for half an interval?  The first one is due as soon as there is a session. */
static bool
keeper_is_late(px_usec now, px_usec interval_us)
{
	static px_usec on_time_at = 0;

	if (interval_us == 0 || now < paxos_kept_renewed() + interval_us)
		on_time_at = now;
	return now > on_time_at + interval_us / 2;
}

typedef struct Activity
{
	struct timespec used; /* processor time */
	px_usec seen_at;
} Activity;

/* Has the worker run within the last interval?  If 'may_wait', it is enough to be in a transaction. */
static bool
is_working(Activity *activity, int procno, bool may_wait, px_usec now, px_usec interval_us)
{
	const PGPROC *worker = procno >= 0 ? GetPGProcByNumber(procno) : NULL;
	struct timespec used;
	clockid_t clock;

	if (worker == NULL || clock_getcpuclockid(worker->pid, &clock) != 0 ||
		clock_gettime(clock, &used) != 0)
		return false;
	if (used.tv_sec != activity->used.tv_sec || used.tv_nsec != activity->used.tv_nsec ||
		(may_wait && LocalTransactionIdIsValid(PaxosTransactionOf(worker))))
		*activity = (Activity){used, now};
	return now <= activity->seen_at + interval_us;
}

/* ------------------------------------------------------------------
 * Reading the log
 * ------------------------------------------------------------------
 */

static void
forget_log(void)
{
	if (named != NULL)
		hash_destroy(named);
	named = NULL;
	awaited = false;
}

static void
begin_reading(const px_origins *as_applied)
{
	HASHCTL ctl = {.keysize = sizeof(int64), .entrysize = sizeof(Named), .hash = paxos_secret_hash};

	forget_log();
	named = hash_create("paxos sessions in the log", 64, &ctl, HASH_ELEM | HASH_FUNCTION);
	read_to = applied;
	origins = *as_applied;
}

static bool
is_named(int64 session)
{
	const Named *entry = hash_search(named, &session, HASH_FIND, NULL);

	return entry != NULL && entry->slot > applied;
}

/* An INSERT does nothing to a session that exists. */
static void
note_operations(const PaxosKeyedOp *ops, int n, px_slot slot)
{
	for (const PaxosKeyedOp *op = ops; op < ops + n; op++)
	{
		int64 session;

		if (op->table_id != PAXOS_SESSION_TABLE_ID || op->n_key == 0 ||
			op->verb == PAXOS_VERB_INSERT || op->verb == PAXOS_VERB_GET)
			continue;
		session = strtoi64(op->key[0].text, NULL, 10);
		((Named *) hash_search(named, &session, HASH_ENTER, NULL))->slot = slot;
	}
}

/* Write sets need no look: they delete only sessions that have ended (leases/removal.c). */
static void
note_command(px_bytes encoded, px_slot slot)
{
	const char *bytes = (const char *) encoded.data;
	Size len = encoded.len;
	PaxosCommand command;

	if (len > 0 && encoded.data[0] > paxos_protocol_max)
		elog(ERROR, "slot " UINT64_FORMAT " has a command of a newer version", slot);
	if (paxos_command_is_packed(bytes, len))
		bytes = paxos_command_unpack(bytes, &len);
	if (bytes == NULL || !paxos_command_says_keyed(bytes, len) ||
		!paxos_command_decode(bytes, len, &command))
		return;
	if (command.kind == PAXOS_COMMAND_KEYED)
		note_operations(&command.u.keyed, 1, slot);
	else if (command.kind == PAXOS_COMMAND_LIST)
		note_operations(command.u.list.ops, command.u.list.n, slot);
	else
	{
		note_operations(command.u.txn.then_ops.ops, command.u.txn.then_ops.n, slot);
		note_operations(command.u.txn.else_ops.ops, command.u.txn.else_ops.n, slot);
	}
}

/* When this heartbeat was sent; 0 if it is some other command. */
static px_usec
sent_at(px_bytes command)
{
	for (int i = 0; i < lengthof(beats); i++)
	{
		if (beats[i].len == command.len && memcmp(beats[i].bytes, command.data, command.len) == 0)
			return beats[i].sent_us;
	}
	return 0;
}

/* Reads the slot after read_to.  Returns the proof that it has, or 0. */
static px_usec
read_slot(void)
{
	px_slot slot = read_to + 1;
	px_usec proof_us = 0;
	uint32_t pos = 0;
	px_entry entry;
	px_value_view value;
	px_batch_view batch;
	px_config config;

	if (!paxos_log_get(slot, &entry) || !px_value_open(entry.value, &value) ||
		(value.kind == PX_VALUE_CONFIG && !px_value_config(&value, slot, &config)))
		elog(ERROR, "slot " UINT64_FORMAT " is missing or damaged", slot);
	if (value.kind == PX_VALUE_CONFIG)
		px_origins_configure(&origins, &config);
	while (value.kind == PX_VALUE_BATCHES && px_value_next_batch(&value, &pos, &batch))
	{
		px_command_view command;
		uint32_t at = 0;

		if (px_origins_judge(&origins, batch.origin, batch.incarnation, batch.sequence) !=
			PX_EXECUTE)
			continue;
		while (px_batch_next_command(&batch, &at, &command))
		{
			note_command(command.bytes, slot);
			if (batch.origin == self)
				proof_us = px_max64(proof_us, sent_at(command.bytes));
		}
	}
	if (proof_us != 0)
		beaten_in = slot;
	read_to = slot;
	return proof_us;
}

static px_usec
read_log(px_slot chosen)
{
	MemoryContext per_slot =
		AllocSetContextCreate(CurrentMemoryContext, "paxos slot", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(per_slot);
	px_usec until = paxos_now_us() + READ_US;
	px_usec proof_us = 0;

	while (read_to < chosen && paxos_now_us() < until)
	{
		proof_us = px_max64(proof_us, read_slot());
		MemoryContextReset(per_slot);
	}
	MemoryContextSwitchTo(caller);
	if (read_to < chosen)
		SetLatch(MyLatch);
	return proof_us;
}

/* ------------------------------------------------------------------
 * Heartbeats
 * ------------------------------------------------------------------
 */

/* The proposer keeps a batch until it is applied, and has room for only a few.  These are safe in the log. */
static void
release_batches(void)
{
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->own_chosen = px_origins_get(&origins, self);
	LWLockRelease(paxos_learner_lock);
	paxos_wake_proposer();
}

/* Returns false, and leaves the heartbeat as it was, if the command is too large. */
static bool
encode(const PaxosCommand *command, Beat *beat)
{
	Size len;
	char *bytes = paxos_command_encode(command, &len);

	if (len > sizeof(beat->bytes))
		return false;
	memcpy(beat->bytes, bytes, len);
	beat->len = len;
	return true;
}

static uint64
proposer_incarnation(void)
{
	uint64 incarnation;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	incarnation = paxos_shared->incarnation;
	LWLockRelease(paxos_proposer_lock);
	return incarnation;
}

/* A heartbeat has room to end only a few sessions, so their roles take turns. */
static void
add_gone(PaxosCommand *command, Beat *beat)
{
	int n;
	PaxosKept *gone = paxos_kept_strike_all(&n);

	while (n > 0)
	{
		List *served = NIL;
		int left = 0;

		for (int i = 0; i < n; i++)
		{
			if (list_member_oid(served, gone[i].charged))
				gone[left++] = gone[i];
			else if (!is_named(gone[i].s.id))
			{
				served = lappend_oid(served, gone[i].charged);
				paxos_keeper_add_gone(&command->u.txn, self, &gone[i].s);
				if (!encode(command, beat))
					return;
			}
		}
		n = left;
	}
}

static void
send_beat(void)
{
	Beat *beat = &beats[n_beats++ % lengthof(beats)];
	PaxosCommand command = {.kind = PAXOS_COMMAND_TXN};
	uint64 nonce;

	/* The node has its row, so the initial value is never stored.  It tells this heartbeat from all others. */
	if (!pg_strong_random(&nonce, sizeof(nonce)))
		elog(ERROR, "could not generate a random number");
	paxos_keeper_add_beat(&command.u.txn, self, (int64) (nonce >> 2));
	beat->sent_us = beaten_at = paxos_now_us();
	(void) encode(&command, beat);
	add_gone(&command, beat);
	awaited = true;
	beaten_by = proposer_incarnation();
	(void) paxos_submit_and_leave(beat->bytes, beat->len, false);
}

static void
renew(px_slot chosen, const px_origins *as_applied, px_usec interval_us, bool lagging)
{
	px_usec proof_us;
	bool beat_is_due;

	if (named == NULL)
		begin_reading(as_applied);
	StartTransactionCommand();
	proof_us = read_log(chosen);

	/* Its snapshot shows at least 'applied', so together with the log it covers every slot up to the heartbeat. */
	if (proof_us != 0)
		paxos_scan_vouch(self, proof_us, is_named);
	if (proof_us != 0 && beaten_in <= applied)
		paxos_kept_beat(interval_us);

	/* A proposer that restarts forgets the batches that are not chosen yet. */
	if (proof_us == beaten_at || proposer_incarnation() != beaten_by)
		awaited = false;

	/* The keeper is also late when there is no majority, and heartbeats must not pile up then. */
	beat_is_due = paxos_now_us() >= beaten_at + interval_us && (lagging || !awaited);
	if (lagging && (beat_is_due || awaited))
		release_batches();

	/* A new one would replace it, at the end of the queue. */
	if (beat_is_due && !paxos_submit_is_queued())
		send_beat();
	CommitTransactionCommand();
}

static void
report_error(void)
{
	static PaxosLogRate said;
	ErrorData *error;

	MemoryContextSwitchTo(TopMemoryContext);
	error = CopyErrorData();
	FlushErrorState();
	AbortCurrentTransaction();
	forget_log();
	if (paxos_may_log(&said, error->message))
		ereport(LOG, (errmsg("paxos notifier: could not renew leases: %s", error->message)));
	FreeErrorData(error);
}

/* The process outlives a change of cluster, after which the same slots hold other commands.  Returns true then. */
static bool
follow_identity(void)
{
	static pg_uuid_t cluster;
	bool changed;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	changed = self != paxos_shared->node_id ||
			  memcmp(&cluster, &paxos_shared->cluster_id, sizeof(cluster)) != 0;
	self = paxos_shared->node_id;
	cluster = paxos_shared->cluster_id;
	LWLockRelease(paxos_identity_lock);
	return changed;
}

void
paxos_renew_ahead(void)
{
	static Activity of_learner;
	static Activity of_keeper;
	px_usec interval_us = px_beat_interval(paxos_kept_shortest());
	px_usec now = paxos_now_us();
	px_acceptor acceptor = paxos_acceptor_look();
	px_origins as_applied;
	int learner;
	bool lagging;
	bool late;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	applied = paxos_shared->applied;
	as_applied = paxos_shared->origins;
	learner = paxos_shared->stuck ? -1 : paxos_shared->learner_procno;
	LWLockRelease(paxos_learner_lock);

	if (interval_us == 0 || paxos_kept_renewed() > beaten_at)
		awaited = false;
	if (follow_identity() || read_to < acceptor.truncated || (applied >= read_to && !awaited))
		forget_log();
	lagging = lags(acceptor.chosen, now, interval_us / 2);
	late = keeper_is_late(now, interval_us);
	if (!(lagging || late) || interval_us == 0 || learner < 0)
		return;

	/* A snapshot has just been loaded.  The entries that are left below it may never have been chosen. */
	if (applied < acceptor.truncated)
		return;

	/* The learner may be waiting for the disk.  The keeper waits for nothing that takes long. */
	if (lagging ? !is_working(&of_learner, learner, true, now, interval_us)
				: !is_working(&of_keeper, paxos_shared->keeper_procno, false, now, interval_us))
		return;
	if (!paxos_member_here())
		return;

	PG_TRY();
	{
		renew(acceptor.chosen, &as_applied, interval_us, lagging);
	}
	PG_CATCH();
	{
		report_error();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
}
