/*
 * delegate.c
 *	  A worker that is connected to a cluster's database acts for a session of another database.
 *
 * A backend can reach neither the tables nor the log of another database.  So it starts a worker, which takes its roles and the
 * settings that give a statement its meaning, and executes that as a session of the replicated database would.  As in a
 * parallel query, the worker's messages come back through a queue.  No login is involved.
 *
 * A cancellation is passed on to the worker, whose answer tells whether it came in time.  If the worker ends without an answer,
 * the outcome is unknown.
 *
 * No state.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "libpq/pqformat.h"
#include "libpq/pqmq.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/dsm.h"
#include "storage/proc.h"
#include "storage/shm_mq.h"
#include "tcop/tcopprot.h"
#include "tcop/utility.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "replicated/database.h"
#include "roles/delegate.h"
#include "roles/origin.h"

#define QUEUE_BYTES 16384

/* The type of the worker's last message, which has a PaxosDelegated.  The others are those of errors and notices. */
#define ANSWER 'X'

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

/* It follows the queue in the segment. */
typedef struct Request
{
	int cluster;
	Oid session_user;
	Oid role; /* of SET ROLE, or invalid */

	/* The statement, or an empty string; then the value of each setting. */
	char texts[FLEXIBLE_ARRAY_MEMBER];
} Request;

extern PGDLLEXPORT void paxos_delegate_main(Datum arg);

static Request *
request_in(dsm_segment *segment)
{
	return (Request *) ((char *) dsm_segment_address(segment) + QUEUE_BYTES);
}

/* ---- the worker ---- */

static void
become_session(const Request *request)
{
	const char *value = request->texts;

	for (int i = 0; i < lengthof(settings); i++)
	{
		value += strlen(value) + 1;
		if (GetConfigOption(settings[i], true, false) != NULL)
			SetConfigOption(settings[i], value, PGC_SUSET, PGC_S_SESSION);
	}
	SetConfigOption("paxos.ddl", "database", PGC_SUSET, PGC_S_SESSION);
	SetSessionAuthorization(request->session_user, superuser_arg(request->session_user));
	SetCurrentRoleId(
		request->role,
		superuser_arg(OidIsValid(request->role) ? request->role : request->session_user));
}

static void
execute(const char *sql)
{
	PlannedStmt *statement = makeNode(PlannedStmt);

	statement->commandType = CMD_UTILITY;
	statement->utilityStmt = linitial_node(RawStmt, pg_parse_query(sql))->stmt;
	paxos_roles_only_replicated = true;
	PushActiveSnapshot(GetTransactionSnapshot());
	ProcessUtility(statement, sql, false, PROCESS_UTILITY_TOPLEVEL, NULL, NULL, None_Receiver,
				   NULL);
	PopActiveSnapshot();
}

void
paxos_delegate_main(Datum arg)
{
	dsm_segment *segment = dsm_attach(DatumGetUInt32(arg));
	const Request *request;
	PaxosDelegated answer;
	StringInfoData message;

	if (segment == NULL)
		return; /* the session has ended */
	request = request_in(segment);
	shm_mq_set_sender(dsm_segment_address(segment), MyProc);
	pq_redirect_to_shm_mq(segment, shm_mq_attach(dsm_segment_address(segment), segment, NULL));
	paxos_cluster_use(request->cluster);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(paxos_database, NULL, BGWORKER_BYPASS_ALLOWCONN);

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	answer = !paxos_database_replicated()             ? PAXOS_DELEGATED_NOT_REPLICATED
			 : !paxos_database_replicates_all_kinds() ? PAXOS_DELEGATED_OF_1_2
			 : paxos_witness                          ? PAXOS_DELEGATED_WITNESS
													  : PAXOS_DELEGATED_DONE;
	if (answer == PAXOS_DELEGATED_DONE && request->texts[0] != '\0')
	{
		become_session(request);
		execute(request->texts);
	}
	CommitTransactionCommand();
	HOLD_INTERRUPTS();
	pq_beginmessage(&message, ANSWER);
	pq_sendbyte(&message, (uint8) answer);
	pq_endmessage(&message);
	RESUME_INTERRUPTS();
}

/* ---- the session ---- */

static dsm_segment *
make_request(int cluster, const char *sql)
{
	StringInfoData texts;
	dsm_segment *segment;
	Request *request;

	initStringInfo(&texts);
	appendBinaryStringInfo(&texts, sql, (int) strlen(sql) + 1);
	for (int i = 0; i < lengthof(settings); i++)
	{
		const char *value = GetConfigOption(settings[i], true, false);

		appendStringInfoString(&texts, value != NULL ? value : "");
		appendStringInfoChar(&texts, '\0');
	}
	segment = dsm_create(QUEUE_BYTES + offsetof(Request, texts) + texts.len, 0);
	request = request_in(segment);
	request->cluster = cluster;
	request->session_user = GetSessionUserId();
	request->role = GetCurrentRoleId();
	memcpy(request->texts, texts.data, texts.len);
	shm_mq_set_receiver(shm_mq_create(dsm_segment_address(segment), QUEUE_BYTES), MyProc);
	return segment;
}

static BackgroundWorkerHandle *
start_worker(dsm_segment *segment)
{
	BackgroundWorker worker = {.bgw_name = PAXOS_DELEGATE_TYPE,
							   .bgw_type = PAXOS_DELEGATE_TYPE,
							   .bgw_flags =
								   BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
							   .bgw_start_time = BgWorkerStart_RecoveryFinished,
							   .bgw_restart_time = BGW_NEVER_RESTART,
							   .bgw_library_name = PAXOS_EXTENSION,
							   .bgw_function_name = "paxos_delegate_main",
							   .bgw_main_arg = UInt32GetDatum(dsm_segment_handle(segment)),
							   .bgw_notify_pid = MyProcPid};
	BackgroundWorkerHandle *handle;

	return RegisterDynamicBackgroundWorker(&worker, &handle) ? handle : NULL;
}

/* False: the worker has ended.  Cancel interrupts are held. */
static bool
receive(shm_mq_handle *queue, BackgroundWorkerHandle *worker, StringInfo message)
{
	for (;;)
	{
		Size length;
		void *data;
		shm_mq_result result = shm_mq_receive(queue, &length, &data, true);
		pid_t pid;

		if (result == SHM_MQ_SUCCESS)
		{
			initStringInfo(message);
			appendBinaryStringInfo(message, data, (int) length);
		}
		if (result != SHM_MQ_WOULD_BLOCK)
			return result == SHM_MQ_SUCCESS;

		/* It has its signal handlers by the time that it has attached to the queue. */
		if (QueryCancelPending && shm_mq_get_sender(shm_mq_get_queue(queue)) != NULL &&
			GetBackgroundWorkerPid(worker, &pid) == BGWH_STARTED)
		{
			QueryCancelPending = false;
			(void) kill(pid, SIGINT);
		}
		PAXOS_SLEEP(100, "PaxosRoleStatement");
	}
}

/* An error ends the worker, which turns it into FATAL.  NO_WORKER: it has ended without a word. */
static PaxosDelegated
await_answer(shm_mq_handle *queue, BackgroundWorkerHandle *worker)
{
	StringInfoData message;

	while (receive(queue, worker, &message))
	{
		char type = (char) pq_getmsgbyte(&message);
		ErrorData error;

		if (type == ANSWER)
			return (PaxosDelegated) pq_getmsgbyte(&message);
		if (type != 'E' && type != 'N')
			continue;
		pq_parse_errornotice(&message, &error);
		error.elevel = Min(error.elevel, ERROR);
		ThrowErrorData(&error);
	}
	return PAXOS_DELEGATED_NO_WORKER;
}

PaxosDelegated
paxos_delegate(int cluster, const char *sql)
{
	dsm_segment *segment = make_request(cluster, sql != NULL ? sql : "");
	BackgroundWorkerHandle *worker = start_worker(segment);
	PaxosDelegated answer = PAXOS_DELEGATED_NO_WORKER;

	if (worker != NULL)
	{
		HOLD_CANCEL_INTERRUPTS(); /* an error resumes them */
		answer = await_answer(shm_mq_attach(dsm_segment_address(segment), segment, worker), worker);
		if (answer == PAXOS_DELEGATED_NO_WORKER && sql != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
					 errmsg("the worker that executes the statement in database \"%s\" has ended",
							paxos_cluster_database(cluster)),
					 errdetail("The statement may or may not have taken effect.")));

		/* The next statement may need its slot, or the database for itself. */
		(void) WaitForBackgroundWorkerShutdown(worker);
		if (answer == PAXOS_DELEGATED_DONE && sql != NULL)
			QueryCancelPending = false; /* it has come too late */
		RESUME_CANCEL_INTERRUPTS();
	}
	dsm_detach(segment);
	return answer;
}
