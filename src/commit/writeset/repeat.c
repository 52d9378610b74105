/*
 * repeat.c
 *	  A statement that stands alone, and was overtaken by another node, is carried out again on
 *	  the newer state; its client sees the last attempt only.
 *
 * Owns: that loop, and which statements and errors it is for.  Not its business: what an attempt
 * has changed, and the verdict on it (writeset/propose.c); what is said to the client meanwhile
 * (writeset/answer.c); keyed operations, which are decided at their slot and need no second attempt
 * (keyed/plan.c).
 *
 * A transaction cannot begin again while it commits, and by then its rows have been sent.  So an
 * attempt is all that the commit of a lone statement would do, done early, in a subtransaction:
 * the plan runs in a query of its own with a new snapshot, immediate and deferred triggers fire,
 * and the write set is proposed.  If it is certified, the session has its turn, and what is left
 * is the commit.  Else the subtransaction is rolled back.  The query that PostgreSQL has made
 * for the statement never runs; it is only told how many rows there were.
 *
 * A statement that consists of one call, such as paxos_cas(), runs as usual, because most take the fast path.  If the
 * call cannot, the attempts are made inside it.
 *
 * An attempt is followed by another
 *	- if its write set has lost, or the learner needed its locks;
 *	- if it met an error that rows make (a duplicate key, a missing parent), and this node was
 *	  behind: the row that it has met, or missed, is what another node has changed.  An error that
 *	  comes back in the same words is believed.
 * The next one begins when this node has applied what came in between.  paxos.statement_timeout
 * is for all of them together.
 *
 * A statement is carried out once, and can be told 40001, if
 *	- its answer is too long to be held back (PAXOS_ANSWER_BYTES);
 *	- it calls functions that refuse to run in a subtransaction;
 *	- its rows go to a receiver that cannot start over, such as that of CREATE TABLE AS;
 *	- a function has written before it began, as in an argument of EXECUTE: that would not be rolled
 *	  back with an attempt, but be forgotten with its write set;
 *	- a user's code would run after it, or other work that can take long (writeset/alone.c).
 *
 * What an attempt does outside of its transaction happens at each of them: numbers of sequences,
 * dblink.  Advisory locks of the session are restored (leases/advisory_undo.c).
 *
 * State: the statement at hand.  A crash does to it what it does to any transaction that commits.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"
#include "storage/proc.h"
#include "tcop/pquery.h"
#include "utils/memutils.h"
#include "utils/portal.h"
#include "utils/rel.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"
#include "utils/tuplestore.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "command/result.h"
#include "replicated/held.h"
#include "replicated/turn.h"
#include "session/doomed.h"
#include "session/late_cancel.h"
#include "session/missed_ddl.h"
#include "session/wait.h"
#include "tables/table.h"
#include "values/value_text.h"
#include "writeset/alone.h"
#include "writeset/answer.h"
#include "writeset/calls.h"
#include "writeset/capture.h"
#include "writeset/commit.h"
#include "writeset/on_commit.h"
#include "writeset/propose.h"
#include "writeset/repeat.h"
#include "writeset/restart.h"

/* For what made an attempt give way, and for the cluster's word on how far this node is. */
#define GIVE_WAY_US UINT64CONST(100000)
#define CATCH_UP_US UINT64CONST(1000000)

void (*paxos_retry_hook)(void) = NULL;
bool paxos_retry_awaits_set = false;
uint64 paxos_rowless_commands = 0;

static const QueryDesc *replaced = NULL; /* has not run itself, for its attempts have */
static bool trigger_query_open = false;  /* it still needs AfterTriggerEndQuery() */

void (*paxos_repeat_start)(QueryDesc *query) = NULL;

/* ------------------------------------------------------------------
 * Which statements
 * ------------------------------------------------------------------
 */

static bool
names_consensus_table(const PlannedStmt *plan, Index i)
{
	return paxos_is_consensus_table(rt_fetch(i, plan->rtable)->relid);
}

static bool
changes_consensus_tables(const PlannedStmt *plan)
{
	ListCell *lc;

	foreach (lc, plan->resultRelations)
	{
		if (names_consensus_table(plan, (Index) lfirst_int(lc)))
			return true;
	}
	return false;
}

static bool
locks_consensus_rows(const PlannedStmt *plan)
{
	ListCell *lc;

	foreach (lc, plan->rowMarks)
	{
		const PlanRowMark *mark = lfirst_node(PlanRowMark, lc);

		if (RowMarkRequiresRowShareLock(mark->markType) && names_consensus_table(plan, mark->rti))
			return true;
	}
	return false;
}

static bool
may_make_write_set(const PlannedStmt *plan)
{
	return changes_consensus_tables(plan) || locks_consensus_rows(plan) ||
		   (plan->commandType == CMD_SELECT && paxos_calls_writer(plan));
}

/*
 * The receiver must tolerate being shut down and started again, and its rows must be ours to
 * discard: those for the client, or those in the portal's own store.  A cursor WITH HOLD runs while
 * its transaction commits.
 */
static bool
can_be_taken_back(const QueryDesc *query)
{
	if ((ActivePortal->cursorOptions & CURSOR_OPT_HOLD) != 0)
		return false;
	switch (query->dest->mydest)
	{
		case DestNone:
		case DestRemote:
		case DestRemoteExecute:
			return true;
		case DestTuplestore:
			return ActivePortal->holdStore != NULL;
		default:
			return false;
	}
}

/* With a snapshot for the whole transaction a second attempt would see what the first has seen. */
static bool
may_be_repeated(const QueryDesc *query)
{
	PlannedStmt *plan = query->plannedstmt;

	return !paxos_attempting && !paxos_applying && ActivePortal != NULL &&
		   !IsA(plan->planTree, CustomScan) && !IsolationUsesXactSnapshot() &&
		   may_make_write_set(plan) && can_be_taken_back(query) && paxos_member_here() &&
		   !paxos_writeset_pending() && paxos_runs_alone(plan);
}

/* ------------------------------------------------------------------
 * An attempt
 * ------------------------------------------------------------------
 */

static bool
list_nodes(PlanState *node, void *list)
{
	*(List **) list = lappend(*(List **) list, node);
	return planstate_tree_walker(node, list_nodes, list);
}

/*
 * EXPLAIN ANALYZE and auto_explain show what was measured in the query that PostgreSQL knows, and
 * that one has not run.  Both were made of one plan; only partitions may have been left out
 * in one of them.
 */
static void
hand_over_measures(const QueryDesc *ran, const QueryDesc *shown)
{
	List *from = NIL;
	List *to = NIL;
	ListCell *f;
	ListCell *t;

	(void) list_nodes(ran->planstate, &from);
	(void) list_nodes(shown->planstate, &to);
	forboth (f, from, t, to)
	{
		const PlanState *node = lfirst(f);
		PlanState *same = lfirst(t);

		if (node->plan == same->plan && node->instrument != NULL && same->instrument != NULL)
			*same->instrument = *node->instrument;
	}
	forboth (f, ran->estate->es_opened_result_relations, t,
			 shown->estate->es_opened_result_relations)
	{
		const ResultRelInfo *table = lfirst(f);
		ResultRelInfo *same = lfirst(t);

		if (table->ri_TrigInstrument != NULL && same->ri_TrigInstrument != NULL &&
			RelationGetRelid(table->ri_RelationDesc) == RelationGetRelid(same->ri_RelationDesc))
			memcpy(same->ri_TrigInstrument, table->ri_TrigInstrument,
				   sizeof(Instrumentation) * table->ri_TrigDesc->numtriggers);
	}
}

/*
 * The first one has the snapshot that the statement was given, for which it may have waited
 * (reads/read_consistency.c).  Statistics of statements count the one that PostgreSQL knows, not its attempts:
 * those bear no query id.
 */
static uint64
execute(const QueryDesc *query, bool first)
{
	PlannedStmt *plan = palloc(sizeof(PlannedStmt));
	QueryDesc *q;
	uint64 processed;

	*plan = *query->plannedstmt;
	plan->queryId = 0;

	PushActiveSnapshot(first ? query->snapshot : GetTransactionSnapshot());
	q = CreateQueryDesc(plan, query->sourceText, GetActiveSnapshot(), InvalidSnapshot, query->dest,
						query->params, query->queryEnv, query->instrument_options);
	paxos_repeat_start(q);
	PaxosRunAll(ExecutorRun, q);
	processed = q->estate->es_processed;
	ExecutorFinish(q);
	if (query->instrument_options != 0)
		hand_over_measures(q, query);
	q->totaltime = NULL; /* or auto_explain would write down the attempt, too */
	ExecutorEnd(q);
	PopActiveSnapshot();
	FreeQueryDesc(q);
	return processed;
}

/* Can the client be kept from it until the commit? */
static bool
is_short(void)
{
	return paxos_answer_is_held() &&
		   (ActivePortal->holdStore == NULL ||
			MemoryContextMemAllocated(ActivePortal->holdContext, true) <= 2 * PAXOS_ANSWER_BYTES);
}

/* A character that the client's encoding lacks makes the statement fail. */
static void
try_encoding(TupleTableSlot *row, FmgrInfo *output)
{
	slot_getallattrs(row);
	for (int i = 0; i < row->tts_tupleDescriptor->natts; i++)
	{
		char *text;

		if (row->tts_isnull[i])
			continue;
		text = OutputFunctionCall(&output[i], row->tts_values[i]);
		(void) pg_server_to_client(text, (int) strlen(text));
	}
}

/* Can formatting it need a temporary table: for a value that is stored out of line, or for the type of a record? */
static bool
may_need_table(TupleTableSlot *row)
{
	slot_getallattrs(row);
	for (int i = 0; i < row->tts_tupleDescriptor->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(row->tts_tupleDescriptor, i);

		if (!row->tts_isnull[i] && column->attlen == -1 &&
			(column->atttypid == RECORDOID || column->atttypid == RECORDARRAYOID ||
			 VARATT_IS_EXTERNAL(DatumGetPointer(row->tts_values[i]))))
			return true;
	}
	return false;
}

/*
 * Rows of RETURNING are sent after certification, when the statement can no longer fail.  Returns false if they can need a
 * temporary table that its ON COMMIT action would have emptied or dropped by then.
 */
static bool
prepare_result(bool has_actions)
{
	Portal portal = ActivePortal;
	bool converts = pg_get_client_encoding() != GetDatabaseEncoding();
	bool needs_table = false;
	TupleTableSlot *row;
	FmgrInfo *output;
	int pointer;

	if (portal->holdStore == NULL || (!converts && !has_actions))
		return true;
	row = MakeSingleTupleTableSlot(portal->tupDesc, &TTSOpsMinimalTuple);
	output = converts ? paxos_outputs(portal->tupDesc) : NULL;
	pointer = tuplestore_alloc_read_pointer(portal->holdStore, 0);
	tuplestore_select_read_pointer(portal->holdStore, pointer);
	while (tuplestore_gettupleslot(portal->holdStore, true, false, row))
	{
		needs_table |= has_actions && may_need_table(row);
		if (converts)
			try_encoding(row, output);
	}
	tuplestore_select_read_pointer(portal->holdStore, 0);
	ExecDropSingleTupleTableSlot(row);
	return !needs_table;
}

/*
 * Does in advance what the apply worker must not wait for.  Returns false if certification is left to the commit.  A rollback
 * would not bring back the rows that a temporary table had before the attempt.
 */
static bool
prepare_commit(bool wrote_before)
{
	bool has_actions = paxos_on_commit_possible();

	if (!is_short() || !paxos_alone_ends_quickly() || !prepare_result(has_actions))
		return false;
	if (!has_actions)
		return true;
	if (wrote_before || paxos_has_open_cursor())
		return false;
	paxos_on_commit_run();

	/* That can have run users' functions. */
	paxos_alone_fire_triggers();
	return paxos_alone_ends_quickly();
}

/*
 * A node that has just been started does not know how far it is behind, until it has asked once.
 * True if we had to wait.  A function may have nothing to do with the cluster, and does not.
 */
static bool
catch_up_after_start(const PlannedStmt *plan, px_usec deadline)
{
	static bool has_followed = false;
	px_slot index;

	has_followed = has_followed || paxos_queue_fresh(1, &index);
	if (has_followed || (plan->resultRelations == NIL && plan->rowMarks == NIL))
		return false;
	if (!paxos_caught_up_in_time(deadline))
		ereport(
			ERROR,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("this node did not catch up within %d ms", paxos_statement_timeout_ms),
			 errdetail("It has just started, and does not know yet which entries it has missed."),
			 errhint("See paxos.members for the members that this node can reach, paxos.status "
					 "for its lag, and paxos.statement_timeout.")));
	has_followed = true;
	return true;
}

/*
 * What failed attempts leave for the next one.  The learner is cleared the way for 'slot'; it may
 * be in need of a lock on the table as well, which we have had since the statement was planned.
 */
typedef struct Repeated
{
	px_usec deadline;     /* 0: none */
	px_slot slot;         /* wait for it; 0: this is the first attempt */
	uint64 rowless;       /* how many of the slots from there on were the attempt's own */
	bool in_the_way;      /* still, with all rolled back; or its plan is outdated */
	bool changes;         /* it had to do with consensus tables */
	bool wrote_before;    /* the transaction has, before the first attempt */
	bool fires_as_commit; /* see prepare_deferred_triggers() */

	/* For paxos_repeat_call(): what runs instead of the plan, and the error that it has ended with. */
	void (*call)(void *arg);
	void *arg;
	ErrorData *error;
} Repeated;

/*
 * NULL: it was certified, or there was nothing to certify, or that is left to the commit.  The
 * wait is part of it: a cancellation that was meant for the attempt before may still be on its
 * way, and strikes where nothing is lost.
 */
static ErrorData *
attempt(QueryDesc *query, Repeated *r, MemoryContext cxt)
{
	MemoryContext caller = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData *volatile error = NULL;
	volatile px_slot base = paxos_turn_base();

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(cxt);
	paxos_attempting = true;
	PG_TRY();
	{
		bool fresh = r->slot == 0 && !catch_up_after_start(query->plannedstmt, r->deadline);

		if (r->slot != 0)
			(void) paxos_applied_in_time(r->slot, paxos_now_us() + GIVE_WAY_US);
		base = paxos_turn_base();
		paxos_rowless_commands = 0;
		if (r->call != NULL)
			r->call(r->arg);
		else
			PaxosSetProcessed(query->estate, execute(query, fresh));
		if (r->fires_as_commit)
			AfterTriggerFireDeferred();
		paxos_alone_fire_triggers();
		if (prepare_commit(r->wrote_before) && paxos_writeset_certify())
			MyXactFlags |= XACT_FLAGS_NEEDIMMEDIATECOMMIT; /* behind Execute, not with Sync */
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		paxos_attempting = false;
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();

		/* The turn ends with the transaction, and PostgreSQL would abort the subtransaction alone. */
		if (paxos_commit_begun())
		{
			RollbackAndReleaseCurrentSubTransaction();
			CurrentResourceOwner = owner;
			ReThrowError(error);
		}

		/* while we have its locks the learner stands still */
		if (paxos_doomed_caused(error) || paxos_is_doomed() != PAXOS_NOT_DOOMED)
		{
			base = paxos_turn_base();
			paxos_rowless_commands = 0;
		}
		r->slot = base + 1;
		r->rowless = paxos_rowless_commands;
		r->changes = paxos_writeset_active();
		paxos_retry_awaits_set = paxos_set_was_left();
		RollbackAndReleaseCurrentSubTransaction();
		if (r->call != NULL)
		{
			/* Each attempt of a call makes its own plans. */
			paxos_writes_forget();
			paxos_plan_begin_anew();
		}
		r->in_the_way = paxos_doomed_holds_lock() || paxos_writes_are_outdated();
	}
	PG_END_TRY();
	paxos_attempting = false;
	MemoryContextSwitchTo(caller);
	CurrentResourceOwner = owner;
	return error;
}

/* ------------------------------------------------------------------
 * Judging a failed attempt
 * ------------------------------------------------------------------
 */

/* A function may raise 40001 as well, and mean its client. */
static bool
was_overtaken(const ErrorData *error)
{
	return paxos_doomed_caused(error) ||
		   (error->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE && paxos_error_is_own(error));
}

/*
 * It was made by rows, and of those this node has changed some since.  What shares a slot with a command of the attempt
 * was not committed when that began.
 */
static bool
was_behind(const ErrorData *error, const ErrorData *before, const Repeated *r)
{
	if (!r->changes ||
		ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION)
		return false;
	if (before != NULL && before->sqlerrcode == error->sqlerrcode &&
		strcmp(before->message, error->message) == 0)
		return false;
	return paxos_caught_up_in_time(paxos_now_us() + CATCH_UP_US) &&
		   paxos_turn_base() >= r->slot + r->rowless;
}

/* ------------------------------------------------------------------
 * The loop
 * ------------------------------------------------------------------
 */

/* Nothing of a failed attempt stays, neither rows nor what was noted of them. */
static void
take_back(const QueryDesc *query, const Repeated *r, bool keeps_set)
{
	if (r->call == NULL)
		query->dest->rShutdown(query->dest);
	if (r->call == NULL && ActivePortal->holdStore != NULL)
		tuplestore_clear(ActivePortal->holdStore);
	paxos_answer_begin_anew();
	if (!keeps_set)
		paxos_writeset_begin_anew();
	if (paxos_retry_hook != NULL)
		paxos_retry_hook();
	paxos_cancel_resume();
}

/* statement_timeout strikes once, and may have been taken for the learner's cancellation. */
static void
check_timeout(bool had_timeout)
{
	if (!had_timeout || get_timeout_active(STATEMENT_TIMEOUT))
		return;
	paxos_writeset_begin_anew();
	paxos_doomed_heard(false);
	ereport(ERROR, (errcode(ERRCODE_QUERY_CANCELED),
					errmsg("canceling statement due to statement timeout")));
}

static void
end_trigger_query(QueryDesc *query)
{
	if (trigger_query_open)
		AfterTriggerEndQuery(query->estate);
	trigger_query_open = false;
}

/*
 * Can attempts fire deferred triggers as a commit does?  That discards the fired events, which a rollback could not
 * restore, so there must be none from before.  And no query may be open for AFTER triggers.  The statement's own is
 * ended here, unless it may still have to run.
 */
static bool
prepare_deferred_triggers(QueryDesc *query, bool wrote_before)
{
	if (changes_consensus_tables(query->plannedstmt))
		end_trigger_query(query);
	return !trigger_query_open && !wrote_before;
}

/*
 * All attempts lose while a transaction on another node holds one of the tables for DDL, which amounts to waiting for a
 * lock.  '*since' is when the first of them has lost, or 0.
 */
static void
check_lock_timeout(const PlannedStmt *plan, px_usec *since)
{
	bool held = false;
	ListCell *lc;

	foreach (lc, LockTimeout > 0 ? plan->resultRelations : NIL)
	{
		int64 table_id = paxos_table_id(rt_fetch(lfirst_int(lc), plan->rtable)->relid);

		held |= table_id != 0 && paxos_held_here(table_id);
	}
	if (!held)
		*since = 0;
	else if (*since == 0)
		*since = paxos_now_us();
	else if (paxos_now_us() - *since > (px_usec) LockTimeout * 1000)
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("canceling statement due to lock timeout")));
}

/*
 * The attempt had to give back its locks when its set had been sent already.  If that is certified, the
 * learner has applied it, and what the client is to see is as the attempt has left it.
 */
static bool
was_applied_without_us(void)
{
	PaxosCommandResult result;
	px_slot decided_at;
	Size len;
	char *bytes;

	if (!paxos_retry_awaits_set)
		return false;
	paxos_retry_awaits_set = false;
	bytes = paxos_submit_hear(&len, &decided_at);
	return paxos_result_decode(bytes, len, &result) && !result.failed;
}

/* False: it has to run outside of a subtransaction, and has not run. */
static pg_noinline bool
run_until_certified(QueryDesc *query, Repeated *r)
{
	bool had_timeout = get_timeout_active(STATEMENT_TIMEOUT);
	bool writes_locally = paxos_capture_local(); /* foreign tables count, too */
	ErrorData *before = NULL;
	px_usec held_since = 0;

	r->wrote_before = TransactionIdIsValid(GetTopTransactionIdIfAny());
	if (paxos_statement_timeout_ms != 0)
		r->deadline = paxos_now_us() + (px_usec) paxos_statement_timeout_ms * 1000;
	r->fires_as_commit = prepare_deferred_triggers(query, r->wrote_before);
	paxos_answer_hold();
	for (;;)
	{
		MemoryContext cxt =
			AllocSetContextCreate(CurrentMemoryContext, "paxos attempt", ALLOCSET_DEFAULT_SIZES);
		ErrorData *error = attempt(query, r, cxt);
		bool overtaken;

		if (error != NULL && was_applied_without_us())
		{
			paxos_writeset_begin_anew();
			paxos_doomed_heard(true);
			error = NULL;
		}
		if (error == NULL)
		{
			paxos_answer_end();
			MemoryContextDelete(cxt);
			return true;
		}
		if (paxos_answer_is_held() && error->sqlerrcode == ERRCODE_ACTIVE_SQL_TRANSACTION &&
			!changes_consensus_tables(query->plannedstmt))
		{
			/* The plan needs what its start has announced to the write set. */
			take_back(query, r, writes_locally || locks_consensus_rows(query->plannedstmt));
			paxos_answer_end();
			return false;
		}
		overtaken = was_overtaken(error);
		if (overtaken)
		{
			check_timeout(had_timeout);
			paxos_doomed_heard(true);
		}
		if (overtaken && r->in_the_way && r->call == NULL && paxos_answer_is_held() &&
			paxos_restart_can_replan())
		{
			/* DDL waits for a lock of the plan itself, or has outdated the plan. */
			take_back(query, r, false);
			paxos_answer_end();
			paxos_restart_replanned(r->slot);
			return true;
		}
		if (!paxos_answer_is_held() || r->in_the_way ||
			(r->deadline != 0 && paxos_now_us() > r->deadline) ||
			!(overtaken || was_behind(error, before, r)))
		{
			if (overtaken && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
				paxos_doomed_raise();
			if (r->call == NULL)
				ReThrowError(error);
			paxos_writeset_begin_anew();
			paxos_answer_end();
			r->error = error;
			return true;
		}
		before = error;
		take_back(query, r, false);
		if (writes_locally)
			paxos_writeset_local();
		check_lock_timeout(query->plannedstmt, &held_since);
		MemoryContextDelete(cxt);
		pg_atomic_fetch_add_u64(&paxos_shared->n_repeated, 1);
	}
}

ErrorData *
paxos_repeat_call(QueryDesc *query, void (*call)(void *arg), void *arg)
{
	Repeated r = {.call = call, .arg = arg};

	trigger_query_open = false;
	if (IsolationUsesXactSnapshot() || !run_until_certified(query, &r))
		call(arg);
	return r.error;
}

/* ------------------------------------------------------------------
 * Hooks
 * ------------------------------------------------------------------
 */

void
paxos_repeat_run(PaxosExecutorCall *e)
{
	QueryDesc *query = e->query;
	bool done;

	if (e->count != 0 || !ScanDirectionIsForward(e->direction) || !may_be_repeated(query))
	{
		paxos_executor_pass(e);
		return;
	}
	if (query->totaltime)
		InstrStartNode(query->totaltime);
	replaced = query;
	trigger_query_open = (query->estate->es_top_eflags & EXEC_FLAG_SKIP_TRIGGERS) == 0;
	done = run_until_certified(query, &(Repeated){0});
	if (query->totaltime)
		InstrStopNode(query->totaltime, done ? (double) query->estate->es_processed : 0);
	if (done)
		return;
	replaced = NULL;
	paxos_executor_pass(e);
}

/* Of a statement that has not run itself: what its ExecutorStart has begun. */
void
paxos_repeat_finish(PaxosExecutorCall *e)
{
	if (e->query != replaced)
	{
		paxos_executor_pass(e);
		return;
	}
	replaced = NULL;
	end_trigger_query(e->query);
	e->query->estate->es_finished = true;
}

void
paxos_repeat_at_abort(void)
{
	replaced = NULL;
	paxos_attempting = paxos_retry_awaits_set = false;
	paxos_answer_end();
}
