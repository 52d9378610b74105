/*
 * read_consistency.c
 *	  paxos.read_consistency: how new a state ordinary statements on consensus tables
 *	  read (protocol.md § 9).
 *
 *		local			what this node has applied
 *		session			at least what the token says (paxos.session_token); what this session
 *						has written or read here is there anyway
 *		bounded			at least what had been acknowledged anywhere paxos.max_staleness
 *						before the statement began
 *		linearizable	what had been acknowledged anywhere before the statement began
 *
 * Each means: wait until this node has applied some slot, *then* take the snapshot, then
 * read.  PostgreSQL takes the snapshot first: every way into the executor comes with one,
 * and a cached plan passes no other hook.  So, in READ COMMITTED, ExecutorStart waits, and
 * gives the query a new snapshot in place of the one it came with; while the query runs
 * the new one is the active snapshot, so that stable functions and parallel workers see
 * the same.  Queries that come with one snapshot share the wait and the replacement
 * (reads/read_snapshot.c).
 *
 * Two cases are different, for the snapshot cannot be replaced:
 *
 * - A REPEATABLE READ or SERIALIZABLE transaction has one snapshot, taken before its first
 *   statement is even parsed.  It waits in BEGIN (START TRANSACTION, SET TRANSACTION, SET
 *   paxos.read_consistency and its kin, as long as there is no snapshot).
 * - A query in a STABLE function uses the snapshot of the query that calls the function,
 *   which has waited if it reads a consensus table.  If it reads none, it waits because the
 *   planner has found the function in it (calls_reader()).
 *
 * What comes to the executor with such a snapshot, and has not waited for enough before, is
 * not refused for that: what counts is what the snapshot shows, and that stands in the
 * snapshot itself, as the row of paxos.replicated (replicated/watermark.c).  If it is too old
 * the error is 25001.  Never is an old state returned silently.
 *
 * Which statements: those that read a consensus table - by whatever view - or may lock its
 * rows, unless a keyed operation takes the plan's place, which is decided at its slot; and
 * COPY table TO, which does not pass the executor.  Not: a plain INSERT of its target,
 * PostgreSQL's own checks of foreign keys, EXPLAIN without ANALYZE.  Each statement within
 * a volatile function, procedure or DO block is a statement and waits by itself.
 *
 * A program that migrates asks the catalogs which tables there are, perhaps a moment after it has made
 * them through another node.  So a query of these waits, too, where it can have a new snapshot; where it
 * cannot it is PostgreSQL's catalogs that are read, and nobody is refused for that.
 *
 * The token is the slot that this node has applied when it is asked for: an upper bound
 * of all the session can have read here, and its own writes were applied here before they
 * were acknowledged.  It bears the cluster's first bytes: another cluster's slots mean
 * nothing.
 *
 * How does a node know how stale it is?  By the last read index it got, and the moment
 * *before* it asked for that, by its own clock: nobody else's is looked at.
 *
 * Locks: a statement that waits here holds those of the parser and the planner.  If the
 * log brings a change of the table's definition meanwhile the learner ends the wait: 40001
 * (session/yield.c).
 *
 * A linearizable read, which is the default, differs as follows:
 *
 * - Some waits come before the statement is parsed, and a client's statement waits once at most
 *   (reads/transparent_read.c).  One that locks a row by its key may not wait at all (reads/point_read.c).
 * - The statement also sees the DDL that was acknowledged before it (reads/definitions.c).
 * - Checks of foreign keys wait like other queries.  INSERT and COPY FROM wait for their checks of unique
 *   keys, unless the locks on new keys see to that (paxos.row_locks = cluster).
 * - There is no 25001.  A query in a function gets a new snapshot if that of its caller is too old, which
 *   happens only if the caller reads no consensus table.  A transaction whose snapshot is too old, because
 *   the node was unavailable when it was taken, gets 40001.
 * - On a node that is unavailable, the catalogs are read as they are.
 * - If only some tables are replicated, a query of local ones does not depend on the cluster for calling a function.
 *
 * Where there is no cluster to ask, as on a physical standby, the default means "local".
 *
 * State: per transaction (what has been waited for), gone at its end.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "executor/executor.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/extensible.h"
#include "tcop/pquery.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "large_objects/catalog.h"
#include "leases/fence.h"
#include "net/connection.h"
#include "reads/definitions.h"
#include "reads/point_read.h"
#include "reads/read_consistency.h"
#include "reads/read_snapshot.h"
#include "reads/transparent_read.h"
#include "replicated/database.h"
#include "replicated/watermark.h"
#include "session/missed_ddl.h"
#include "session/wait.h"
#include "tables/table.h"
#include "writeset/calls.h"
#include "writeset/function_reach.h"

PG_FUNCTION_INFO_V1(paxos_session_token_now);

int paxos_read_consistency = PAXOS_READ_LINEARIZABLE;
int paxos_max_staleness_ms = 1000;
char *paxos_session_token = NULL;

static bool level_is_default = true;
static PaxosToken token = {0, 0};

/* A transaction with one snapshot: what BEGIN has waited for, and what the snapshot
 * shows (0: not looked at). */
static const PaxosWaited nothing = {PAXOS_READ_LOCAL, 0, {0, 0}};
static PaxosWaited block = {PAXOS_READ_LOCAL, 0, {0, 0}};
static px_slot block_target = 0;
static px_slot block_shows = 0;

/* The snapshot of the query that runs now. */
static Snapshot running = InvalidSnapshot;

/* ------------------------------------------------------------------
 * The level
 * ------------------------------------------------------------------
 */

bool
paxos_check_read_consistency(int *newval, void **extra, GucSource source)
{
	bool *is_default = PaxosGucAlloc(sizeof(bool));

	if (is_default == NULL)
		return false;
	*is_default = source == PGC_S_DEFAULT;
	*extra = is_default;
	return true;
}

void
paxos_assign_read_consistency(int newval, void *extra)
{
	level_is_default = *(bool *) extra;
}

/* A level that somebody has set is never lowered: the read fails instead. */
static int
level(void)
{
	return level_is_default && !paxos_session_uses_cluster() ? PAXOS_READ_LOCAL
															 : paxos_read_consistency;
}

/* ------------------------------------------------------------------
 * The token
 * ------------------------------------------------------------------
 */

static bool
parse_token(const char *text, PaxosToken *out)
{
	unsigned int cluster;
	unsigned long long slot;
	int length = 0;

	out->cluster = 0;
	out->slot = 0;
	if (text == NULL || text[0] == '\0')
		return true;
	if (strlen(text) > 30 || strspn(text, "0123456789abcdef:") != strlen(text) ||
		sscanf(text, "%8x:%llu%n", &cluster, &slot, &length) != 2 || text[length] != '\0' ||
		slot == 0 || slot > PG_INT64_MAX)
		return false;
	out->cluster = cluster;
	out->slot = (px_slot) slot;
	return true;
}

bool
paxos_check_session_token(char **newval, void **extra, GucSource source)
{
	PaxosToken *t = PaxosGucAlloc(sizeof(PaxosToken));

	if (t == NULL)
		return false;
	if (!parse_token(*newval, t))
	{
		PaxosGucFree(t);
		GUC_check_errdetail("The value is not a result of paxos_session_token().");
		return false;
	}
	*extra = t;
	return true;
}

void
paxos_assign_session_token(const char *newval, void *extra)
{
	if (extra != NULL)
		token = *(PaxosToken *) extra;
}

/* What tells this cluster from others in a token. */
static uint32
cluster_mark(void)
{
	uint32 mark;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	mark = (uint32) paxos_shared->cluster_id.data[0] << 24 |
		   (uint32) paxos_shared->cluster_id.data[1] << 16 |
		   (uint32) paxos_shared->cluster_id.data[2] << 8 | paxos_shared->cluster_id.data[3];
	LWLockRelease(paxos_identity_lock);
	return mark;
}

/* The slot up to which a snapshot shows the consensus tables. */
static px_slot
shown_by(Snapshot snapshot)
{
	Relation rel = table_open(paxos_internal_relid("replicated"), AccessShareLock);
	px_slot applied = paxos_replicated_applied(rel, snapshot);

	table_close(rel, AccessShareLock);
	return applied;
}

/*
 * paxos_session_token(): pass it as paxos.session_token on another node, and reads there
 * show at least what this session has written and read here.
 */
Datum
paxos_session_token_now(PG_FUNCTION_ARGS)
{
	Snapshot snapshot;
	px_slot slot;

	paxos_require_preload();
	paxos_require_member();
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	slot = shown_by(snapshot);
	UnregisterSnapshot(snapshot);
	if (token.slot != 0 && token.cluster == cluster_mark())
		slot = Max(slot, token.slot);
	PG_RETURN_TEXT_P(
		cstring_to_text(psprintf("%08x:" UINT64_FORMAT, cluster_mark(), (uint64) slot)));
}

/* ------------------------------------------------------------------
 * Waiting
 * ------------------------------------------------------------------
 */

static PaxosWaited
wanted(void)
{
	PaxosWaited w = {level(), paxos_max_staleness_ms, {0, 0}, paxos_fence_unseen()};

	if (w.level != PAXOS_READ_LOCAL)
		w.token = token;
	return w;
}

/* Is the read index all that there is to wait for, as for any linearizable read? */
static bool
reads_are_only_transparent(void)
{
	return paxos_reads_are_transparent() && paxos_fence_unseen() == 0 && token.slot == 0;
}

/* Is who has waited for 'have' done with 'want'? */
static bool
covers(const PaxosWaited *have, const PaxosWaited *want)
{
	if (want->fence != 0)
		return false;
	if (want->level == PAXOS_READ_LOCAL)
		return true;
	if (have->level < want->level)
		return false;
	if (want->token.slot != 0 &&
		(have->token.cluster != want->token.cluster || have->token.slot < want->token.slot))
		return false;
	return want->level != PAXOS_READ_BOUNDED || have->level == PAXOS_READ_LINEARIZABLE ||
		   have->staleness_ms <= want->staleness_ms;
}

/*
 * Wait until this node has applied what a statement that begins now must see; returns
 * the slot.
 */
static px_slot
wait_for(const PaxosWaited *want)
{
	px_usec begun = paxos_now_us();
	px_slot slot = 0;
	px_slot index;

	paxos_require_member();
	if (want->token.slot != 0)
	{
		if (want->token.cluster != cluster_mark())
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("paxos.session_token belongs to another cluster"),
							errhint("Reset paxos.session_token.")));
		slot = want->token.slot;
	}
	if (want->level == PAXOS_READ_BOUNDED &&
		paxos_queue_fresh(begun - Min(begun, (px_usec) want->staleness_ms * 1000), &index))
	{
		slot = Max(slot, index);
		paxos_wait_applied(slot);
	}
	else if (want->level >= PAXOS_READ_BOUNDED)
	{
		/* A bounded read wants a read index that later ones can use, and makes no write wait. */
		index = paxos_reads_are_transparent()       ? paxos_statement_read_index()
				: want->level == PAXOS_READ_BOUNDED ? paxos_wait_read_index()
													: paxos_wait_up_to_date();
		if (index < slot)
			paxos_wait_applied(slot);
		slot = Max(slot, index);
	}
	else if (slot != 0)
		paxos_wait_applied(slot);
	if (want->fence != 0)
		slot = Max(slot, paxos_fence_wait());

	/* The privileges must not be older than the rows.  Otherwise reads/definitions.c sees to that. */
	if (!paxos_reads_are_transparent())
		AcceptInvalidationMessages();
	return slot;
}

/* ------------------------------------------------------------------
 * Queries
 * ------------------------------------------------------------------
 */

/* PostgreSQL's own queries for foreign keys always use the latest snapshot. */
static bool
is_exempt_key_check(void)
{
	return InNoForceRLSOperation() &&
		   (!paxos_reads_are_transparent() || IsolationUsesXactSnapshot());
}

static bool
stand_aside(void)
{
	return (level() == PAXOS_READ_LOCAL && paxos_fence_unseen() == 0) || paxos_read_as_it_is ||
		   paxos_runs_replicated_ddl() || IsBinaryUpgrade || IsParallelWorker() ||
		   is_exempt_key_check() || paxos_in_own_script();
}

void
paxos_read_wait(void)
{
	PaxosWaited want = wanted();

	if (!stand_aside())
		(void) wait_for(&want);
}

/* A keyed operation is decided at its slot, whatever this node has applied. */
static bool
is_keyed(const PlannedStmt *stmt)
{
	return stmt->planTree != NULL && IsA(stmt->planTree, CustomScan) &&
		   strcmp(((CustomScan *) stmt->planTree)->methods->CustomName, "PaxosKeyed") == 0;
}

/* Could a new row collide with one that has been deleted on another node? */
static bool
insert_must_wait(Oid relid)
{
	Relation rel;
	bool has_keys;

	if (!paxos_reads_are_transparent() || paxos_row_locks_replace_read_index())
		return false;
	rel = table_open(relid, AccessShareLock);
	has_keys = rel->rd_rel->relhasindex || rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	table_close(rel, AccessShareLock);
	return has_keys;
}

static bool
is_any_function(Oid function)
{
	return true;
}

/*
 * A function that reads a consensus table waits by itself, except in a parallel worker.  Its caller waits so that both have
 * the same snapshot.  A query of local tables does that only if the node is available (may_want_to_wait()).
 */
static bool
must_wait_for_functions(const PlannedStmt *stmt)
{
	if (paxos_calls_large_object_lookup(stmt) && paxos_large_objects_may_be_replicated())
		return true;
	if (!paxos_calls_reader(stmt))
		return false;
	return !paxos_reads_are_transparent() || paxos_database_replicated() ||
		   (stmt->parallelModeNeeded && paxos_calls_reading_body(stmt, is_any_function));
}

static bool
may_want_to_wait(const PlannedStmt *stmt)
{
	return paxos_reads_definitions(stmt) ||
		   (!is_keyed(stmt) && paxos_calls_reading_body(stmt, paxos_function_reaches_consensus));
}

static bool
must_wait(const PlannedStmt *stmt)
{
	int only_written = 0;
	int i = 0;
	ListCell *lc;

	if (paxos_fence_unseen() != 0)
		return true;
	if (is_keyed(stmt))
		return false;
	if (stmt->commandType == CMD_INSERT && IsA(stmt->planTree, ModifyTable) &&
		((ModifyTable *) stmt->planTree)->onConflictAction == ONCONFLICT_NONE &&
		list_length(stmt->resultRelations) == 1)
		only_written = linitial_int(stmt->resultRelations);
	foreach (lc, stmt->rtable)
	{
		RangeTblEntry *rte = lfirst_node(RangeTblEntry, lc);

		i++;
		if (rte->rtekind == RTE_RELATION && paxos_is_consensus_table(rte->relid) &&
			(i != only_written || insert_must_wait(rte->relid)))
			return true;
	}
	return must_wait_for_functions(stmt);
}

static bool
can_be_fresh(const QueryDesc *query)
{
	return !IsolationUsesXactSnapshot() && query->snapshot != running && !IsInParallelMode();
}

/*
 * The transaction's only snapshot.  That BEGIN has waited is not enough: it may have been
 * taken from another session (SET TRANSACTION SNAPSHOT).
 */
static void
check_block(Snapshot snapshot, const PaxosWaited *want)
{
	px_slot target;

	if (reads_are_only_transparent() && paxos_transaction_snapshot_is_valid())
		return;
	target = covers(&block, want) ? block_target : wait_for(want);
	if (paxos_reads_are_transparent())
	{
		/* A snapshot that is good enough once stays so. */
		block = *want;
		block_target = target;
	}
	if (block_shows == 0)
		block_shows = shown_by(snapshot);
	if (block_shows < target && paxos_reads_are_transparent())
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("could not serialize access because the transaction's snapshot is too old"),
				 errdetail("This node was not up to date when the snapshot was taken."),
				 errhint("The transaction might succeed if retried.")));
	if (block_shows < target)
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("the transaction's snapshot is older than paxos.read_consistency allows"),
				 errdetail("It shows slot " UINT64_FORMAT
						   ", and this read needs slot " UINT64_FORMAT ".",
						   (uint64) block_shows, (uint64) target),
				 errhint("Set paxos.read_consistency before the transaction begins and begin it "
						 "with BEGIN, which then waits; or use READ COMMITTED.")));
}

/* Must it be replaced to show the slot?  One that has been read with is kept if possible. */
static bool
is_too_old(const QueryDesc *query, px_slot target)
{
	px_slot shown;

	if (can_be_fresh(query) && !paxos_snapshot_is_used(query->snapshot))
		return true;
	shown = shown_by(query->snapshot);
	if (shown < target && !can_be_fresh(query) &&
		(!paxos_reads_are_transparent() || IsInParallelMode()))
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("the calling query's snapshot is older than paxos.read_consistency allows"),
				 errdetail("A query in a STABLE function uses the snapshot of the query that calls "
						   "it.  It shows slot " UINT64_FORMAT
						   ", and this read needs slot " UINT64_FORMAT ".",
						   (uint64) shown, (uint64) target),
				 errhint("Set paxos.read_consistency before the calling query begins, or declare "
						 "the function VOLATILE.")));
	return shown < target;
}

/* Before a query's snapshot is used.  In parallel mode, any snapshot is as new as the running query's. */
static void
freshen(QueryDesc *query)
{
	PaxosWaited want = wanted();
	const PaxosWaited *have = paxos_snapshot_waited(IsInParallelMode() ? running : query->snapshot);

	if (IsolationUsesXactSnapshot())
		check_block(query->snapshot, &want);
	else if (have == NULL || !covers(have, &want))
		paxos_snapshot_note_wait(query->snapshot, &want, is_too_old(query, wait_for(&want)));
	else if (IsInParallelMode() && query->snapshot != running)
		paxos_snapshot_note_wait(query->snapshot, &want, false);
}

/* What is true while a query runs, for those that run within. */
void
paxos_read_within(PaxosExecutorCall *e)
{
	Snapshot outer = running;
	Snapshot snapshot = e->query->snapshot;
	bool pushes = ActiveSnapshotSet() && GetActiveSnapshot() != snapshot &&
				  paxos_snapshot_waited(snapshot) != NULL;

	if (pushes)
		PushActiveSnapshot(snapshot);
	running = snapshot;
	PG_TRY();
	{
		paxos_executor_pass(e);
	}
	PG_FINALLY();
	{
		running = outer;
	}
	PG_END_TRY();

	/* After an error the snapshot goes with the (sub)transaction. */
	if (pushes)
		PopActiveSnapshot();
}

/*
 * Tables of the extension are there on a witness, and empty: that is no answer, but to another node
 * that looks whether they are.
 */
void
paxos_refuse_on_witness(Oid table)
{
	if (!paxos_witness || paxos_applying || MyBackendType == B_BG_WORKER || paxos_in_own_script() ||
		paxos_client_has_node_slot())
		return;
	if (paxos_is_consensus_table(table) && paxos_member_here())
		paxos_require_tables();
}

/* A cursor must show the state of the moment when it was opened, not that of its first FETCH. */
static bool
can_defer_wait(const QueryDesc *query)
{
	bool in_cursor = ActivePortal != NULL && ActivePortal->name[0] != '\0';

	return reads_are_only_transparent() && can_be_fresh(query) && !in_cursor &&
		   paxos_snapshot_waited(query->snapshot) == NULL &&
		   paxos_is_point_read(query->plannedstmt);
}

/* Wait if the query needs it.  True: that is left to reads/point_read.c. */
static bool
wait_before_start(QueryDesc *query)
{
	bool waits = must_wait(query->plannedstmt);
	bool deferred = waits && can_defer_wait(query);

	if (waits && !deferred)
		freshen(query);
	if (waits && !deferred && paxos_reads_are_transparent() && !IsolationUsesXactSnapshot())
		paxos_definitions_confirm(query);
	else
		paxos_definitions_check(query, waits && paxos_reads_are_transparent());
	if (!waits && !paxos_trying && can_be_fresh(query) && may_want_to_wait(query->plannedstmt) &&
		paxos_member_here() && (!paxos_reads_are_transparent() || paxos_statement_try_read_index()))
	{
		freshen(query);
		waits = true;
	}
	if (!IsolationUsesXactSnapshot() && query->snapshot != InvalidSnapshot)
		query->snapshot = paxos_snapshot_use(query->snapshot, waits);
	return deferred;
}

void
paxos_read_start(PaxosExecutorCall *e)
{
	bool runs = (e->flags & EXEC_FLAG_EXPLAIN_ONLY) == 0;
	bool deferred = false;

	if (paxos_witness && runs)
	{
		ListCell *lc;

		foreach (lc, e->query->plannedstmt->rtable)
		{
			RangeTblEntry *rte = lfirst_node(RangeTblEntry, lc);

			if (rte->rtekind == RTE_RELATION)
				paxos_refuse_on_witness(rte->relid);
		}
	}
	if (runs && paxos_session_uses_cluster())
		paxos_plan_begin();
	if (runs && !stand_aside())
		deferred = wait_before_start(e->query);
	else if (runs && paxos_session_uses_cluster())
		paxos_definitions_check(e->query, false);
	paxos_read_within(e);
	if (deferred)
		paxos_point_read_watch(e->query);
}

/* ------------------------------------------------------------------
 * Statements that are no queries
 * ------------------------------------------------------------------
 */

void
paxos_read_before_function_call(void)
{
	PaxosWaited want = wanted();

	if (stand_aside())
		return;
	if (IsolationUsesXactSnapshot())
	{
		check_block(GetActiveSnapshot(), &want);
		return;
	}
	PopActiveSnapshot();
	(void) wait_for(&want);
	PushActiveSnapshot(GetTransactionSnapshot());
}

/*
 * A transaction that will have one snapshot has begun, or is told how: the last moment to
 * wait is now.  On a node that is no member nothing is waited for; what reads a consensus
 * table there will hear it.
 */
static void
prepare_block(void)
{
	PaxosWaited want = wanted();

	if ((want.level == PAXOS_READ_LOCAL && want.fence == 0) || !IsTransactionState() ||
		IsAbortedTransactionBlockState() || !IsolationUsesXactSnapshot() || FirstSnapshotSet ||
		!paxos_member_here() || covers(&block, &want))
		return;
	block_target = wait_for(&want);
	block = want;
}

static bool
copy_must_wait(Node *parse)
{
	CopyStmt *copy = (CopyStmt *) parse;
	Oid relid;

	if (!IsA(parse, CopyStmt) || copy->relation == NULL || stand_aside() || !paxos_extension_here())
		return false;
	relid = RangeVarGetRelid(copy->relation, NoLock, true);
	if (!OidIsValid(relid) || !paxos_is_consensus_table(relid))
		return false;
	return !copy->is_from ||
		   (paxos_reads_are_transparent() && !paxos_row_locks_replace_read_index());
}

void
paxos_read_utility(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	bool pushed = false;

	if (copy_must_wait(parse))
	{
		PaxosWaited want = wanted();

		if (IsolationUsesXactSnapshot())
			check_block(GetActiveSnapshot(), &want);
		else
		{
			(void) wait_for(&want);
			PushActiveSnapshot(GetLatestSnapshot());
			pushed = true;
		}
	}
	paxos_utility_pass(u);
	if (pushed)
		PopActiveSnapshot();
	if (reads_are_only_transparent())
	{
		if (IsA(parse, TransactionStmt) || IsA(parse, VariableSetStmt))
			paxos_transparent_after_utility(u->pstmt, u->query_string);
	}
	else if (IsA(parse, TransactionStmt) ? ((TransactionStmt *) parse)->kind == TRANS_STMT_BEGIN ||
											   ((TransactionStmt *) parse)->kind == TRANS_STMT_START
										 : IsA(parse, VariableSetStmt) && IsTransactionBlock())
		prepare_block();
}

void
paxos_read_consistency_forget(void)
{
	block = nothing;
	block_target = 0;
	block_shows = 0;
	paxos_snapshot_at_transaction_end();
	paxos_read_as_it_is = false;
	paxos_transparent_at_transaction_end();
}
