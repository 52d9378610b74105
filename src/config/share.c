/*
 * share.c
 *	  Giving a setting one value on all members.
 *
 * A superuser stores a new version on one node, and the others fetch it.  No function takes a value from a peer's call,
 * so a node adopts only what it has read from a member that it has connected to itself.
 *
 * A new version is higher than all those of a majority of the voters, and paxosctl reports success only when a majority has
 * it.  So a later change wins, whatever the clocks say.  The version ends with the node's id, which orders concurrent ones.
 *
 * Each version is adopted once, so an ALTER SYSTEM by hand stays until the next.  A value that this server rejects is
 * stored with the error, passed on like any other, and tried again.  The file is written before the row commits: after
 * a crash in between, the version is fetched and adopted again.
 *
 * No state.
 */
#include "postgres.h"

#include <signal.h>

#include "access/table.h"
#include "catalog/pg_authid.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/subtransaction.h"
#include "base/version.h"
#include "config/check.h"
#include "config/share.h"
#include "config/store.h"
#include "net/connection.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_check_setting);
PG_FUNCTION_INFO_V1(paxos_sql_share_setting);
PG_FUNCTION_INFO_V1(paxos_sql_fetch_settings);

#define ANSWER_TIMEOUT_MS 10000
#define NODE_ID_BITS 16

/* While "paxosctl run" sets this, it rewrites postgresql.auto.conf itself. */
#define STAGE_SETTING "paxosctl.stage"

/* No row comes from a server that is not that member any more. */
static const char *const settings_query =
	"SELECT s.name, s.value, s.version FROM paxos.node_status() n LEFT JOIN paxos.shared_settings() s ON true"
	" WHERE n.cluster_id = $1::uuid AND n.node_id = $2::int";

bool
paxos_shares_settings_with(px_node node)
{
	bool connected = false;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
		connected |= paxos_shared->peers[i].node == node && paxos_shared->peers[i].connected;
	LWLockRelease(paxos_proposer_lock);
	return connected && node != paxos_shared->node_id &&
		   paxos_peer_memory_version(node) >= PAXOS_VERSION_1_4;
}

bool
paxos_adopts_settings(void)
{
	const char *stage = GetConfigOption(STAGE_SETTING, true, false);

	return paxos_member_here() && (stage == NULL || stage[0] == '\0') &&
		   OidIsValid(paxos_internal_relid(PAXOS_SETTING_TABLE));
}

/* Merges a member's settings into the list.  Returns whether it has answered. */
static bool
ask_member(const PaxosMember *member, List **settings)
{
	pg_uuid_t cluster = paxos_own_cluster_id();
	const char *parameters[] = {paxos_uuid_text(&cluster), psprintf("%u", member->node)};
	char *error;
	PaxosConn *conn = paxos_conn_open_as(member->conninfo, PAXOS_STATEMENT_APPLICATION "settings",
										 paxos_connect_timeout_ms, false, &error);
	PGresult *rows;
	int n;

	if (conn == NULL)
		return false;
	rows = paxos_conn_query(conn, settings_query, 2, parameters, ANSWER_TIMEOUT_MS, &error);
	n = PQntuples(rows);
	for (int i = 0; i < n && !PQgetisnull(rows, i, 0); i++)
	{
		PaxosSetting *setting = palloc0(sizeof(PaxosSetting));

		setting->name = pstrdup(PQgetvalue(rows, i, 0));
		setting->value = PQgetisnull(rows, i, 1) ? NULL : pstrdup(PQgetvalue(rows, i, 1));
		setting->version = strtoi64(PQgetvalue(rows, i, 2), NULL, 10);
		(void) paxos_setting_merge(settings, setting);
	}
	PQclear(rows);
	paxos_conn_close(conn);
	return n > 0;
}

/* Asks that member, or with 0 all that are connected.  Returns whether they and this node are a majority. */
static bool
ask_members(px_node only, List **settings)
{
	int voters = 0;
	int answers = 0;
	ListCell *lc;

	foreach (lc, paxos_node_members())
	{
		const PaxosMember *member = lfirst(lc);
		bool is_asked = only != 0 ? member->node == only : paxos_shares_settings_with(member->node);

		voters += member->voter;
		if (member->node == paxos_shared->node_id || (is_asked && ask_member(member, settings)))
			answers += member->voter;
	}
	return answers > voters / 2;
}

/* Calls the function as a superuser, with a safe search path. */
static void
as_superuser(void (*function)(void *arg), void *arg)
{
	int nest_level = paxos_secure_search_path();
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security | SECURITY_LOCAL_USERID_CHANGE);
	function(arg);
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(true, nest_level);
}

static void
alter_system(void *arg)
{
	const PaxosSetting *setting = arg;
	AlterSystemStmt *statement = paxos_setting_check(setting->name, setting->value);

	if (statement != NULL)
		AlterSystemSetConfigFile(statement);
}

static void
adopt(void *setting)
{
	as_superuser(alter_system, setting);
}

static bool
try_to_adopt(PaxosSetting *setting)
{
	const char *before = setting->error;
	ErrorData *error = paxos_catch_error(adopt, setting);

	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	setting->error = NULL;
	if (error != NULL)
		setting->error = error->detail == NULL ? error->message
											   : psprintf("%s: %s", error->message, error->detail);
	if (error == NULL || strcmp(setting->error, before) != 0)
		ereport(LOG,
				(errhidestmt(true), errhidecontext(true),
				 error == NULL ? errmsg("paxos: adopted the shared setting \"%s\"", setting->name)
							   : errmsg("paxos: could not adopt the shared setting \"%s\": %s",
										setting->name, setting->error)));
	return error == NULL;
}

/* Merges what was fetched into the table's settings, which stay locked. */
static Relation
lock_and_merge(List *fetched, List **settings)
{
	Relation rel = paxos_open_internal(PAXOS_SETTING_TABLE, ShareRowExclusiveLock);
	ListCell *lc;

	/* After the lock, because a node that leaves its cluster empties the table. */
	paxos_require_member();
	if (!paxos_adopts_settings())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node has not finished joining its cluster")));
	*settings = paxos_settings_read(rel);
	foreach (lc, fetched)
	{
		PaxosSetting *setting = lfirst(lc);

		setting->error = "not tried yet";
		(void) paxos_setting_merge(settings, setting);
	}
	return rel;
}

/* One value can depend on another, so each success is a reason to try the rest again. */
static void
adopt_and_store(Relation rel, List *settings, bool must_reload)
{
	bool progress;
	ListCell *lc;

	do
	{
		progress = false;
		foreach (lc, settings)
			progress |= ((PaxosSetting *) lfirst(lc))->error != NULL && try_to_adopt(lfirst(lc));
		must_reload |= progress;
	} while (progress);
	if (must_reload)
		(void) kill(PostmasterPid, SIGHUP);
	paxos_settings_write(rel, settings);
	table_close(rel, NoLock);
}

static void
fetch_from(px_node only, bool must_reload)
{
	List *fetched = NIL;
	List *settings;
	Relation rel;

	(void) ask_members(only, &fetched);
	rel = lock_and_merge(fetched, &settings);
	adopt_and_store(rel, settings, must_reload && settings != NIL);
}

void
paxos_settings_fetch(void)
{
	fetch_from(0, false);
}

/* paxos.fetch_settings(source): from that member, or with 0 from all.  The caller can wait for a reload. */
Datum
paxos_sql_fetch_settings(PG_FUNCTION_ARGS)
{
	paxos_require_member();
	fetch_from((px_node) PG_GETARG_INT32(0), true);
	PG_RETURN_VOID();
}

static PaxosSetting *
setting_of_call(FunctionCallInfo fcinfo)
{
	PaxosSetting *setting = palloc0(sizeof(PaxosSetting));

	paxos_require_argument(fcinfo, 0, "name");
	setting->name = text_to_cstring(PG_GETARG_TEXT_PP(0));
	setting->value = PG_ARGISNULL(1) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(1));
	return setting;
}

static void
check_and_spell(void *arg)
{
	PaxosSetting *setting = arg;
	AlterSystemStmt *statement = paxos_setting_check(setting->name, setting->value);

	if (statement != NULL)
		setting->name = statement->setstmt->name;
}

/* paxos.check_setting(name, value): the name as PostgreSQL spells it */
Datum
paxos_sql_check_setting(PG_FUNCTION_ARGS)
{
	PaxosSetting *setting = setting_of_call(fcinfo);

	paxos_require_database();
	as_superuser(check_and_spell, setting);
	PG_RETURN_TEXT_P(cstring_to_text(setting->name));
}

/* paxos.share_setting(name, value): the new version */
Datum
paxos_sql_share_setting(PG_FUNCTION_ARGS)
{
	PaxosSetting *setting = setting_of_call(fcinfo);
	int64 count = Max(GetCurrentTimestamp(), 0) / 1000; /* milliseconds */
	List *fetched = NIL;
	List *settings;
	Relation rel;

	/* EXECUTE is not enough, because some settings run programs. */
	if (!superuser())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("must be superuser to change a setting on all members")));
	paxos_require_member();
	if (!ask_members(0, &fetched))
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("could not read the settings of a majority of the voters")));
	rel = lock_and_merge(fetched, &settings);
	if (settings != NIL)
		count = Max(count, (((PaxosSetting *) llast(settings))->version >> NODE_ID_BITS) + 1);
	setting->version = count << NODE_ID_BITS | paxos_shared->node_id;
	adopt(setting);
	(void) paxos_setting_merge(&settings, setting);
	adopt_and_store(rel, settings, true);
	PG_RETURN_INT64(setting->version);
}
