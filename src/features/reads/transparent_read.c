/*
 * transparent_read.c
 *	  Waits of linearizable reads that come before a statement is parsed, and at most one wait for
 *	  each statement of the client.
 *
 * A linearizable read normally waits when its executor starts (reads/read_consistency.c).  Only then is it
 * known whether the statement reads a consensus table, so BEGIN, SELECT 1 and monitoring queries never
 * wait.  That is too late in two cases, in which the session waits as soon as the request has arrived
 * (hooks/client_message.c):
 *
 * - This node may lack DDL that has been acknowledged (ddl/origin/propagate.c).  The parser would not find the
 *   new names, and the session would hold locks that the learner needs.
 * - The request may take the snapshot of a REPEATABLE READ or SERIALIZABLE transaction.  If the same
 *   request begins that transaction, BEGIN waits instead.
 *
 * If only some tables are replicated, the request may well be for local ones, which must not notice an election or the loss of
 * the majority.  The first wait then takes place only for DDL that has been announced, or after a name was not found.
 *
 * These waits are skipped on a node that is unavailable (reads/availability.c).  A statement that reads a
 * consensus table then still waits in the executor, or fails there.  A name that is not found gives
 * 57P03, because the object may well exist.  So does DDL that needs the locks of a waiting statement
 * (session/doomed.c).  Other DDL makes it start over with a new plan (reads/definitions.c).
 *
 * The client has sent a message before the server begins to process it.  So one read index serves
 * everything that the message does: all statements of a simple query, and all queries of their functions
 * and triggers.  A message is recognized by its statement timestamp.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/snapmgr.h"

#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "ddl/origin/propagate.h"
#include "net/client_input.h"
#include "reads/availability.h"
#include "reads/read_consistency.h"
#include "reads/transparent_read.h"
#include "replicated/database.h"
#include "session/doomed.h"
#include "session/missed_ddl.h"
#include "session/wait.h"

/* The last wait: for which message, and the slot that was applied after it. */
static TimestampTz waited_for = 0;
static px_slot read_index = 0;

/* The current request is a simple query that was awaited here, and has waited before it was read. */
static bool simple_request = false;
static bool request_has_waited = false;

/* The wait before the current request has failed, or was left out. */
static bool node_is_unavailable = false;

static bool snapshot_is_valid = false;

/* A request has failed for a name that may exist, and no wait has been tried since. */
static bool name_was_missing = false;

static void explain_missing_name(void *arg);
static ErrorContextCallback missing_name_callback = {.callback = explain_missing_name};

bool
paxos_reads_are_transparent(void)
{
	return paxos_read_consistency == PAXOS_READ_LINEARIZABLE && paxos_session_uses_cluster();
}

/* ---- one wait for each message ---- */

/* Background workers need not set the timestamp for each statement. */
bool
paxos_message_has_waited(void)
{
	return request_has_waited ||
		   (MyBackendType == B_BACKEND && waited_for == GetCurrentStatementStartTimestamp());
}

px_slot
paxos_statement_read_index(void)
{
	if (!paxos_message_has_waited())
	{
		read_index = paxos_wait_up_to_date();
		waited_for = GetCurrentStatementStartTimestamp();
	}
	return read_index;
}

static bool
try_wait(void)
{
	if (!paxos_try_catch_up())
		return false;
	read_index = paxos_applied_here();
	return true;
}

bool
paxos_statement_try_read_index(void)
{
	if (paxos_message_has_waited())
		return true;
	if (!try_wait())
		return false;
	waited_for = GetCurrentStatementStartTimestamp();
	return true;
}

bool
paxos_request_has_waited(void)
{
	return request_has_waited;
}

bool
paxos_request_began_unavailable(void)
{
	return node_is_unavailable;
}

/* ---- transaction snapshots ---- */

/* Would the next query take a snapshot for its whole transaction? */
static bool
transaction_snapshot_is_next(void)
{
	if (!IsTransactionOrTransactionBlock())
		return DefaultXactIsoLevel >= XACT_REPEATABLE_READ;
	return IsolationUsesXactSnapshot() && !FirstSnapshotSet && !IsAbortedTransactionBlockState();
}

/* May another statement follow this one before the next request? */
static bool
request_may_continue(const PlannedStmt *pstmt, const char *query_string)
{
	const char *rest;

	if (!simple_request)
		return true;
	if (pstmt->stmt_location < 0 || pstmt->stmt_len <= 0)
		return false;
	rest = query_string + pstmt->stmt_location + pstmt->stmt_len;
	return rest[strspn(rest, "; \t\r\n")] != '\0';
}

/* Does the statement end a transaction, so that the rest of the query runs in another? */
static bool
ends_transaction(const Node *statement)
{
	const TransactionStmt *transaction = (const TransactionStmt *) statement;

	return IsA(statement, TransactionStmt) &&
		   (transaction->kind == TRANS_STMT_COMMIT || transaction->kind == TRANS_STMT_ROLLBACK ||
			transaction->kind == TRANS_STMT_PREPARE);
}

static bool
imports_snapshot(const Node *statement)
{
	const VariableSetStmt *set = (const VariableSetStmt *) statement;

	return IsA(statement, VariableSetStmt) && set->kind == VAR_SET_MULTI &&
		   strcmp(set->name, "TRANSACTION SNAPSHOT") == 0;
}

void
paxos_transparent_after_utility(const PlannedStmt *pstmt, const char *query_string)
{
	const Node *statement = pstmt->utilityStmt;

	if (imports_snapshot(statement))
		snapshot_is_valid = true;
	else if (!request_may_continue(pstmt, query_string))
		return;
	else if (ends_transaction(statement))
	{
		if (simple_request && !request_has_waited && DefaultXactIsoLevel >= XACT_REPEATABLE_READ)
			request_has_waited = try_wait();
	}
	else if (transaction_snapshot_is_next())
		snapshot_is_valid = snapshot_is_valid || paxos_statement_try_read_index();
}

bool
paxos_transaction_snapshot_is_valid(void)
{
	return snapshot_is_valid;
}

void
paxos_transparent_at_transaction_end(void)
{
	snapshot_is_valid = request_has_waited;
	paxos_writes_forget();
	if (MyBackendType != B_BACKEND)
		paxos_plan_forget();
}

/* ---- requests ---- */

/* An error context callback, which is installed for a request on a node that is unavailable. */
static void
explain_missing_name(void *arg)
{
	switch (geterrcode())
	{
		case ERRCODE_UNDEFINED_TABLE:
		case ERRCODE_UNDEFINED_COLUMN:
		case ERRCODE_UNDEFINED_FUNCTION:
		case ERRCODE_UNDEFINED_OBJECT:
		case ERRCODE_UNDEFINED_SCHEMA:

			/* Only the parser's errors about the client's own statement have a position. */
			if (geterrposition() == 0)
				break;
			name_was_missing = true;
			errcode(ERRCODE_CANNOT_CONNECT_NOW);
			errdetail("This node is not up to date, so the object may exist in the cluster.");
			errhint("Connect to another node.  paxos_health() shows what is wrong with this one.");
			break;
		default:
			break;
	}
}

bool
paxos_transparent_awaits_requests(void)
{
	return paxos_reads_are_transparent() && paxos_serves_client() && paxos_input_can_be_seen();
}

static void
note_unavailable(void)
{
	if (!paxos_session_uses_cluster())
		return;
	node_is_unavailable = true;
	paxos_began_behind |= !IsTransactionOrTransactionBlock();
}

static void
wait_before_request(void)
{
	name_was_missing = false;
	if (try_wait())
	{
		request_has_waited = simple_request;
		snapshot_is_valid = snapshot_is_valid || !FirstSnapshotSet;
	}
	else
		note_unavailable();
}

void
paxos_transparent_before_request(bool simple_query)
{
	/* The node can have left its cluster while the session was idle. */
	if (!paxos_session_uses_cluster())
		return;
	simple_request = simple_query;
	if (transaction_snapshot_is_next())
		wait_before_request();
	else if (!paxos_looks_available())
	{
		if (paxos_database_was_replicated() || paxos_ddl_is_announced() || name_was_missing)
			wait_before_request();
		else
			note_unavailable();
	}
	paxos_plan_begin_anew();
}

void
paxos_transparent_begin_request(void)
{
	if (!node_is_unavailable || error_context_stack == &missing_name_callback)
		return;
	missing_name_callback.previous = error_context_stack;
	error_context_stack = &missing_name_callback;
}

void
paxos_transparent_after_request(void)
{
	simple_request = request_has_waited = node_is_unavailable = false;
	paxos_plan_forget();
	paxos_began_behind &= IsTransactionOrTransactionBlock();
	snapshot_is_valid = snapshot_is_valid && FirstSnapshotSet;
	if (error_context_stack == &missing_name_callback)
		error_context_stack = missing_name_callback.previous;
}
