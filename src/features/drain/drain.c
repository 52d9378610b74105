/*
 * drain.c
 *	  paxos_drain() and paxos_undrain() (protocol.md § 6.7).
 *
 * Setting the flag does most of the work.  Clients leave (drain/clients.c).  The node tells the leader, which grades it as
 * slow: it keeps the locks of its transactions, but gives up the lock manager and the leadership, and the other nodes take
 * each sequence that they use.  It returns its read lease.  This file waits for all that, and returns the remaining sequences.
 *
 * The node goes on voting and applying the log.  Safety depends on none of this.
 *
 * No state.  A call that fails or is canceled leaves the node draining, and can be repeated.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "utils/timestamp.h"

#include "admin/member_change.h"
#include "base/compat.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "drain/clients.h"
#include "row_locks/manager.h"
#include "sequences/nextval.h"
#include "server/whole.h"
#include "session/draining.h"
#include "session/fitness.h"
#include "session/read_lease.h"

PG_FUNCTION_INFO_V1(paxos_drain);
PG_FUNCTION_INFO_V1(paxos_undrain);

#define POLL_MS 10

/* A hand-over that fails is tried again after three election timeouts (proposer/proposer.c). */
#define HAND_OVER_TIMEOUTS 4

#define LONGEST_TIMEOUT_US (365.0 * USECS_PER_DAY)

static px_usec
timeout_argument(FunctionCallInfo fcinfo)
{
	const Interval *timeout;
	double us;

	if (PG_ARGISNULL(0))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("timeout must not be null")));
	timeout = PG_GETARG_INTERVAL_P(0);
	us = (double) timeout->time +
		 (timeout->day + (double) timeout->month * DAYS_PER_MONTH) * (double) USECS_PER_DAY;
	if (us < 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("timeout must not be negative")));
	return (px_usec) Min(us, LONGEST_TIMEOUT_US);
}

static void
require_still_draining(void)
{
	if (!paxos_is_draining())
		ereport(ERROR, (errcode(ERRCODE_QUERY_CANCELED),
						errmsg("draining was canceled by paxos_undrain()")));
}

static void
sleep_briefly(void)
{
	static uint32 wait_event = 0;

	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS,
					 paxos_wait_event(&wait_event, "PaxosDrain"));
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	require_still_draining();
}

/* Returns how many transactions are still open. */
static int
await_clients(px_usec deadline)
{
	for (;;)
	{
		PaxosClientCount count = paxos_drain_dismiss_clients();

		if (count.working + count.leaving == 0 || paxos_now_us() >= deadline)
			return count.working;
		sleep_briefly();
	}
}

static bool
reaches_leader(void)
{
	return *(volatile bool *) &paxos_shared->reaches_leader;
}

static bool
reaches_successor(void)
{
	bool found = false;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		found |= peer->node != paxos_shared->node_id && peer->voter && peer->connected &&
				 !peer->look.witness;
	}
	LWLockRelease(paxos_proposer_lock);
	return found;
}

/*
 * The grade shows that the leader knows, and so will not give this node a role again.  The tick that has told it has
 * also given back the row locks that no transaction uses.
 */
static bool
has_no_role(void)
{
	px_node self = paxos_shared->node_id;

	return reaches_leader() && paxos_leader_known() != self && paxos_grade(self) != PX_FIT &&
		   paxos_lock_manager_node() != self && !paxos_read_lease_is_held();
}

static bool
await_hand_over(void)
{
	px_usec deadline =
		paxos_now_us() + HAND_OVER_TIMEOUTS * (px_usec) paxos_election_timeout_ms * 1000;

	while (!has_no_role())
	{
		if (!reaches_successor() || paxos_now_us() >= deadline)
			return false;
		sleep_briefly();
	}
	return true;
}

/* paxos_drain(timeout interval, OUT open_transactions int, OUT handed_over boolean) */
Datum
paxos_drain(PG_FUNCTION_ARGS)
{
	px_usec timeout_us = timeout_argument(fcinfo);
	TupleDesc desc;
	Datum values[2];
	bool nulls[2] = {false};

	paxos_require_member();
	if (IsTransactionBlock() || IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("paxos_drain() cannot run inside a transaction block"),
						errhint("Call it as a single statement, without BEGIN.")));
	if (get_call_result_type(fcinfo, NULL, &desc) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "return type must be a row type");

	paxos_drain_spare_session();
	paxos_fitness_want();
	(void) paxos_set_draining(true);
	values[0] = Int32GetDatum(await_clients(paxos_now_us() + timeout_us));
	values[1] =
		BoolGetDatum(await_hand_over() & paxos_for_all_databases(PAXOS_ALL_DRAIN, NULL, NULL));
	if (reaches_leader())
		paxos_ordered_release_all();
	while (paxos_read_lease_is_held())
		sleep_briefly();
	return HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(desc), values, nulls));
}

/* paxos_undrain() RETURNS boolean */
Datum
paxos_undrain(PG_FUNCTION_ARGS)
{
	bool was_draining;

	paxos_require_database();
	was_draining = paxos_set_draining(false);
	(void) paxos_for_all_databases(PAXOS_ALL_UNDRAIN, NULL, NULL);
	PG_RETURN_BOOL(was_draining);
}
