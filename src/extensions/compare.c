/*
 * compare.c
 *	  The alarm for local tables of extensions whose rows differ between nodes.
 *
 * In a database that version 1.2 has replicated, such tables stay local until paxos_replicate_database() is called again.  Until then
 * each node compares its rows with those of the other members, once all run a later version, at growing intervals of up to an hour.  The learner must not wait
 * for a member or read a large table, so it starts a worker for that.  A member that does not answer in time counts as equal.
 *
 * State: in the learner, when it has last started one.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/varlena.h"

#include "acceptor/caller.h"
#include "base/alarm.h"
#include "base/clusters.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/trial.h"
#include "base/worker.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/members.h"
#include "extensions/compare.h"
#include "replicated/database.h"

#define INTERVAL_US (UINT64CONST(3600) * 1000 * 1000)

/* Members can have yet to update their scripts, so the first comparisons follow each other closely. */
#define FIRST_INTERVAL_US (UINT64CONST(5) * 1000 * 1000)

PG_FUNCTION_INFO_V1(paxos_sql_compare_extension_tables);
PGDLLEXPORT void paxos_extension_compare_main(Datum arg);

static List *
local_tables(void)
{
	return paxos_ddl_texts(
		"SELECT c.oid::regclass::text FROM pg_class c JOIN pg_depend d ON (classid, objid) = (c.tableoid, c.oid)"
		" JOIN pg_extension e ON e.oid = refobjid WHERE deptype = 'e' AND relkind = 'r'"
		" AND relpersistence = 'p' AND extname <> '" PAXOS_EXTENSION "' ORDER BY 1",
		0, NULL, NULL, NULL);
}

/* Its name with a sum over its rows, in brackets. */
static char *
digest_of(const char *table)
{
	char *sum = linitial(paxos_ddl_texts(
		psprintf(
			"SELECT coalesce(sum(('x' || left(md5(t.*::text), 15))::bit(60)::bigint), 0)::text FROM ONLY %s t",
			table),
		0, NULL, NULL, NULL));

	return psprintf("(%s %s)", table, sum);
}

/* paxos.compare_extension_tables(cluster, version, sender, digests): the tables whose digests the sender does not have. */
Datum
paxos_sql_compare_extension_tables(PG_FUNCTION_ARGS)
{
	StringInfoData differing;
	PaxosPowers before;
	char *digests;
	ListCell *lc;

	(void) paxos_peer_check(fcinfo, NULL);
	paxos_require_argument(fcinfo, 3, "digests");
	if (paxos_witness || paxos_database_replicates_all_kinds())
		PG_RETURN_NULL();
	digests = text_to_cstring(PG_GETARG_TEXT_PP(3));
	initStringInfo(&differing);
	before = paxos_take_powers();
	foreach (lc, local_tables())
	{
		if (strstr(digests, psprintf("(%s ", (char *) lfirst(lc))) != NULL &&
			strstr(digests, digest_of(lfirst(lc))) == NULL)
			appendStringInfo(&differing, "%s%s", differing.len > 0 ? ", " : "",
							 (char *) lfirst(lc));
	}
	paxos_give_back(before);
	if (differing.len == 0)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(differing.data));
}

void
paxos_extension_compare_main(Datum arg)
{
	StringInfoData digests;
	PaxosPowers before;
	char *differing;
	ListCell *lc;

	paxos_cluster_use(DatumGetInt32(arg));
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(paxos_database, NULL, 0);
	paxos_worker_secure();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	initStringInfo(&digests);
	before = paxos_take_powers();
	foreach (lc, local_tables())
		appendStringInfoString(&digests, digest_of(lfirst(lc)));
	paxos_give_back(before);
	differing = paxos_ddl_first_answer(
		"SELECT paxos.compare_extension_tables($1::uuid, $2::int, $3::int, $4::text)",
		digests.data);
	if (differing != NULL && !paxos_database_replicates_all_kinds())
		paxos_alarm_raise(PAXOS_ALARM_EXTENSION_TABLES, 0,
						  psprintf("local tables of extensions have other rows on %s", differing));
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_EXTENSION_TABLES, 0);
	PopActiveSnapshot();
	CommitTransactionCommand();
}

bool
paxos_extensions_look(void)
{
	static px_usec due_at = 0;
	static px_usec interval_us = FIRST_INTERVAL_US;

	if (!paxos_database_replicated() || paxos_database_replicates_all_kinds() || paxos_witness)
	{
		(void) paxos_alarm_clear(PAXOS_ALARM_EXTENSION_TABLES, 0);
		return false;
	}
	if (paxos_now_us() < due_at)
		return true;
	due_at = paxos_now_us() + interval_us;
	if (local_tables() == NIL ||
		paxos_worker_launch("paxos comparison", "paxos_extension_compare_main"))
		interval_us = Min(2 * interval_us, INTERVAL_US);
	return true;
}
