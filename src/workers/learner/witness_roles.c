/*
 * witness_roles.c
 *	  A witness fetches the roles of a replicated database from a member that has data.
 *
 * A client with a list of hosts must be able to log in to a witness, because libpq does not try the next
 * host after a failed authentication.  But a witness does not certify write sets, so it cannot tell
 * which changes of roles in its log have taken effect.  It merely notes that there was one
 * (roles/apply.c), and then asks for the result.
 *
 * State: when to try again.  A witness fetches after each start, so a crash loses nothing.
 */
#include "postgres.h"

#include "access/xact.h"
#include "fmgr.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "learner/state.h"
#include "learner/witness_roles.h"
#include "net/connection.h"
#include "replicated/database.h"
#include "roles/apply.h"
#include "roles/deparse.h"
#include "session/wait.h"

/* How long a member waits until it has applied the slot, and the witness for the answer. */
#define CATCH_UP_US UINT64CONST(1000000)
#define ANSWER_TIMEOUT_MS 60000

#define RETRY_US UINT64CONST(2000000)

/* The answer of a member whose database is not replicated. */
#define NOT_REPLICATED ""

PG_FUNCTION_INFO_V1(paxos_sql_describe_roles);

/* paxos.describe_roles(cluster, version, sender, applied) */
Datum
paxos_sql_describe_roles(PG_FUNCTION_ARGS)
{
	Snapshot snapshot;
	const char *description;

	(void) paxos_peer_check(fcinfo, NULL);
	if (!paxos_applied_in_time(paxos_arg_u64(fcinfo, 3, "applied"), paxos_now_us() + CATCH_UP_US) ||
		paxos_witness)
		PG_RETURN_NULL();
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	description =
		paxos_database_replicated_in(snapshot) ? paxos_deparse_roles(snapshot) : NOT_REPLICATED;
	UnregisterSnapshot(snapshot);
	PG_RETURN_TEXT_P(cstring_to_text(description));
}

/* NULL if there is no answer. */
static char *
ask(const PaxosMember *member, const char *const *params)
{
	char *error = NULL;
	PaxosConn *conn = paxos_conn_open(member->conninfo, paxos_connect_timeout_ms, true, &error);
	char *description = NULL;
	PGresult *result;

	if (conn == NULL)
		return NULL;
	result = paxos_conn_exec(conn,
							 "SELECT paxos.describe_roles($1::pg_catalog.uuid, $2::int, $3::int, "
							 "$4::bigint)",
							 4, params, 0, ANSWER_TIMEOUT_MS, &error);
	if (PQresultStatus(result) == PGRES_TUPLES_OK && !PQgetisnull(result, 0, 0))
		description = pstrdup(PQgetvalue(result, 0, 0));
	PQclear(result);
	paxos_conn_close(conn);
	return description;
}

/* In a transaction.  Returns false if no member has answered. */
static bool
fetch(void)
{
	char *params[4];
	px_node self;
	ListCell *lc;

	if (!paxos_database_replicated())
		return true;
	self = paxos_caller_arguments(&params[0], &params[1], &params[2]);
	params[3] = psprintf(UINT64_FORMAT, paxos_learner.committed.applied);
	foreach (lc, paxos_node_members())
	{
		const PaxosMember *member = lfirst(lc);
		char *description = member->node != self ? ask(member, (const char *const *) params) : NULL;

		if (description == NULL)
			continue;
		AcceptInvalidationMessages();
		PushActiveSnapshot(GetTransactionSnapshot());
		paxos_applying = true;
		paxos_roles_drop(paxos_roles_restore(
			strcmp(description, NOT_REPLICATED) != 0 ? description : NULL, false));
		paxos_applying = false;
		PopActiveSnapshot();
		return true;
	}
	return false;
}

bool
paxos_witness_fetch_roles(void)
{
	static px_usec retry_at = 0;
	MemoryContext context = CurrentMemoryContext;

	if (!paxos_witness || !paxos_witness_roles_stale || paxos_learner.newcomer)
		return false;
	if (paxos_now_us() < retry_at)
		return true;
	PG_TRY();
	{
		bool done;

		StartTransactionCommand();
		done = fetch();
		CommitTransactionCommand();
		paxos_witness_roles_stale = !done;
	}
	PG_CATCH();
	{
		ErrorData *edata = paxos_learner_take_error();

		paxos_applying = false;
		ereport(LOG, (errmsg("paxos learner: could not fetch the roles: %s", edata->message)));
		FreeErrorData(edata);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	if (paxos_witness_roles_stale)
		retry_at = paxos_now_us() + RETRY_US;
	return paxos_witness_roles_stale;
}
