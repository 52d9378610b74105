/*
 * call.c
 *	  A call of paxos_cas() or a related function: which way it takes, and its request id.
 *
 * A keyed command takes effect at once, whatever becomes of the transaction.  So only a statement that consists of the
 * call may send one (writeset/lone_call.c, keyed/call_fast.c).  Every other call, and one that no command can express,
 * runs SQL statements in the caller's transaction (keyed/call_sql.c).
 *
 * A request id is remembered with a digest of the call, so that another call cannot pass for a retry.  That digest is of the
 * arguments and not of the operations, whose values can depend on the time, as "now" does.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "tcop/utility.h"
#include "utils/lsyscache.h"

#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/subtransaction.h"
#include "base/text_digest.h"
#include "base/version.h"
#include "keyed/call_fast.h"
#include "keyed/call_rows.h"
#include "keyed/call_sql.h"
#include "keyed/recheck.h"
#include "leases/fence.h"
#include "leases/kv_expiry.h"
#include "replicated/turn.h"
#include "session/wait.h"
#include "tables/readable.h"
#include "tables/restriction.h"
#include "tables/table.h"
#include "values/value_text.h"
#include "writeset/alone.h"
#include "writeset/calls.h"
#include "writeset/commit.h"
#include "writeset/propose.h"
#include "writeset/repeat.h"
#include "writeset/requests.h"

/* What the attempts of a call share. */
typedef struct Run
{
	PaxosCall *call;
	MemoryContext context;
	const pg_uuid_t *request_id; /* or NULL */
	uint64 digest;               /* with that */
	bool expires;                /* a key gets a lease or a time to live */
} Run;

/* ---- operations ---- */

PaxosCallOp *
paxos_call_add(PaxosCall *call, PaxosVerb verb, Oid relid)
{
	PaxosCallOp *op = palloc0_object(PaxosCallOp);

	op->verb = verb;
	op->table = paxos_api_open(relid, &op->rel);
	op->checked = paxos_recheck_begin(relid);
	call->ops = lappend(call->ops, op);
	paxos_require_schema_usage(relid);
	if (PaxosVerbWrites(verb) && PaxosTableIsKept(op->table->table_id))
		paxos_refuse_kept_table(relid);
	return op;
}

void
paxos_call_add_token(PaxosCall *call, int64 token)
{
	PaxosCallOp *op = palloc0_object(PaxosCallOp);

	op->verb = PAXOS_VERB_HOLDS;
	op->token = token;
	call->ops = lappend(call->ops, op);
}

static void
open_call(PaxosCall *call)
{
	if (call->context != NULL)
	{
		call->context->previous = error_context_stack;
		error_context_stack = call->context;
	}
	call->ops = NIL;
	call->at = -1;
	call->n_comparisons = 0;
	call->n_then = 1;
	call->parse(call);
}

static void
close_call(PaxosCall *call, LOCKMODE released)
{
	for (int i = list_length(call->ops) - 1; i >= 0; i--)
	{
		if (paxos_call_op(call, i)->rel != NULL)
			relation_close(paxos_call_op(call, i)->rel, released);
	}
	if (call->context != NULL)
		error_context_stack = call->context->previous;
}

/* ---- request ids ---- */

/* The same on every node.  The text of a jsonb does not depend on order or spacing. */
static uint64
digest_of(const PaxosCall *call)
{
	FunctionCallInfo fcinfo = call->fcinfo;
	StringInfoData text;
	Oid *types;
	int n;

	(void) get_func_signature(fcinfo->flinfo->fn_oid, &types, &n);
	initStringInfo(&text);
	appendStringInfoString(&text, call->function);
	for (int i = 0; i < n; i++)
	{
		const char *value;

		if (PG_ARGISNULL(i) || i == call->request_arg)
			continue;
		value = types[i] == REGCLASSOID ? psprintf(INT64_FORMAT, paxos_table_id(PG_GETARG_OID(i)))
										: paxos_fixed_text(types[i], PG_GETARG_DATUM(i));
		appendStringInfo(&text, " %d %zu %s", i, strlen(value), value);
	}
	return paxos_text_digest(text.data) | 1;
}

static PaxosCommand
command_for(const Run *run)
{
	PaxosCommand command = {.call = run->digest};

	if (run->request_id != NULL)
	{
		command.has_request_id = true;
		command.request_id = *run->request_id;
		command.request_retention_us = (uint64) paxos_request_retention_s * USECS_PER_SEC;
	}
	return command;
}

/* A result of version 1.4 has no digest. */
static void
check_same_call(const Run *run)
{
	if (run->call->result.call != 0 && run->call->result.call != run->digest)
		ereport(
			ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("request id %s was used for a different call",
					paxos_uuid_text(run->request_id)),
			 errdetail("This call has had no effect."),
			 errhint("Use a new request id for each call, and the same arguments for a retry.")));
}

/* Is it the call's own?  Triggers and policies raise errors of any class, so those of the circumstances are listed. */
static bool
is_result(const ErrorData *error)
{
	switch (ERRCODE_TO_CATEGORY(error->sqlerrcode))
	{
		case ERRCODE_CONNECTION_EXCEPTION:
		case ERRCODE_FEATURE_NOT_SUPPORTED:
		case ERRCODE_INVALID_TRANSACTION_STATE:
		case ERRCODE_TRANSACTION_ROLLBACK:
		case ERRCODE_INSUFFICIENT_RESOURCES:
		case ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE:
		case ERRCODE_OPERATOR_INTERVENTION:
		case ERRCODE_SYSTEM_ERROR:
		case ERRCODE_INTERNAL_ERROR:
			return false;
		default:
			return true;
	}
}

/*
 * An earlier try with the same id may have caused the error, or may still be on its way to the log.  So the error has to become
 * the id's result before the client is told that the call has had no effect.  Returns only if the id has another result.
 */
static void
report_failure(const Run *run, ErrorData *error)
{
	PaxosCall *call = run->call;
	PaxosCommand command = command_for(run);
	PaxosCommandResult failure;
	bool has_table = !call->is_txn && list_length(call->ops) > call->n_comparisons;

	if (run->request_id == NULL || !is_result(error))
		ReThrowError(error);
	paxos_result_of_error(
		error, has_table ? paxos_call_op(call, call->n_comparisons)->table->table_id : 0, &failure);
	command.kind = PAXOS_COMMAND_TXN;
	command.failure = &failure;
	while (!paxos_call_submit(call, &command))
		;
	if (!call->result.replayed)
		ReThrowError(error);
}

/* ---- the two ways ---- */

/* Returns false if the call needs a transaction. */
static bool
try_fast_path(const Run *run)
{
	for (;;)
	{
		PaxosCommand command = command_for(run);
		bool made;

		open_call(run->call);
		made = paxos_call_make_command(run->call, &command);
		close_call(run->call, AccessShareLock);
		if (!made)
			return false;
		if (paxos_call_submit(run->call, &command))
			return true;
	}
}

static void
run_in_transaction(void *arg)
{
	const Run *run = arg;
	PaxosCall *call = run->call;
	MemoryContext caller = MemoryContextSwitchTo(run->context);

	/* Whatever paxos.read_consistency says, a row that is not here must not pass for absent. */
	if (call->alone || run->request_id != NULL || !IsolationUsesXactSnapshot())
		(void) paxos_wait_up_to_date();
	if (run->request_id == NULL || !paxos_requests_find(run->request_id, &call->result))
	{
		if (run->request_id != NULL && !paxos_version_reached(PAXOS_VERSION_1_5))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("a request id outside the fast path needs version 1.5 on all members"),
					 errhint("Finish the upgrade, or make the call without a request id.")));
		open_call(call);
		paxos_call_execute(call);
		if (run->expires)
			paxos_kv_expiry_set(call->fcinfo, call->request_arg + 1, call->result.applied);
		close_call(call, NoLock);
		call->result.call = run->digest;
		if (run->request_id != NULL)
			paxos_requests_add(run->request_id, &call->result);
	}
	call->slot = call->result.decided_at;
	MemoryContextSwitchTo(caller);
}

/* The result of a single operation from that of a command with comparisons, which may be a remembered one. */
static void
take_only_part(PaxosCommandResult *result)
{
	if (result->failed || result->table_id != 0)
		return;
	if (!result->applied && PaxosFenceIsSet())
		paxos_fence_raise_not_held();
	if (result->n_parts > 0)
	{
		const PaxosResultPart *part = &result->parts[0];

		result->table_id = part->table_id;
		result->applied = part->applied;
		result->existed = part->existed;
		result->previous = part->previous;
		result->current = part->current;
	}
}

/* They can be abridged, which is no JSON. */
static void
forget_rows(PaxosCommandResult *result)
{
	result->previous = result->current = NULL;
	for (int i = 0; i < result->n_parts; i++)
		result->parts[i].previous = result->parts[i].current = NULL;
}

void
paxos_call_run(PaxosCall *call)
{
	FunctionCallInfo fcinfo = call->fcinfo;
	Run run = {call, CurrentMemoryContext};
	QueryDesc *query;

	check_stack_depth();
	paxos_require_preload();
	PreventCommandIfParallelMode(call->function);
	PreventCommandIfReadOnly(call->function);
	paxos_require_tables();
	run.expires = paxos_kv_expiry_wanted(fcinfo, call->request_arg + 1);
	if (!PG_ARGISNULL(call->request_arg))
	{
		run.request_id = PG_GETARG_UUID_P(call->request_arg);
		run.digest = digest_of(call);
	}

	/* An argument of EXECUTE can have written. */
	query = paxos_alone_select();
	call->alone = query != NULL &&
				  paxos_consists_of_call(query->plannedstmt, fcinfo->flinfo->fn_expr) &&
				  !paxos_writeset_pending() && !paxos_capture_local();

	/* paxos_outcome() and a retry show the rows of a request id. */
	call->needs_rows = !call->alone || run.request_id != NULL ||
					   paxos_plan_uses_rows(query->plannedstmt->planTree, fcinfo->flinfo->fn_oid);
	if (!call->alone)
		run_in_transaction(&run);
	else if (run.expires || !try_fast_path(&run))
	{
		ErrorData *error = IsolationUsesXactSnapshot() && run.request_id != NULL
							   ? paxos_catch_error(run_in_transaction, &run)
							   : paxos_repeat_call(query, run_in_transaction, &run);

		if (error != NULL)
			report_failure(&run, error);
		else if (paxos_commit_begun() && !call->result.replayed)
			call->slot = paxos_turn_last_slot();
	}

	check_same_call(&run);
	if (!call->needs_rows)
		forget_rows(&call->result);
	if (call->result.decided_at != 0)
		paxos_result_restrict(&call->result, !call->result.replayed);
	if (!call->is_txn)
		take_only_part(&call->result);
	if (call->alone && call->result.decided_at != 0 && !call->result.failed)
		paxos_alone_committed();
}
