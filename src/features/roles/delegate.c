/*
 * delegate.c
 *	  A worker that is connected to a cluster's database acts for a session of another database.
 *
 * The worker (base/database_worker.c) takes the roles and the settings that give each statement its meaning, and executes the statements
 * as a session of the replicated database would.  No login is involved.
 *
 * The text of a statement can contain a password, and only the session knows what it may log.  So the worker shows the text to
 * nobody but the parser.
 *
 * A cancellation is passed on to the worker, whose answer tells whether it came in time.  If the worker ends without an answer,
 * the outcome is unknown.
 *
 * No state.
 */
#include "postgres.h"

#include <signal.h>

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "tcop/tcopprot.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "ddl/origin/propagate.h"
#include "replicated/database.h"
#include "roles/delegate.h"
#include "roles/origin.h"
#include "roles/taking.h"
#include "roles/verdict.h"
#include "writeset/cancel.h"
#include "writeset/capture.h"

/* Nobody announces that a worker has become free, and parallel queries compete for it. */
#define RETRY_MS 5

/* Some are missing in older versions of PostgreSQL. */
static const char *const settings[] = {"backslash_quote",
									   "client_min_messages",
									   "createrole_self_grant",
									   "DateStyle",
									   "lock_timeout",
									   "md5_password_warnings",
									   "password_encryption",
									   "paxos.statement_timeout",
									   "scram_iterations",
									   "standard_conforming_strings",
									   "TimeZone",
									   "timezone_abbreviations",
									   "transaction_read_only"};

typedef struct Request
{
	int cluster;
	PaxosDelegateTask task;
	int n_statements;
	int n_taking; /* of a mixed transaction; they follow the others */
	PaxosMixedId of;
	int timeout_ms;

	/* For each statement: the OID and name of three users, each setting, its text, and the value for FROM CURRENT. */
	char texts[FLEXIBLE_ARRAY_MEMBER];
} Request;

/* The clause SET ... FROM CURRENT of the statement, or NULL. */
static VariableSetStmt *
from_current(const Node *stmt)
{
	VariableSetStmt *set = IsA(stmt, AlterRoleSetStmt) ? ((const AlterRoleSetStmt *) stmt)->setstmt
						   : IsA(stmt, AlterDatabaseSetStmt)
							   ? ((const AlterDatabaseSetStmt *) stmt)->setstmt
							   : NULL;

	return set != NULL && set->kind == VAR_SET_CURRENT ? set : NULL;
}

/* ---- the worker ---- */

static const char *
next_text(const char **texts)
{
	const char *text = *texts;

	*texts += strlen(text) + 1;
	return text;
}

/* A role that an earlier statement has created has another OID here.  Otherwise a name could mean another role by now. */
static Oid
next_user(const char **texts)
{
	Oid user = atooid(next_text(texts));
	const char *name = next_text(texts);
	HeapTuple row;

	if (!OidIsValid(user) || SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(user)))
		return user;
	row = SearchSysCacheCopy1(AUTHNAME, CStringGetDatum(name));
	if (row == NULL || !TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("role \"%s\" was concurrently dropped", name)));
	return ((Form_pg_authid) GETSTRUCT(row))->oid;
}

static void
become_session(const char **texts)
{
	Oid session_user = next_user(texts);
	Oid role = next_user(texts); /* of SET ROLE, or invalid */
	Oid user = next_user(texts); /* it differs in a SECURITY DEFINER function */

	for (size_t i = 0; i < lengthof(settings); i++)
	{
		const char *value = next_text(texts);

		if (GetConfigOption(settings[i], true, false) != NULL)
			SetConfigOption(settings[i], value, PGC_SUSET, PGC_S_SESSION);
	}
	SetConfigOption("paxos.ddl", "database", PGC_SUSET, PGC_S_SESSION);
	SetSessionAuthorization(session_user, superuser_arg(session_user));
	SetCurrentRoleId(role, superuser_arg(OidIsValid(role) ? role : session_user));
	SetUserIdAndSecContext(user, 0);
}

/* PostgreSQL quotes each argument of a setting such as search_path. */
static void
assign_value(VariableSetStmt *set, const char *value)
{
	List *items = NIL;
	ListCell *lc;

	if ((GetConfigOptionFlags(set->name, true) & GUC_LIST_QUOTE) == 0 ||
		!SplitGUCList(pstrdup(value), ',', &items) || items == NIL)
		items = list_make1(pstrdup(value));
	set->kind = VAR_SET_VALUE;
	foreach (lc, items)
	{
		A_Const *item = makeNode(A_Const);

		item->val.sval = *makeString(lfirst(lc));
		item->location = -1;
		set->args = lappend(set->args, item);
	}
}

/* Returns whether it has taken something from a role. */
static bool
execute_next(const char **texts, ProcessUtilityContext context)
{
	PlannedStmt *statement = makeNode(PlannedStmt);
	const char *current;
	Node *stmt;
	List *rights;

	become_session(texts);
	stmt = linitial_node(RawStmt, pg_parse_query(next_text(texts)))->stmt;
	current = next_text(texts);
	if (from_current(stmt) != NULL)
		assign_value(from_current(stmt), current);
	rights = paxos_role_rights(stmt);
	statement->commandType = CMD_UTILITY;
	statement->utilityStmt = stmt;
	PushActiveSnapshot(GetTransactionSnapshot());
	ProcessUtility(statement, CreateCommandName(stmt), false, context, NULL, NULL, None_Receiver,
				   NULL);
	PopActiveSnapshot();
	CommandCounterIncrement();
	return paxos_role_rights_lost(stmt, rights) != NIL;
}

typedef struct Taking
{
	const char *texts;
	int n;
} Taking;

static void
execute_taking(void *arg)
{
	Taking *taking = arg;

	for (int i = 0; i < taking->n; i++)
		(void) execute_next(&taking->texts, PROCESS_UTILITY_QUERY);
}

static void
commit_mixed(const Request *request)
{
	Taking taking = {request->texts, request->n_taking};

	for (int i = 0; i < request->n_statements; i++)
	{
		if (execute_next(&taking.texts, PROCESS_UTILITY_QUERY))
			ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
							errmsg("a role that the transaction uses was changed concurrently"),
							errhint("The transaction might succeed if retried.")));
	}
	paxos_verdict_commit(request->of, execute_taking, &taking);
}

static PaxosDelegated
give_verdict(const Request *request)
{
	if (request->task == PAXOS_DELEGATE_COMMIT)
		commit_mixed(request);
	else if (request->task == PAXOS_DELEGATE_COMPLETE)
		paxos_verdict_complete(request->of);
	else if (paxos_verdict_abort(request->of))
		return PAXOS_DELEGATED_ABORTED;
	return PAXOS_DELEGATED_DONE;
}

static PaxosDelegated
do_task(const Request *request)
{
	const char *texts = request->texts;

	if (!paxos_database_replicated())
		return PAXOS_DELEGATED_NOT_REPLICATED;
	if (!paxos_database_replicates_all_kinds())
		return PAXOS_DELEGATED_OF_1_2;
	paxos_roles_delegated = true;
	paxos_roles_tried = request->task == PAXOS_DELEGATE_TRY;
	if (request->task > PAXOS_DELEGATE_EXECUTE)
		return give_verdict(request);
	for (int i = 0; i < request->n_statements; i++)
		(void) execute_next(&texts, request->n_statements == 1 ? PROCESS_UTILITY_TOPLEVEL
															   : PROCESS_UTILITY_QUERY);
	return request->task == PAXOS_DELEGATE_TRY &&
				   (paxos_capture_current() == NULL || paxos_capture_current()->n_steps == 0)
			   ? PAXOS_DELEGATED_LOCAL
			   : PAXOS_DELEGATED_DONE;
}

/* Any other code would tell the client that nothing has changed. */
static void
report_as_unknown(void *arg)
{
	(void) errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN);
}

/* Returns a PaxosDelegated, as text. */
static char *
serve(const void *argument)
{
	static ErrorContextCallback committed = {.callback = report_as_unknown};
	const Request *request = argument;
	PaxosDelegated answer;

	paxos_cancel_note_client(); /* so that a cancellation by the learner becomes 40001 in the commit, too */
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	if (request->timeout_ms > 0)
		enable_timeout_after(STATEMENT_TIMEOUT, request->timeout_ms);
	answer = do_task(request);
	if (request->task == PAXOS_DELEGATE_TRY)
		AbortCurrentTransaction();
	else
		CommitTransactionCommand();
	if (request->task >= PAXOS_DELEGATE_EXECUTE)
	{
		committed.previous = error_context_stack;
		error_context_stack = &committed;
		paxos_ddl_propagate();
	}
	return psprintf("%d", answer);
}

/* ---- the session ---- */

static void
add_text(StringInfo texts, const char *text)
{
	appendStringInfoString(texts, text != NULL ? text : "");
	appendStringInfoChar(texts, '\0');
}

static void
add_user(StringInfo texts, Oid user)
{
	add_text(texts, psprintf("%u", user));
	add_text(texts, GetUserNameFromId(user, true));
}

StringInfo
paxos_delegate_describe(const char *sql, const Node *stmt)
{
	StringInfo texts = makeStringInfo();
	const VariableSetStmt *set = from_current(stmt);

	add_user(texts, GetSessionUserId());
	add_user(texts, GetCurrentRoleId());
	add_user(texts, GetUserId());
	for (size_t i = 0; i < lengthof(settings); i++)
		add_text(texts, GetConfigOption(settings[i], true, false));
	add_text(texts, sql);
	add_text(texts, set != NULL ? GetConfigOptionByName(set->name, NULL, false) : NULL);
	return texts;
}

static dsm_segment *
make_request(const Request *header, const List *statements)
{
	StringInfoData request;
	ListCell *lc;

	initStringInfo(&request);
	appendBinaryStringInfo(&request, (const char *) header, offsetof(Request, texts));
	foreach (lc, statements)
		appendBinaryStringInfo(&request, ((StringInfo) lfirst(lc))->data,
							   ((StringInfo) lfirst(lc))->len);
	return paxos_database_worker_request(header->cluster, InvalidOid, true, serve, request.data,
										 request.len);
}

static BackgroundWorkerHandle *
start_worker(dsm_segment *segment, int cluster, int wait_ms)
{
	TimestampTz began = GetCurrentTimestamp();
	BackgroundWorkerHandle *handle;

	while ((handle = paxos_database_worker_start(segment, PAXOS_DELEGATE_TYPE)) == NULL)
	{
		if (wait_ms == PAXOS_DELEGATE_NO_WAIT)
			return NULL;
		if (wait_ms > 0 && TimestampDifferenceExceeds(began, GetCurrentTimestamp(), wait_ms))
			ereport(
				ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("no background worker became free within %d ms", wait_ms),
				 errdetail(
					 "A worker has to change the roles in database \"%s\".  Nothing was changed.",
					 paxos_cluster_database(cluster)),
				 errhint(
					 "Retry, issue the statement in that database, or increase max_worker_processes.")));
		PAXOS_SLEEP(RETRY_MS, "PaxosRoleStatement");
	}
	return handle;
}

/* A cancellation that is held off goes to the worker.  NO_WORKER: it has ended without an answer. */
static PaxosDelegated
await_answer(shm_mq_handle *queue, BackgroundWorkerHandle *worker, bool notices)
{
	shm_mq_result received;
	char *answer;
	pid_t pid;

	while ((received = paxos_database_worker_receive(queue, notices, &answer)) ==
		   SHM_MQ_WOULD_BLOCK)
	{
		/* It has its signal handlers by the time that it has attached to the queue. */
		if (QueryCancelPending && QueryCancelHoldoffCount > 0 &&
			shm_mq_get_sender(shm_mq_get_queue(queue)) != NULL &&
			GetBackgroundWorkerPid(worker, &pid) == BGWH_STARTED)
		{
			QueryCancelPending = false;
			(void) kill(pid, SIGINT);
		}
		PAXOS_SLEEP(100, "PaxosRoleStatement");
	}
	return received == SHM_MQ_SUCCESS ? (PaxosDelegated) pg_strtoint32(answer)
									  : PAXOS_DELEGATED_NO_WORKER;
}

static PaxosDelegated
delegate(const Request *header, const List *statements, int wait_ms)
{
	dsm_segment *segment = make_request(header, statements);
	BackgroundWorkerHandle *worker = start_worker(segment, header->cluster, wait_ms);
	PaxosDelegated answer = PAXOS_DELEGATED_NO_WORKER;
	bool executes = header->task >= PAXOS_DELEGATE_EXECUTE;

	if (worker != NULL)
	{
		if (executes)
			HOLD_CANCEL_INTERRUPTS(); /* an error resumes them */
		answer = await_answer(shm_mq_attach(dsm_segment_address(segment), segment, worker), worker,
							  executes);
		if (answer == PAXOS_DELEGATED_NO_WORKER && wait_ms != PAXOS_DELEGATE_NO_WAIT)
			ereport(ERROR,
					(errcode(executes ? ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN
									  : ERRCODE_CANNOT_CONNECT_NOW),
					 errmsg("the worker that executes the statement in database \"%s\" has ended",
							paxos_cluster_database(header->cluster)),
					 executes ? errdetail("The statement may or may not have taken effect.") : 0));

		/* The next statement may need its slot, or the database for itself. */
		(void) WaitForBackgroundWorkerShutdown(worker);
		if (executes)
			RESUME_CANCEL_INTERRUPTS();
	}
	dsm_detach(segment);
	return answer;
}

PaxosDelegated
paxos_delegate(int cluster, PaxosDelegateTask task, const List *statements, int wait_ms)
{
	Request header = {.cluster = cluster, .task = task, .n_statements = list_length(statements)};

	return delegate(&header, statements, wait_ms);
}

bool
paxos_delegate_verdict(PaxosDelegateTask task, PaxosMixedId of, const List *giving,
					   const List *taking, int timeout_ms)
{
	Request header = {PAXOS_ROOT, task, list_length(giving), list_length(taking), of, timeout_ms};
	PaxosDelegated answer = delegate(&header, list_concat_copy(giving, taking),
									 timeout_ms > 0 ? timeout_ms : paxos_statement_timeout_ms);

	if (answer != PAXOS_DELEGATED_DONE && answer != PAXOS_DELEGATED_ABORTED)
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("database \"%s\" is not available on this node",
							   paxos_cluster_database(PAXOS_ROOT)),
						errhint("Connect to another node.")));
	return answer == PAXOS_DELEGATED_DONE;
}
