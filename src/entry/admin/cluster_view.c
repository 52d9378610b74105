/*
 * cluster_view.c
 *	  The function behind the view paxos.cluster: what each member reports about itself.
 *
 * The query uses only functions that every release has, so members can run any version.  This node
 * runs the same query locally, and so appears even if it cannot log in anywhere.
 *
 * The connections are those of the nodes' role, so this file decides what the caller may see.
 * Addresses, errors and the details of alarms are for members of pg_read_all_stats.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "catalog/pg_proc.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/guc.h"

#include "acceptor/configuration.h"
#include "admin/ask_members.h"
#include "base/own_objects.h"
#include "base/require.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "net/connection.h"
#include "net/node_ids.h"

PG_FUNCTION_INFO_V1(paxos_member_reports);

#define APPLICATION_NAME PAXOS_STATEMENT_APPLICATION "status"

/* The columns of paxos.member_reports().  Those from COLUMN_STATE on are a member's answer. */
enum
{
	COLUMN_NODE_ID,
	COLUMN_ADDRESS,
	COLUMN_ERROR,
	COLUMN_STATE,
	COLUMN_ROLE,
	COLUMN_CHOSEN,
	COLUMN_APPLIED,
	COLUMN_SERVER_VERSION,
	COLUMN_EXTENSION_VERSION,
	COLUMN_PROTOCOL,
	COLUMN_ALARMS,
	COLUMN_ALARM_DETAILS,
	N_COLUMNS
};

#define N_REPORTED (N_COLUMNS - COLUMN_STATE)

/* The reported columns, and then the identity of the server that answers. */
static const char *const report_query =
	"SELECT s.state, s.role, s.chosen, s.applied, current_setting('server_version'),"
	" (SELECT extversion FROM pg_extension WHERE extname = 'paxos_ext'), s.protocol_speaks,"
	" coalesce(a.names, '{}'), coalesce(a.details, '{}'), s.cluster_id, s.node_id"
	" FROM paxos.node_status() s,"
	" (SELECT array_agg(alarm ORDER BY alarm, slot), array_agg(detail ORDER BY alarm, slot)"
	" FROM paxos.node_alarms()) a(names, details)";

typedef struct Report
{
	const PaxosMember *member;
	char *columns[N_COLUMNS]; /* as text; NULL: unknown */
} Report;

/* The host and port of a connection string; the rest of it is never shown. */
static char *
address_of(const char *conninfo)
{
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL);
	const char *host = NULL;
	const char *port = DEF_PGPORT_STR;
	char *address = NULL;

	for (const PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++)
	{
		if (o->val == NULL || o->val[0] == '\0')
			continue;
		if (strcmp(o->keyword, "host") == 0 ||
			(host == NULL && strcmp(o->keyword, "hostaddr") == 0))
			host = o->val;
		else if (strcmp(o->keyword, "port") == 0)
			port = o->val;
	}
	if (host != NULL)
		address = psprintf(strchr(host, ':') != NULL ? "[%s]:%s" : "%s:%s", host, port);
	PQconninfoFree(options);
	return address;
}

static void
report_locally(Report *report)
{
	MemoryContext caller = CurrentMemoryContext;
	int nest_level = paxos_secure_search_path();

	SPI_connect();
	if (SPI_execute(report_query, true, 0) != SPI_OK_SELECT || SPI_processed != 1)
		elog(ERROR, "could not read the status of this node");
	for (int i = 0; i < N_REPORTED; i++)
	{
		const char *value = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, i + 1);

		if (value != NULL)
			report->columns[COLUMN_STATE + i] = MemoryContextStrdup(caller, value);
	}
	SPI_finish();
	AtEOXact_GUC(true, nest_level);
}

/* The server at a member's address may have been reinstalled, or belong to another cluster. */
static void
take_answer(Report *report, const PaxosQuestion *answer, const char *cluster_id)
{
	char **values = answer->values;

	if (answer->error != NULL)
		report->columns[COLUMN_ERROR] = answer->error;
	else if (answer->n_values != N_REPORTED + 2 || values[0] == NULL)
		report->columns[COLUMN_ERROR] = "malformed answer";
	else if (values[N_REPORTED] == NULL || values[N_REPORTED + 1] == NULL ||
			 strcmp(values[N_REPORTED], cluster_id) != 0 ||
			 strtol(values[N_REPORTED + 1], NULL, 10) != report->member->node)
		report->columns[COLUMN_ERROR] = psprintf(
			"the server at this address is not this member (its state is \"%s\")", values[0]);
	else
		memcpy(&report->columns[COLUMN_STATE], values, sizeof(char *) * N_REPORTED);
}

/* Fills in the report, or the error, of each member but 'self'. */
static void
ask_members(Report *reports, int n, px_node self, const char *cluster_id)
{
	PaxosQuestion *questions = palloc0(sizeof(PaxosQuestion) * n);

	for (int i = 0; i < n; i++)
	{
		if (reports[i].member->node != self)
			questions[i] = (PaxosQuestion){reports[i].member, report_query};
	}
	paxos_ask_members(questions, n, APPLICATION_NAME);
	for (int i = 0; i < n; i++)
	{
		if (questions[i].member != NULL)
			take_answer(&reports[i], &questions[i], cluster_id);
	}
}

/* paxos.member_reports(): a row for each member of the governing configuration */
Datum
paxos_member_reports(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	bool may_read_stats = has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS);
	AttInMetadata *input;
	PaxosMembership membership;
	pg_uuid_t cluster_id;
	px_node self;
	List *members;
	Report *reports;
	int n;

	paxos_require_database();
	InitMaterializedSRF(fcinfo, 0);
	if (rsinfo->setDesc->natts != N_COLUMNS)
		elog(ERROR, "incorrect number of output arguments");

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	membership = paxos_shared->membership;
	cluster_id = paxos_shared->cluster_id;
	self = paxos_shared->node_id;
	LWLockRelease(paxos_identity_lock);
	if (membership < PAXOS_JOINING)
		return (Datum) 0;

	members = paxos_node_members();
	n = list_length(members);
	reports = palloc0(sizeof(Report) * n);
	for (int i = 0; i < n; i++)
	{
		reports[i].member = list_nth(members, i);
		if (reports[i].member->node == self)
			report_locally(&reports[i]);
	}

	/* Ordinary roles take turns, so that they cannot use up the connections of other servers. */
	if (!may_read_stats)
		LockDatabaseObject(ProcedureRelationId, fcinfo->flinfo->fn_oid, 1, ExclusiveLock);
	ask_members(reports, n, self, paxos_uuid_text(&cluster_id));
	if (!may_read_stats)
		UnlockDatabaseObject(ProcedureRelationId, fcinfo->flinfo->fn_oid, 1, ExclusiveLock);

	input = TupleDescGetAttInMetadata(rsinfo->setDesc);
	for (int i = 0; i < n; i++)
	{
		char **columns = reports[i].columns;

		columns[COLUMN_NODE_ID] = psprintf("%d", paxos_shown_id(reports[i].member->node));
		if (may_read_stats)
			columns[COLUMN_ADDRESS] = address_of(reports[i].member->conninfo);
		else
			columns[COLUMN_ERROR] = columns[COLUMN_ALARM_DETAILS] = NULL;
		tuplestore_puttuple(rsinfo->setResult, BuildTupleFromCStrings(input, columns));
	}
	return (Datum) 0;
}
