/*
 * reports.c
 *	  What a node says of its databases: the views paxos.databases and paxos.cluster_databases, and its answers to other nodes.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "funcapi.h"
#include "utils/builtins.h"

#include "admin/ask_members.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/confidential.h"
#include "base/error.h"
#include "base/places.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "server/further.h"
#include "server/status.h"

PG_FUNCTION_INFO_V1(paxos_database_reports);
PG_FUNCTION_INFO_V1(paxos_members_database_reports);
PG_FUNCTION_INFO_V1(paxos_sql_database_room);
PG_FUNCTION_INFO_V1(paxos_sql_await_database);

#define LOOK_MS 2

/* The member answers with the privileges of a node, so $1, unless null, replaces the text of a problem. */
#define MEMBERS_REPORTS                                                                          \
	"SELECT coalesce(pg_catalog.json_agg(d), '[]') FROM (SELECT name, state, membership, voter," \
	" leader, applied, members, voters, usable, alarms,"                                         \
	" CASE WHEN problem IS NOT NULL THEN coalesce($1::text, problem) END AS problem"             \
	" FROM paxos.databases) d"

enum
{
	COLUMN_NAME,
	COLUMN_STATE,
	COLUMN_MEMBERSHIP,
	COLUMN_VOTER,
	COLUMN_LEADER,
	COLUMN_APPLIED,
	COLUMN_MEMBERS,
	COLUMN_VOTERS,
	COLUMN_USABLE,
	COLUMN_ALARMS,
	COLUMN_PROBLEM,
	COLUMNS
};

/* The name of a member is in a table of that database, but it has the same one in the root. */
static const char *
leader_name(const PaxosDatabaseStatus *s, int cluster, const char *database)
{
	ListCell *lc;

	foreach (lc, s->leader != 0 ? paxos_node_members() : NIL)
	{
		const PaxosMember *m = lfirst(lc);

		if (cluster == PAXOS_ROOT ? m->node == s->leader
			: s->leader == s->self
				? m->node == paxos_shared->node_id
				: paxos_conninfo_hash(paxos_conninfo_for(m->conninfo, database)) ==
					  s->leader_address)
			return m->name;
	}
	return NULL;
}

static void
report(ReturnSetInfo *result, const char *name, const char *state, int cluster, int64 number)
{
	static const char *const memberships[] = {"starting", "no extension", "no cluster", "forming",
											  "joining",  "member",       "fenced",     "removed"};
	PaxosDatabaseStatus s =
		cluster >= 0 ? paxos_database_status(cluster) : (PaxosDatabaseStatus){0};
	const char *leader = leader_name(&s, cluster, name);
	const char *problem = number != 0 ? paxos_problem_of(number) : NULL;
	Datum values[COLUMNS];
	bool nulls[COLUMNS] = {false};

	if (problem == NULL && s.n_alarms > 0)
		problem = psprintf("alarm \"%s\"", s.alarm);
	values[COLUMN_NAME] = CStringGetTextDatum(name);
	values[COLUMN_STATE] = CStringGetTextDatum(state);
	values[COLUMN_MEMBERSHIP] = CStringGetTextDatum(memberships[s.membership]);
	values[COLUMN_VOTER] =
		BoolGetDatum(s.membership == PAXOS_MEMBER && px_config_is_voter(&s.config, s.self));
	values[COLUMN_LEADER] = CStringGetTextDatum(leader != NULL ? leader : "");
	values[COLUMN_APPLIED] = Int64GetDatum((int64) s.applied);
	values[COLUMN_MEMBERS] = Int32GetDatum(s.config.n_members);
	values[COLUMN_VOTERS] = Int32GetDatum(px_config_voters(&s.config));
	values[COLUMN_USABLE] = BoolGetDatum(s.usable);
	values[COLUMN_ALARMS] = Int32GetDatum(s.n_alarms);
	values[COLUMN_PROBLEM] =
		CStringGetTextDatum(problem != NULL ? paxos_confidential(problem) : "");
	for (int i = COLUMN_MEMBERSHIP; i <= COLUMN_VOTERS; i++)
		nulls[i] = cluster < 0 && i != COLUMN_VOTER;
	nulls[COLUMN_LEADER] = leader == NULL;
	nulls[COLUMN_PROBLEM] = problem == NULL;
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* paxos.database_reports() RETURNS SETOF record */
Datum
paxos_database_reports(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	PaxosListing listing;
	ListCell *lc;

	paxos_require_database();
	InitMaterializedSRF(fcinfo, 0);
	paxos_listing_read(&listing);
	if (!listing.whole)
		return (Datum) 0;
	report(result, paxos_database, "root", PAXOS_ROOT, 0);
	for (int i = 0; i < listing.n; i++)
	{
		const PaxosListed *row = &listing.rows[i];

		report(result, NameStr(row->name), paxos_listed_states[row->state],
			   paxos_place_numbered(row->number), row->number);
	}
	foreach (lc, paxos_scan_all(DatabaseRelationId, NULL))
	{
		Form_pg_database database = lfirst_form(lc);
		const char *name = NameStr(database->datname);
		PaxosDatabasePlace place = {0};

		(void) paxos_place_get(paxos_place_of_database(database->oid), &place);
		if (database->oid != MyDatabaseId && paxos_listed(&listing, place.number, NULL) == NULL &&
			strcmp(name, "template0") != 0 && strcmp(name, "template1") != 0)
			report(result, name, "local", -1, place.number);
	}
	return (Datum) 0;
}

/* paxos.members_database_reports(OUT member text, OUT reports json) RETURNS SETOF record */
Datum
paxos_members_database_reports(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	PaxosQuestion questions[PX_MAX_MEMBERS];
	const char *params[] = {paxos_confidential_substitute()};
	int n = 0;
	ListCell *lc;

	paxos_require_database();
	InitMaterializedSRF(fcinfo, 0);
	foreach (lc,
			 paxos_cluster == PAXOS_ROOT && paxos_server_is_whole() ? paxos_node_members() : NIL)
		questions[n++] = (PaxosQuestion){lfirst(lc), MEMBERS_REPORTS, 1, params};
	paxos_ask_members(questions, n, PAXOS_STATEMENT_APPLICATION "database");
	for (int i = 0; i < n; i++)
	{
		const PaxosQuestion *q = &questions[i];

		/* The error can show a part of the connection string. */
		Datum values[] = {
			CStringGetTextDatum(q->member->name),
			CStringGetTextDatum(q->error == NULL
									? q->values[0]
									: "[{\"problem\": \"the member has not answered\"}]")};

		tuplestore_putvalues(result->setResult, result->setDesc, values, (bool[]){false, false});
	}
	return (Datum) 0;
}

/* paxos.database_room(name text, converts boolean, members int) RETURNS int; an error if that name is in the way */
Datum
paxos_sql_database_room(PG_FUNCTION_ARGS)
{
	char *name = PG_ARGISNULL(0) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(0));
	Oid namesake = name != NULL ? get_database_oid(name, true) : InvalidOid;

	paxos_require_database();
	paxos_require_argument(fcinfo, 1, "converts");
	paxos_require_argument(fcinfo, 2, "members");
	if (OidIsValid(namesake) && paxos_place_of_database(namesake) < 0 &&
		(!PG_GETARG_BOOL(1) || namesake == MyDatabaseId || paxos_further_inspect(namesake) != 0))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_DATABASE),
						errmsg("database \"%s\" already exists", name),
						errdetail("It is a local database of that node.")));
	PG_RETURN_INT32(paxos_room_for_databases(Min(PG_GETARG_INT32(2), PX_MAX_MEMBERS)));
}

/* paxos.await_database(number bigint, slot bigint, timeout_ms int) RETURNS text; NULL if this node has followed, else its problem or '' */
Datum
paxos_sql_await_database(PG_FUNCTION_ARGS)
{
	int64 number = PG_GETARG_INT64(0);
	px_usec deadline = paxos_now_us() + (px_usec) Max(PG_GETARG_INT32(2), 0) * 1000;
	char *problem;

	paxos_require_member();
	if (paxos_n_places == 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this server has no room for further databases")));
	while (paxos_applied_here() < (px_slot) PG_GETARG_INT64(1) ||
		   (number != 0 && !paxos_is_in_line(number)))
	{
		if (paxos_now_us() > deadline)
		{
			problem = number != 0 ? paxos_problem_of(number) : NULL;
			PG_RETURN_TEXT_P(cstring_to_text(problem != NULL ? problem : ""));
		}
		PAXOS_SLEEP(LOOK_MS, "PaxosDatabase");
	}
	PG_RETURN_NULL();
}
