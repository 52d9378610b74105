/*
 * verify.c
 *	  Comparing the contents of a table on all nodes at one slot: paxos_verify()
 *	  (protocol.md § 6).
 *
 * The session connects to every member, and the backends that serve these connections
 * read the table (admin/verify_reader.c).  A first command through the log fixes the
 * slot: after committing it, each learner lets its reader take a snapshot, and goes on.
 * A cancel closes the connections, and so ends the readers.
 *
 * A second command has all reports.  Each learner folds its own into the running digest,
 * so that a node whose table differs raises the alarm "divergence" by itself
 * (acceptor/divergence.c), and keeps it in the table paxos.verification.
 *
 * While a member has the script of 1.1 or 1.0 there is one command, at whose slot each learner
 * reads the table and applies nothing else.  The session then asks for the results.
 *
 * The digest is a sum over rows, so that their order does not matter, which is
 * different on every node; the primary key sees to it that no two are equal.  A
 * row is folded column by column as text under the learner's fixed settings, so
 * that nodes of different machines and versions agree.  What it does not see:
 * indexes, and dead rows.
 *
 * A table that cannot be read through (damaged pages, XX001) is no reason to stop
 * applying for ever: the error is that node's result, differs from the others',
 * and is an alarm for that.
 *
 * No state but the table, of which the last rows are kept; it is this node's own
 * record and not part of the replicated state.
 */
#include "postgres.h"

#include <inttypes.h>

#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "acceptor/failure_report.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "base/version.h"
#include "command/command.h"
#include "command/result.h"
#include "indexes/member_calls.h"
#include "keyed/submit.h"
#include "net/connection.h"
#include "session/late_cancel.h"
#include "session/wait.h"
#include "tables/library.h"
#include "tables/missing.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_verify);
PG_FUNCTION_INFO_V1(paxos_sql_verified);

#define LOOK_MS 50L

/* ---- asking ---- */

/*
 * paxos.verified(cluster, version, sender, slot, table_id): what came of it on
 * this node; no row if it has not applied the slot.
 */
Datum
paxos_sql_verified(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	px_slot slot;
	uint64 table_id;
	Oid relid;
	Relation rel;
	TableScanDesc scan;
	HeapTuple tuple;
	bool found = false;

	if (paxos_is_failure_question(fcinfo))
		return paxos_answer_failure_question(fcinfo);

	(void) paxos_peer_check(fcinfo, NULL);
	slot = paxos_arg_u64(fcinfo, 3, "slot");
	table_id = paxos_arg_u64(fcinfo, 4, "table_id");
	InitMaterializedSRF(fcinfo, 0);

	/*
	 * Watermark first, snapshot second.  Before it has applied the slot, a row of
	 * that number would be another cluster's, of which this node was a member once.
	 */
	if (paxos_applied_here() < slot)
		return (Datum) 0;

	/* A hundred rows; and those who ask have no rights on the table. */
	relid = paxos_internal_relid("verification");
	if (!OidIsValid(relid))
		return (Datum) 0;
	rel = table_open(relid, AccessShareLock);
	PushActiveSnapshot(GetLatestSnapshot());
	scan = table_beginscan(rel, GetActiveSnapshot(), 0, NULL);
	while (HeapTupleIsValid(tuple = heap_getnext(scan, ForwardScanDirection)))
	{
		Datum values[5];
		bool nulls[5];

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		if ((px_slot) DatumGetInt64(values[0]) != slot ||
			(uint64) DatumGetInt64(values[1]) != table_id)
			continue;
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values + 2, nulls + 2);
		found = true;
	}
	table_endscan(scan);
	PopActiveSnapshot();
	table_close(rel, AccessShareLock);
	if (!found)
	{
		Datum values[3] = {0};
		bool nulls[3] = {true, true, false};

		values[2] = CStringGetTextDatum(paxos_witness
											? "it is a witness and has no tables"
											: "it loaded a snapshot instead of applying the slot");
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}

typedef struct Report
{
	char *rows; /* NULL: not known */
	char *digest;
	char *note;      /* why not */
	bool unreadable; /* because the table is damaged */
} Report;

static Report
ask_member(const PaxosMember *m, px_slot slot, int64 table_id, px_usec deadline)
{
	Report report = {0};
	const char *params[5];
	char *error = NULL;
	PaxosConn *conn;

	params[0] = paxos_uuid_text(&paxos_shared->cluster_id);
	params[1] = psprintf("%d", paxos_version_with(m->node));
	params[2] = psprintf("%u", paxos_shared->node_id);
	params[3] = psprintf(UINT64_FORMAT, slot);
	params[4] = psprintf(INT64_FORMAT, table_id);

	conn = paxos_conn_open(m->conninfo, paxos_connect_timeout_ms, false, &error);
	if (conn == NULL)
	{
		report.note = error != NULL ? error : pstrdup("could not connect");
		return report;
	}
	for (;;)
	{
		PGresult *res =
			paxos_conn_query(conn,
							 "SELECT * FROM paxos.verified($1::uuid, $2::int, $3::int, $4::bigint, "
							 "$5::bigint)",
							 5, params, Max(paxos_connect_timeout_ms, 1000), &error);

		if (res == NULL)
		{
			report.note = error != NULL ? error : pstrdup("no answer");
			break;
		}
		if (PQntuples(res) > 0)
		{
			if (PQgetisnull(res, 0, 1))
				report.note = pstrdup(PQgetvalue(res, 0, 2));
			else
			{
				report.rows = pstrdup(PQgetvalue(res, 0, 0));
				report.digest = pstrdup(PQgetvalue(res, 0, 1));
			}
			PQclear(res);
			break;
		}
		PQclear(res);
		if (paxos_now_us() >= deadline)
		{
			report.note = psprintf("it has not applied slot " UINT64_FORMAT " yet", slot);
			break;
		}
		PAXOS_SLEEP(LOOK_MS, "PaxosVerify");
	}
	paxos_conn_close(conn);
	return report;
}

static px_slot
submit(const PaxosVerifyOp *op)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_VERIFY, .u.verify = *op};
	PaxosCommandResult result;
	bool decided = paxos_command_decided;
	px_slot slot = paxos_submit_command(&command, &result);

	/* It changes nothing, so a later cancel is an ordinary one. */
	paxos_command_decided = decided;
	if (result.failed && ERRCODE_TO_CATEGORY(result.sqlstate) != ERRCODE_INTERNAL_ERROR)
		paxos_result_raise(&result);
	return slot;
}

static px_slot
read_at_slot(List *members, int64 table_id, Report *reports)
{
	px_slot slot = submit(&(PaxosVerifyOp){.table_id = table_id});
	px_usec deadline = paxos_statement_timeout_ms == 0
						   ? PG_INT64_MAX
						   : paxos_now_us() + (px_usec) paxos_statement_timeout_ms * 1000;
	ListCell *lc;

	foreach (lc, members)
		reports[foreach_current_index(lc)] = ask_member(lfirst(lc), slot, table_id, deadline);
	return slot;
}

/* How many members have reported the same as this one, including itself. */
static int
count_equal(const Report *reports, int n, int member)
{
	int equal = 0;

	for (int i = 0; i < n && reports[member].digest != NULL; i++)
		equal += reports[i].digest != NULL &&
				 strcmp(reports[member].digest, reports[i].digest) == 0 &&
				 strcmp(reports[member].rows, reports[i].rows) == 0;
	return equal;
}

static Report
report_of_reader(const PaxosMemberCall *call, px_slot slot)
{
	if (call->message != NULL)
		return (Report){.note = call->message,
						.unreadable = call->sqlstate == ERRCODE_DATA_CORRUPTED ||
									  call->sqlstate == ERRCODE_INTERNAL_ERROR};
	if (call->values[0] == NULL || strtou64(call->values[0], NULL, 10) != slot)
		return (Report){.note =
							psprintf("it has not applied slot " UINT64_FORMAT " in time", slot)};
	return (Report){.rows = call->values[1], .digest = call->values[2]};
}

static void
submit_reports(List *members, int64 table_id, px_slot slot, const Report *reports)
{
	PaxosVerifyOp op = {.table_id = table_id, .step = PAXOS_VERIFY_COMPARE, .key = slot};
	int n = list_length(members);
	int most = 0;

	op.reports = palloc0_array(PaxosVerifyReport, n);
	for (int i = 0; i < n; i++)
	{
		PaxosVerifyReport report = {((PaxosMember *) list_nth(members, i))->node,
									reports[i].unreadable};
		int at = op.n_reports;

		if (reports[i].digest == NULL && !report.unreadable)
			continue;
		if (!report.unreadable)
		{
			report.rows = strtou64(reports[i].rows, NULL, 10);
			report.digest = strtou64(reports[i].digest, NULL, 16);
		}

		/* The most common one comes first. */
		if (count_equal(reports, n, i) > most)
		{
			most = count_equal(reports, n, i);
			op.reports[at] = op.reports[0];
			at = 0;
		}
		op.reports[at] = report;
		op.n_reports++;
	}
	if (op.n_reports > 0)
		(void) submit(&op);
}

/* Returns false, and has sent no command, if the script of a member has no readers yet. */
static bool
read_beside_log(List *members, int64 table_id, Report *reports, px_slot *slot)
{
	PaxosVerifyOp op = {.table_id = table_id, .step = PAXOS_VERIFY_SNAPSHOT};
	List *calls = paxos_calls_new(members, "verify");
	PaxosMemberCall *call;
	const char *params[3];
	bool possible = true;
	ListCell *lc;

	op.key = paxos_calls_key();
	params[0] = psprintf(UINT64_FORMAT, op.key);
	params[1] = psprintf(INT64_FORMAT, table_id);

	/* Time for the command to be chosen, and as much again for a member to apply it. */
	params[2] = psprintf(INT64_FORMAT, 2 * (int64) paxos_statement_timeout_ms);

	foreach (lc, calls)
		paxos_call_send(lfirst(lc), "SELECT paxos.verify_prepare($1, $2, $3, $4)", 1, params);
	while ((call = paxos_calls_next(calls)) != NULL)
		possible = possible && call->sqlstate != ERRCODE_UNDEFINED_FUNCTION;
	if (possible)
	{
		foreach (lc, calls)
		{
			if (((PaxosMemberCall *) lfirst(lc))->message == NULL)
				paxos_call_send(lfirst(lc),
								"SELECT * FROM paxos.verify_read($1, $2, $3, $4, $5, $6)", 3,
								params);
		}
		*slot = submit(&op);
		paxos_cancel_resume();
		while (paxos_calls_next(calls) != NULL)
			;
		foreach (lc, calls)
			reports[foreach_current_index(lc)] = report_of_reader(lfirst(lc), *slot);
		submit_reports(members, table_id, *slot, reports);
	}
	paxos_calls_close(calls);
	return possible;
}

/*
 * paxos_verify(tbl regclass): a row for each member.  "agrees": more than half of
 * those that reported have the same; null for one that did not report.
 */
Datum
paxos_verify(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	Oid relid;
	int64 table_id;
	px_slot slot = 0;
	List *members;
	Report *reports;
	int n;
	int reported = 0;

	paxos_require_preload();
	if (IsTransactionBlock() || IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("%s cannot run inside a transaction block or subtransaction",
							   "paxos_verify()"),
						errdetail("It would read the other nodes under a snapshot of this node."),
						errhint("Call it in an autocommit statement.")));
	paxos_require_member();
	paxos_require_argument(fcinfo, 0, "tbl");
	relid = PG_GETARG_OID(0);
	if (get_rel_name(relid) == NULL)
		paxos_raise_missing_table(relid);
	if (get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE && paxos_table_id(relid) != 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_WRONG_OBJECT_TYPE),
			 errmsg("\"%s\" is a partitioned table, which has no rows of its own",
					get_rel_name(relid)),
			 errhint("Call paxos_verify() for its partitions, which pg_partition_tree() lists.")));
	if (paxos_table_id(relid) == 0)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a consensus table", get_rel_name(relid))));
	InitMaterializedSRF(fcinfo, 0);

	table_id = paxos_known_table_id(relid);
	members = paxos_node_members();
	n = list_length(members);
	reports = palloc0(sizeof(Report) * Max(n, 1));
	if (!read_beside_log(members, table_id, reports, &slot))
		slot = read_at_slot(members, table_id, reports);
	for (int i = 0; i < n; i++)
		reported += reports[i].digest != NULL;

	for (int i = 0; i < n; i++)
	{
		PaxosMember *m = list_nth(members, i);
		Datum values[7] = {0};
		bool nulls[7] = {false};

		values[0] = Int32GetDatum(m->node);
		values[1] = CStringGetTextDatum(m->name);
		values[2] = Int64GetDatum((int64) slot);
		nulls[3] = nulls[4] = nulls[5] = reports[i].digest == NULL;
		if (reports[i].digest != NULL)
		{
			values[3] = DirectFunctionCall1(int8in, CStringGetDatum(reports[i].rows));
			values[4] = CStringGetTextDatum(reports[i].digest);
			values[5] = BoolGetDatum(2 * count_equal(reports, n, i) > reported);
		}
		nulls[6] = reports[i].note == NULL;
		if (reports[i].note != NULL)
			values[6] = CStringGetTextDatum(reports[i].note);
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}
