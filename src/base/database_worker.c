/*
 * database_worker.c
 *	  Calling a function of this library in another database.
 *
 * A backend can reach neither the tables nor the log of another database, so it starts a worker there and waits.  The library is
 * preloaded, which gives a function the same address in all processes.  As in a parallel query, the worker's messages come back
 * through a queue.  Only the caller logs an error.
 *
 * A worker that stands in for a session (roles/delegate.c) is an exception.  It keeps a session's settings, begins and ends its
 * own transaction, and logs its errors.
 *
 * State: paxos_database_worker_watch, in each process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/dbcommands.h"
#include "libpq/pqformat.h"
#include "libpq/pqmq.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/hold_off.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/worker.h"

#define WORKER_TYPE "paxos errand"
#define QUEUE_BYTES 16384

/* Nobody announces that a worker has become free. */
#define RETRY_MS 5
#define FREE_WORKER_US UINT64CONST(5000000)

/* How often paxos_database_worker_watch is called if nothing sets the latch. */
#define WATCH_MS 1000

/* The type of the worker's last message.  The others are those of errors and notices. */
#define ANSWER 'X'

/* It follows the queue in the segment, and the argument follows it. */
typedef struct Request
{
	int cluster;
	Oid database;
	PaxosDatabaseFunction function;
	bool as_session;
} Request;

#define REQUEST_OF(queue) ((Request *) ((char *) (queue) + QUEUE_BYTES))
#define ARGUMENT_OF(request) ((char *) (request) + MAXALIGN(sizeof(Request)))

void (*paxos_database_worker_watch)(int cluster) = NULL;
bool paxos_is_database_worker = false;

extern PGDLLEXPORT void paxos_database_worker_main(Datum arg);

/* ---- the worker ---- */

static void
begin(void)
{
	MemoryContext caller = CurrentMemoryContext;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	MemoryContextSwitchTo(caller);
}

static void
commit(void)
{
	MemoryContext caller = CurrentMemoryContext;

	while (ActiveSnapshotSet())
		PopActiveSnapshot();
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
}

void
paxos_database_worker_commit(void)
{
	commit();
	begin();
}

static void
send_answer(const char *result)
{
	StringInfoData message;

	pq_beginmessage(&message, ANSWER);
	if (result != NULL)
		pq_sendbytes(&message, result, strlen(result) + 1);
	pq_endmessage(&message);
}

static void
send_field(StringInfo message, char field, const char *text)
{
	if (text == NULL)
		return;
	pq_sendbyte(message, field);
	pq_sendbytes(message, text, strlen(text) + 1);
}

/* EmitErrorReport() would also log it. */
static void
send_error(const ErrorData *error)
{
	StringInfoData message;

	pq_beginmessage(&message, 'E');
	send_field(&message, PG_DIAG_SEVERITY_NONLOCALIZED, "ERROR");
	send_field(&message, PG_DIAG_SQLSTATE, unpack_sql_state(error->sqlerrcode));
	send_field(&message, PG_DIAG_MESSAGE_PRIMARY, error->message);
	send_field(&message, PG_DIAG_MESSAGE_DETAIL, error->detail);
	send_field(&message, PG_DIAG_MESSAGE_HINT, error->hint);
	pq_sendbyte(&message, '\0');
	pq_endmessage(&message);
}

void
paxos_database_worker_main(Datum arg)
{
	dsm_segment *segment = dsm_attach(DatumGetUInt32(arg));
	Request *request;
	ErrorData *error;
	char *result;

	if (segment == NULL)
		return; /* the caller has ended */
	request = REQUEST_OF(dsm_segment_address(segment));
	shm_mq_set_sender(dsm_segment_address(segment), MyProc);
	pq_redirect_to_shm_mq(segment, shm_mq_attach(dsm_segment_address(segment), segment, NULL));
	paxos_cluster_use(request->cluster);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	if (request->cluster >= 0)
		paxos_wait_while_copied(request->cluster);
	if (request->as_session)
	{
		BackgroundWorkerInitializeConnection(paxos_database, NULL, BGWORKER_BYPASS_ALLOWCONN);
		result = request->function(ARGUMENT_OF(request));
		HOLD_INTERRUPTS();
		send_answer(result);
		RESUME_INTERRUPTS();
		return;
	}
	BackgroundWorkerInitializeConnectionByOid(request->database, InvalidOid,
											  BGWORKER_BYPASS_ALLOWCONN);
	paxos_worker_secure();
	paxos_is_database_worker = true;
	SetConfigOption("client_min_messages", "warning", PGC_SUSET, PGC_S_OVERRIDE);
	PG_TRY();
	{
		MemoryContextSwitchTo(TopMemoryContext);
		begin();
		result = request->function(ARGUMENT_OF(request));
		commit();
		send_answer(result);
	}
	PG_CATCH();
	{
		HOLD_INTERRUPTS();
		MemoryContextSwitchTo(TopMemoryContext);
		error = CopyErrorData();
		FlushErrorState();
		AbortOutOfAnyTransaction();
		send_error(error);
	}
	PG_END_TRY();
}

/* ---- the caller ---- */

dsm_segment *
paxos_database_worker_request(int cluster, Oid database, bool as_session,
							  PaxosDatabaseFunction function, const void *argument, Size size)
{
	dsm_segment *segment = dsm_create(QUEUE_BYTES + MAXALIGN(sizeof(Request)) + size + 1, 0);
	Request *request = REQUEST_OF(dsm_segment_address(segment));

	*request = (Request){cluster, database, function, as_session};
	if (size > 0)
		memcpy(ARGUMENT_OF(request), argument, size);
	shm_mq_set_receiver(shm_mq_create(dsm_segment_address(segment), QUEUE_BYTES), MyProc);
	return segment;
}

BackgroundWorkerHandle *
paxos_database_worker_start(dsm_segment *segment, const char *type)
{
	BackgroundWorker worker = {.bgw_flags =
								   BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
							   .bgw_start_time = BgWorkerStart_RecoveryFinished,
							   .bgw_restart_time = BGW_NEVER_RESTART,
							   .bgw_library_name = PAXOS_EXTENSION,
							   .bgw_function_name = "paxos_database_worker_main",
							   .bgw_main_arg = UInt32GetDatum(dsm_segment_handle(segment)),
							   .bgw_notify_pid = MyProcPid};
	BackgroundWorkerHandle *handle;

	strlcpy(worker.bgw_name, type, BGW_MAXLEN);
	strlcpy(worker.bgw_type, type, BGW_MAXLEN);
	return RegisterDynamicBackgroundWorker(&worker, &handle) ? handle : NULL;
}

shm_mq_result
paxos_database_worker_receive(shm_mq_handle *queue, bool notices, char **answer)
{
	shm_mq_result received;
	Size length;
	void *data;

	while ((received = shm_mq_receive(queue, &length, &data, true)) == SHM_MQ_SUCCESS)
	{
		StringInfoData message;
		ErrorData error;
		char type;

		initStringInfo(&message);
		appendBinaryStringInfo(&message, data, (int) length);
		type = (char) pq_getmsgbyte(&message);
		if (type == ANSWER)
		{
			*answer = length > 1 ? message.data + 1 : NULL;
			break;
		}
		if (type != 'E' && (type != 'N' || !notices))
			continue;
		pq_parse_errornotice(&message, &error);
		error.elevel = Min(error.elevel, ERROR); /* an error that ends the worker is FATAL there */
		if (!REQUEST_OF(shm_mq_get_queue(queue))->as_session)
			error.context = NULL;
		ThrowErrorData(&error);
	}
	return received;
}

static BackgroundWorkerHandle *
start_worker(dsm_segment *segment)
{
	px_usec deadline = paxos_now_us() + FREE_WORKER_US;
	BackgroundWorkerHandle *handle;

	while ((handle = paxos_database_worker_start(segment, WORKER_TYPE)) == NULL)
	{
		if (max_worker_processes == 0 || paxos_now_us() > deadline)
			ereport(ERROR, (errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
							errmsg("no background worker is free to act in another database"),
							errhint("Retry, or increase max_worker_processes.")));
		PAXOS_SLEEP(RETRY_MS, "PaxosErrand");
	}
	return handle;
}

static char *
await_answer(shm_mq_handle *queue, int cluster)
{
	shm_mq_result received;
	char *answer = NULL;

	while ((received = paxos_database_worker_receive(queue, true, &answer)) == SHM_MQ_WOULD_BLOCK)
	{
		if (paxos_database_worker_watch != NULL)
			paxos_database_worker_watch(cluster);
		PAXOS_SLEEP(WATCH_MS, "PaxosErrand");
	}
	if (received != SHM_MQ_SUCCESS)
		ereport(ERROR, (errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
						errmsg("the worker that acts in another database has ended"),
						errdetail("Its work may or may not have taken effect.")));
	return answer;
}

static void
terminate(dsm_segment *segment, Datum worker)
{
	TerminateBackgroundWorker((BackgroundWorkerHandle *) DatumGetPointer(worker));
	pfree(DatumGetPointer(worker));
}

char *
paxos_database_worker_call(int cluster, Oid database, PaxosDatabaseFunction function,
						   const void *argument, Size size)
{
	dsm_segment *segment =
		paxos_database_worker_request(cluster, database, false, function, argument, size);
	MemoryContext caller = CurrentMemoryContext;
	char *volatile result = NULL;

	PG_TRY();
	{
		BackgroundWorkerHandle *worker;

		MemoryContextSwitchTo(TopMemoryContext); /* the handle is needed if this process exits */
		worker = start_worker(segment);
		on_dsm_detach(segment, terminate, PointerGetDatum(worker));
		MemoryContextSwitchTo(caller);
		result =
			await_answer(shm_mq_attach(dsm_segment_address(segment), segment, worker), cluster);

		/* The caller may need the database for itself next. */
		(void) WaitForBackgroundWorkerShutdown(worker);
	}
	PG_FINALLY();
	{
		MemoryContextSwitchTo(caller);
		dsm_detach(segment);
	}
	PG_END_TRY();
	return result;
}

char *
paxos_database_worker_call_in(int cluster, PaxosDatabaseFunction function, const void *argument,
							  Size size)
{
	PaxosDatabasePlace place;

	if (!paxos_place_get(cluster, &place))
		place.database = get_database_oid(paxos_cluster_database(cluster), false);
	return paxos_database_worker_call(cluster, place.database, function, argument, size);
}
