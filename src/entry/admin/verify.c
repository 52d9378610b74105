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

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "acceptor/failure_report.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "command/command.h"
#include "command/result.h"
#include "indexes/member_calls.h"
#include "keyed/submit.h"
#include "net/connection.h"
#include "net/node_ids.h"
#include "session/late_cancel.h"
#include "session/wait.h"
#include "tables/library.h"
#include "tables/missing.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_verify);
PG_FUNCTION_INFO_V1(paxos_sql_verified);

/* paxos.verified(cluster, version, sender, slot, table_id): see acceptor/failure_report.c. */
Datum
paxos_sql_verified(PG_FUNCTION_ARGS)
{
	if (!paxos_is_failure_question(fcinfo))
	{
		(void) paxos_peer_check(fcinfo, NULL);
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("table_id must be negative")));
	}
	return paxos_answer_failure_question(fcinfo);
}

typedef struct Report
{
	char *rows; /* NULL: not known */
	char *digest;
	char *note;      /* why not */
	bool unreadable; /* because the table is damaged */
} Report;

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

/* Returns the slot at which the members have read the table. */
static px_slot
read_on_members(List *members, int64 table_id, Report *reports)
{
	PaxosVerifyOp op = {.table_id = table_id, .step = PAXOS_VERIFY_SNAPSHOT};
	List *calls = paxos_calls_new(members, "verify");
	const char *params[3];
	px_slot slot;
	ListCell *lc;

	op.key = paxos_calls_key();
	params[0] = psprintf(UINT64_FORMAT, op.key);
	params[1] = psprintf(INT64_FORMAT, table_id);

	/* Time for the command to be chosen, and as much again for a member to apply it. */
	params[2] = psprintf(INT64_FORMAT, 2 * (int64) paxos_statement_timeout_ms);

	foreach (lc, calls)
		paxos_call_send(lfirst(lc), "SELECT paxos.verify_prepare($1, $2, $3, $4)", 1, params);
	while (paxos_calls_next(calls) != NULL)
		;
	foreach (lc, calls)
	{
		if (((PaxosMemberCall *) lfirst(lc))->message == NULL)
			paxos_call_send(lfirst(lc), "SELECT * FROM paxos.verify_read($1, $2, $3, $4, $5, $6)",
							3, params);
	}
	slot = submit(&op);
	paxos_cancel_resume();
	while (paxos_calls_next(calls) != NULL)
		;
	foreach (lc, calls)
		reports[foreach_current_index(lc)] = report_of_reader(lfirst(lc), slot);
	submit_reports(members, table_id, slot, reports);
	paxos_calls_close(calls);
	return slot;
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
	px_slot slot;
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
	slot = read_on_members(members, table_id, reports);
	for (int i = 0; i < n; i++)
		reported += reports[i].digest != NULL;

	for (int i = 0; i < n; i++)
	{
		PaxosMember *m = list_nth(members, i);
		Datum values[7] = {0};
		bool nulls[7] = {false};

		values[0] = Int32GetDatum(paxos_shown_id(m->node));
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
