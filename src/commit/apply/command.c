/*
 * command.c
 *	  Carries out one command of a slot: whether its id was seen before, what it does, and whether an
 *	  error is its result (protocol.md § 6).
 *
 * Not its business: what a kind of command does to rows and catalogs (hooks/commands.c).
 *
 * A command runs as it is or, where its errors can be its result, in a subtransaction
 * of its own: definitions and verifications always, keyed operations only when their slot
 * is run carefully, because one of them threw when it was run without.  Who calls asks then, with
 * paxos_execute_error_is_result(), whether that is a matter of the command or of this
 * node; so what the question depends on (what kind of command threw, what it said
 * of itself) outlives the abort, up to the next paxos_execute_begin().
 *
 * Which errors are results:
 * - SQLSTATE classes 21, 22, 23, 44 and P0, and 54000 are.  An error of class 42 is a result only if it follows from
 *   the replicated catalog, or is one of the few that built-in functions raise about values
 *   (paxos_error_of_values()).  Internal errors (XX000) that built-in data types raise about their arguments are
 *   results, too.
 * - Stack depth differs between nodes, so PostgreSQL's own error 54001 is not a result by itself.  From format
 *   version 4 on, a command fails earlier, at a nesting limit that is measured on the text of its values
 *   (values/nesting.c).  The rows that it computes must also be readable from their text form, and fit into a
 *   write set (apply/limits.c).  The origin of a write set makes the same checks before it sends the set.
 * - Errors that may occur on one node only are not results from format version 4 on, although their class is listed
 *   above.  These are a regular expression that exhausts the stack or the memory, a locale or setting that the node
 *   does not accept, and an allocation of an invalid size, which a damaged row can cause.  They are handled as in
 *   protocol.md § 6.3.
 *
 * State: that of the execution (apply/execution.h).
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

#include "apply/command.h"
#include "apply/command_tables.h"
#include "apply/digest.h"
#include "apply/execute_set.h"
#include "apply/execution.h"
#include "apply/failed.h"
#include "apply/open_table.h"
#include "apply/pending_rows.h"
#include "apply/store.h"
#include "apply/verify.h"
#include "base/error.h"
#include "base/version.h"
#include "command/command.h"
#include "command/result.h"
#include "core/px_table.h"
#include "feed/record.h"
#include "leases/lock_queue.h"
#include "replicated/held.h"
#include "replicated/pins.h"
#include "replicated/request.h"
#include "replicated/window.h"
#include "session/doomed.h"
#include "values/position.h"

static bool
needs_own_slot(PaxosCommandKind kind)
{
	return kind == PAXOS_COMMAND_SET || kind == PAXOS_COMMAND_PREPARE ||
		   kind == PAXOS_COMMAND_FINISH;
}

/* It cannot fail by itself. */
static bool
is_set(PaxosCommandKind kind)
{
	return needs_own_slot(kind) || kind == PAXOS_COMMAND_PART;
}

/*
 * Is this error what the command itself deserves, on every node alike
 * (protocol.md § 6)?  PostgreSQL's own 54001 is not, because the stack differs between nodes.
 * The nesting limit (values/nesting.c) raises its 54001 as a decided error.
 */
bool
paxos_execute_error_is_result(const ErrorData *edata)
{
	/* What the origin has checked, and may have committed, cannot fail by itself. */
	if (edata->elevel != ERROR || is_set(paxos_execution.inside))
		return false;

	/* Other nodes may not have that index. */
	if (paxos_pending_failed())
		return false;

	/* A table that cannot be read is what a verification is there to find. */
	if (paxos_execution.inside == PAXOS_COMMAND_VERIFY &&
		ERRCODE_TO_CATEGORY(edata->sqlerrcode) == ERRCODE_INTERNAL_ERROR)
		return true;
	if (paxos_err_was_decided())
		return true;

	if (paxos_error_of_catalogs(edata))
		return false;
	if (paxos_execution.version >= PAXOS_VERSION_1_2 && paxos_error_is_ambiguous(edata))
		return false;
	if (paxos_execution.version < PAXOS_VERSION_1_4 && paxos_error_of_xpath(edata))
		return false;
	if (edata->sqlerrcode == ERRCODE_PROGRAM_LIMIT_EXCEEDED)
		return true;
	if (paxos_kind_is_keyed(paxos_execution.inside) && paxos_error_of_values(edata))
		return true;
	if (paxos_kind_is_keyed(paxos_execution.inside) && paxos_execution.evaluating &&
		edata->sqlerrcode == ERRCODE_INTERNAL_ERROR)
		return true;
	switch (ERRCODE_TO_CATEGORY(edata->sqlerrcode))
	{
		case ERRCODE_CARDINALITY_VIOLATION:          /* class 21 */
		case ERRCODE_DATA_EXCEPTION:                 /* 22 */
		case ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION: /* 23 */
		case ERRCODE_WITH_CHECK_OPTION_VIOLATION:    /* 44 */
		case ERRCODE_PLPGSQL_ERROR:                  /* P0 */
			return true;
		default:
			return false;
	}
}

/*
 * Its lock keeps every writer of its tables away.  'all': and it moves the key that all definitions
 * have in common.
 */
static const uint64 *
keys_of_ddl(const PaxosCommand *command, bool all, int *n)
{
	uint64 *keys = palloc(sizeof(uint64) * (2 * command->u.ddl.n_tables + 1));
	uint64 *end = paxos_window_keys_of_ddl(&command->u.ddl, keys);

	if (all && command->u.ddl.kind != PAXOS_DDL_RAISE)
		*end++ = px_key_definitions();
	*n = (int) (end - keys);
	return keys;
}

/*
 * A command that could have ended local transactions counts as having changed what
 * it meant to, whatever became of it: their sessions have been told that they lost.
 */
static void
note_changes(const PaxosCommand *command, px_slot slot)
{
	const uint64 *changed;
	int n;

	if (paxos_kind_is_keyed(command->kind))
	{
		changed = paxos_apply_changed(&n);
		paxos_window_note(paxos_execution.working, slot, changed, n);
	}
	else if (command->kind == PAXOS_COMMAND_DDL)
	{
		changed = keys_of_ddl(
			command,
			command->version >= PAXOS_VERSION_STEPS || paxos_window_knows_definitions(slot), &n);
		paxos_window_note(paxos_execution.working, slot, changed, n);
	}
}

static bool
ddl_meets_pins(const PaxosCommand *command, PaxosCommandResult *result)
{
	int n;
	const uint64 *keys = keys_of_ddl(command, true, &n);
	px_slot blocker = paxos_pins_stop_ddl(&command->u.ddl, keys, n);

	if (blocker != 0)
		paxos_pins_result(blocker, result);
	return blocker != 0;
}

static void
execute(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	const PaxosCommand *command = call->command;

	paxos_err_forget();
	paxos_doomed_changing(NULL, 0);
	paxos_execution.inside = command->kind;
	paxos_execution.version = command->version;
	paxos_change_begin(paxos_execution_position(call->slot, paxos_execution.at_operation),
					   paxos_execution.working->log_time_us);
	paxos_touched_require_order(command);
	if (command->kind == PAXOS_COMMAND_DDL)
	{
		int n;
		const uint64 *keys = keys_of_ddl(command, true, &n);

		paxos_doomed_changing(keys, n);
	}
	paxos_command_handlers[command->kind].execute(call, result);
	paxos_execution.inside = 0;
}

static void
execute_in_subtransaction(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	const PaxosCommand *command = call->command;
	MemoryContext old = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;

	/*
	 * Relations opened outside belong to the outer transaction: DDL inside would
	 * find its table in use by it.
	 */
	paxos_execution_close();
	paxos_execution.blocker = 0;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(old);
	PG_TRY();
	{
		execute(call, result);
		paxos_execution_close();
		ReleaseCurrentSubTransaction();
		MemoryContextSwitchTo(old);
		CurrentResourceOwner = owner;
	}
	PG_CATCH();
	{
		ErrorData *edata;

		MemoryContextSwitchTo(old);
		edata = CopyErrorData();
		FlushErrorState();

		/* Its relations and pins go with the subtransaction, its memory with
		 * the batch. */
		paxos_execution.apply = NULL;
		paxos_apply_forget();
		RollbackAndReleaseCurrentSubTransaction();
		MemoryContextSwitchTo(old);
		CurrentResourceOwner = owner;

		if (!paxos_execute_error_is_result(edata))
			ReThrowError(edata);
		if (paxos_command_handlers[command->kind].check_failure != NULL)
			paxos_command_handlers[command->kind].check_failure(call);
		paxos_result_of_error(edata,
							  command->kind == PAXOS_COMMAND_KEYED ? command->u.keyed.table_id
							  : command->kind == PAXOS_COMMAND_LIST
								  ? command->u.list.ops[0].table_id
								  : 0,
							  result);
		if (paxos_execution.blocker != 0)
			paxos_pins_result(paxos_execution.blocker, result);
	}
	PG_END_TRY();
}

/*
 * How many positions it takes: whatever becomes of it, so that a slot that is carried out again
 * gives the same.
 */
static uint32
count_operations(const PaxosCommand *command)
{
	StaticAssertStmt(PX_MAX_VALUE_BYTES / PAXOS_KEYED_MIN_BYTES <= PAXOS_PLACES_OF_SLOT,
					 "a slot has a position for each operation");
	switch (command->kind)
	{
		case PAXOS_COMMAND_KEYED:
			return 1;
		case PAXOS_COMMAND_LIST:
			return (uint32) command->u.list.n;
		case PAXOS_COMMAND_TXN:
			return (uint32) Max(command->u.txn.then_ops.n, command->u.txn.else_ops.n);
		default:
			return 0;
	}
}

char *
paxos_execute_command(px_bytes bytes, px_slot slot, uint32 index, px_node origin, bool careful,
					  bool wanted, bool *remembered, Size *len)
{
	PaxosReplicated *working = paxos_execution.working;
	PaxosOutcome *outcome = paxos_execution.outcome;
	MemoryContext old;
	PaxosCommand command;
	PaxosCommandResult result;
	bool decodes;
	bool held = false;
	char *encoded = NULL;

	MemoryContextReset(paxos_execution.command_cxt);
	old = MemoryContextSwitchTo(paxos_execution.command_cxt);
	paxos_execution.at_command = index;

	/*
	 * Written by a node that is newer than this one knew (it went back to an older
	 * build).  "Could not be decoded" would be this node's result alone.
	 */
	if (bytes.len > 0 && bytes.data[0] > paxos_protocol_max)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the command is of format version %d, this node reads versions up "
							   "to %d: install a newer version of paxos_ext here",
							   bytes.data[0], paxos_protocol_max)));
	decodes = paxos_command_decode((const char *) bytes.data, bytes.len, &command);
	if (decodes && (command.after != 0 || command.kind == PAXOS_COMMAND_SERVER))
		paxos_command_await_other_logs(&command, slot);
	if (!decodes)
	{
		memset(&result, 0, sizeof(result));
		result.failed = true;
		result.sqlstate = ERRCODE_PROTOCOL_VIOLATION;
		result.message = pstrdup("the command could not be decoded");
		result.detail = psprintf("It has %u bytes.", bytes.len);
	}
	else if (!command.has_request_id ||
			 !paxos_request_find(&command.request_id, working->log_time_us, &working->requests,
								 &result))
	{
		/* an id seen again needs the row before as well: the result is kept */
		PaxosCommandCall call = {&command, bytes,  slot,
								 index,    origin, wanted || command.has_request_id};

		if (needs_own_slot(command.kind) && !paxos_execution.set_alone)
		{
			memset(&result, 0, sizeof(result));
			result.failed = true;
			result.sqlstate = ERRCODE_PROTOCOL_VIOLATION;
			result.message = pstrdup("a write set must be alone in its slot");
		}
		else if (command.lease != 0 && !paxos_connection_lease_lives(command.lease, SnapshotSelf))
		{
			/* Fenced (leases/advisory_fence.c).  As with a held table, it leaves no trace. */
			memset(&result, 0, sizeof(result));
			result.failed = true;
			result.sqlstate = PAXOS_ERRCODE_LEASE_ENDED;
			result.message = pstrdup("the connection has lost its advisory locks");
			held = true;
		}
		else if (command.as_of != 0 && paxos_window_has_missed(slot, command.as_of, origin))
		{
			result = (PaxosCommandResult){.failed = true,
										  .sqlstate = PAXOS_ERRCODE_MISSED_DDL,
										  .message = pstrdup("the origin may have missed DDL")};
			held = true;
		}
		else if (command.failure != NULL)
			result = *command.failure;
		else if (paxos_is_failed_command(slot, index))
			paxos_execute_failed(&command, slot, index, origin, &result);
		else if (paxos_held_meets(working, &command))
		{
			paxos_result_of_held(&result);
			held = true;
		}
		else if (command.kind == PAXOS_COMMAND_DDL && ddl_meets_pins(&command, &result))
			held = true;
		else if (!is_set(command.kind) && (careful || !paxos_kind_is_keyed(command.kind)))
			execute_in_subtransaction(&call, &result);
		else
			execute(&call, &result);
		if (!result.failed)
			paxos_touched_note(&command, &result);
		/* it stands in the command's memory, which goes with the command */
		paxos_doomed_changing(NULL, 0);
		if (!held)
			note_changes(&command, slot);
		result.decided_at = slot;
		if (command.kind == PAXOS_COMMAND_VERIFY && !held)
			paxos_verify_keep(&command.u.verify, slot, &result);

		/* What is to be sent again, under the same id, has had no effect. */
		if (command.has_request_id && !held && paxos_pins_blocker(&result) == 0 &&
			!(result.failed && result.sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE))
		{
			CommandCounterIncrement();
			result.call = command.call;
			paxos_request_remember(&command, slot, index, working->log_time_us, &result,
								   &working->requests);
			*remembered = true;
		}
	}
	if (!decodes)
		result.decided_at = slot;
	else
		paxos_execution.at_operation += count_operations(&command);
	CommandCounterIncrement();

	working->digest = paxos_digest_command(working->digest, decodes ? &command : NULL, &result);
	outcome->commands++;
	if (result.failed)
		outcome->errors++;
	else if (!result.applied)
		outcome->not_met++;

	if (wanted)
	{
		MemoryContextSwitchTo(paxos_execution.result_cxt);
		encoded = paxos_result_encode(&result, len);
	}
	MemoryContextSwitchTo(old);
	return encoded;
}
