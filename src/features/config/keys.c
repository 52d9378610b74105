/*
 * keys.c
 *	  Lets "paxosctl rekey" on another member replace this server's keys (bin/paxosctl/keys/replace.c).
 *
 * This is no new privilege: a peer can send any log entry.  No function returns a key.
 *
 * No state.
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/acl.h"
#include "utils/builtins.h"

#include "base/error.h"
#include "base/own_objects.h"
#include "base/require.h"
#include "base/sql_function.h"
#include "config/files.h"

#define DIRECTORY "paxosctl"

PG_FUNCTION_INFO_V1(paxos_sql_store_keys);

/* Only advisory locks end with their session.  The last field sets this one apart from those that SQL can take. */
static void
lock_keys(Oid function)
{
	LOCKTAG tag;

	SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, ProcedureRelationId, function, UINT16_MAX);
	if (LockAcquire(&tag, ExclusiveLock, true, true) == LOCKACQUIRE_NOT_AVAIL)
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("another paxosctl is replacing the cluster's keys"),
						errhint("Wait for it to finish, then run \"paxosctl rekey\".")));
}

/* paxos.store_keys(file, contents) */
Datum
paxos_sql_store_keys(PG_FUNCTION_ARGS)
{
	const char *file;

	if (!has_privs_of_role(GetUserId(), get_role_oid(PAXOS_PEER_ROLE, false)))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("must be superuser or a member of %s to replace keys", PAXOS_PEER_ROLE)));
	paxos_require_member();
	if (access(DIRECTORY, F_OK) != 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("paxosctl does not manage the keys of this server")));
	if (PG_ARGISNULL(0))
	{
		lock_keys(fcinfo->flinfo->fn_oid);
		PG_RETURN_VOID();
	}
	paxos_require_argument(fcinfo, 1, "contents");
	file = text_to_cstring(PG_GETARG_TEXT_PP(0));
	if (strcmp(file, "ca.crt") != 0 && strcmp(file, "ca.key") != 0 &&
		strcmp(file, "node.pem") != 0 && strcmp(file, "due") != 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("\"%s\" is not a file of paxosctl", file)));
	paxos_replace_text_file(psprintf(DIRECTORY "/%s", file), text_to_cstring(PG_GETARG_TEXT_PP(1)));

	/* The postmaster handles the signal before it accepts another connection. */
	if (strcmp(file, "ca.crt") == 0 || strcmp(file, "node.pem") == 0)
		(void) kill(PostmasterPid, SIGHUP);
	PG_RETURN_VOID();
}
