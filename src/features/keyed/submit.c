/*
 * submit.c
 *	  Sending a command of one statement and waiting for its result; again as long as a transaction holds
 *	  the table.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/fmgroids.h"

#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "command/command.h"
#include "command/result.h"
#include "feed/subscription.h"
#include "keyed/recheck.h"
#include "keyed/row_lock.h"
#include "keyed/submit.h"
#include "leases/advisory_fence.h"
#include "prefetch/session.h"
#include "replicated/held.h"
#include "row_locks/transaction.h"
#include "session/command_lock.h"
#include "session/doomed.h"
#include "session/late_cancel.h"
#include "session/missed_ddl.h"
#include "session/send_parts.h"
#include "session/wait.h"
#include "tables/readable.h"
#include "writeset/capture.h"

/* An autocommit statement has no subtransaction if it cannot be retried, as in REPEATABLE READ. */
static bool
is_in_trigger_of_write_set(void)
{
	return paxos_writeset_active() && DatumGetInt32(OidFunctionCall0(F_PG_TRIGGER_DEPTH)) > 0;
}

/*
 * What a writing function does cannot be undone by rolling back around it, so
 * there must be nothing around it that could roll back and be believed.
 */
void
paxos_begin_write(const char *function)
{
	paxos_require_preload();
	PreventCommandIfParallelMode(function);

	if (IsTransactionBlock() || IsSubTransaction() || (MyXactFlags & XACT_FLAGS_PIPELINING) != 0 ||
		is_in_trigger_of_write_set())
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("%s cannot run inside a transaction block or subtransaction", function),
				 errdetail("Its effect cannot be rolled back."),
				 errhint("Call it in an autocommit statement.")));
	PreventCommandIfReadOnly(function);
	paxos_require_tables();

	/*
	 * In a pipeline of the extended protocol an error of a later statement would
	 * seem to have rolled this one back: end the transaction with the statement,
	 * as for those of PostgreSQL's own that cannot be undone.
	 */
	MyXactFlags |= XACT_FLAGS_NEEDIMMEDIATECOMMIT;
}

/* If not, the result makes the caller build the command again. */
static bool
privileges_stand(const PaxosCommand *command, PaxosCommandResult *result)
{
	char *table = paxos_recheck(command);

	if (table == NULL)
		return true;
	*result = (PaxosCommandResult){
		.failed = true,
		.sqlstate = ERRCODE_T_R_SERIALIZATION_FAILURE,
		.message = psprintf(
			"could not serialize access due to concurrent change of privileges on table \"%s\"",
			table),
		.hint = pstrdup("The statement might succeed if retried.")};
	return false;
}

/* The same about DDL, once this node has applied all that was acknowledged before the statement. */
static bool
plan_stands(PaxosCommandResult *result)
{
	if (paxos_plan_confirm(false))
		return true;
	*result = (PaxosCommandResult){
		.failed = true,
		.sqlstate = ERRCODE_T_R_SERIALIZATION_FAILURE,
		.message = pstrdup("could not serialize access due to concurrent DDL on another node"),
		.hint = pstrdup("The statement might succeed if retried.")};
	return false;
}

/* Gives the command the condition that this node has missed no DDL, or else waits to find that out. */
static bool
plan_may_stand(PaxosCommand *command, PaxosCommandResult *result)
{
	if (!paxos_session_uses_cluster() || !paxos_kind_is_keyed(command->kind))
		return true;
	paxos_plan_begin();
	if (!paxos_plan_is_in_doubt(&command->as_of))
		return true;
	command->as_of = 0;
	paxos_refuse_if_stuck();
	(void) paxos_wait_up_to_date();
	return plan_stands(result);
}

static px_slot
submit(const PaxosCommand *command, bool urgent, PaxosCommandResult *result)
{
	px_slot decided_at = 0;
	Size len;
	PaxosCommand fenced = *paxos_subscription_sign(command);
	char *bytes;
	px_usec waited_us = 0;
	bool decided = paxos_command_decided;
	int mark = paxos_row_locks_mark();
	List *locks;

	paxos_cancel_resume();
	if ((!urgent && !plan_may_stand(&fenced, result)) || !privileges_stand(command, result))
		return 0;
	if (!urgent)
		paxos_prefetch_before_sending(command);
	locks = paxos_keyed_lock(command);
	fenced.lease = paxos_advisory_lease;
	bytes = paxos_command_encode(&fenced, &len);
	paxos_part_check_command(command, len);
	while (privileges_stand(command, result))
	{
		Size result_len;
		char *answer =
			paxos_submit(bytes, len, urgent, command->has_request_id ? &command->request_id : NULL,
						 &result_len, &decided_at);

		if (!paxos_result_decode(answer, result_len, result))
			ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
							errmsg("the result of a command cannot be read")));
		if (result->failed)
		{
			paxos_doomed_had_no_effect();
			paxos_command_decided = decided;
		}
		paxos_advisory_fence_check_result(result);
		if (result->failed && result->sqlstate == PAXOS_ERRCODE_MISSED_DDL && fenced.as_of != 0)
		{
			if (!plan_stands(result))
				break;
			fenced.as_of = 0;
			bytes = paxos_command_encode(&fenced, &len);
			continue;
		}
		if (!result->failed || result->sqlstate != ERRCODE_LOCK_NOT_AVAILABLE)
			break;
		if (!paxos_held_wait_after(command, result, &waited_us))
			break;
	}

	/* Before the locks are released, for which a DROP TABLE can be waiting. */
	result->unreadable = paxos_recheck_hides_result(command);
	if (result->unreadable && result->failed)
		paxos_result_hide_values(result);

	/* The caller may open the table again, and then wait for a lock whose holder wants the row. */
	paxos_row_locks_release_applied(mark);
	paxos_command_unlock(locks);
	return result->decided_at != 0 ? result->decided_at : decided_at;
}

px_slot
paxos_submit_command(const PaxosCommand *command, PaxosCommandResult *result)
{
	return submit(command, false, result);
}

px_slot
paxos_submit_urgent(const PaxosCommand *command, PaxosCommandResult *result)
{
	return submit(command, true, result);
}
