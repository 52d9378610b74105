/*
 * errand.c
 *	  Calling a function of this library in another database.
 *
 * A backend can reach neither the tables nor the log of another database, so it starts a worker there and waits.  The library is
 * preloaded, which gives a function the same address in all processes.  As in a parallel query, the worker's messages come back
 * through a queue.  Only the caller logs an error.
 *
 * State: the watch of this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/dbcommands.h"
#include "libpq/pqformat.h"
#include "libpq/pqmq.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/dsm.h"
#include "storage/proc.h"
#include "storage/shm_mq.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/errand.h"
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

/* The queue sets the latch, so this only bounds how late a watch notices something that does not. */
#define WATCH_MS 1000

/* The type of the worker's last message.  The others are those of errors and notices. */
#define ANSWER 'X'

/* It follows the queue in the segment, and the argument follows it. */
typedef struct Request
{
	int cluster;
	Oid database;
	PaxosErrand errand;
} Request;

#define ARGUMENT_OFFSET (QUEUE_BYTES + MAXALIGN(sizeof(Request)))

void (*paxos_errand_watch)(int cluster) = NULL;
bool paxos_is_errand = false;

extern PGDLLEXPORT void paxos_errand_main(Datum arg);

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
paxos_errand_commit(void)
{
	commit();
	begin();
}

static void
run(const char *segment)
{
	StringInfoData message;
	char *result;

	MemoryContextSwitchTo(TopMemoryContext);
	begin();
	result = ((const Request *) (segment + QUEUE_BYTES))->errand(segment + ARGUMENT_OFFSET);
	commit();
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
paxos_errand_main(Datum arg)
{
	dsm_segment *segment = dsm_attach(DatumGetUInt32(arg));
	const Request *request;
	ErrorData *error;

	if (segment == NULL)
		return; /* the caller has ended */
	request = (const Request *) ((char *) dsm_segment_address(segment) + QUEUE_BYTES);
	shm_mq_set_sender(dsm_segment_address(segment), MyProc);
	pq_redirect_to_shm_mq(segment, shm_mq_attach(dsm_segment_address(segment), segment, NULL));
	paxos_cluster_use(request->cluster);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	if (request->cluster >= 0)
		paxos_wait_while_copied(request->cluster);
	BackgroundWorkerInitializeConnectionByOid(request->database, InvalidOid,
											  BGWORKER_BYPASS_ALLOWCONN);
	paxos_worker_secure();
	paxos_is_errand = true;
	SetConfigOption("client_min_messages", "warning", PGC_SUSET, PGC_S_OVERRIDE);
	PG_TRY();
	{
		run(dsm_segment_address(segment));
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

static BackgroundWorkerHandle *
start_worker(dsm_segment *segment)
{
	BackgroundWorker worker = {.bgw_name = WORKER_TYPE,
							   .bgw_type = WORKER_TYPE,
							   .bgw_flags =
								   BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
							   .bgw_start_time = BgWorkerStart_RecoveryFinished,
							   .bgw_restart_time = BGW_NEVER_RESTART,
							   .bgw_library_name = PAXOS_EXTENSION,
							   .bgw_function_name = "paxos_errand_main",
							   .bgw_main_arg = UInt32GetDatum(dsm_segment_handle(segment)),
							   .bgw_notify_pid = MyProcPid};
	px_usec deadline = paxos_now_us() + FREE_WORKER_US;
	BackgroundWorkerHandle *handle;

	while (!RegisterDynamicBackgroundWorker(&worker, &handle))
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
	for (;;)
	{
		shm_mq_result received;
		StringInfoData message;
		ErrorData error;
		Size length;
		void *data;
		char type;

		while ((received = shm_mq_receive(queue, &length, &data, true)) == SHM_MQ_WOULD_BLOCK)
		{
			if (paxos_errand_watch != NULL)
				paxos_errand_watch(cluster);
			PAXOS_SLEEP(WATCH_MS, "PaxosErrand");
		}
		if (received != SHM_MQ_SUCCESS)
			ereport(ERROR, (errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
							errmsg("the worker that acts in another database has ended"),
							errdetail("Its work may or may not have taken effect.")));
		initStringInfo(&message);
		appendBinaryStringInfo(&message, data, (int) length);
		type = (char) pq_getmsgbyte(&message);
		if (type == ANSWER)
			return length > 1 ? message.data + 1 : NULL;
		if (type != 'E' && type != 'N')
			continue;
		pq_parse_errornotice(&message, &error);
		error.elevel = Min(error.elevel, ERROR);
		error.context = NULL;
		ThrowErrorData(&error);
	}
}

static void
terminate(dsm_segment *segment, Datum worker)
{
	TerminateBackgroundWorker((BackgroundWorkerHandle *) DatumGetPointer(worker));
	pfree(DatumGetPointer(worker));
}

char *
paxos_errand(int cluster, Oid database, PaxosErrand errand, const void *argument, Size size)
{
	dsm_segment *segment = dsm_create(ARGUMENT_OFFSET + size + 1, 0);
	char *bytes = dsm_segment_address(segment);
	MemoryContext caller = CurrentMemoryContext;
	char *volatile result = NULL;

	*(Request *) (bytes + QUEUE_BYTES) = (Request){cluster, database, errand};
	if (size > 0)
		memcpy(bytes + ARGUMENT_OFFSET, argument, size);
	shm_mq_set_receiver(shm_mq_create(bytes, QUEUE_BYTES), MyProc);
	PG_TRY();
	{
		BackgroundWorkerHandle *worker;

		MemoryContextSwitchTo(TopMemoryContext); /* the handle is needed if this process exits */
		worker = start_worker(segment);
		on_dsm_detach(segment, terminate, PointerGetDatum(worker));
		MemoryContextSwitchTo(caller);
		result = await_answer(shm_mq_attach((shm_mq *) bytes, segment, worker), cluster);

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
paxos_errand_in(int cluster, PaxosErrand errand, const void *argument, Size size)
{
	PaxosDatabasePlace place;

	if (!paxos_place_get(cluster, &place))
		place.database = get_database_oid(paxos_cluster_database(cluster), false);
	return paxos_errand(cluster, place.database, errand, argument, size);
}
