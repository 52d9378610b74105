/*
 * not_null_compare.c
 *	  The alarm for NOT NULL constraints that differ between nodes.
 *
 * Version 1.3 has left it to each node to name them.  Only the administrator knows which names the application expects, and
 * paxos_replicate_not_null() then sends those of one node.  Until then DDL is safe anyway (ddl/apply/not_null.c).
 *
 * A node that has such constraints when it starts compares them with those of the other members, at growing intervals of up
 * to an hour.  The learner must not wait for a member, so it starts a worker for that.  A member that does not answer counts as
 * equal, and so does a table for which it has applied other DDL.
 *
 * State: in the learner, when the next comparison is due.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "base/alarm.h"
#include "base/clusters.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/trial.h"
#include "base/version.h"
#include "base/worker.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/members.h"
#include "ddl/origin/not_null_compare.h"
#include "tables/not_null.h"
#include "tables/table.h"

#define FIRST_INTERVAL_US (UINT64CONST(5) * 1000 * 1000)
#define INTERVAL_US (UINT64CONST(3600) * 1000 * 1000)

/* clang-format off */
/* The replicated tables, foreign tables and types.  A key stands for one definition of one of them. */
#define HOLDERS \
	"WITH holder(key, classid, objid, relid, typid) AS (" \
	" SELECT format('" PG_MAJORVERSION " table %s %s', table_id, altered), 'pg_class'::regclass::oid, relid::oid, relid::oid, 0::oid" \
	"  FROM paxos.tables WHERE table_id > " CppAsString2(PAXOS_LAST_OWN_TABLE_ID) \
	" UNION ALL SELECT format('" PG_MAJORVERSION " object %s %s', object_id, altered), classid, objid," \
	"  CASE classid WHEN 'pg_class'::regclass THEN objid ELSE 0 END, CASE classid WHEN 'pg_type'::regclass THEN objid ELSE 0 END" \
	"  FROM paxos.object WHERE classid IN ('pg_class'::regclass, 'pg_type'::regclass))"
#define OF_HOLDER "pg_constraint c ON (c.conrelid, c.contypid, c.contype) = (relid, typid, 'n')"
#define DIGESTS \
	HOLDERS ", digest AS (SELECT key, classid, objid, md5(string_agg(concat_ws(' ', conkey, convalidated, connoinherit," \
	" conislocal, coninhcount, quote_ident(conname)), ',' ORDER BY conkey)) AS digest" \
	" FROM holder LEFT JOIN " OF_HOLDER " GROUP BY 1, 2, 3)"
#define NAMES "string_agg(DISTINCT (pg_identify_object(classid, objid, 0)).identity, ', ')"

static const char *const any_query = HOLDERS " SELECT key FROM holder JOIN " OF_HOLDER " LIMIT 1";

static const char *const digests_query =
	DIGESTS " SELECT coalesce(string_agg(key || '=' || digest, ','), '') FROM digest";

static const char *const differing_query =
	DIGESTS " SELECT " NAMES " FROM digest JOIN string_to_table($1, ',') theirs"
	" ON key = split_part(theirs, '=', 1) WHERE digest <> split_part(theirs, '=', 2)";

/* All nodes can have this fault alike. */
static const char *const not_inherited_query =
	HOLDERS " SELECT " NAMES " FROM holder JOIN pg_inherits ON inhrelid = relid JOIN " OF_HOLDER
	" JOIN pg_attribute a ON (a.attrelid, a.attnum) = (relid, c.conkey[1])"
	" JOIN pg_attribute b ON (b.attrelid, b.attname) = (inhparent, a.attname)"
	" JOIN pg_constraint p ON (p.conrelid, p.contype, p.conkey[1]) = (inhparent, 'n', b.attnum)"
	" WHERE c.coninhcount = 0 AND NOT c.connoinherit AND NOT p.connoinherit";
/* clang-format on */

PG_FUNCTION_INFO_V1(paxos_sql_compare_not_null);
PGDLLEXPORT void paxos_not_null_compare_main(Datum arg);

/* The result of one of those queries, or NULL.  'argument' is a text, or 0. */
static char *
answer(const char *query, Datum argument)
{
	Oid type = TEXTOID;
	PaxosPowers before = paxos_take_powers();
	List *texts = paxos_ddl_texts(query, argument != (Datum) 0, &type, &argument, NULL);

	paxos_give_back(before);
	return texts != NIL ? linitial(texts) : NULL;
}

/* paxos.compare_not_null(cluster, version, sender, digests): the tables and domains whose digests differ here. */
Datum
paxos_sql_compare_not_null(PG_FUNCTION_ARGS)
{
	char *differing;

	(void) paxos_peer_check(fcinfo, NULL);
	paxos_require_argument(fcinfo, 3, "digests");
	differing = answer(differing_query, PG_GETARG_DATUM(3));
	if (differing == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(differing));
}

/* The detail of the alarm, or NULL. */
static char *
compare(void)
{
	char *found = paxos_ddl_first_answer(
		"SELECT paxos.compare_not_null($1::uuid, $2::int, $3::int, $4::text)",
		answer(digests_query, (Datum) 0));

	if (found != NULL)
		return psprintf("not-null constraints have other names or properties on %s", found);
	found = answer(not_inherited_query, (Datum) 0);
	return found != NULL ? psprintf("not-null constraints are not marked as inherited: %s", found)
						 : NULL;
}

void
paxos_not_null_compare_main(Datum arg)
{
	char *detail;

	paxos_cluster_use(DatumGetInt32(arg));
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(paxos_database, NULL, 0);
	paxos_worker_secure();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	detail = compare();
	if (detail != NULL)
		paxos_alarm_raise(PAXOS_ALARM_NOT_NULL, 0, detail);
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_NOT_NULL, 0);
	PopActiveSnapshot();
	CommitTransactionCommand();
}

bool
paxos_not_null_look(void)
{
	static px_usec interval_us = 0;
	static px_usec compared_at = 0;
	static bool is_needed = PG_MAJORVERSION_NUM >= PAXOS_NOT_NULL_OF_DOMAINS;

	if (is_needed && interval_us == 0)
	{
		is_needed = answer(any_query, (Datum) 0) != NULL;
		interval_us = FIRST_INTERVAL_US;
	}
	if (!is_needed)
		return false;
	if (paxos_alarm_stands(PAXOS_ALARM_NOT_NULL)) /* it is to end soon after the repair */
		interval_us = FIRST_INTERVAL_US;

	/* The repair needs version 1.4, and the same PostgreSQL on all members. */
	if ((compared_at == 0 || paxos_now_us() - compared_at >= interval_us) &&
		paxos_version_in_use() >= PAXOS_VERSION_1_4 &&
		paxos_all_run_postgres(PG_MAJORVERSION_NUM) &&
		paxos_worker_launch("paxos comparison", "paxos_not_null_compare_main"))
	{
		compared_at = paxos_now_us();
		interval_us = Min(2 * interval_us, INTERVAL_US);
	}
	return true;
}
