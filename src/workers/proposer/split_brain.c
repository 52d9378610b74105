/*
 * split_brain.c
 *	  The alarm "split brain": a member that a recovery has given up is running, and is not quarantined.
 *
 * Such a member normally hears of the recovery at once (acceptor/lineage.c).  It does not if it cannot connect to
 * the recovered cluster, runs version 1.2, or has been recovered itself.  So the node that made the recovery keeps
 * asking the servers in paxos.former_member for their state, with a query that every release answers.  It stops
 * after WATCH_DAYS, because the address of a lost server passes to somebody else in the end.
 *
 * State: a probe for each former member, in the memory of the proposer's life.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "lib/stringinfo.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "acceptor/lineage.h"
#include "base/alarm.h"
#include "base/settings.h"
#include "net/connection.h"
#include "net/login.h"
#include "proposer/split_brain.h"
#include "tables/table.h"

#define WATCH_DAYS 30
#define PAUSE_US UINT64CONST(3000000)
#define QUESTION "SELECT cluster_id FROM paxos.node_status() WHERE state = 'member'"

/* Of paxos.former_member. */
enum
{
	COLUMN_NAME,
	COLUMN_CONNINFO,
	COLUMN_GIVEN_UP,
	N_COLUMNS
};

typedef struct Probe
{
	char *name;
	char *conninfo;
	TimestampTz expires;
	PaxosLogin *login; /* while it connects */
	PGconn *conn;      /* while the answer is awaited */
	px_usec due;       /* when the pause ends, or the attempt is given up */
	bool is_rival;     /* according to the last attempt */
} Probe;

static List *probes = NIL;

void
paxos_split_brain_begin(const PaxosLife *life)
{
	MemoryContext caller = CurrentMemoryContext;
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;

	StartTransactionCommand();
	rel = paxos_open_internal("former_member", AccessShareLock);
	scan = systable_beginscan(rel, InvalidOid, false, SnapshotSelf, 0, NULL);
	MemoryContextSwitchTo(life->context);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Probe *probe = palloc0(sizeof(Probe));
		Datum values[N_COLUMNS];
		bool nulls[N_COLUMNS];

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		probe->name = TextDatumGetCString(values[COLUMN_NAME]);
		probe->conninfo = TextDatumGetCString(values[COLUMN_CONNINFO]);
		probe->expires = DatumGetTimestampTz(values[COLUMN_GIVEN_UP]) + WATCH_DAYS * USECS_PER_DAY;
		probes = lappend(probes, probe);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
}

static void
end_attempt(Probe *probe, bool is_rival)
{
	paxos_login_abandon(probe->login);
	PQfinish(probe->conn);
	probe->login = NULL;
	probe->conn = NULL;
	probe->due = paxos_now_us() + PAUSE_US;
	probe->is_rival = is_rival;
}

static bool
is_watched(const PaxosLife *life, const Probe *probe)
{
	for (int i = 0; i < life->n_members; i++)
	{
		if (strcmp(life->members[i].conninfo, probe->conninfo) == 0)
			return false;
	}
	return GetCurrentTimestamp() < probe->expires;
}

static bool
answers_as_rival(const PaxosLife *life, PGconn *conn)
{
	PGresult *result = PQgetResult(conn);
	pg_uuid_t cluster = life->cluster_id;

	if (PQntuples(result) == 1 && PQgetlength(result, 0, 0) == UUID_LEN)
		memcpy(cluster.data, PQgetvalue(result, 0, 0), UUID_LEN);
	PQclear(result);
	return paxos_lineage_shared(&cluster, &life->cluster_id) &&
		   memcmp(&cluster, &life->cluster_id, UUID_LEN) != 0;
}

/* Takes the next step, if there is one.  Returns false if the attempt has failed. */
static bool
advance(const PaxosLife *life, Probe *probe)
{
	char *error;

	if (probe->conn != NULL)
	{
		if (!PQconsumeInput(probe->conn))
			return false;
		if (!PQisBusy(probe->conn))
			end_attempt(probe, answers_as_rival(life, probe->conn));
	}
	else if (probe->login != NULL && paxos_login_is_over(probe->login))
	{
		probe->conn = paxos_login_finish(probe->login, &error);
		probe->login = NULL;
		return probe->conn != NULL && PQsetnonblocking(probe->conn, 1) == 0 &&
			   PQsendQueryParams(probe->conn, QUESTION, 0, NULL, NULL, NULL, NULL, 1);
	}
	else if (probe->login == NULL && life->now >= probe->due && is_watched(life, probe))
	{
		probe->login = paxos_login_start(probe->conninfo, PAXOS_NODE_APPLICATION "probe",
										 paxos_connect_timeout_ms, &error);
		if (probe->login == NULL)
			return false;
		paxos_login_set_patient(probe->login, true);
		probe->due = life->now + (px_usec) PAXOS_LOGIN_PATIENCE_MS * 1000;
	}
	return life->now < probe->due;
}

void
paxos_split_brain_update(const PaxosLife *life)
{
	MemoryContext caller;
	StringInfoData rivals;
	ListCell *lc;

	if (probes == NIL)
		return;
	caller = MemoryContextSwitchTo(life->pass_context);
	initStringInfo(&rivals);
	foreach (lc, probes)
	{
		Probe *probe = lfirst(lc);

		if (!advance(life, probe))
			end_attempt(probe, false);
		if (probe->is_rival)
			appendStringInfo(&rivals, "%s\"%s\"", rivals.len > 0 ? ", " : "", probe->name);
	}
	if (rivals.len > 0)
		paxos_alarm_raise(
			PAXOS_ALARM_SPLIT_BRAIN, 0,
			psprintf(
				"members that the recovery has given up are running, and are not quarantined: %s",
				rivals.data));
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_SPLIT_BRAIN, 0);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(life->pass_context);
}

void
paxos_split_brain_end(void)
{
	ListCell *lc;

	foreach (lc, probes)
		end_attempt(lfirst(lc), false);
	probes = NIL;
	(void) paxos_alarm_clear(PAXOS_ALARM_SPLIT_BRAIN, 0);
}
