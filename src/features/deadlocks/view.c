/*
 * view.c
 *	  The view paxos.lock_waits and paxos_is_blocked(): who blocks whom, on all nodes.
 *
 * Every role may see what pg_locks and pg_blocking_pids() would show it on one server.  The names of paxos_lock()
 * and of paxos.connection_lock are chosen by users, so they and the numbers of leases need the privileges of
 * paxos.locks.
 *
 * No state.
 */
#include "postgres.h"

#include "fmgr.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#include "base/require.h"
#include "base/shmem.h"
#include "deadlocks/wait_exchange.h"
#include "deadlocks/wait_graph.h"
#include "net/node_ids.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_lock_waits);
PG_FUNCTION_INFO_V1(paxos_is_blocked);

enum
{
	COLUMN_NODE,
	COLUMN_PID,
	COLUMN_BLOCKER_NODE,
	COLUMN_BLOCKER_PID,
	COLUMN_BLOCKER_LEASE,
	COLUMN_LOCKTYPE,
	COLUMN_LOCK_NODE,
	COLUMN_RELATION,
	COLUMN_OBJECT,
	COLUMN_MODE,
	COLUMN_WAITSTART,
	N_COLUMNS
};

typedef struct Row
{
	Datum values[N_COLUMNS];
	bool nulls[N_COLUMNS];
} Row;

static PaxosWaitReport
collect(void)
{
	paxos_require_member();
	paxos_wait_exchange_await(paxos_wait_exchange_request());
	return paxos_wait_exchange_result();
}

static void
set_column(Row *row, int column, Datum value, bool known)
{
	row->values[column] = value;
	row->nulls[column] = !known;
}

static void
set_text(Row *row, int column, const char *text)
{
	set_column(row, column, CStringGetTextDatum(text), text[0] != '\0');
}

static bool
may_read(const char *table)
{
	return pg_class_aclcheck(paxos_internal_relid(table), GetUserId(), ACL_SELECT) == ACLCHECK_OK;
}

static void
add_rows(ReturnSetInfo *rsinfo, const PaxosLockWait *wait, bool sees_locks)
{
	px_node lock_node = paxos_party_node(wait->sleeper);
	bool named = paxos_lock_wait_is_named(wait);
	Row row;

	set_column(&row, COLUMN_NODE, Int32GetDatum(paxos_shown_id(paxos_party_node(wait->waiter))),
			   true);
	set_column(&row, COLUMN_PID, Int32GetDatum((int) wait->waiter), true);
	set_text(&row, COLUMN_LOCKTYPE, wait->locktype);
	set_column(&row, COLUMN_LOCK_NODE, Int32GetDatum(paxos_shown_id(lock_node)), lock_node != 0);
	set_text(&row, COLUMN_RELATION, wait->relation);
	set_text(&row, COLUMN_OBJECT, named && !sees_locks ? "" : wait->object);
	set_text(&row, COLUMN_MODE, wait->mode);
	set_column(&row, COLUMN_WAITSTART, TimestampTzGetDatum(wait->since), true);
	for (int i = 0; i < wait->n_blockers; i++)
	{
		PaxosParty blocker = wait->blockers[i];
		px_node node = paxos_party_node(blocker);

		set_column(&row, COLUMN_BLOCKER_NODE, Int32GetDatum(paxos_shown_id(node)), node != 0);
		set_column(&row, COLUMN_BLOCKER_PID, Int32GetDatum((int) blocker), node != 0);
		set_column(&row, COLUMN_BLOCKER_LEASE,
				   Int64GetDatum((int64) (blocker & ~PAXOS_PARTY_LEASE)), node == 0 && sees_locks);
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, row.values, row.nulls);
	}
}

Datum
paxos_lock_waits(PG_FUNCTION_ARGS)
{
	PaxosWaitReport report = collect();
	bool sees_locks = may_read("lock") && may_read("session");
	ListCell *lc;

	InitMaterializedSRF(fcinfo, 0);
	foreach (lc, report.missing)
		ereport(WARNING,
				(errmsg("lock waits on node %d are not shown", paxos_shown_id(lfirst_int(lc))),
				 errdetail("The node has not answered, or has more waits than it can report.")));
	foreach (lc, paxos_wait_graph(&report))
	{
		const PaxosLockWait *wait = lfirst(lc);

		if (wait->kind != PAXOS_LOCK_KIND_LEASE && paxos_party_node(wait->waiter) != 0)
			add_rows((ReturnSetInfo *) fcinfo->resultinfo, wait, sees_locks);
	}
	return (Datum) 0;
}

/* paxos_is_blocked(pid int, node int) */
Datum
paxos_is_blocked(PG_FUNCTION_ARGS)
{
	PaxosWaitReport report;
	int node;
	ListCell *lc;

	if (PG_ARGISNULL(0))
		PG_RETURN_NULL();
	report = collect();
	node = PG_ARGISNULL(1) ? paxos_shared->node_id : paxos_node_shown_as(PG_GETARG_INT32(1));
	foreach (lc, paxos_wait_graph(&report))
	{
		const PaxosLockWait *wait = lfirst(lc);

		if (wait->kind != PAXOS_LOCK_KIND_LEASE && wait->n_blockers > 0 && node != 0 &&
			paxos_party_node(wait->waiter) == node && (int) wait->waiter == PG_GETARG_INT32(0))
			PG_RETURN_BOOL(true);
	}
	if (list_member_int(report.missing, node))
		PG_RETURN_NULL();
	PG_RETURN_BOOL(false);
}
