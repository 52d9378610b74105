/*
 * read.c
 *	  paxos_changes(): what has become of the rows of a recorded table behind a position.
 *
 * A consumer remembers one number, the position in the last row of an answer.  It says that the
 * consumer knows everything up to there, whatever a filter has left out, and it means the same on
 * every node.  So a consumer can go on anywhere, and neither misses nor repeats a change:
 *
 *	- changes of one position, which are those of one command or transaction, come together;
 *	- a node that has not applied the log up to the position first catches up;
 *	- if this node has not all changes behind the position any more, that is an error, and so is a
 *	  position that another cluster has given (feed/position.c), or that no node has come to.
 *
 * Who waits sleeps at the table's bell (feed/change_wait.c), with no lock and no snapshot but that of the
 * statement.  Privileges are checked again whenever it wakes up: the changes that it then reads may be
 * younger than a REVOKE or a policy.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/pg_class.h"
#include "fmgr.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/inval.h"
#include "utils/jsonb.h"
#include "utils/jsonpath.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/own_scan.h"
#include "base/require.h"
#include "base/shmem.h"
#include "core/px_table.h"
#include "feed/change_wait.h"
#include "feed/position.h"
#include "feed/record.h"
#include "feed/subscription.h"
#include "feed/watched_key.h"
#include "keyed/functions.h"
#include "replicated/watermark.h"
#include "session/wait.h"
#include "session/wait_state.h"
#include "tables/missing.h"
#include "tables/readable.h"
#include "tables/recorded.h"
#include "tables/table.h"
#include "values/row_json.h"
#include "writeset/capture.h"

PG_FUNCTION_INFO_V1(paxos_changes);
PG_FUNCTION_INFO_V1(paxos_snapshot_position);

#define ANSWER_COLUMNS 5

/* What the caller wants, and what has been found. */
typedef struct Reading
{
	Oid relid;
	int64 table_id;
	PaxosImageFilter *filter;
	bool foreign; /* another cluster has given the position */
	List *key;
	text *prefix;
	char *prefix_column;
	JsonPath *condition;
	int most;
	Relation changes;
	Relation index;
	Snapshot snapshot;
	ReturnSetInfo *result;
	MemoryContext row_cxt;
	int n;
} Reading;

/* The last position of what a snapshot shows. */
static int64
position_of(Snapshot snapshot)
{
	Relation replicated = table_open(paxos_internal_relid("replicated"), AccessShareLock);
	px_slot applied = paxos_replicated_applied(replicated, snapshot);

	table_close(replicated, AccessShareLock);
	return paxos_position_of_end(applied);
}

/* paxos_snapshot_position() */
Datum
paxos_snapshot_position(PG_FUNCTION_ARGS)
{
	paxos_require_member();
	PG_RETURN_INT64(paxos_position_say(position_of(GetActiveSnapshot())));
}

/* ------------------------------------------------------------------
 * The arguments
 * ------------------------------------------------------------------
 */

static void
check_privileges(Oid relid)
{
	paxos_require_select(relid, true);
	if (check_enable_rls(relid, InvalidOid, true) == RLS_ENABLED)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("cannot read changes of table \"%s\" because row-level security applies",
						get_rel_name(relid))));
}

static char *
first_key_column(Relation rel)
{
	Oid primary = PaxosPrimaryKeyIndex(rel);
	Relation pk;
	char *name;

	if (!OidIsValid(primary))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("table \"%s\" has no primary key", RelationGetRelationName(rel))));
	pk = index_open(primary, AccessShareLock);
	name = get_attname(RelationGetRelid(rel), pk->rd_index->indkey.values[0], false);
	index_close(pk, AccessShareLock);
	return name;
}

static void
set_filters(Reading *r, Jsonb *key, text *prefix)
{
	Relation rel;

	if (key == NULL && prefix == NULL)
		return;
	rel = try_table_open(r->relid, AccessShareLock);
	if (rel == NULL)
		paxos_raise_missing_table(r->relid);
	r->key = key == NULL ? NIL : paxos_watched_key(rel, key);
	r->prefix = prefix;
	r->prefix_column = prefix == NULL ? NULL : first_key_column(rel);
	table_close(rel, AccessShareLock);
}

/* ------------------------------------------------------------------
 * One change
 * ------------------------------------------------------------------
 */

/*
 * A column of type json may hold what jsonb refuses, a NUL character for example.  The change is there
 * all the same, or nobody could go on behind it: then the text of the row is one string.
 */
static Datum
image(const char *json)
{
	Jsonb *row = paxos_row_jsonb(json);
	JsonbValue string = {.type = jbvString};

	if (row != NULL)
		return JsonbPGetDatum(row);
	string.val.string.val = unconstify(char *, json);
	string.val.string.len = (int) strlen(json);
	return JsonbPGetDatum(JsonbValueToJsonb(&string));
}

static bool
begins_with(Datum row, const char *column, const text *prefix)
{
	LOCAL_FCINFO(fcinfo, 2);
	Datum field;
	text *value;

	/* not DirectFunctionCall2(), for which a null is an error */
	InitFunctionCallInfoData(*fcinfo, NULL, 2, InvalidOid, NULL, NULL);
	fcinfo->args[0] = (NullableDatum){row, false};
	fcinfo->args[1] = (NullableDatum){CStringGetTextDatum(column), false};
	field = jsonb_object_field_text(fcinfo);
	if (fcinfo->isnull)
		return false;
	value = DatumGetTextPP(field);
	return VARSIZE_ANY_EXHDR(value) >= VARSIZE_ANY_EXHDR(prefix) &&
		   memcmp(VARDATA_ANY(value), VARDATA_ANY(prefix), VARSIZE_ANY_EXHDR(prefix)) == 0;
}

static bool
meets_condition(const Reading *r, Datum row)
{
	LOCAL_FCINFO(fcinfo, 4);
	Datum met;

	InitFunctionCallInfoData(*fcinfo, NULL, 4, InvalidOid, NULL, NULL);
	fcinfo->args[0] = (NullableDatum){row, false};
	fcinfo->args[1] = (NullableDatum){PointerGetDatum(r->condition), false};
	fcinfo->args[2] = (NullableDatum){DirectFunctionCall1(jsonb_in, CStringGetDatum("{}")), false};
	fcinfo->args[3] = (NullableDatum){BoolGetDatum(false), false};
	met = jsonb_path_match(fcinfo);
	return !fcinfo->isnull && DatumGetBool(met);
}

/* What a row has that jsonb cannot hold is not known (image()): nobody may miss its changes. */
static bool
passes(const Reading *r, Datum row, bool isnull)
{
	if (isnull)
		return false;
	if (JB_ROOT_IS_SCALAR(DatumGetJsonbP(row)))
		return true;
	if (r->table_id == PAXOS_SUBSCRIPTION_TABLE_ID &&
		begins_with(row, "name", cstring_to_text(PAXOS_OWNER_PREFIX)))
		return false;
	return paxos_watched_key_matches(r->key, DatumGetJsonbP(row)) &&
		   (r->prefix == NULL || begins_with(row, r->prefix_column, r->prefix)) &&
		   (r->condition == NULL || meets_condition(r, row));
}

static void
put(Reading *r, int64 position, char op, Datum *values, bool *nulls)
{
	char name[2] = {op, '\0'};

	values[0] = Int64GetDatum(position);
	values[1] = CStringGetTextDatum(name);
	tuplestore_putvalues(r->result->setResult, r->result->setDesc, values, nulls);
	r->n++;
}

/* What concerns all rows passes every filter. */
static void
answer_change(Reading *r, int64 position, int64 log_time_us, char op, HeapTuple tuple)
{
	MemoryContext caller = MemoryContextSwitchTo(r->row_cxt);
	TupleDesc desc = RelationGetDescr(r->changes);
	Datum values[ANSWER_COLUMNS] = {0};
	bool nulls[ANSWER_COLUMNS] = {false};
	bool no_layout;
	Datum layout = heap_getattr(tuple, PAXOS_CHANGE_ROWS, desc, &no_layout);

	/* The caller's filters get the images after ours, or they could test what it removes. */
	for (int i = 0; i < 2; i++)
	{
		Datum json = heap_getattr(tuple, PAXOS_CHANGE_OLD + i, desc, &nulls[2 + i]);

		if (!nulls[2 + i])
			values[2 + i] = image(paxos_image_filter_apply(
				r->filter, TextDatumGetCString(json), paxos_position_slot(position),
				no_layout ? PAXOS_LAYOUT_UNKNOWN : DatumGetInt64(layout)));
	}
	values[4] = TimestampTzGetDatum(
		log_time_us - (int64) (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * USECS_PER_DAY);
	if ((nulls[2] && nulls[3]) || passes(r, values[2], nulls[2]) || passes(r, values[3], nulls[3]))
		put(r, position, op, values, nulls);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(r->row_cxt);
}

/* ------------------------------------------------------------------
 * What there is
 * ------------------------------------------------------------------
 */

static SysScanDesc
begin_scan(Reading *r, int64 position, StrategyNumber strategy, RegProcedure compare)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], PAXOS_CHANGE_TABLE_ID, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum(r->table_id));
	ScanKeyInit(&keys[1], PAXOS_CHANGE_POSITION, strategy, compare, Int64GetDatum(position));
	return systable_beginscan_ordered(r->changes, r->index, r->snapshot, 2, keys);
}

/* Those that a transaction of this node has written down before it had a position. */
static void
answer_set(Reading *r, int64 position, int64 log_time_us, int64 rows)
{
	SysScanDesc scan = begin_scan(r, rows, BTEqualStrategyNumber, F_INT8EQ);
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		CHECK_FOR_INTERRUPTS();
		answer_change(r, position, log_time_us,
					  DatumGetChar(paxos_own_value(r->changes, tuple, PAXOS_CHANGE_OP)), tuple);
	}
	systable_endscan_ordered(scan);
}

/* Returns up to where the caller knows everything then: the end of a slot, which says of which log. */
static int64
answer_changes(Reading *r, int64 since, int64 end)
{
	SysScanDesc scan = begin_scan(r, since, BTGreaterStrategyNumber, F_INT8GT);
	int64 position = since;
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		int64 next = paxos_own_int64(r->changes, tuple, PAXOS_CHANGE_POSITION);
		int64 log_time_us = paxos_own_int64(r->changes, tuple, PAXOS_CHANGE_LOG_TIME);
		char op = DatumGetChar(paxos_own_value(r->changes, tuple, PAXOS_CHANGE_OP));

		CHECK_FOR_INTERRUPTS();
		if (r->n >= r->most && !paxos_position_same_slot(next, position))
		{
			end = paxos_position_of_end(paxos_position_slot(position));
			break;
		}
		position = next;
		if (op == PAXOS_CHANGE_SET)
			answer_set(r, position, log_time_us,
					   paxos_own_int64(r->changes, tuple, PAXOS_CHANGE_ROWS));
		else
			answer_change(r, position, log_time_us, op, tuple);
	}
	systable_endscan_ordered(scan);
	return end;
}

static void
refuse_gone(const Reading *r, int64 since, int64 oldest)
{
	ereport(ERROR,
			(errcode(ERRCODE_SNAPSHOT_TOO_OLD),
			 errmsg("changes of table \"%s\" are no longer available", get_rel_name(r->relid)),
			 errdetail("The call asked for changes after position " INT64_FORMAT
					   ", but this node only has changes after position " INT64_FORMAT ".",
					   since, oldest),
			 errhint("Resynchronize: read the table, and continue from "
					 "paxos_snapshot_position() of the same snapshot.")));
}

static void
refuse_foreign(const Reading *r, int64 since)
{
	ereport(ERROR,
			(errcode(ERRCODE_SNAPSHOT_TOO_OLD),
			 r->foreign ? errmsg("the position belongs to another cluster")
						: errmsg("the position is past the end of the log"),
			 errdetail("Position " INT64_FORMAT
					   " belongs to another cluster, or to log entries that this cluster has lost.",
					   since),
			 errhint("Resynchronize: read the table, and continue from "
					 "paxos_snapshot_position() of the same snapshot.")));
}

/*
 * Find the table and check the caller's privileges, as they are after the snapshot was taken.  A snapshot
 * of another node gives the table a new OID; its number stays.
 */
static void
check_table_again(Reading *r)
{
	AcceptInvalidationMessages();
	r->relid = paxos_table_relid(r->table_id);
	if (!OidIsValid(r->relid))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_TABLE), errmsg("the table does not exist any more"),
				 errdetail("It was dropped while paxos_changes() waited.")));
	check_privileges(r->relid);
	r->filter = paxos_image_filter(r->relid);
}

static void
refuse_not_recorded(const Reading *r)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("changes of table \"%s\" are not recorded", get_rel_name(r->relid)),
					errhint("Its owner can call paxos_record_changes().")));
}

/* One look; returns up to where the caller knows everything then. */
static int64
look(Reading *r, int64 since)
{
	PaxosRecorded recorded;
	Relation recorded_tables;
	int64 end;

	/*
	 * Loading a snapshot replaces the rows of both tables by frozen ones.  They are locked first, in the
	 * loader's order, so that our snapshot is not older than they are.
	 */
	recorded_tables = paxos_open_internal("recorded", AccessShareLock);
	r->changes = paxos_open_internal("change", AccessShareLock);
	r->snapshot = RegisterSnapshot(GetLatestSnapshot());
	end = position_of(r->snapshot);
	check_table_again(r);
	if (!paxos_recorded_read(r->table_id, r->snapshot, &recorded))
		refuse_not_recorded(r);
	if (since < recorded.since)
		refuse_gone(r, since, recorded.since);
	if (r->foreign || since > end)
		refuse_foreign(r, since);
	r->index = index_open(paxos_internal_relid("change_pkey"), AccessShareLock);
	end = answer_changes(r, since, end);
	index_close(r->index, AccessShareLock);
	table_close(r->changes, AccessShareLock);
	table_close(recorded_tables, AccessShareLock);
	UnregisterSnapshot(r->snapshot);
	return end;
}

/*
 * Who watches a table has read all of it, and comes back to sleep: then there is no need to look before.
 * Whatever makes a position too old, or ends the recording, has rung the bell behind it.
 */
static bool
nothing_behind(const Reading *r, int64 since)
{
	int64 position = since - paxos_leap();

	return !r->foreign && paxos_is_recorded(r->relid) &&
		   position < px_number(paxos_applied_here() + 1, 0) &&
		   paxos_change_wait_is_quiet(r->table_id, position);
}

/*
 * paxos_changes(tbl regclass, since bigint, key jsonb, prefix text, condition jsonpath, most int,
 *				 wait interval)
 */
Datum
paxos_changes(PG_FUNCTION_ARGS)
{
	Reading r = {0};
	Datum values[ANSWER_COLUMNS] = {0};
	bool nulls[ANSWER_COLUMNS] = {false, false, true, true, true};
	px_usec wait_us =
		PG_ARGISNULL(6) ? PAXOS_LONGEST_WAIT_US : paxos_wait_us(PG_GETARG_INTERVAL_P(6));
	px_usec deadline = paxos_now_us() + wait_us;
	bool over = wait_us == 0;
	int64 since;
	bool waits;

	if (PG_ARGISNULL(0) || PG_ARGISNULL(1))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
						errmsg("%s must not be null", PG_ARGISNULL(0) ? "table" : "position")));
	paxos_api_begin_read("paxos_changes()");
	if (wait_us > 0 && paxos_capture_current() != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("paxos_changes() cannot wait in a transaction that has changed or locked "
						"consensus tables"),
				 errdetail("Other transactions would be blocked during the wait."),
				 errhint("Call it in an autocommit statement.")));
	r.relid = PG_GETARG_OID(0);
	since = PG_GETARG_INT64(1);
	r.foreign = !paxos_position_hear(&since);
	r.table_id = paxos_table_id(r.relid);
	AcceptInvalidationMessages();
	if (get_rel_relkind(r.relid) == '\0')
		paxos_raise_missing_table(r.relid);
	check_privileges(r.relid);
	if (r.table_id == 0)
		refuse_not_recorded(&r);
	set_filters(&r, PG_ARGISNULL(2) ? NULL : PG_GETARG_JSONB_P(2),
				PG_ARGISNULL(3) ? NULL : PG_GETARG_TEXT_PP(3));
	r.condition = PG_ARGISNULL(4) ? NULL : PG_GETARG_JSONPATH_P(4);
	r.most = PG_ARGISNULL(5) ? PG_INT32_MAX : Max(PG_GETARG_INT32(5), 1);
	InitMaterializedSRF(fcinfo, 0);
	r.result = (ReturnSetInfo *) fcinfo->resultinfo;
	r.row_cxt = AllocSetContextCreate(CurrentMemoryContext, "paxos change", ALLOCSET_DEFAULT_SIZES);

	/* From another node, which was ahead of this one? */
	if (since > paxos_position_of_end(paxos_applied_here()))
		(void) paxos_wait_read_index();
	waits = !over && paxos_waits_begin(PAXOS_WAIT_CHANGE, r.table_id);
	if (over || !nothing_behind(&r, since))
		since = look(&r, since);
	while (r.n == 0 && !over)
	{
		int64 heard = since - paxos_leap();

		over = !paxos_change_wait_wait(r.table_id, &heard, deadline);
		since = look(&r, since);
	}
	paxos_waits_end(waits);
	put(&r, paxos_position_say(since), 'P', values, nulls);
	return (Datum) 0;
}
