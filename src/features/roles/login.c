/*
 * login.c
 *	  A login is checked again when its node has caught up.
 *
 * PostgreSQL decides a login from this node's catalogs, which may lack a NOLOGIN, a REVOKE CONNECT or a new password that has
 * returned.  Refusing all logins on a node that lags would also end local reads, monitoring and repair.  So the login is *in
 * doubt* until the node has applied all that was acknowledged before it.  That is usually so when the login ends, which waits
 * anyway (reads/read_only_report.c).
 *
 * Meanwhile the checks are repeated before each statement, and after each wait for the log.  So the session sees no state in
 * which it could not have logged in.  Its writes have the condition that the node has missed no DDL (session/missed_ddl.c).
 *
 * Roles can also come through the log of another database, which is judged by what its leader has last said.  Nobody waits for
 * that log here.  That of a further database has what its root has missed (roles/further_logs.c).
 *
 * Some logins wait, or are refused, while they are still being authenticated (drain/admission.c).
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "libpq/crypt.h"
#include "miscadmin.h"
#include "replication/walsender.h"
#include "storage/ipc.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/clusters.h"
#include "base/error.h"
#include "base/flag.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "net/connection.h"
#include "reads/availability.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "replicated/server.h"
#include "roles/login.h"
#include "session/missed_ddl.h"
#include "session/wait.h"

static char *verifier = NULL; /* against which the client's password was checked */

static bool logged_in = false;
static bool doubts_own_log = false;
static bool doubts_other_logs = false;
static bool is_confirming = false;

static const char *
current_verifier(const Port *port)
{
	const char *why;
	const char *found = get_role_password(port->user_name, &why);

	return found != NULL ? found : "";
}

/* The catalog cache still has the row that the authentication has used. */
void
paxos_login_note_password(const Port *port)
{
	UserAuth method = port->hba->auth_method;

	if (verifier == NULL && (method == uaPassword || method == uaMD5 || method == uaSCRAM))
		verifier = MemoryContextStrdup(TopMemoryContext, current_verifier(port));
}

/* The password can be the same, with another salt. */
void
paxos_login_check_password(const Port *port)
{
	if (verifier != NULL && strcmp(verifier, current_verifier(port)) != 0)
		ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("the password of user \"%s\" has changed", port->user_name),
						errdetail("This node may not have been up to date at the login."),
						errhint("Connect again.")));
}

static void
check_again(const Port *port)
{
	Oid role = GetAuthenticatedUserId();
	HeapTuple row;
	Form_pg_authid form;

	AcceptInvalidationMessages();
	row = SearchSysCache1(AUTHNAME, CStringGetDatum(port->user_name));
	form = HeapTupleIsValid(row) ? (Form_pg_authid) GETSTRUCT(row) : NULL;
	if (form == NULL || form->oid != role || !form->rolcanlogin)
		ereport(FATAL, (errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION),
						errmsg("role \"%s\" is not permitted to log in", port->user_name)));
	ReleaseSysCache(row);
	paxos_login_check_password(port);
	if (paxos_place_is_misnamed(paxos_cluster))
		ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("database \"%s\" has been renamed", port->database_name),
						errhint("Connect again.")));
	row = SearchSysCacheCopy1(DATABASEOID, ObjectIdGetDatum(MyDatabaseId));
	if (row != NULL && !((Form_pg_database) GETSTRUCT(row))->datallowconn)
		ereport(FATAL, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("database \"%s\" is not currently accepting connections",
							   port->database_name)));
	if (!DatumGetBool(DirectFunctionCall3(has_database_privilege_id_id, ObjectIdGetDatum(role),
										  ObjectIdGetDatum(MyDatabaseId),
										  CStringGetTextDatum("CONNECT"))))
		ereport(FATAL, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("permission denied for database \"%s\"", port->database_name),
						errdetail("User does not have CONNECT privilege.")));
}

/* Without its lock, which only the processes of that cluster have. */
static bool
may_lag(const volatile PaxosShared *of)
{
	px_usec fresh_at = of->applied >= of->told_slot ? of->told_at : of->fresh_at;

	return of->ddl_progress.announced > of->applied ||
		   paxos_now_us() > fresh_at + (px_usec) paxos_election_timeout_ms * 1000 / 2;
}

/* Does a cluster other than this database's have a member here, of which 'test' is true? */
static bool
any_other_member(bool (*test)(const volatile PaxosShared *))
{
	for (int i = 0; i < paxos_n_clusters; i++)
	{
		const volatile PaxosShared *of = paxos_shared_of(i);

		if (of->database_oid != MyDatabaseId && of->membership == PAXOS_MEMBER &&
			(test == NULL || test(of)))
			return true;
	}
	return false;
}

static void
confirm(void)
{
	doubts_own_log = doubts_own_log && !paxos_session_has_caught_up;
	doubts_other_logs = doubts_other_logs && any_other_member(may_lag);
	check_again(MyProcPort);
}

void
paxos_login_confirm(void)
{
	if (unlikely(doubts_own_log || doubts_other_logs) && !is_confirming && IsTransactionState() &&
		!IsInParallelMode() && !proc_exit_inprogress)
		PAXOS_WITH_FLAG(is_confirming, true, confirm());
}

/* Streaming passes no hook at which the checks could be repeated, so such a login waits. */
void
paxos_roles_login_before_commit(void)
{
	if (likely(!am_db_walsender) || logged_in)
		return;
	logged_in = true;
	if (paxos_shared == NULL || paxos_shared->database_oid != MyDatabaseId ||
		paxos_shared->membership != PAXOS_MEMBER || !paxos_database_replicated())
		return;
	(void) paxos_wait_up_to_date();
	check_again(MyProcPort);
}

void
paxos_login_before_ready(void)
{
	MemoryContext caller = CurrentMemoryContext;

	if (logged_in)
		return;
	logged_in = true;
	if (paxos_client_is_node())
		return;
	doubts_own_log = paxos_serves_client() && paxos_database_was_replicated() && !paxos_is_closed();
	doubts_other_logs = any_other_member(NULL);
	if (!doubts_own_log && !doubts_other_logs)
		return;

	paxos_caught_up_hook = paxos_login_confirm;
	HOLD_CANCEL_INTERRUPTS();
	StartTransactionCommand();
	confirm();
	CommitTransactionCommand();
	RESUME_CANCEL_INTERRUPTS();
	MemoryContextSwitchTo(caller);
}
