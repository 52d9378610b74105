/*
 * chains.c
 *	  The one place that sets PostgreSQL's hooks, and the order in which the features see each call.
 *
 * A handler of the planner, the executor or utility statements wraps all that follow it in its table
 * (base/hook_call.h).  The last one calls the libraries that were loaded earlier, or PostgreSQL.  Libraries that
 * are loaded later wrap the whole table.  The handlers of the other hooks are called in turn.
 *
 * Every process has the same hooks.  A handler that is needed only at times, or in one kind of worker, tests a
 * flag of its own.
 *
 * State: the hooks that were there before.
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "executor/executor.h"
#include "fmgr.h"
#include "libpq/auth.h"
#include "miscadmin.h"
#include "optimizer/plancat.h"
#include "optimizer/planner.h"
#include "parser/analyze.h"
#include "storage/ipc.h"

#include "acceptor/journal_drop.h"
#include "analyze/origin.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/hook_call.h"
#include "config/preload.h"
#include "ddl/apply/derived_key.h"
#include "ddl/bindings/explicit_operators.h"
#include "ddl/origin/check_connection.h"
#include "ddl/origin/events.h"
#include "ddl/trial/effect.h"
#include "deadlocks/session.h"
#include "drain/admission.h"
#include "drain/clients.h"
#include "drain/withheld.h"
#include "extensions/script.h"
#include "feed/owner_rows.h"
#include "gate/index_function.h"
#include "gate/inlining.h"
#include "gate/user_code.h"
#include "guard/logical_target.h"
#include "guard/not_preloaded.h"
#include "guard/own_access.h"
#include "guard/own_reads.h"
#include "guard/own_tables.h"
#include "guard/reserve.h"
#include "hooks/call_rewrite.h"
#include "hooks/chains.h"
#include "hooks/database_defaults.h"
#include "hooks/dependents.h"
#include "hooks/dispatch.h"
#include "hooks/fixed_statement.h"
#include "hooks/login_triggers.h"
#include "hooks/query.h"
#include "hooks/unplanned_calls.h"
#include "indexes/build.h"
#include "indexes/builder.h"
#include "indexes/entry.h"
#include "indexes/reindex.h"
#include "keyed/plan.h"
#include "large_objects/statement.h"
#include "large_objects/watch.h"
#include "leases/cascade.h"
#include "logical/group_commit.h"
#include "logical/holder.h"
#include "logical/slot_names.h"
#include "logical/subscribed.h"
#include "logical/subscription_apply.h"
#include "logical/unpublished.h"
#include "prepared/prepare.h"
#include "reads/definitions.h"
#include "reads/read_consistency.h"
#include "reads/read_only_report.h"
#include "replicated/closed.h"
#include "replicated/session_preload.h"
#include "roles/former.h"
#include "roles/login.h"
#include "roles/other_database.h"
#include "row_locks/access_method.h"
#include "schedulers/cron_runs.h"
#include "schedulers/partman.h"
#include "schedulers/unschedule.h"
#include "sequences/calls.h"
#include "server/local.h"
#include "server/statements.h"
#include "session/watchdog.h"
#include "writeset/alone.h"
#include "writeset/calls.h"
#include "writeset/cancel.h"
#include "writeset/foreign.h"
#include "writeset/idle.h"
#include "writeset/on_commit.h"
#include "writeset/repeat.h"
#include "writeset/restart.h"

static struct
{
	post_parse_analyze_hook_type analyze;
	planner_hook_type plan;
	get_relation_info_hook_type relation_info;
	ExecutorStart_hook_type start;
	ExecutorRun_hook_type run;
	ExecutorFinish_hook_type finish;
	ExecutorCheckPerms_hook_type check_permissions;
	ProcessUtility_hook_type utility;
	object_access_hook_type object_access;
	needs_fmgr_hook_type needs_call;
	fmgr_hook_type on_call;
	ClientAuthentication_hook_type authenticated;
	emit_log_hook_type emit_log;
	PaxosDecodeRecord *decode_heap;
	PaxosDecodeRecord *decode_heap2;
	PaxosDecodeRecord *decode_standby;
	shmem_request_hook_type shmem_request;
	shmem_startup_hook_type shmem_startup;
} previous;

/* Handlers use the cluster's shared memory, and read the settings. */
static void
before_handlers(void)
{
	if (PaxosAllClusters() > 1)
		paxos_cluster_choose();
	paxos_drain_before_statement();
	paxos_admission_before_statement();
	paxos_login_confirm();
	paxos_database_defaults_update();
}

/* ---- parser and planner ---- */

static void
analyze(ParseState *state, Query *query, JumbleState *jumble)
{
	before_handlers();
	if (previous.analyze != NULL)
		previous.analyze(state, query, jumble);
	paxos_partman_analyze(state, query);
	paxos_cron_runs_analyze(state, query);
	paxos_query_analyze(state, query);
	paxos_index_function_analyze(state, query);
	paxos_own_access_analyze(state, query);
}

static PlannedStmt *
plan_behind(PaxosPlannerCall *p)
{
	return previous.plan(p->query, p->text, p->options, p->params);
}

static PaxosPlannerHandler *const plan_chain[] = {
	paxos_cascade_plan,      /* first in each chain: all the rest runs for another role */
	paxos_call_rewrite_plan, /* before those that look at what a statement calls and compares */
	paxos_keyed_plan,        paxos_alone_plan, paxos_calls_plan, paxos_on_commit_plan, plan_behind,
};

static PlannedStmt *
plan(Query *query, const char *text, int options, ParamListInfo params)
{
	paxos_database_defaults_update();
	return paxos_planner_pass(&(PaxosPlannerCall){plan_chain, query, text, options, params});
}

static void
relation_info(PlannerInfo *root, Oid relid, bool is_parent, RelOptInfo *rel)
{
	if (previous.relation_info != NULL)
		previous.relation_info(root, relid, is_parent, rel);
	paxos_foreign_note_planned(rel);
	paxos_owner_rows_hide(root, relid, rel);
}

/* ---- executor ---- */

/* Most queries.  A plan that calls a function which may write has an item for that (writeset/calls.c). */
static inline bool
only_reads(const QueryDesc *query)
{
	const PlannedStmt *stmt = query->plannedstmt;

	return stmt->commandType == CMD_SELECT && !stmt->hasModifyingCTE && stmt->rowMarks == NIL &&
		   stmt->invalItems == NIL;
}

/* A name of its own, because a run needs it in any case. */
static void
read_finish(PaxosExecutorCall *e)
{
	paxos_read_within(e);
}

/* The chains of such a query lack these, which would only pass the call on.  It has no triggers to fire when it finishes. */
static PaxosExecutorHandler *const not_for_reads[] = {
	paxos_own_access_start,
	paxos_keyed_choose_plan,
	paxos_script_start,
	paxos_fixed_statement_start,
	paxos_repeat_run,
	paxos_alone_finish,
	read_finish,
	paxos_cancel_finish,
	paxos_foreign_finish,
};

static void
shorten_for_reads(PaxosExecutorHandler **shorter, PaxosExecutorHandler *const *chain, size_t n)
{
	for (size_t i = 0; i < n; i++)
	{
		bool is_needed = true;

		for (size_t j = 0; j < lengthof(not_for_reads); j++)
			is_needed &= chain[i] != not_for_reads[j];
		if (is_needed)
			*shorter++ = chain[i];
	}
}

#define CHAIN_FOR(chain, query) (only_reads(query) ? chain##_of_reads : (chain))
#define SHORTEN(chain) shorten_for_reads(chain##_of_reads, chain, lengthof(chain))

static void
start_behind(PaxosExecutorCall *e)
{
	previous.start(e->query, e->flags);
}

static PaxosExecutorHandler *const start_chain[] = {
	paxos_cascade_start,
	paxos_own_access_start,
	paxos_keyed_choose_plan, /* the rest sees the plan that is executed */
	paxos_index_function_start,
	paxos_script_start,
	paxos_query_start,
	paxos_read_start, /* waits for the log, so it follows those that reject a statement */
	paxos_on_commit_start,
	paxos_foreign_start,
	paxos_fixed_statement_start,
	paxos_sequence_calls_start,
	start_behind,
};
static PaxosExecutorHandler *start_chain_of_reads[lengthof(start_chain)];

static void
start(QueryDesc *query, int flags)
{
	before_handlers();
	paxos_group_note_statement();
	paxos_executor_pass(&(PaxosExecutorCall){CHAIN_FOR(start_chain, query), query, .flags = flags});
}

static void
run_behind(PaxosExecutorCall *e)
{
	PaxosRunWith(previous.run, e);
}

static PaxosExecutorHandler *const run_chain[] = {
	paxos_cascade_run, paxos_restart_run, /* before the next, which would take a new run for a nested one */
	paxos_alone_run,   paxos_read_within, paxos_cancel_run,
	paxos_repeat_run, /* may run other queries in its place, which pass the whole chain */
	run_behind,
};
static PaxosExecutorHandler *run_chain_of_reads[lengthof(run_chain)];

static void
run(PAXOS_RUN_ARGUMENTS)
{
	paxos_executor_pass(&(PaxosExecutorCall){CHAIN_FOR(run_chain, query), PAXOS_RUN_PASSED});
}

static void
finish_behind(PaxosExecutorCall *e)
{
	previous.finish(e->query);
}

static PaxosExecutorHandler *const finish_chain[] = {
	paxos_cascade_finish, paxos_alone_finish,  read_finish,
	paxos_cancel_finish,  paxos_repeat_finish, /* the rest does not see a query that has not run */
	paxos_foreign_finish, finish_behind,
};
static PaxosExecutorHandler *finish_chain_of_reads[lengthof(finish_chain)];

static void
finish(QueryDesc *query)
{
	paxos_executor_pass(&(PaxosExecutorCall){CHAIN_FOR(finish_chain, query), query});
}

static bool
check_permissions(PAXOS_PERMISSIONS_ARGUMENTS)
{
	/* Without an error, this asks whether a foreign key may be validated by a query.  That would see the rows. */
	if ((!report && paxos_rows_are_hidden) || !paxos_own_reads_permitted(permissions, report))
		return false;
	paxos_withheld_check_tables(PAXOS_PERMISSIONS_RANGE_TABLE);
	paxos_own_check_inserts(permissions);
	return previous.check_permissions == NULL ||
		   previous.check_permissions(PAXOS_PERMISSIONS_PASSED);
}

static const QueryDesc *unaudited = NULL;
static ExecutorCheckPerms_hook_type skipped = NULL;

/* Starting the executor can run users' functions, whose queries need the hooks. */
static bool
skip_permission_hooks(PAXOS_PERMISSIONS_ARGUMENTS)
{
	if (PAXOS_PERMISSIONS_RANGE_TABLE != unaudited->plannedstmt->rtable)
		return skipped(PAXOS_PERMISSIONS_PASSED);
	ExecutorCheckPerms_hook = skipped;
	return true;
}

/* A flag would not do: the hooks of libraries that were loaded later must be skipped, too. */
static void
start_unaudited(QueryDesc *query)
{
	unaudited = query;
	skipped = ExecutorCheckPerms_hook;
	ExecutorCheckPerms_hook = skip_permission_hooks;
	PG_TRY();
	{
		ExecutorStart(query, 0);
	}
	PG_FINALLY();
	{
		if (ExecutorCheckPerms_hook == skip_permission_hooks)
			ExecutorCheckPerms_hook = skipped;
	}
	PG_END_TRY();
}

/* ---- utility statements ---- */

/*
 * With the extended query protocol, CALL and DO belong to a cached plan, which the portal releases if the procedure
 * executes ROLLBACK.  Handlers look at a statement during or after its execution, so they get a copy in the
 * portal's own memory.
 */
static void
copy_procedure_call(PaxosUtility *u)
{
	if (u->read_only_tree && u->context == PROCESS_UTILITY_TOPLEVEL &&
		(IsA(u->pstmt->utilityStmt, CallStmt) || IsA(u->pstmt->utilityStmt, DoStmt)))
		(void) paxos_utility_copy(u);
	paxos_utility_pass(u);
}

static void
two_phase_utility(PaxosUtility *u)
{
	const TransactionStmt *stmt = (const TransactionStmt *) u->pstmt->utilityStmt;

	if (IsA(stmt, TransactionStmt) && stmt->gid != NULL)
		paxos_prepared_statement(u);
	else
		paxos_utility_pass(u);
}

static void
utility_behind(PaxosUtility *u)
{
	previous.utility(u->pstmt, u->query_string, u->read_only_tree, u->context, u->params,
					 u->query_env, u->dest, u->qc);
}

static PaxosUtilityHandler *const utility_chain[] = {
	copy_procedure_call,
	paxos_withheld_utility,
	paxos_preload_utility,
	paxos_read_only_utility,
	paxos_unplanned_calls_utility,
	paxos_alone_utility,
	paxos_definitions_utility, /* waits for the log, before any name is looked up */
	paxos_index_function_utility,
	paxos_large_object_utility, /* locks objects, and captures them after the rest has run */
	paxos_analyze_utility,
	paxos_server_utility,
	paxos_local_database_utility,
	paxos_other_database_utility, /* can skip the next one */
	paxos_dispatch_utility,       /* the rest sees only what this node executes or tries */
	paxos_read_utility,
	paxos_idle_utility,
	paxos_cancel_utility,
	two_phase_utility, /* can be canceled like a commit */
	paxos_on_commit_utility,
	paxos_foreign_utility,
	paxos_fixed_statement_utility,
	paxos_sequence_calls_utility, /* last, because it can execute a COPY itself */
	utility_behind,
};

static void
utility(PlannedStmt *pstmt, const char *query_string, bool read_only_tree,
		ProcessUtilityContext context, ParamListInfo params, QueryEnvironment *query_env,
		DestReceiver *dest, QueryCompletion *qc)
{
	before_handlers();
	paxos_utility_pass(&(PaxosUtility){utility_chain, pstmt, query_string, read_only_tree, context,
									   params, query_env, dest, qc});
}

/* ---- objects and functions ---- */

/* These see every access, which includes each function that a query calls. */
static PaxosAccessHandler *const access_chain[] = {
	paxos_withheld_access,     paxos_sequence_calls_access,  paxos_dependents_access,
	paxos_own_tables_access,   paxos_unplanned_calls_access, paxos_logical_target_access,
	paxos_large_object_access, paxos_other_database_access,  paxos_analyze_access,
	paxos_slot_names_access,
};

/* Then these, if an object is created, altered or dropped. */
static PaxosAccessHandler *const change_chain[] = {
	paxos_own_access_check_trigger,
	paxos_local_database_access,
	paxos_explicit_operators_access,
	paxos_journal_drop_access,
	paxos_closed_access,
	paxos_session_preload_access,
	paxos_former_roles_access,
	paxos_cascade_access,

	paxos_effect_access,
	paxos_reindex_access,
	paxos_subscribed_access,
	paxos_subscriptions_access,
	paxos_index_entry_access,
	paxos_index_builder_access, /* from here on, a handler can make the new object visible */
	paxos_index_build_access,
	paxos_derived_key_access,
};

static void
object_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (previous.object_access != NULL)
		previous.object_access(access, class_id, object_id, sub_id, arg);
	for (size_t i = 0; i < lengthof(access_chain); i++)
		access_chain[i](access, class_id, object_id, sub_id, arg);
	if (access != OAT_POST_CREATE && access != OAT_POST_ALTER && access != OAT_DROP)
		return;
	for (size_t i = 0; i < lengthof(change_chain); i++)
		change_chain[i](access, class_id, object_id, sub_id, arg);
}

/* The first must see every question, because it forgets which call has been announced. */
static bool
needs_call(Oid function)
{
	return paxos_inlining_needs_hook(function) ||
		   (previous.needs_call != NULL && previous.needs_call(function)) ||
		   paxos_cascade_needs_hook(function) || paxos_events_need_hook(function) ||
		   paxos_unschedule_needs_hook(function);
}

static void
on_call(FmgrHookEventType event, FmgrInfo *function, Datum *arg)
{
	if (paxos_events_skip_call(function))
		return;
	paxos_watchdog_on_call(event, function);
	if (paxos_cascade_active)
		paxos_cascade_on_call(event, function);
	if (previous.on_call != NULL)
		previous.on_call(event, function, arg);
	paxos_events_on_call(event, function);
	paxos_user_code_on_call(event, function);
	paxos_unschedule_on_call(event, function);

	/* Last, because no other event follows an error in this one. */
	if (paxos_cascade_active && event == FHET_START)
		paxos_cascade_enter_call();
}

/* ---- logical decoding ---- */

/* It has no hook, but each change passes one of these two resource managers before an output plugin gets it. */
static void
decode_heap(struct LogicalDecodingContext *decoding, struct XLogRecordBuffer *record)
{
	paxos_unpublished_filter(decoding);
	previous.decode_heap(decoding, record);
}

static void
decode_heap2(struct LogicalDecodingContext *decoding, struct XLogRecordBuffer *record)
{
	paxos_unpublished_filter(decoding);
	previous.decode_heap2(decoding, record);
}

/* A new slot needs a record of this one. */
static void
decode_standby(struct LogicalDecodingContext *decoding, struct XLogRecordBuffer *record)
{
	paxos_slot_name_claim();
	previous.decode_standby(decoding, record);
}

/* ---- the process ---- */

static void
authenticated(Port *port, int status)
{
	if (status == STATUS_OK)
		paxos_login_note_password(port);
	if (previous.authenticated != NULL)
		previous.authenticated(port, status);
	paxos_cancel_note_client();
	paxos_admission_at_login(port, status);
	if (status != STATUS_OK)
		return;
	paxos_reserve_admit(port);
	paxos_drain_admit(port);
	paxos_login_triggers_admit(port);
}

static void
emit_log(ErrorData *error)
{
	paxos_deadlock_add_detail(error);
	paxos_group_note_error(error);
	paxos_holder_note_error(error);
	if (paxos_check_connection_ends(error))
		error->output_to_server = false;
	else if (previous.emit_log != NULL)
		previous.emit_log(error);
}

static void (*request_own_shmem)(void) = NULL;
static void (*lay_out_own_shmem)(void) = NULL;

static void
shmem_request(void)
{
	if (previous.shmem_request != NULL)
		previous.shmem_request();
	request_own_shmem();
}

static void
shmem_startup(void)
{
	if (previous.shmem_startup != NULL)
		previous.shmem_startup();
	lay_out_own_shmem();
}

/* Our function for a hook has the name of its field in 'previous'. */
#define SET_HOOK(hook, ours, standard) \
	(previous.ours = (hook) ? (hook) : (standard), (hook) = (ours))

void
paxos_chains_install(void (*request)(void), void (*startup)(void))
{
	request_own_shmem = request;
	lay_out_own_shmem = startup;
	paxos_repeat_start = start_unaudited;
	SHORTEN(start_chain);
	SHORTEN(run_chain);
	SHORTEN(finish_chain);

	SET_HOOK(post_parse_analyze_hook, analyze, NULL);
	SET_HOOK(planner_hook, plan, standard_planner);
	SET_HOOK(get_relation_info_hook, relation_info, NULL);
	SET_HOOK(ExecutorStart_hook, start, standard_ExecutorStart);
	SET_HOOK(ExecutorRun_hook, run, standard_ExecutorRun);
	SET_HOOK(ExecutorFinish_hook, finish, standard_ExecutorFinish);
	SET_HOOK(ExecutorCheckPerms_hook, check_permissions, NULL);
	SET_HOOK(ProcessUtility_hook, utility, standard_ProcessUtility);
	SET_HOOK(object_access_hook, object_access, NULL);
	SET_HOOK(needs_fmgr_hook, needs_call, NULL);
	SET_HOOK(fmgr_hook, on_call, NULL);
	SET_HOOK(ClientAuthentication_hook, authenticated, NULL);
	SET_HOOK(emit_log_hook, emit_log, NULL);
	SET_HOOK(RmgrTable[RM_HEAP_ID].rm_decode, decode_heap, NULL);
	SET_HOOK(RmgrTable[RM_HEAP2_ID].rm_decode, decode_heap2, NULL);
	SET_HOOK(RmgrTable[RM_STANDBY_ID].rm_decode, decode_standby, NULL);
	SET_HOOK(shmem_request_hook, shmem_request, NULL);
	SET_HOOK(shmem_startup_hook, shmem_startup, NULL);
}

/* ---- without shared_preload_libraries ---- */

static void
analyze_not_preloaded(ParseState *state, Query *query, JumbleState *jumble)
{
	paxos_not_preloaded_analyze(query);
	if (previous.analyze != NULL)
		previous.analyze(state, query, jumble);
}

void
paxos_chains_install_not_preloaded(void)
{
	if (!paxos_not_preloaded_begin())
		return;
	previous.analyze = post_parse_analyze_hook;
	post_parse_analyze_hook = analyze_not_preloaded;
}
