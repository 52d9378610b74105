/*
 * propose.c
 *	  Ordinary transactions on consensus tables, where they run: what they change is put
 *	  together and proposed before the commit, and committed in its turn
 *	  (architecture.md § 6, protocol.md § 6).
 *
 * Owns: the way of a set from XACT_EVENT_PRE_COMMIT to its turn.  Not its business: what is
 * captured (writeset/capture.c) and how it is put together (writeset/assemble.c); what features
 * add (hooks/write_sets.c); whose turn it is (replicated/turn.c); how the transaction ends
 * behind it (writeset/commit.c); what a set does at its slot (apply/write_set.c); what a statement
 * hears that was made to make way (writeset/cancel.c).
 *
 * A transaction runs as PostgreSQL runs it: any WHERE, join, function, savepoint.  Its
 * row locks and unique index entries are this node's alone; the rest of the cluster
 * hears of it when it commits.  Then, in XACT_EVENT_PRE_COMMIT, its *write set* is
 * queued, and the session waits, with all its locks, for one of these:
 *
 *	- its turn: everything below the set's slot is applied here, and nothing that was
 *	  applied since its base has changed one of its keys.  It writes the applied watermark
 *	  and what else belongs to the slot in its own transaction, and commits;
 *	- the verdict "lost": 40001;
 *	- "too old" (replicated/window.c): it proposes again, with a newer base;
 *	- the mark that it must make way for an earlier slot (session/doomed.c): 40001, or 40003
 *	  where it may be certified yet.  A single statement that has changed nothing else needs its transaction
 *	  no more: it is rolled back, and the log says what becomes of the set (writeset/repeat.c);
 *	- cancel, time-out, termination: not sent (57014, 57P03) or unknown (40003).
 *
 * Whatever becomes of the session, its set is decided by the log: if it has gone when
 * its slot comes, and the set is certified, the learner applies it (apply/write_set.c).  Never
 * both: the watermark moves with the rows, in one transaction, once.
 *
 * A heavy set is announced first, and proposed when the other nodes have applied it (parallel_apply/origin.c).
 *
 * base is the applied watermark when the set is proposed, not when the transaction
 * began: what was applied in between has not touched a row this transaction has
 * locked, or else had it make way.  Rows it has merely read are not protected, in READ
 * COMMITTED and REPEATABLE READ as PostgreSQL has them; in SERIALIZABLE they are part of
 * the set (writeset/serializable.c), with the last slot at which they are known to be unchanged.
 *
 * Nothing may fail between the turn and the commit.  Our callback is the last of the
 * PRE_COMMIT callbacks of libraries loaded after ours; PostgreSQL's own work
 * behind it (a full NOTIFY queue, for example) can fail: then the session is told
 * 40003 (writeset/cancel.c), and the set is applied nevertheless.
 *
 * A set that would change what a prepared transaction has pinned waits for that, and is proposed again.  One that is to be
 * prepared itself gets a result instead of a turn (prepared/prepare.c).
 *
 * A statement that stands alone is proposed before its commit, by writeset/repeat.c.
 *
 * State: per transaction, in memory of the transaction; it goes with it.  A crash of the
 * session or the server: as above.
 */
#include "postgres.h"

#include "access/xact.h"
#include "libpq/be-fsstubs.h"
#include "storage/predicate.h"
#include "storage/proc.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "base/require.h"
#include "base/shmem.h"
#include "command/command.h"
#include "command/result.h"
#include "parallel_apply/origin.h"
#include "replicated/history.h"
#include "replicated/pins.h"
#include "replicated/set_feature.h"
#include "replicated/set_index.h"
#include "replicated/turn.h"
#include "replicated/watermark.h"
#include "replicated/window.h"
#include "row_locks/queue.h"
#include "session/doomed.h"
#include "session/hot_rows.h"
#include "session/missed_ddl.h"
#include "session/row_handover.h"
#include "session/send_parts.h"
#include "session/wait.h"
#include "writeset/assemble.h"
#include "writeset/beside.h"
#include "writeset/capture.h"
#include "writeset/commit.h"
#include "writeset/cursor_locks.h"
#include "writeset/extra_rows.h"
#include "writeset/on_commit.h"
#include "writeset/propose.h"
#include "writeset/sent.h"

/* "Too old" is answered by another proposal; who is told so again and again has
 * another trouble. */
#define MAX_PROPOSALS 20
#define MAX_CONFLICTS 1000

typedef struct Proposal
{
	PaxosCapture *set;
	PaxosCommand command;
	bool local;       /* the transaction has changed local tables, too */
	bool may_leave;   /* its set can do without it (writeset/repeat.c) */
	px_slot snapshot; /* the slot that it has read, if reads count */
	uint64 *changed;  /* the keys that the window will note */
	int n_changed;
	PaxosTurnTables tables;
	PaxosAnnouncement announced;
	px_usec waited_us; /* for prepared transactions */
} Proposal;

/* All that a change of would make the set lose. */
static void
publish_keys(const PaxosWriteSet *w)
{
	int n;
	int n_read;
	uint64 *keys = paxos_window_checked(w, &n, &n_read);

	paxos_rotation_let_pass(keys, n);
	paxos_doomed_publish(keys, n);
	pfree(keys);
}

/* Is there anything for the cluster to decide? */
static bool
to_be_proposed(const PaxosCapture *set)
{
	if (set == NULL)
		return false;
	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & ~PAXOS_TABLE_ONLY_READ) != 0)
			return true;
	}
	return set->n_changes > 0 || set->n_truncations > 0 || set->n_truncating > 0 ||
		   set->n_steps > 0 || set->requests != NIL;
}

/*
 * If nothing that a SERIALIZABLE transaction has read was changed up to a later slot, it would have read the same
 * there.  The set then names that slot as its snapshot, so the window need not reach back to the real one.
 */
static px_history_answer
advance_snapshot(PaxosWriteSet *w, const PaxosCapture *set, px_slot to)
{
	PaxosWriteSet reads = {.n_tables = w->n_tables, .tables = w->tables};
	px_history_answer answer = PX_HISTORY_UNCHANGED;
	uint64 *keys;
	int n;
	int n_read;

	if ((!paxos_is_serializable() && set->read_at == 0) || to <= w->snapshot)
		return answer;

	/* 'w' lacks them if they have been sent in parts. */
	reads.n_keys[PAXOS_HOLD_READ] = set->n_keys[PAXOS_HOLD_READ];
	reads.keys[PAXOS_HOLD_READ] = set->keys[PAXOS_HOLD_READ];
	keys = paxos_window_checked(&reads, &n, &n_read);
	if (n_read > 0)
		answer = paxos_history_search(w->snapshot, to, keys, n_read);
	if (answer == PX_HISTORY_UNCHANGED)
		w->snapshot = to;
	pfree(keys);
	return answer;
}

/*
 * The keys of a set are coarser than cluster-wide locks, so it can lose to other rows or to DDL.  If it still
 * has its local locks, nothing that was applied meanwhile has needed them, and a newer base is as valid as the
 * first.  Parts are kept only after a conflict of keys, whose
 * verdict has no DETAIL (apply/execute_set.c).  A heavy set is worth another proposal even without cluster-wide locks.
 */
static bool
may_propose_again(const PaxosWriteSet *w, bool heavy, const PaxosCommandResult *verdict,
				  int attempt)
{
	bool locks = heavy || paxos_locks_tables_everywhere() ||
				 (paxos_row_locks_wanted() && !PaxosSetDefines(w));
	bool has_parts = w->n_parts == 0 || verdict->detail == NULL;

	return locks && has_parts && verdict->sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE &&
		   attempt < MAX_CONFLICTS && paxos_is_doomed() == PAXOS_NOT_DOOMED;
}

void
paxos_writeset_is_heavy(void)
{
	paxos_sent.heavy = true;
}

static bool
is_heavy(void)
{
	return paxos_sent.heavy || (paxos_sent.bytes > 0 && paxos_is_heavy(paxos_sent.bytes));
}

/* This ends the workers of an earlier announcement, for which the set now has too many parts. */
static PaxosAnnouncement
announce(PaxosCommand *command)
{
	PaxosWriteSet *w = &command->u.set;

	paxos_sent_begin_part();
	w->parts_of = paxos_sent.set;
	publish_keys(w); /* so that the workers of other sets spare this transaction */
	paxos_part_announce(command);
	paxos_sent.n = w->n_parts;
	return (PaxosAnnouncement){paxos_sent.set, paxos_sent.n, paxos_turn_base()};
}

/* ---- the steps of a commit ---- */

/* The last chance to add to the transaction.  Pushes a snapshot. */
static void
begin(Proposal *p, bool repeatable)
{
	p->local = paxos_capture_local() || paxos_commit_changed_by_functions();
	p->may_leave = repeatable && !p->local && (MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) == 0;
	PAXOS_EACH_FEATURE (f, before_assembly)
		f->before_assembly(&p->may_leave);
	paxos_writeset_check();
	p->tables = paxos_turn_open_tables();
	if (paxos_is_serializable())
	{
		ReleasePredicateLocks(false, false);
		p->snapshot = paxos_replicated_applied(p->tables.replicated, GetTransactionSnapshot());
	}
	else
		p->snapshot = p->set->read_at;
	PushActiveSnapshot(GetLatestSnapshot());
}

static void
assemble(Proposal *p)
{
	PaxosWriteSet *w = &p->command.u.set;

	p->command.kind = PAXOS_COMMAND_SET;
	*w = paxos_writeset_assemble(p->set);
	w->base = w->snapshot = p->snapshot;
}

/* Does now what would make the turn long, here or on the other nodes. */
static void
prepare_turn(Proposal *p)
{
	PaxosWriteSet *w = &p->command.u.set;

	p->changed = paxos_window_keys_of_set(w, &p->n_changed);
	PAXOS_EACH_FEATURE (f, before_turn)
		f->before_turn(w);
	if (is_heavy())
		paxos_set_index_build_own(w);
	if (is_heavy() && paxos_parallel_possible())
		p->announced = announce(&p->command);

	/* PostgreSQL would close them during the turn, in a time that grows with the square of their number. */
	AtEOXact_LargeObject(true);
}

/* The transaction must be valid at the base.  Certification covers the slots after it. */
static void
choose_base(Proposal *p)
{
	PaxosWriteSet *w = &p->command.u.set;

	if (p->announced.set != 0)
		paxos_parallel_await(&p->announced);
	PAXOS_EACH_FEATURE (f, before_attempt)
		f->before_attempt();

	/* what the snapshot shows is committed, said or not */
	w->base = Max(paxos_turn_base(), p->snapshot);
	(void) advance_snapshot(w, p->set, w->base);
	PAXOS_EACH_FEATURE (f, check)
		f->check();
}

/* Returns true when the session has its turn or the set is prepared, or false with the reason why it gets none. */
static bool
submit(Proposal *p, int attempt, PaxosCommandResult *result)
{
	const PaxosWriteSet *w = &p->command.u.set;
	px_slot decided_at;
	char *bytes;
	Size len;

	/* After a result, this node knows of all DDL that has returned before the transaction's statements. */
	p->command.as_of = paxos_writes_as_of();
	if (attempt > 1)
		p->command.as_of = 0;
	publish_keys(w);
	bytes = paxos_command_encode(&p->command, &len);
	bytes = paxos_submit_set(bytes, len, p->may_leave && w->n_parts == 0, paxos_row_queue_call_next,
							 &len, &decided_at);
	if (bytes == NULL)
		return true;
	if (!paxos_result_decode(bytes, len, result) ||
		(!result->failed && p->command.kind != PAXOS_COMMAND_PREPARE))
		ereport(ERROR, (errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
						errmsg("outcome of the transaction is unknown")));
	return !result->failed;
}

/*
 * PostgreSQL would not wait here, so the other transaction may in turn be waiting for another branch of this one, in
 * another database.  No detector would see that deadlock.
 */
static void
await_prepared(Proposal *p, px_slot blocker, const PaxosCommandResult *result)
{
	if (p->command.kind != PAXOS_COMMAND_PREPARE ||
		paxos_gid_is_hidden(p->command.u.prepare.as->gid) ||
		(LockTimeout > 0 && LockTimeout < DeadlockTimeout))
		paxos_pins_await_lock(blocker, &p->waited_us);
	else if (!paxos_pins_await(blocker, DeadlockTimeout, &p->waited_us))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("could not serialize access due to a prepared transaction"),
						errdetail_internal("%s", result->detail),
						errhint("The transaction might succeed if retried.")));
}

/* Returns only if another attempt can succeed. */
static void
handle_failure(Proposal *p, int attempt, PaxosCommandResult *result)
{
	PaxosWriteSet *w = &p->command.u.set;
	px_history_answer reads;

	PAXOS_EACH_FEATURE (f, after_failure)
		f->after_failure();
	if (paxos_pins_blocker(result) != 0)
	{
		await_prepared(p, paxos_pins_blocker(result), result);
		return;
	}
	if (result->sqlstate == ERRCODE_SNAPSHOT_TOO_OLD && attempt < MAX_PROPOSALS)
		return;
	reads = advance_snapshot(w, p->set, paxos_turn_base());
	if (reads == PX_HISTORY_UNCHANGED && may_propose_again(w, is_heavy(), result, attempt))
	{
		/* A stronger lock on the other nodes would wait for our own workers. */
		if (p->announced.set != 0 && PaxosSetDefines(w) && paxos_locks_tables_everywhere() &&
			paxos_queue_defined() <= w->base)
			p->announced = announce(&p->command);
		PAXOS_EACH_FEATURE (f, before_retry)
			f->before_retry(w->base);
		return;
	}
	if (result->sqlstate == ERRCODE_SNAPSHOT_TOO_OLD)
		result->sqlstate = ERRCODE_T_R_SERIALIZATION_FAILURE;
	if (result->sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE && reads == PX_HISTORY_CHANGED)
		result->detail = pstrdup("A row or table that the transaction has read was changed.");
	if (result->sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE)
		pg_atomic_fetch_add_u64(&paxos_shared->n_conflicts, 1);
	paxos_result_raise(result);
}

/*
 * From here on the cluster has decided, and this transaction stands for the slot on
 * this node.  An error makes the learner apply the set: the outcome is not what an
 * ordinary error would say.
 */
static void
write_slot(const Proposal *p)
{
	MemoryContext caller = CurrentMemoryContext;

	PG_TRY();
	{
		PAXOS_EACH_FEATURE (f, turn_begins)
			f->turn_begins();
		(void) paxos_turn_write_slot(&p->tables, paxos_shared->node_id, &p->command.u.set,
									 p->changed, p->n_changed);
		paxos_sent.decided = true;
	}
	PG_CATCH();
	{
		ErrorData *edata;

		MemoryContextSwitchTo(caller);
		edata = CopyErrorData();
		FlushErrorState();
		ereport(ERROR, (errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
						errmsg("outcome of the transaction is unknown: %s", edata->message),
						errdetail(PAXOS_DECIDED_DETAIL)));
	}
	PG_END_TRY();
}

/* Interrupts are held until the transaction has ended. */
static void
take_turn(const Proposal *p)
{
	paxos_commit_begin(p->local);
	write_slot(p);
	paxos_commit_ready();
}

/* 'as' is NULL for a commit. */
static void
propose(PaxosCapture *set, bool repeatable, PaxosPreparation *as)
{
	MemoryContext old = MemoryContextSwitchTo(set->cxt);
	Proposal p = {set};
	PaxosCommandResult result;

	begin(&p, repeatable);
	assemble(&p);
	if (as == NULL)
		prepare_turn(&p);
	else
	{
		p.command.kind = PAXOS_COMMAND_PREPARE;
		p.command.u.prepare.as = as;
	}
	for (int attempt = 1;; attempt++)
	{
		choose_base(&p);
		if (submit(&p, attempt, &result))
			break;
		handle_failure(&p, attempt, &result);
	}
	if (as == NULL)
		take_turn(&p);
	else
		paxos_sent.decided = true;
	paxos_turn_close_tables(&p.tables);
	PopActiveSnapshot();
	MemoryContextSwitchTo(old);
}

/* ---- when they are taken ---- */

static void
forget(void)
{
	paxos_doomed_unregister();
	memset(&paxos_sent, 0, sizeof(paxos_sent));
	paxos_capture_forget();
}

bool
paxos_writeset_pending(void)
{
	return to_be_proposed(paxos_capture_current());
}

/* Returns whether a feature needs a set in any case. */
static bool
let_features_join(void)
{
	bool needed = false;

	PAXOS_EACH_FEATURE (f, before_commit)
		f->before_commit(&needed);
	return needed;
}

/* Returns false if there is nothing to propose. */
static bool
propose_changes(bool repeatable)
{
	if (!paxos_writeset_pending())
		return false;
	paxos_beside_commit();
	propose(paxos_capture_current(), repeatable, NULL);
	return true;
}

bool
paxos_writeset_certify(void)
{
	(void) let_features_join();
	return propose_changes(true);
}

void
paxos_writeset_begin_anew(void)
{
	if (paxos_capture_current() != NULL)
		paxos_capture_close_files(paxos_capture_current());
	paxos_sent_give_up();
	forget();
}

/*
 * A transaction that changes no consensus table is proposed for its notifications or logical messages only if it changes no
 * local table either.  Otherwise they are about rows that other nodes do not have.
 */
static void
propose_notifications(bool needed)
{
	PaxosExtraRowNeed need = paxos_extra_rows_need();
	PaxosCapture *set = paxos_capture_current();

	if (set != NULL)
		paxos_capture_close_files(set);
	if (!needed && need == PAXOS_EXTRA_NEVER)
		return;
	if (need != PAXOS_EXTRA_ALWAYS && paxos_commit_changed_by_functions())
		return;
	paxos_beside_commit();
	if ((set = paxos_capture_for_notifications()) != NULL)
		propose(set, false, NULL);
}

/* If the set is certified already, writeset/repeat.c has done all this. */
void
paxos_propose_before_commit(void)
{
	bool has_actions = paxos_on_commit_possible();

	if (!paxos_commit_begun())
	{
		bool needed;

		if (has_actions)
			paxos_on_commit_run();
		needed = let_features_join();
		if (!propose_changes(false))
			propose_notifications(needed);
	}
	if (has_actions)
		paxos_on_commit_done();
}

static void
refuse_to_prepare(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot PREPARE a transaction that has used consensus tables and changed "
					"local objects"),
			 errhint("Use two transactions.")));
}

bool
paxos_writeset_prepare(PaxosPreparation *as)
{
	bool needed = let_features_join() && paxos_gid_is_hidden(as->gid);

	paxos_beside_commit();
	if (paxos_capture_local())
		refuse_to_prepare();
	if (!paxos_writeset_pending() && ((!needed && paxos_extra_rows_need() == PAXOS_EXTRA_NEVER) ||
									  paxos_capture_for_notifications() == NULL))
		return false;
	if (paxos_capture_current()->requests != NIL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot PREPARE a transaction that has used a request id")));
	propose(paxos_capture_current(), false, as);
	return true;
}

void
paxos_propose_before_prepare(void)
{
	(void) let_features_join();
	if (paxos_capture_current() != NULL)
		refuse_to_prepare();
}

void
paxos_propose_at_outcome(bool committed)
{
	if (!committed)
		paxos_hand_over(false);
	paxos_sent_give_up(); /* after a commit, of definitions that are no more */
	paxos_commit_end(committed);
	forget();
}

void
paxos_propose_at_prepare(void)
{
	forget();
}

void
paxos_propose_at_rollback(SubTransactionId ended)
{
	paxos_hand_over(true);
	paxos_cursor_locks_keep(ended);
	paxos_capture_cut_off(ended);
}
