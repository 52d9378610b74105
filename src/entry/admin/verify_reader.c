/*
 * verify_reader.c
 *	  The backend that reads a table on this node for paxos_verify() (admin/verify.c).
 *
 * It takes a lock before the command is sent.  The learner commits the command's slot, and requests that lock before
 * it applies another (apply/verify.c).  So a snapshot that is taken while the learner waits shows exactly that slot.
 *
 * The table is locked only afterwards, so that a reader never blocks a slot that it waits for.  Like any reader, it is
 * canceled if later DDL needs the table.
 *
 * State: the lock, which goes with the connection.
 */
#include "postgres.h"

#include <inttypes.h>

#include "access/htup_details.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "acceptor/caller.h"
#include "apply/verify.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "indexes/member_calls.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_verify_prepare);
PG_FUNCTION_INFO_V1(paxos_sql_verify_read);

#define LOOK_MS 2

static LOCKTAG
lock_of_call(FunctionCallInfo fcinfo)
{
	uint64 key = paxos_arg_u64(fcinfo, 3, "key");
	LOCKTAG tag;

	PaxosSetVerifyLockTag(tag, key);
	return tag;
}

/* paxos.verify_prepare(cluster, version, sender, key) */
Datum
paxos_sql_verify_prepare(PG_FUNCTION_ARGS)
{
	LOCKTAG tag;

	(void) paxos_called_begin(fcinfo, 4);
	tag = lock_of_call(fcinfo);
	(void) LockAcquire(&tag, ExclusiveLock, true, true);
	PG_RETURN_VOID();
}

/* Returns false if the learner has not come within that time, which is unlimited if it is 0. */
static bool
await_learner(const LOCKTAG *tag, uint64 timeout_ms)
{
	px_usec began = paxos_now_us();

	while (!LockHasWaiters(tag, ExclusiveLock, true))
	{
		if (timeout_ms != 0 && (paxos_now_us() - began) / 1000 >= timeout_ms)
			return false;
		PAXOS_SLEEP(LOOK_MS, "PaxosVerify");
	}
	return true;
}

/* What a snapshot does not protect against: TRUNCATE gives the table a new file, and DDL changes its rows. */
typedef struct TableState
{
	Oid relid;
	Oid file;
	int64 altered;
} TableState;

static TableState
state_of_table(int64 table_id)
{
	TableState state = {0};
	HeapTuple tuple;

	AcceptInvalidationMessages();
	state.relid = paxos_table_relid(table_id);
	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(state.relid));
	if (!HeapTupleIsValid(tuple))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_TABLE), errmsg("the table does not exist any more")));
	state.file = ((Form_pg_class) GETSTRUCT(tuple))->relfilenode;
	ReleaseSysCache(tuple);
	state.altered = paxos_table_altered(table_id);
	return state;
}

static void
lock_unchanged(int64 table_id, const TableState *before)
{
	TableState now;

	LockRelationOid(before->relid, AccessShareLock);
	now = state_of_table(table_id);
	if (now.relid != before->relid || now.file != before->file || now.altered != before->altered)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the table was altered concurrently"),
						errhint("The statement might succeed if retried.")));
}

/*
 * paxos.verify_read(cluster, version, sender, key, table_id, timeout_ms)
 *
 * Returns the slot, and the number and digest of the rows after it.  They are null if the slot was missed.
 */
Datum
paxos_sql_verify_read(PG_FUNCTION_ARGS)
{
	Datum values[3] = {0};
	bool nulls[3] = {true, true, true};
	Snapshot snapshot = NULL;
	TableState table = {0};
	px_slot slot = 0;
	int64 table_id;
	uint64 timeout_ms;
	LOCKTAG tag;

	(void) paxos_called_begin(fcinfo, 6);
	tag = lock_of_call(fcinfo);
	table_id = PG_GETARG_INT64(4);
	timeout_ms = paxos_arg_u64(fcinfo, 5, "timeout_ms");
	if (!PaxosLockHeldByMe(&tag, ExclusiveLock))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("paxos.verify_prepare() has not been called with this key")));

	PG_TRY();
	{
		if (await_learner(&tag, timeout_ms))
		{
			snapshot = RegisterSnapshot(GetLatestSnapshot());
			table = state_of_table(table_id);
			slot = paxos_applied_here();

			/* Has it been waiting all that time? */
			nulls[0] = nulls[1] = nulls[2] = !LockHasWaiters(&tag, ExclusiveLock, true);
		}
	}
	PG_FINALLY();
	{
		(void) LockRelease(&tag, ExclusiveLock, true);
	}
	PG_END_TRY();

	if (!nulls[0])
	{
		PaxosVerifyReport report;

		lock_unchanged(table_id, &table);
		report = paxos_verify_read(table.relid, snapshot);
		values[0] = Int64GetDatum((int64) slot);
		values[1] = Int64GetDatum((int64) report.rows);
		values[2] = CStringGetTextDatum(psprintf("%016" PRIx64, (uint64_t) report.digest));
	}
	UnregisterSnapshot(snapshot);
	PG_RETURN_DATUM(paxos_result_row(fcinfo, values, nulls));
}
