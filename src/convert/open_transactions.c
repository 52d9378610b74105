/*
 * open_transactions.c
 *	  Waiting for the transactions that are open on any node.
 *
 * A transaction keeps the defaults that it began with (hooks/database_defaults.c).  One that is older than
 * paxos_replicate_database() takes no cluster-wide locks, and could make a later one fail with 40001.  So that
 * function waits for them, as CREATE INDEX CONCURRENTLY does.  The wait has a limit, because the change has
 * already taken effect.
 *
 * No state.
 */
#include "postgres.h"

#include "fmgr.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "storage/procarray.h"

#include "acceptor/caller.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "convert/open_transactions.h"
#include "ddl/origin/members.h"

#define PAUSE_MS 10

PG_FUNCTION_INFO_V1(paxos_sql_await_transactions);

static bool
await_here(void)
{
	static uint32 wait_event = 0;
	px_usec deadline = paxos_now_us() + (px_usec) paxos_connect_timeout_ms * 1000;
	int n;
	VirtualTransactionId *open = GetCurrentVirtualXIDs(InvalidTransactionId, false, false,
													   PROC_IS_AUTOVACUUM | PROC_IN_VACUUM, &n);

	for (int i = 0; i < n; i++)
	{
		while (!VirtualXactLock(open[i], false))
		{
			if (paxos_now_us() >= deadline)
				return false;
			(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, PAUSE_MS,
							 paxos_wait_event(&wait_event, "PaxosDefinition"));
			ResetLatch(MyLatch);
			CHECK_FOR_INTERRUPTS();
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

bool
paxos_await_open_transactions(void)
{
	return await_here() && paxos_ddl_all_answer_true("await_transactions");
}
