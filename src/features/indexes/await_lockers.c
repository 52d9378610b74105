/*
 * await_lockers.c
 *	  Waiting for the transactions that use a table, on all nodes.
 *
 * DROP INDEX CONCURRENTLY does this twice, as in PostgreSQL: before its command, so that a cancel leaves the index as it
 * was, and after it.  Nodes keep the index for the transactions that have begun in between (tables/pending_index.c), so the wait also
 * lasts until the learner has dropped the table's pending indexes.
 *
 * No lock is requested, so nobody queues behind it.  The result of no command depends on the wait, and a node that
 * does not answer is left out.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "deadlocks/session.h"
#include "indexes/await_lockers.h"
#include "indexes/member_calls.h"
#include "session/sender_locks.h"
#include "table_locks/bypass.h"
#include "tables/pending_index.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_await_lockers);

#define LOOK_MS 10

/* The learner of a node that has left the cluster drops nothing. */
static bool
has_pending_index(Oid table)
{
	AcceptInvalidationMessages();
	return paxos_membership_here() == PAXOS_MEMBER && paxos_table_has_pending_index(table);
}

/* An index build would wait for the snapshot of the catalogs. */
static void
await_transactions(const LOCKTAG *tag)
{
	InvalidateCatalogSnapshot();
	WaitForLockers(*tag, AccessExclusiveLock, false);
}

static void
await_here(int64 table_id)
{
	Oid table = paxos_table_relid(table_id);
	px_usec began = paxos_now_us();
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, table);
	if (!OidIsValid(table))
		return;
	paxos_sender_ask_for(table);
	await_transactions(&tag);
	while (has_pending_index(table))
	{
		if (LockTimeout > 0 && paxos_now_us() > began + (px_usec) LockTimeout * 1000)
			ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
							errmsg("canceling statement due to lock timeout")));
		paxos_wake_learner();
		await_transactions(&tag);
		PAXOS_SLEEP(LOOK_MS, "PaxosTableLock");
	}
}

void
paxos_await_lockers(int64 table_id)
{
	List *calls = paxos_calls_new(paxos_node_members(), "drop index");
	const char *params[] = {psprintf("%d", MyProcPid), psprintf(INT64_FORMAT, table_id),
							psprintf("%d", LockTimeout)};
	PaxosMemberCall *call;
	ListCell *lc;

	foreach (lc, calls)
	{
		call = lfirst(lc);
		if (call->member->node != paxos_shared->node_id &&
			paxos_bypass_takes_part(call->member->node))
			paxos_call_send(call, "SELECT paxos.await_lockers($1, $2, $3, $4, $5, $6)",
							lengthof(params), params);
	}
	await_here(table_id);
	while ((call = paxos_calls_next(calls)) != NULL)
	{
		if (call->sqlstate == ERRCODE_LOCK_NOT_AVAILABLE ||
			call->sqlstate == ERRCODE_T_R_DEADLOCK_DETECTED)
			ereport(ERROR, (errcode(call->sqlstate), errmsg_internal("%s", call->message),
							errdetail("The statement waited for a transaction on node \"%s\".",
									  call->member->name)));
	}
	paxos_calls_close(calls);
}

/* paxos.await_lockers(cluster, version, sender, pid, table_id, lock_timeout_ms) */
Datum
paxos_sql_await_lockers(PG_FUNCTION_ARGS)
{
	px_node sender = paxos_called_begin(fcinfo, 6);

	SetConfigOption("lock_timeout", psprintf("%d", PG_GETARG_INT32(5)), PGC_SUSET, PGC_S_OVERRIDE);
	paxos_deadlock_act_for(sender, PG_GETARG_INT32(3));
	await_here(PG_GETARG_INT64(4));
	PG_RETURN_VOID();
}
