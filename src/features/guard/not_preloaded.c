/*
 * not_preloaded.c
 *	  Sessions of a replicated database on a server that has started without the library.
 *
 * They load it at their login (replicated/session_preload.c).  That is too late for an error on which libpq tries its next host.
 * So the login succeeds and says that the server is read-only, and the first statement ends the session.
 *
 * Superusers stay to repair the server, which ALTER SYSTEM can do in a read-only transaction.  The nodes' role and members of
 * pg_monitor stay to find out what is wrong.  Nobody can use a consensus table (row_locks/access_method.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"

#include "base/own_objects.h"
#include "base/require.h"
#include "base/shmem.h"
#include "guard/not_preloaded.h"
#include "replicated/closed.h"
#include "replicated/database.h"

static bool
must_not_serve(void)
{
	const char *mark = GetConfigOption(PAXOS_CLOSED_SETTING, true, false);
	bool closed = false;

	return (mark != NULL && parse_bool(mark, &closed) && closed) || paxos_database_replicated();
}

bool
paxos_not_preloaded_begin(void)
{
	Oid peers;

	if (MyProcPort == NULL || !IsInitProcessingMode() || !IsTransactionState() ||
		!OidIsValid(MyDatabaseId) || IsBinaryUpgrade || !must_not_serve())
		return false;
	SetConfigOption("default_transaction_read_only", "on", PGC_SUSET, PGC_S_OVERRIDE);
	peers = get_role_oid(PAXOS_PEER_ROLE, true);
	return !is_member_of_role(GetUserId(), ROLE_PG_MONITOR) &&
		   !(OidIsValid(peers) && is_member_of_role(GetUserId(), peers));
}

/* Drivers set parameters, and some then ask whether the server is read-only. */
void
paxos_not_preloaded_analyze(const Query *query)
{
	const Node *utility = query->utilityStmt;

	if (utility == NULL || !(IsA(utility, VariableSetStmt) || IsA(utility, VariableShowStmt)))
		ereport(
			FATAL,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("paxos_ext must be loaded when the server starts"),
			 errdetail("This server's copy of the replicated database is out of date."),
			 errhint("Use another node.  On this one, add paxos_ext to shared_preload_libraries "
					 "and restart the server.")));
}
