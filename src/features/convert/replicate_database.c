/*
 * replicate_database.c
 *	  paxos_replicate_database() and its relatives.
 *
 * A database that has local objects is converted by convert/convert.c.  Otherwise, turning replication on or off
 * sends one command (replicated/database.c), and waits until the other members
 * have applied it, so that a client which goes to one of them next finds the new default.  Both can
 * be repeated, for example after an unknown outcome.  Neither converts a table.  The first also makes
 * all replicated sequences ordered, and sends this node's roles (roles/origin.c) and its changes of
 * built-in objects (privileges/built_in.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "executor/spi.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/guc.h"
#include "utils/inval.h"

#include "acceptor/caller.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "command/result.h"
#include "convert/conversion_lock.h"
#include "convert/convert.h"
#include "ddl/origin/members.h"
#include "ddl/origin/propagate.h"
#include "extensions/adopt.h"
#include "keyed/submit.h"
#include "large_objects/capture.h"
#include "logical/subscription_ddl.h"
#include "net/node_ids.h"
#include "privileges/change_built_in.h"
#include "replicated/database.h"
#include "replicated/server.h"
#include "roles/origin.h"
#include "sequences/mode.h"

#define PAUSE_MS 10

PG_FUNCTION_INFO_V1(paxos_sql_await_transactions);
PG_FUNCTION_INFO_V1(paxos_replicate_database);
PG_FUNCTION_INFO_V1(paxos_replicate_new_objects);
PG_FUNCTION_INFO_V1(paxos_conversion_obstacles);
PG_FUNCTION_INFO_V1(paxos_unreplicate_database);
PG_FUNCTION_INFO_V1(paxos_database_is_replicated);

/* Permanent tables of users.  Those of extensions are meant to be local. */
static const char *const local_tables_query =
	"SELECT count(*) FROM pg_class c"
	" WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND NOT c.relispartition"
	" AND c.oid >= " CppAsString2(
		FirstNormalObjectId) " AND c.oid NOT IN (SELECT relid::oid FROM paxos.tables)"
							 " AND NOT EXISTS (SELECT FROM pg_depend d"
							 "  WHERE d.classid = c.tableoid AND d.objid = c.oid AND d.deptype = 'e')";

static int64
count_local_tables(void)
{
	int nest_level = paxos_secure_search_path();
	bool isnull;
	int64 count;

	if (SPI_connect() != SPI_OK_CONNECT ||
		SPI_execute(local_tables_query, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not count the local tables");
	count = DatumGetInt64(SPI_getbinval(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1, &isnull));
	SPI_finish();
	AtEOXact_GUC(true, nest_level);
	return count;
}

/* A GRANT is not enough: the call changes what the statements of all roles do. */
static void
begin_call(const char *function)
{
	if (!superuser())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("must be superuser to call %s", function)));
	paxos_begin_write(function);
}

static void
replicate_roles_and_built_ins(void)
{
	List *commands = paxos_role_commands_for_all();
	PaxosCommand built_ins = {PAXOS_COMMAND_DDL};
	ListCell *lc;

	if (paxos_built_ins_command(&built_ins.u.ddl))
		commands = lappend(commands, &built_ins);
	foreach (lc, commands)
	{
		PaxosCommandResult result;

		(void) paxos_submit_command(lfirst(lc), &result);
		if (result.failed)
			paxos_result_raise(&result);
	}
}

static void
set_replicated(bool replicated, PaxosCommand command)
{
	PaxosCommandResult result;
	px_slot slot = paxos_submit_command(&command, &result);
	ListCell *lc;

	if (result.failed)
		paxos_result_raise(&result);
	if (replicated)
	{
		replicate_roles_and_built_ins();
		paxos_sequences_make_ordered();
	}
	slot = Max(slot, paxos_applied_here());
	foreach (lc, paxos_ddl_await_members(slot, (px_usec) paxos_connect_timeout_ms * 1000))
		ereport(WARNING,
				(errmsg("node %d has not confirmed the change", paxos_shown_id(lfirst_int(lc))),
				 errdetail("The change takes effect there when that node has caught up.")));
}

/* The session that calls paxos_replicate_server() waits for this worker. */
static bool
is_of_caller(VirtualTransactionId transaction)
{
	PGPROC *caller =
		MyBgworkerEntry != NULL ? BackendPidGetProc(MyBgworkerEntry->bgw_notify_pid) : NULL;
	VirtualTransactionId its;

	if (caller == NULL)
		return false;
	GET_VXID_FROM_PGPROC(its, *caller);
	return VirtualTransactionIdEquals(its, transaction);
}

/*
 * A transaction keeps the paxos.ddl that it began with (hooks/database_defaults.c).  One that is older than
 * paxos_replicate_database() would still create local objects.  So that
 * function waits for them, as CREATE INDEX CONCURRENTLY does.  The wait has a limit, because the change has
 * already taken effect.
 */
static bool
await_here(void)
{
	px_usec deadline = paxos_now_us() + (px_usec) paxos_connect_timeout_ms * 1000;
	int n;
	VirtualTransactionId *open = GetCurrentVirtualXIDs(InvalidTransactionId, false, false,
													   PROC_IS_AUTOVACUUM | PROC_IN_VACUUM, &n);

	for (int i = 0; i < n; i++)
	{
		while (!is_of_caller(open[i]) && !VirtualXactLock(open[i], false))
		{
			if (paxos_now_us() >= deadline)
				return false;
			PAXOS_SLEEP(PAUSE_MS, "PaxosDefinition");
		}
	}
	return true;
}

/* paxos.await_transactions(cluster, version, sender) RETURNS boolean */
Datum
paxos_sql_await_transactions(PG_FUNCTION_ARGS)
{
	(void) paxos_peer_check(fcinfo, NULL);
	PG_RETURN_BOOL(await_here());
}

static void
await_open_transactions(void)
{
	if (!await_here() || !paxos_ddl_all_answer_true("await_transactions"))
		ereport(WARNING,
				(errmsg("transactions that began before this call are still open"),
				 errdetail("Tables and other objects that they create are not replicated."),
				 errhint("To wait for them again, repeat the call.")));
}

static void
replicate_new_objects(PaxosCommand command)
{
	int64 local_tables = count_local_tables();

	set_replicated(true, command);
	await_open_transactions();
	if (local_tables > 0)
		ereport(NOTICE,
				(errmsg_plural("%lld existing table stays local to this node",
							   "%lld existing tables stay local to this node", local_tables,
							   (long long) local_tables),
				 errdetail("Only tables that are created from now on are replicated."),
				 errhint("Use ALTER TABLE ... SET ACCESS METHOD paxos to replicate an existing "
						 "table.")));
}

/* paxos_replicate_database() RETURNS void */
Datum
paxos_replicate_database(PG_FUNCTION_ARGS)
{
	bool has_converted = false;

	begin_call("paxos_replicate_database()");
	if (!paxos_database_replicated() && !paxos_has_extensions_to_convert() &&
		paxos_conversion_lock_empty())
	{
		set_replicated(true, paxos_database_command(true));
		paxos_conversion_unlock_empty(); /* open transactions may be waiting for it */
		await_open_transactions();
	}
	else if (paxos_convert_database())
		has_converted = true;
	else
		replicate_new_objects(paxos_database_command(true));
	paxos_subscriptions_convert(!has_converted);
	paxos_large_objects_convert();
	PG_RETURN_VOID();
}

/* paxos_replicate_new_objects() RETURNS void */
Datum
paxos_replicate_new_objects(PG_FUNCTION_ARGS)
{
	begin_call("paxos_replicate_new_objects()");
	replicate_new_objects(paxos_database_command_for_new_objects());
	PG_RETURN_VOID();
}

/* paxos_conversion_obstacles() RETURNS SETOF record */
Datum
paxos_conversion_obstacles(PG_FUNCTION_ARGS)
{
	begin_call("paxos_conversion_obstacles()");
	paxos_convert_dry_run(fcinfo);
	paxos_large_objects_report_local();
	return (Datum) 0;
}

/* paxos_unreplicate_database() RETURNS void */
Datum
paxos_unreplicate_database(PG_FUNCTION_ARGS)
{
	begin_call("paxos_unreplicate_database()");
	if (paxos_server_is_whole())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("cannot stop replicating one database of a replicated server"),
						errhint("paxos_detach_database() makes all databases of a server local.")));
	set_replicated(false, paxos_database_command(false));
	PG_RETURN_VOID();
}

/* paxos_database_is_replicated() RETURNS boolean */
Datum
paxos_database_is_replicated(PG_FUNCTION_ARGS)
{
	AcceptInvalidationMessages();
	PG_RETURN_BOOL(paxos_database_replicated());
}
