/*
 * origin.c
 *	  paxos_record_changes(): from one slot on every node records what becomes of a table's rows.
 *
 * It is a definition: all nodes hold its table at the slot, and no transaction that began before and
 * has changed the table can commit behind it.  So nothing is missed.
 *
 * Only the length of time that changes are kept can be altered later; then all stays that has been
 * recorded.  When a table is recorded no more, or is gone, its changes are deleted by and by.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "command/command.h"
#include "ddl/origin/retry.h"
#include "feed/position.h"
#include "keyed/submit.h"
#include "tables/recorded.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_record_changes);

/* No node is kept running for so long: for ever. */
#define MOST_DAYS 10000000

/* A month has 30 days here, as where intervals are compared. */
static int64
keep_us(const Interval *keep)
{
	int64 days = Min((int64) keep->month * DAYS_PER_MONTH + keep->day, MOST_DAYS);
	int64 time = Min(keep->time, MOST_DAYS * USECS_PER_DAY);
	int64 us = Max(days, -MOST_DAYS) * USECS_PER_DAY + Max(time, -MOST_DAYS * USECS_PER_DAY);

	if (us <= 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the retention time of changes must be positive"),
						errhint("Pass null to stop recording changes.")));
	return us;
}

static int64
table_to_record(Oid relid)
{
	int64 table_id = paxos_feed_table_id(relid);

	if (table_id == PAXOS_KV_VERSION_TABLE_ID)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("changes of %s are not recorded", "paxos.kv_version"),
						errhint("Record those of paxos.kv.")));
	if (!PaxosOwnsRelation(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_TABLE, get_rel_name(relid));
	return table_id;
}

/* paxos_record_changes(tbl regclass, keep interval) */
Datum
paxos_record_changes(PG_FUNCTION_ARGS)
{
	PaxosRecorded recorded;
	PaxosDdlOp op = {0};
	int64 table_id;

	paxos_begin_write("paxos_record_changes()");
	paxos_require_argument(fcinfo, 0, "table");
	table_id = table_to_record(PG_GETARG_OID(0));
	op.kind = PAXOS_DDL_RECORD;
	op.sql =
		PG_ARGISNULL(1) ? pstrdup("0") : psprintf(INT64_FORMAT, keep_us(PG_GETARG_INTERVAL_P(1)));
	op.schema = paxos_schema_of(PG_GETARG_OID(0));
	op.owner = GetUserNameFromId(GetUserId(), false);
	op.uses_locks = true;
	op.n_tables = 1;
	op.table_ids = &table_id;
	do
	{
		/* DDL that comes first can change the owner. */
		CHECK_FOR_INTERRUPTS();
		op.unseen = PaxosTableId(paxos_applied_here() + 1, 0);
		AcceptInvalidationMessages();
		table_id = table_to_record(PG_GETARG_OID(0));
	} while (!paxos_ddl_submit(&op));
	if (PG_ARGISNULL(1))
		PG_RETURN_NULL();
	PushActiveSnapshot(GetLatestSnapshot());
	if (!paxos_recorded_read(table_id, GetActiveSnapshot(), &recorded))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("changes of the table are no longer recorded"),
						errdetail("Another session has stopped the recording.")));
	PopActiveSnapshot();
	PG_RETURN_INT64(paxos_position_say(recorded.since));
}
