/*
 * slots.c
 *	  The learner's work: applies chosen slots in order, each in one transaction with the watermark
 *	  that says so, and tells waiting sessions what became of their commands.
 *
 * Not its business: whether a slot is chosen (the acceptor says so), how its value is carried out
 * (apply/execute.c), how the row paxos.replicated is kept (replicated/watermark.c), the cells of
 * sessions (session/queue.c).
 *
 * A transaction applies one slot, or several when several are waiting.  It runs
 * without subtransactions.  If a command throws, all of it is rolled back; the
 * slots before the thrower's are applied again, and the thrower's slot then runs
 * alone and carefully: one subtransaction per command.  (DDL always has one: it
 * fails more often, and never in bulk.)  An error of the command itself is its
 * result.  Every other error is of the surroundings and leaves no trace: the
 * slot has not been applied, and is retried.  If the error stays, learner/failure.c
 * finds out whether the other members have it, too.
 *
 * Invariants:
 * - The tables and paxos.replicated change together or not at all; so applied
 *	 in shared memory, published after the commit, never exceeds what any
 *	 snapshot taken afterwards shows (protocol.md § 9).
 * - applied <= chosen, and what is applied at a slot is the value chosen there:
 *	 only entries at or below the acceptor's chosen watermark are committed, and a
 *	 value that fails its checksum is never applied.  The one behind them may be carried out
 *	 ahead (learner/ahead.c).
 * - 'committed' (learner/state.h) equals the row in the table as of the last
 *	 commit; 'working' is thrown away with its transaction.
 * - A session is told its result only after the commit.
 *
 * The transaction does not wait for its flush: after a crash of the server the
 * log, which was flushed, still has the slots, and the watermark that went down
 * with the tables says where to begin.  Truncation must not use that watermark:
 * it may fall back in a crash.  So the learner remembers where each commit
 * record ended in the WAL and publishes as 'durable' what has been flushed.
 */
#include "postgres.h"

#include <sched.h>

#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "acceptor/divergence.h"
#include "acceptor/log.h"
#include "acceptor/staleness.h"
#include "acceptor/truncate.h"
#include "apply/command.h"
#include "apply/execute.h"
#include "apply/execute_set.h"
#include "apply/open_table.h"
#include "base/alarm.h"
#include "base/error.h"
#include "base/idle_node.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/stand_aside.h"
#include "ddl/origin/propagate.h"
#include "feed/change_wait.h"
#include "learner/ahead.h"
#include "learner/catchup.h"
#include "learner/failure.h"
#include "learner/slots.h"
#include "learner/state.h"
#include "learner/temporary.h"
#include "logical/decoding.h"
#include "parallel_apply/leader.h"
#include "prefetch/learner.h"
#include "prepared/apply.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "replicated/held.h"
#include "replicated/history.h"
#include "replicated/parts.h"
#include "replicated/request.h"
#include "replicated/server.h"
#include "replicated/turn.h"
#include "replicated/watermark.h"
#include "replicated/window.h"
#include "roles/ddl_pause.h"
#include "session/fitness.h"
#include "session/queue.h"
#include "session/running_command.h"
#include "session/wake.h"
#include "session/yield.h"
#include "snapshot/load.h"
#include "tables/damage.h"
#include "tables/library.h"

/* One transaction takes no more than this, so that results and the watermark
 * keep moving while the learner is far behind. */
#define BATCH_SLOTS PAXOS_OUTCOME_SLOTS
#define BATCH_BYTES (2 * 1024 * 1024)
#define BATCH_US UINT64CONST(100000)

/*
 * Locks outside of paxos_lock_for_apply (catalogs under DDL) are waited for only so long; then it
 * is an error of the surroundings.  At the first attempt shorter: it may be the lock of somebody
 * who came behind our look, and whom the next look finds.
 */
#define APPLY_FIRST_LOCK_TIMEOUT_MS 50
#define APPLY_LOCK_TIMEOUT_MS 1000

/*
 * While no session of this node waits, slots that come one by one are gathered
 * for so long after the last transaction: a transaction costs more than most
 * commands, and plain reads here are older by no more than this.
 */
#define GATHER_US UINT64CONST(5000)

/*
 * The learner works so long between two offers of its processor, for each may cost it what it has in the caches.  And it
 * makes none in a transaction that has lasted GIVE_WAY_US: where processors are scarce it would fall behind.
 */
#define KEEP_ON_US UINT64CONST(100)
#define GIVE_WAY_US UINT64CONST(20000)

/*
 * A session has so long to take its turn.  One that has taken it is waited for
 * as long as it takes, with an alarm after a while.
 */
#define TURN_TAKE_US UINT64CONST(2000000)
#define TURN_ALARM_US UINT64CONST(10000000)
#define TURN_LOOK_MS 100

static PaxosReplicated working;

static px_slot at_slot = 0;      /* being applied, for errors */
static px_slot careful_slot = 0; /* to be run alone with subtransactions */

static px_entry repaired; /* came from another member; slot 0: none */
static px_entry ahead;    /* not known chosen; while paxos_applying_ahead */

/*
 * Turns.  A slot that holds a write set of this node is tried by giving its session its
 * turn; when that is over and nothing came of it, it is applied like any other.  So is
 * one with a set that a parallel apply worker has.
 */
static px_slot turn_over = 0;

static px_usec last_applied_at = 0; /* when the last transaction ended */

/* Commit records not known flushed yet, oldest first. */
#define MAX_UNFLUSHED 64
typedef struct Unflushed
{
	XLogRecPtr end;
	px_slot applied;
} Unflushed;

static Unflushed unflushed[MAX_UNFLUSHED];

/*
 * ---- one transaction ----
 */

/*
 * The value of a slot, checked; false if this node's log has none that can be
 * applied.
 */
static bool
read_value(px_slot slot, px_entry *entry, px_value_view *view)
{
	if (paxos_applying_ahead)
		*entry = ahead;
	else if (slot == repaired.slot)
		*entry = repaired;
	else if (!paxos_log_get(slot, entry))
		return false;
	if (px_value_open(entry->value, view))
		return true;
	paxos_log_damaged(slot);
	return false;
}

/* Has another process made the changes of this slot? */
static bool
needs_turn(const px_value_view *view)
{
	px_batch_view batch;
	uint32_t pos = 0;

	return view->kind == PX_VALUE_BATCHES && px_value_next_batch(view, &pos, &batch) &&
		   batch.alone &&
		   (batch.origin == paxos_shared->node_id || paxos_parallel_job_of(&batch) != NULL);
}

/*
 * Gathered slots take milliseconds, and nobody waits for them.  But writers wait for this node's acceptor, which the
 * kernel may have put behind this process.  A learner with more to do than one transaction takes keeps its processor.
 */
static void
give_way(px_slot n_slots, px_usec began)
{
	static px_usec back_at = 0;
	px_usec now = paxos_now_us();

	if (now < Max(back_at, began) + KEEP_ON_US || now >= began + GIVE_WAY_US ||
		n_slots > BATCH_SLOTS || paxos_queue_anyone_waits())
		return;
	(void) sched_yield();
	back_at = paxos_now_us();
}

/*
 * Apply first .. last, or as many of them as one transaction shall take, and
 * commit.  Stops before a slot whose value cannot be had; working.applied says
 * how far it came.
 *
 * Stops before a slot with a write set that needs a turn, too: what is before it is committed
 * first, and then its session or worker may have its turn.  If that is the first of all, it is judged,
 * and true returned; nothing has been done then.
 */
static bool
apply_transaction(px_slot first, px_slot last, bool careful, px_value_view *judged,
				  PaxosOutcome *outcome)
{
	bool judging = false;
	px_usec began = paxos_now_us();
	uint64 bytes = 0;
	Relation replicated;

	paxos_execute_begin(&working, outcome, paxos_learner.batch_cxt);
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	MemoryContextSwitchTo(paxos_learner.value_cxt);
	replicated = paxos_replicated_open();
	paxos_window_begin();
	paxos_part_begin();
	paxos_prepared_begin();
	paxos_prefetch_begin();

	for (px_slot slot = first; slot <= last; slot++)
	{
		px_entry entry;
		px_value_view view;

		at_slot = slot;
		if (!read_value(slot, &entry, &view))
			break;
		if (slot != turn_over && needs_turn(&view))
		{
			judging = slot == first;
			if (judging)
			{
				*judged = view;
				paxos_execute_judge(slot, &view);
			}
			break;
		}
		paxos_prefetch_slot(slot, &view);
		paxos_execute_value(slot, &view, careful);
		bytes += entry.value.len;
		if (slot < last)
			give_way(last - first + 1, began);
		MemoryContextReset(paxos_learner.value_cxt);
		if (outcome->slots >= BATCH_SLOTS || bytes >= BATCH_BYTES ||
			(slot < last && paxos_now_us() - began > BATCH_US) || outcome->ends_transaction)
			break;

		/* Its consumer is to see the transactions one by one. */
		if (slot < last && paxos_decoding_has_slot())
			break;
		if (slot < last && paxos_prefetch_is_under_way(slot + 1))
			break;
	}
	paxos_prefetch_end();
	paxos_execute_end();
	if (outcome->slots > 0 && !judging)
		paxos_window_save(&working);
	if (outcome->slots > 0 && !judging &&
		!paxos_replicated_write(replicated, &paxos_learner.committed, &working))
	{
		paxos_learner.loaded = false; /* what it says now is looked at anew */
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("%s.%s was changed by another process", PAXOS_SCHEMA, "replicated")));
	}
	table_close(replicated, NoLock);
	PopActiveSnapshot();
	if (paxos_applying_ahead)
	{
		px_usec done = paxos_now_us();

		paxos_ahead_await(&ahead);
		outcome->waited_us = paxos_now_us() - done;
	}
	if (outcome->slots > 0 && !judging)
		paxos_turn_commits(working.applied);
	CommitTransactionCommand();
	MemoryContextSwitchTo(paxos_learner.batch_cxt);
	return judging;
}

/*
 * ---- a session's turn ----
 */

/* Sleep until somebody sets the latch, or for so long. */
static void
wait_for_session(long ms)
{
	PAXOS_SLEEP(ms, "PaxosLearnerTurn");
}

/*
 * The session with this set is told to commit, and waited for: first with a bound,
 * within which it must say that it will; from there on without one, because it may have
 * committed.  No transaction is open here meanwhile, and no lock is held.
 */
static bool
session_commits(const px_command_view *command, const px_batch_view *batch, px_slot slot)
{
	px_usec began = paxos_now_us();
	PaxosPatience patience = paxos_patience_begin();
	bool alarmed = false;

	paxos_fitness_work_end();
	paxos_turn_write(slot, &paxos_learner.committed, &working);
	paxos_learner.turn_given = true;
	if (!paxos_queue_give_turn(command->cell, command->generation, batch->incarnation,
							   batch->sequence))
	{
		paxos_learner.turn_given = false;
		return false;
	}
	while (!paxos_queue_turn_taken(command->cell, command->generation))
	{
		if (paxos_patience_over(&patience, TURN_LOOK_MS * 1000, TURN_TAKE_US) &&
			paxos_queue_withdraw_turn(command->cell, command->generation))
		{
			paxos_learner.turn_given = false;
			return false;
		}
		wait_for_session(TURN_LOOK_MS);
	}
	while (!paxos_queue_turn_over(command->cell, command->generation))
	{
		if (paxos_now_us() > began + TURN_TAKE_US)
			paxos_idle_wake(GetPGProcByNumber(command->cell)->pid);
		if (!alarmed && paxos_now_us() > began + TURN_ALARM_US)
		{
			alarmed = true;
			paxos_alarm_raise(PAXOS_ALARM_STUCK, slot,
							  "the session that commits this slot has not finished");
			ereport(LOG, (errmsg("paxos learner: the session that commits slot " UINT64_FORMAT
								 " has not finished",
								 slot)));
		}
		wait_for_session(TURN_LOOK_MS);
	}
	paxos_learner.turn_given = false;
	if (alarmed)
		paxos_alarm_clear_range(PAXOS_ALARM_STUCK, 0, PG_INT64_MAX);
	return true;
}

/* The same for a write set of another node.  False: its worker has ended meanwhile. */
static bool
worker_commits(const px_batch_view *batch, px_slot slot)
{
	PaxosJob *job = paxos_parallel_job_of(batch);

	if (job == NULL)
		return false;
	paxos_turn_write(slot, &paxos_learner.committed, &working);
	paxos_running_begin((PaxosCommandPlace){slot, 0}, false);
	paxos_parallel_give_turn(job);
	(void) paxos_running_leave(); /* the worker may have committed */
	return true;
}

/*
 * Has the session committed the slot?  It says so in its commit; if it has not come to
 * that, the table knows: the watermark is part of its transaction.
 */
static bool
has_committed(px_slot slot, ItemPointer tid, PaxosRequests *requests)
{
	Relation replicated;
	PaxosReplicated now;

	if (paxos_turn_committed(slot, tid, requests))
		return true;
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	replicated = paxos_replicated_open();
	memset(&now, 0, sizeof(now));
	paxos_replicated_read(replicated, &now);
	table_close(replicated, NoLock);
	PopActiveSnapshot();
	CommitTransactionCommand();
	MemoryContextSwitchTo(paxos_learner.batch_cxt);
	*tid = now.tid;
	*requests = now.requests;
	return now.applied == working.applied && now.digest == working.digest;
}

/*
 * The slot holds a write set, which has been judged.  If it is certified and its session
 * or worker waits, that commits it.  True: the slot is applied, and 'working' says
 * how.
 *
 * turn_over is set only when no session can have the turn any more.  Set too early, the
 * learner would apply the set itself, find its own session's locks in the way, and have
 * it told that it lost.
 */
static bool
run_turn(px_slot slot, const px_value_view *view, PaxosOutcome *outcome)
{
	px_batch_view batch;
	px_command_view command;
	uint32_t pos = 0;
	ItemPointerData tid;
	PaxosRequests requests;
	bool own;

	if (!px_value_next_batch(view, &pos, &batch))
		elog(ERROR, "slot " UINT64_FORMAT " has lost its batch", slot);
	pos = 0;
	own = batch.origin == paxos_shared->node_id;
	if (outcome->certified_keys == NULL || !px_batch_next_command(&batch, &pos, &command) ||
		!(own ? session_commits(&command, &batch, slot) : worker_commits(&batch, slot)) ||
		!has_committed(slot, &tid, &requests))
	{
		turn_over = slot;
		return false;
	}
	working.tid = tid;
	working.requests = requests;
	paxos_window_row_committed(&working, slot, outcome->certified_keys, outcome->n_certified_keys);
	if (outcome->certified_parts != 0)
		paxos_part_finished(&working, batch.origin, outcome->certified_parts);
	outcome->notifies |= !own; /* a worker may have left some for the notifier */
	return true;
}

/*
 * ---- publication, after the commit ----
 */

static void
note_unflushed(XLogRecPtr end, px_slot applied)
{
	/* When the list is full the youngest waits for a little more. */
	if (paxos_learner.n_unflushed == MAX_UNFLUSHED)
		paxos_learner.n_unflushed--;
	unflushed[paxos_learner.n_unflushed].end = end;
	unflushed[paxos_learner.n_unflushed].applied = applied;
	paxos_learner.n_unflushed++;
}

/* The highest slot whose commit record has been flushed, or 0 if none more. */
static px_slot
take_flushed(void)
{
	XLogRecPtr flushed;
	px_slot durable = 0;
	int n = 0;

	if (paxos_learner.n_unflushed == 0)
		return 0;
	flushed = GetFlushRecPtr(NULL);
	while (n < paxos_learner.n_unflushed && unflushed[n].end <= flushed)
		durable = unflushed[n++].applied;
	if (n > 0)
	{
		memmove(unflushed, unflushed + n, sizeof(Unflushed) * (paxos_learner.n_unflushed - n));
		paxos_learner.n_unflushed -= n;
	}
	return durable;
}

void
paxos_learner_publish_durable(void)
{
	px_slot durable = take_flushed();

	if (durable == 0)
		return;
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->durable = durable;
	LWLockRelease(paxos_learner_lock);
}

static void
publish(uint64 gaps)
{
	px_slot durable = take_flushed();
	px_acceptor acceptor = paxos_acceptor_look();

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	PX_ASSERT(paxos_learner.committed.applied >= paxos_shared->applied || !paxos_learner.loaded);
	paxos_shared->applied = paxos_learner.committed.applied;
	if (durable != 0)
		paxos_shared->durable = durable;
	paxos_shared->digest = paxos_learner.committed.digest;
	paxos_shared->log_time_us = paxos_learner.committed.log_time_us;
	paxos_shared->origins = paxos_learner.committed.origins;
	paxos_shared->gaps_seen += gaps;
	paxos_shared->stuck = false;
	paxos_shared->stuck_why[0] = '\0';
	paxos_shared->stuck_slot = 0;
	paxos_held_publish(&paxos_learner.committed);
	paxos_fresh_note(&acceptor);
	LWLockRelease(paxos_learner_lock);
}

static void
tell(const PaxosOutcome *outcome)
{
	ListCell *lc;

	/*
	 * Watermark first: a session that has its result and then waits for a read
	 * index must find its own slot applied.
	 */
	publish(outcome->gaps);
	if (!paxos_witness)
		paxos_divergence_applied(paxos_learner.committed.applied - outcome->slots + 1,
								 (int) outcome->slots, outcome->digests);
	paxos_change_wait_write(&outcome->changed, paxos_learner.committed.applied);

	/* who has a result finds it counted */
	pg_atomic_fetch_add_u64(&paxos_shared->n_applied_slots, outcome->slots);
	pg_atomic_fetch_add_u64(&paxos_shared->n_applied_commands, outcome->commands);
	pg_atomic_fetch_add_u64(&paxos_shared->n_conditions_not_met, outcome->not_met);
	pg_atomic_fetch_add_u64(&paxos_shared->n_command_errors, outcome->errors);

	/* Results before settlements: what was executed is not unknown. */
	paxos_queue_deliver(outcome->deliveries);
	foreach (lc, outcome->settlements)
	{
		PaxosSettlement *s = lfirst(lc);

		paxos_queue_settle(s->old_incarnation, s->old_last, s->new_incarnation);
		paxos_learner.removal_applied = s->new_incarnation == PAXOS_NO_MORE_INCARNATIONS;
	}
	paxos_queue_applied(paxos_learner.committed.applied);
	paxos_ddl_confirm(paxos_learner.committed.applied);
	paxos_change_wait_ring(&outcome->changed);
	paxos_lock_wait_call(&outcome->freed);
	if (outcome->notifies)
		paxos_wake_notifier();

	/*
	 * The proposer learns of what is applied when it looks next; only what it
	 * must act on is worth a wake-up: batches to be sent again, and room for
	 * those that wait in the queue.
	 */
	if (outcome->gaps > 0 || outcome->settlements != NIL)
		paxos_wake_proposer();
	else if (paxos_queue_pending())
		paxos_wake_proposer_for_commands();
}

static void
apply_context(void *arg)
{
	if (at_slot != 0)
		errcontext("applying slot " UINT64_FORMAT ", command %u", at_slot,
				   paxos_execute_at_command());
}

/*
 * A slot is chosen, and the own log does not have it or has it damaged.  Another
 * member's entry is the same value (protocol.md § 11.1).
 */
static bool
fetch_instead(px_slot slot)
{
	volatile bool found = false;

	MemoryContextReset(paxos_learner.repaired_cxt);
	repaired.slot = 0;
	if (paxos_learner.attempts == 0)
		ereport(LOG, (errmsg("paxos learner: slot " UINT64_FORMAT
							 " is missing or damaged in this node's log; asking the other members",
							 slot)));
	PG_TRY();
	{
		px_entry entry;

		found = paxos_catchup_entry(slot, paxos_learner.repaired_cxt, &entry);
		if (found)
			repaired = entry;
	}
	PG_CATCH();
	{
		ErrorData *edata = paxos_learner_take_error();

		paxos_catchup_close();
		paxos_learner_trouble(slot, edata->message);
		FreeErrorData(edata);
		return false;
	}
	PG_END_TRY();
	if (!found)
		paxos_learner_trouble(
			slot,
			"its value is missing or damaged in this node's log, and no member that can be reached has it");
	return found;
}

/* Nothing is chosen that is not applied.  Is there a value to go ahead with?  Then it stands in 'ahead'. */
static bool
find_ahead(px_slot slot)
{
	MemoryContext old;
	bool found;

	if (careful_slot == slot || paxos_learner.turn_given || paxos_learner.attempts > 0)
		return false;
	old = MemoryContextSwitchTo(paxos_learner.batch_cxt);
	found = paxos_ahead_find(slot, &ahead);
	MemoryContextSwitchTo(old);
	return found;
}

/*
 * Apply what is chosen and not applied, one transaction's worth.  True if the
 * watermark moved or something else is to be tried at once.
 */
bool
paxos_learner_apply(px_slot chosen)
{
	px_slot first = paxos_learner.committed.applied + 1;
	px_slot last = Min(Max(chosen, first), paxos_failure_limit());
	bool goes_ahead = chosen < first;
	bool careful = careful_slot == first;
	volatile bool more = true;
	ErrorContextCallback callback;
	px_usec began;
	PaxosOutcome *outcome;
	XLogRecPtr commit_end = InvalidXLogRecPtr;
	volatile bool tried_turn = false;
	px_value_view own_set;

	MemoryContextReset(paxos_learner.batch_cxt);
	if (last < first || (goes_ahead && !find_ahead(first)))
		return false;

	/* Thrown out of a turn: what came of it is looked at when it is over. */
	if (paxos_learner.turn_given)
	{
		if (!paxos_queue_withdraw_turns())
			return false;
		paxos_learner.turn_given = false;
		paxos_learner.loaded = false;
		paxos_learner.identity_seen = 0;
		return true;
	}
	began = paxos_now_us();
	if (paxos_learner.retry_at > began)
		return false;

#ifdef PAXOS_SLOW_LEARNERS
	/* So that a wait for another node that is missing shows (docs/testing.md, "Other servers"). */
	if (paxos_shared->role != PX_LEADER && random() % 2 == 0)
		pg_usleep(random() % 120 * 1000L);
#endif

	if (careful)
		last = first;
	else if (careful_slot > first)
		last = Min(last, careful_slot - 1);

	MemoryContextSwitchTo(paxos_learner.batch_cxt);
	outcome = palloc0(sizeof(PaxosOutcome));
	working = paxos_learner.committed;
	callback.callback = apply_context;
	callback.arg = NULL;
	callback.previous = error_context_stack;

	PG_TRY();
	{
		error_context_stack = &callback;
		paxos_applying = true;
		paxos_applying_ahead = goes_ahead;
		paxos_order_has_waited = false;
		LockTimeout =
			paxos_learner.attempts == 0 ? APPLY_FIRST_LOCK_TIMEOUT_MS : APPLY_LOCK_TIMEOUT_MS;
		if (paxos_learner.attempts > 0 && !goes_ahead)
			pg_atomic_write_u32(&paxos_shared->retrying_pid, MyProcPid);
		paxos_fitness_work_begin();
		tried_turn = apply_transaction(first, last, careful, &own_set, outcome);
		pg_atomic_write_u32(&paxos_shared->retrying_pid, 0);
		if (!tried_turn)
			commit_end = XactLastCommitEnd;
		else if (run_turn(first, &own_set, outcome))
			commit_end = GetXLogInsertRecPtr();
		else
			outcome->slots = 0;
		paxos_fitness_work_end();
		LockTimeout = 0;
		paxos_applying = paxos_applying_ahead = false;
		error_context_stack = callback.previous;
	}
	PG_CATCH();
	{
		ErrorData *edata;
		px_slot slot = at_slot;

		error_context_stack = callback.previous;
		at_slot = 0;
		paxos_fitness_work_end();
		edata = paxos_learner_take_error();
		if (!careful && slot != 0 && paxos_execute_error_is_result(edata))
		{
			careful_slot = slot;
			if (paxos_trace_level >= PAXOS_TRACE_MESSAGES)
				ereport(LOG, (errmsg("paxos learner: slot " UINT64_FORMAT
									 ": a command failed (%s); again with subtransactions",
									 slot, edata->message)));
		}
		else if (slot != 0 && paxos_execute_set_denied(slot, edata))
		{
			ereport(LOG, (errmsg("paxos learner: slot " UINT64_FORMAT
								 ": retrying the write set as a superuser",
								 slot),
						  errdetail("As the owner of its tables, it failed: %s.", edata->message),
						  errhint("Grant the owner the privileges that the indexes need.")));

			/* Only one such slot is remembered, so it is committed by itself. */
			careful_slot = slot;
		}
		else if (goes_ahead)
			paxos_ahead_in_vain(first, edata->message);
		else
		{
			/* The slot of the failure may lie above the first; the slots before
			 * it are not to be held up. */
			careful_slot = slot;
			if (slot == first || slot == 0)
			{
				PaxosAttempt attempt = paxos_execute_attempt();

				if (attempt.slot == first)
					paxos_failure_note(&attempt, edata);
				MemoryContextSwitchTo(paxos_learner.batch_cxt);
				paxos_learner_trouble(
					first, edata->hint == NULL ? edata->message
											   : psprintf("%s (%s)", edata->message, edata->hint));
				if (paxos_order_has_waited)
					paxos_learner.retry_at = 0;
				paxos_learner_clear_temporary(edata, first);
				MemoryContextSwitchTo(TopMemoryContext);
			}
			paxos_learner.identity_seen = 0; /* was the extension dropped? */
		}
		FreeErrorData(edata);
		return true;
	}
	PG_END_TRY();
	at_slot = 0;

	if (outcome->slots == 0 && tried_turn)
		more = true; /* the session's turn is over */
	else if (outcome->slots == 0)
		more = false; /* the value of 'first' cannot be had */
	else
	{
		paxos_learner.committed = working;
		note_unflushed(commit_end, paxos_learner.committed.applied);
		paxos_prepared_committed();
		tell(outcome);
		if (careful)
			careful_slot = 0;
		if (repaired.slot != 0 && repaired.slot <= paxos_learner.committed.applied)
		{
			repaired.slot = 0;
			MemoryContextReset(paxos_learner.repaired_cxt);
		}
		paxos_learner_trouble_is_over();
		last_applied_at = paxos_now_us();
		paxos_histogram_add(&paxos_shared->apply_us, paxos_now_us() - began - outcome->waited_us);
	}
	MemoryContextSwitchTo(TopMemoryContext);

	if (!more)
		return fetch_instead(first);
	return true;
}

/*
 * Read the row; from here on this process is the only one that changes it.  The
 * transaction is flushed, and with it every earlier one: what an earlier life of
 * this process applied is durable from here on.
 */
void
paxos_learner_load(void)
{
	Relation rel;
	PaxosReplicated now;
	px_origin self;
	PaxosRinging any_table;
	PaxosFreed any_lock;

	/* An earlier life may have given a session its turn: the row says what came of it
	 * only when that is over. */
	while (!paxos_queue_withdraw_turns())
		wait_for_session(TURN_LOOK_MS);
	paxos_learner.turn_given = false;
	paxos_parallel_end_all();

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	rel = paxos_replicated_open();
	memset(&now, 0, sizeof(now));
	paxos_replicated_read(rel, &now);
	table_close(rel, NoLock);
	paxos_learner.other_kind =
		now.applied > 0 && paxos_witness != (now.digest == PAXOS_DIGEST_OF_WITNESS);
	paxos_learner.newcomer = paxos_snapshot_needed() || paxos_learner.other_kind;
	paxos_prepared_load();

	pg_atomic_write_u64(&paxos_shared->defined_at, now.applied);
	paxos_listing_changed();

	/* Before the watermark is published: who sees that this node has the data finds it open. */
	if (paxos_learner.newcomer)
		paxos_close_if_replicated();
	else
		paxos_set_closed(paxos_witness && paxos_database_replicated());
	PopActiveSnapshot();
	(void) GetCurrentTransactionId(); /* or there would be nothing to flush */
	ForceSyncCommit();
	CommitTransactionCommand();
	paxos_learner.library_changed = paxos_library_look(true);
	if (!paxos_witness)
		paxos_damage_recall(now.applied);

	paxos_learner.loaded = paxos_learner.removal_applied = false;
	paxos_learner.committed = now;
	paxos_history_gap(paxos_learner.committed.applied);
	paxos_turn_begin(paxos_learner.committed.applied);
	paxos_learner.n_unflushed = 0;
	careful_slot = 0;
	repaired.slot = 0;
	paxos_learner_trouble_is_over();
	paxos_alarm_clear_range(PAXOS_ALARM_STUCK, 0, PG_INT64_MAX); /* of an earlier life */
	paxos_apply_forget();
	paxos_request_reset();
	paxos_window_reset();
	paxos_part_reset();
	turn_over = 0;
	paxos_truncate_reset();
	paxos_failure_load();

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->durable = paxos_learner.committed.applied;
	if (paxos_shared->learner_ended_at != paxos_learner.committed.applied + 1)
		paxos_shared->learner_ends = 0; /* at another slot, or in another cluster */
	LWLockRelease(paxos_learner_lock);
	publish(0);
	if (!paxos_witness && !paxos_learner.other_kind)
		paxos_divergence_begin(paxos_learner.committed.applied, paxos_learner.committed.digest);
	paxos_learner.loaded = true;

	/* Results of an earlier life that were not delivered are lost. */
	self = px_origins_get(&paxos_learner.committed.origins, paxos_shared->node_id);
	if (self.incarnation != 0)
		paxos_queue_lost(self.incarnation, self.last);
	paxos_queue_applied(paxos_learner.committed.applied);
	paxos_change_wait_note_all(&any_table);
	paxos_change_wait_write(&any_table, paxos_learner.committed.applied);
	paxos_change_wait_ring(&any_table);
	paxos_lock_wait_note_all(&any_lock);
	paxos_lock_wait_call(&any_lock);
	paxos_wake_proposer();
	if (paxos_trace_level >= PAXOS_TRACE_ROLES)
		ereport(LOG, (errmsg("paxos learner: node %u starts after slot " UINT64_FORMAT,
							 paxos_shared->node_id, paxos_learner.committed.applied)));
}

/*
 * A value known chosen, and perhaps applied long ago, is damaged in the own log:
 * others may need it from here.
 */
bool
paxos_learner_repair(px_slot slot, px_slot truncated)
{
	volatile bool done = false;

	if (slot <= truncated)
	{
		(void) paxos_alarm_clear(PAXOS_ALARM_CORRUPT_VALUE, slot);
		return true;
	}
	if (paxos_catchup_retry_at() > paxos_now_us())
		return false;
	PG_TRY();
	{
		px_entry entry;

		done = paxos_catchup_entry(slot, paxos_learner.repaired_cxt, &entry);
	}
	PG_CATCH();
	{
		ErrorData *edata = paxos_learner_take_error();

		paxos_catchup_close();
		ereport(LOG, (errmsg("paxos learner: could not repair slot " UINT64_FORMAT ": %s", slot,
							 edata->message)));
		FreeErrorData(edata);
		paxos_learner_back_off();
	}
	PG_END_TRY();
	if (repaired.slot == 0)
		MemoryContextReset(paxos_learner.repaired_cxt);
	return done;
}

/*
 * How long what is chosen may still be gathered; 0: apply now.  Not while
 * behind: then a transaction is full anyway.
 */
px_usec
paxos_learner_may_gather_us(const px_acceptor *a)
{
	px_slot applied = paxos_learner.committed.applied;
	px_usec until = last_applied_at + GATHER_US;
	px_usec now;

	if (a->chosen <= applied || a->chosen - applied >= BATCH_SLOTS / 4 ||
		paxos_queue_anyone_waits())
		return 0;

	/* Longer, but only while more keeps coming; so this is looked at again within GATHER_US. */
	if (paxos_node_is_unused())
		until = Max(until, Min(a->heard_at + GATHER_US, last_applied_at + PAXOS_UNUSED_GATHER_US));
	now = paxos_now_us();
	return now < until ? until - now : 0;
}
