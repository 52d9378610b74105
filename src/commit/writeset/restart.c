/*
 * restart.c
 *	  Starting an autocommit statement over with another plan.
 *
 * Two things come to light only while a statement runs.  It may be too large for the single-row
 * fast path (keyed/scan.c), and must take the ordinary path.  Or DDL from another node may have
 * changed its table after it was planned, where on a single server it would have waited for the
 * lock and then been planned.  The statement has had no effect in either case, so its executor is
 * shut down and started again in the same QueryDesc, and the client sees the last run only.
 *
 * After DDL the statement releases its locks, which the learner may be waiting for, and is parsed,
 * analyzed and planned from its text.  The client may have been told the result columns already,
 * so these must stay: columns that RETURNING * has gained are left out, and any other difference
 * is a serialization failure.
 *
 * Any statement of the client can also start over before it has run at all, if its plan is outdated (reads/definitions.c).
 * It keeps its locks.
 *
 * Conflicts over rows need no new plan, and are retried in writeset/repeat.c.  As there, a run that
 * is discarded has used up the sequence values that it drew.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/xact.h"
#include "commands/prepare.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "parser/parser.h"
#include "storage/lmgr.h"
#include "tcop/pquery.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/doomed.h"
#include "session/missed_ddl.h"
#include "session/wait.h"
#include "tables/locked.h"
#include "writeset/alone.h"
#include "writeset/capture.h"
#include "writeset/propose.h"
#include "writeset/restart.h"

/* How long to wait for the slot.  After that, the lock on the table does the waiting. */
#define SLOT_WAIT_US UINT64CONST(100000)

typedef enum Request
{
	NO_RESTART,
	SAME_STATEMENT,
	NEW_PLAN,
	NEW_PLAN_KEEPING_LOCKS
} Request;

static Request request = NO_RESTART;
static PlannedStmt *given_plan = NULL;
static px_slot awaited_slot = 0;
static List *to_relock = NIL;
static bool restarting = false;

/* The query that must not run with its plan. */
static const QueryDesc *outdated = NULL;
static LocalTransactionId outdated_in = InvalidLocalTransactionId;

void
paxos_restart(PlannedStmt *plan)
{
	given_plan = plan;
	request = SAME_STATEMENT;
}

void
paxos_restart_replanned(px_slot slot)
{
	request = NEW_PLAN;
	awaited_slot = slot;
	to_relock = NIL;
}

void
paxos_restart_relock(const List *sequences)
{
	MemoryContext old = MemoryContextSwitchTo(TopTransactionContext);

	to_relock = list_copy(sequences);
	MemoryContextSwitchTo(old);
}

/*
 * The memory of all portals has one parent.  ThereAreNoReadyPortals() is of no use: when it returns false, it leaves a
 * scan of the portals open.
 */
static bool
is_only_portal(Portal portal)
{
	for (MemoryContext c = portal->portalContext->parent->firstchild; c != NULL; c = c->nextchild)
	{
		if (c != portal->portalContext && c != portal->holdContext)
			return false;
	}
	return true;
}

/* PostgreSQL exports no other way to list the portals. */
static Tuplestorestate *
list_portals(TupleDesc *desc)
{
	ReturnSetInfo result = {.type = T_ReturnSetInfo, .allowedModes = SFRM_Materialize};
	LOCAL_FCINFO(call, 0);
	FmgrInfo function;

	result.econtext = CreateStandaloneExprContext();
	fmgr_info(F_PG_CURSOR, &function);
	InitFunctionCallInfoData(*call, &function, 0, InvalidOid, NULL, (Node *) &result);
	(void) FunctionCallInvoke(call);
	FreeExprContext(result.econtext, true);
	*desc = result.setDesc;
	return result.setResult;
}

/*
 * A function of the statement can have opened a cursor, and a client can have bound another portal.  These rely on the
 * locks of the transaction.  A cursor WITH HOLD of an earlier transaction has its rows already.
 */
bool
paxos_has_open_cursor(void)
{
	Tuplestorestate *portals;
	TupleTableSlot *row;
	TupleDesc desc;
	bool found = false;

	if (is_only_portal(ActivePortal))
		return false;
	portals = list_portals(&desc);
	row = MakeSingleTupleTableSlot(desc, &TTSOpsMinimalTuple);
	while (!found && tuplestore_gettupleslot(portals, true, false, row))
	{
		bool isnull;
		Portal portal = GetPortalByName(TextDatumGetCString(slot_getattr(row, 1, &isnull)));

		found = portal->status == PORTAL_READY && portal->createSubid != InvalidSubTransactionId;
	}
	ExecDropSingleTupleTableSlot(row);
	tuplestore_end(portals);
	return found;
}

/*
 * A transaction snapshot would miss the rows of a table that has been rewritten.  And the portal of
 * a plain SELECT refers to the state of its executor.  With an open cursor, the locks would stay in the way of DDL.
 */
bool
paxos_restart_can_replan(void)
{
	return !IsolationUsesXactSnapshot() && ActivePortal->strategy != PORTAL_ONE_SELECT &&
		   !paxos_has_open_cursor();
}

/* ExecutorFinish() would carry out a data-modifying WITH query of the old plan. */
static bool
can_replan_before_run(const QueryDesc *query)
{
	return !restarting && !query->plannedstmt->hasModifyingCTE &&
		   paxos_is_clients_only_plan(query->plannedstmt);
}

bool
paxos_restart_outdated(const QueryDesc *query)
{
	if ((outdated != NULL && outdated_in == PaxosMyTransaction()) || !can_replan_before_run(query))
		return false;
	outdated = query;
	outdated_in = PaxosMyTransaction();
	return true;
}

bool
paxos_restarting(void)
{
	return restarting;
}

/* ---- locks ---- */

static void
unlock(Oid relid)
{
	static const LOCKMODE modes[] = {AccessShareLock, RowShareLock, RowExclusiveLock};
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	for (int i = 0; i < lengthof(modes); i++)
	{
		while (PaxosLockHeldByMe(&tag, modes[i]))
			UnlockRelationOid(relid, modes[i]);
	}
}

/* The locks belong to several resource owners, so they are first moved to the transaction's. */
void
paxos_release_statement_locks(List *relids)
{
	ResourceOwner saved = CurrentResourceOwner;
	ResourceOwner utility = paxos_alone_utility_owner();
	ListCell *lc;

	/* Rows that a function of the statement has written may need the same locks, and so may a cursor. */
	if (paxos_writeset_pending() || paxos_capture_local() || paxos_has_open_cursor())
		return;
	paxos_capture_unlocked();
	if (saved != TopTransactionResourceOwner)
		LockReassignCurrentOwner(NULL, 0);
	if (utility != NULL && utility != saved && utility != TopTransactionResourceOwner)
	{
		CurrentResourceOwner = utility;
		LockReassignCurrentOwner(NULL, 0);
	}
	CurrentResourceOwner = TopTransactionResourceOwner;
	foreach (lc, relids)
		unlock(lfirst_oid(lc));
	CurrentResourceOwner = saved;
}

static bool
is_locked(const RangeTblEntry *rte)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, rte->relid);
	return PaxosLockHeldByMe(&tag, rte->rellockmode);
}

/* The tables and views of the plan that are still locked, and their indexes. */
static List *
locked_relations(const PlannedStmt *plan)
{
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, plan->rtable)
	{
		const RangeTblEntry *rte = lfirst_node(RangeTblEntry, lc);
		Relation rel;

		if (!OidIsValid(rte->relid) || !is_locked(rte))
			continue;
		rel = relation_open(rte->relid, NoLock);
		relids = list_concat(lappend_oid(relids, rte->relid), RelationGetIndexList(rel));
		relation_close(rel, NoLock);
	}
	return relids;
}

/* nextval() gives its lock to the transaction, so the lock outlasts a run that is discarded. */
static List *
locked_sequences(void)
{
	List *relids = NIL;
	ListCell *lc;

	foreach (lc, paxos_locked_relations())
	{
		if (get_rel_relkind(lfirst_oid(lc)) == RELKIND_SEQUENCE)
			relids = lappend_oid(relids, lfirst_oid(lc));
	}
	return relids;
}

/* ---- planning again ---- */

static void raise_definition_changed(void) pg_attribute_noreturn();

static void
raise_definition_changed(void)
{
	if (paxos_began_behind)
		ereport(ERROR, paxos_err_missed_ddl());
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("could not serialize access due to concurrent DDL on another node"),
					errhint("The statement might succeed if retried.")));
}

static _Noreturn void
raise_timeout(void)
{
	if (paxos_began_behind)
		raise_definition_changed();
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("statement could not be planned again within %d ms",
						   paxos_statement_timeout_ms),
					errdetail("DDL on another node has outdated its plan."),
					errhint("Retry the statement, or raise paxos.statement_timeout.")));
	pg_unreachable();
}

/* A simple query can have several statements.  The plan within EXPLAIN has location 0, like the first of them, but no length. */
static List *
statements_of(const QueryDesc *query)
{
	List *statements = raw_parser(query->sourceText, RAW_PARSE_DEFAULT);
	ListCell *lc;

	foreach (lc, statements)
	{
		RawStmt *raw = lfirst_node(RawStmt, lc);

		if (raw->stmt_location == query->plannedstmt->stmt_location &&
			raw->stmt_len == query->plannedstmt->stmt_len)
			return list_make1(raw);
	}
	return statements;
}

/*
 * The text of a prepared statement is the whole string that contained the PREPARE.  The plan does not tell which statement
 * in it is meant, because the action of a rule has a location of its own.
 */
static RawStmt *
parse_statement(const QueryDesc *query)
{
	const char *executed = paxos_alone_prepared_name();
	const char *name = executed != NULL ? executed : ActivePortal->prepStmtName;
	const PreparedStatement *prepared = name != NULL ? FetchPreparedStatement(name, false) : NULL;
	List *statements = NIL;
	RawStmt *raw;

	if (prepared != NULL && strcmp(prepared->plansource->query_string, query->sourceText) == 0)
		statements = list_make1(copyObject(prepared->plansource->raw_parse_tree));
	else if (name == NULL)
		statements = statements_of(query);
	if (list_length(statements) != 1)
		raise_definition_changed();
	raw = linitial(statements);
	if (IsA(raw->stmt, ExplainStmt))
		raw->stmt = ((ExplainStmt *) raw->stmt)->query;
	return raw;
}

static PlannedStmt *
plan_statement(const QueryDesc *query, int n_columns)
{
	int n_params = query->params != NULL ? query->params->numParams : 0;
	Oid *types = palloc_array(Oid, n_params + 1);
	List *queries;
	Query *analyzed;
	PlannedStmt *plan;

	for (int i = 0; i < n_params; i++)
		types[i] = query->params->params[i].ptype;
	PushActiveSnapshot(GetTransactionSnapshot());
	queries = pg_analyze_and_rewrite_fixedparams(parse_statement(query), query->sourceText, types,
												 n_params, query->queryEnv);
	if (list_length(queries) != 1 || linitial_node(Query, queries)->commandType != query->operation)
		raise_definition_changed();
	analyzed = linitial(queries);
	analyzed->returningList = list_truncate(analyzed->returningList, n_columns);
	plan = pg_plan_query(analyzed, query->sourceText, 0, query->params);
	PopActiveSnapshot();
	return plan;
}

/*
 * Returns NULL if the learner has canceled the statement, as it may for a lock that has just been
 * released, or for the next DDL command.
 */
static PlannedStmt *
try_to_plan(const QueryDesc *query, int n_columns)
{
	MemoryContext caller = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	bool had_timeout = get_timeout_active(STATEMENT_TIMEOUT);
	PlannedStmt *volatile plan = NULL;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(caller);
	PG_TRY();
	{
		(void) paxos_applied_in_time(awaited_slot, paxos_now_us() + SLOT_WAIT_US);
		paxos_plan_begin_anew();
		plan = plan_statement(query, n_columns);
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		ErrorData *error;
		bool by_learner;

		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
		by_learner = paxos_doomed_caused(error) && paxos_is_doomed() == PAXOS_NOT_DOOMED &&
					 had_timeout == get_timeout_active(STATEMENT_TIMEOUT);
		RollbackAndReleaseCurrentSubTransaction();
		MemoryContextSwitchTo(caller);
		CurrentResourceOwner = owner;

		/* Another try is useless if a lock from before it blocks the learner. */
		if (!by_learner || paxos_doomed_holds_lock())
			ReThrowError(error);
		paxos_doomed_heard(true);
		plan = NULL;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	CurrentResourceOwner = owner;
	return plan;
}

static bool
same_columns(TupleDesc a, TupleDesc b)
{
	if (a->natts != b->natts)
		return false;
	for (int i = 0; i < a->natts; i++)
	{
		if (TupleDescAttr(a, i)->atttypid != TupleDescAttr(b, i)->atttypid ||
			strcmp(NameStr(TupleDescAttr(a, i)->attname), NameStr(TupleDescAttr(b, i)->attname)) !=
				0)
			return false;
	}
	return true;
}

/* ---- starting over ---- */

/* Leaves the snapshot of the new run active.  'deadline' is 0 if there is none. */
static void
start_over(QueryDesc *query, px_usec deadline)
{
	TupleDesc columns = CreateTupleDescCopy(query->tupDesc);
	int flags = query->estate->es_top_eflags;
	bool unlocks = request == NEW_PLAN;
	bool replans = unlocks || request == NEW_PLAN_KEEPING_LOCKS;
	PlannedStmt *plan = replans ? NULL : given_plan != NULL ? given_plan : query->plannedstmt;
	List *sequences = NIL;
	ListCell *lc;

	/* The learner keeps canceling the statement until the locks are gone. */
	HOLD_INTERRUPTS();
	request = NO_RESTART;
	ExecutorFinish(query);
	query->totaltime = NULL; /* statistics count the last run only */
	if (ActivePortal->queryDesc == query)
		ActivePortal->tupDesc = columns; /* instead of the executor's */
	ExecutorEnd(query);
	if (unlocks)
	{
		if (!paxos_writeset_pending())
			paxos_writes_forget();
		sequences = list_concat(locked_sequences(), to_relock);
		paxos_release_statement_locks(list_concat(locked_relations(query->plannedstmt), sequences));
	}
	RESUME_INTERRUPTS();

	while (plan == NULL)
	{
		if (deadline != 0 && paxos_now_us() > deadline)
			raise_timeout();
		plan = try_to_plan(query, columns->natts);
	}

	/* No sooner: the learner may have needed them for the DDL that the statement has waited for. */
	foreach (lc, sequences)
		LockRelationOid(lfirst_oid(lc), RowExclusiveLock);

	UnregisterSnapshot(query->snapshot);
	PushCopiedSnapshot(GetTransactionSnapshot());
	query->snapshot = RegisterSnapshot(GetActiveSnapshot());
	query->plannedstmt = plan;
	query->already_executed = false;
	ExecutorStart(query, flags);
	if (!same_columns(columns, query->tupDesc))
		raise_definition_changed();
	paxos_alone_adopt(query->plannedstmt);
}

static void
run_again(PaxosExecutorCall *e)
{
	px_usec deadline = paxos_statement_timeout_ms == 0
						   ? 0
						   : paxos_now_us() + (px_usec) paxos_statement_timeout_ms * 1000;

	restarting = true;
	PG_TRY();
	{
		while (request != NO_RESTART)
		{
			start_over(e->query, deadline);
			paxos_executor_pass(e);
			PopActiveSnapshot();
		}
	}
	PG_FINALLY();
	{
		restarting = false;
		paxos_alone_adopt(NULL);
	}
	PG_END_TRY();
}

void
paxos_restart_run(PaxosExecutorCall *e)
{
	request = NO_RESTART;
	if (unlikely(e->query == outdated) && outdated_in == PaxosMyTransaction())
	{
		if (!can_replan_before_run(e->query))
			raise_definition_changed();
		outdated = NULL;
		request = NEW_PLAN_KEEPING_LOCKS;
		awaited_slot = 0;
	}
	else
		paxos_executor_pass(e);
	if (unlikely(request != NO_RESTART))
		run_again(e);
}
