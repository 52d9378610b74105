/*
 * origin.c
 *	  The origin of a heavy write set waits until the other members have applied it (architecture.md § 6).
 *
 * The set has been announced in the log, and is proposed after this wait.  A member that is not ready by then has to
 * finish at the slot, and its own sessions wait for that.  So the wait protects the other members' clients, and may
 * end at any time without harm to the data.
 *
 * A member is not waited for if it has no worker, is silent, has stopped applying the log, or is much slower than
 * the transaction was here.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "utils/timestamp.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "net/node_ids.h"
#include "parallel_apply/origin.h"
#include "session/doomed.h"
#include "session/fitness.h"

/* A worker gets this time, and so many times what the transaction has taken on the origin. */
#define LEAST_WAIT_US UINT64CONST(30000000)
#define SLOWER_BY 4

/* A member may make no progress for so many election timeouts. */
#define IDLE_TIMEOUTS 2

#define LONGEST_PAUSE_MS 20

int paxos_parallel_apply_threshold_kb = 4096;
bool paxos_parallel_apply_required = false;

bool
paxos_is_heavy(uint64 bytes)
{
	return paxos_parallel_apply_threshold_kb >= 0 &&
		   bytes >= (uint64) paxos_parallel_apply_threshold_kb * 1024;
}

/* The other members that have tables and are connected.  Returns their number. */
static int
list_members(px_job_member *members)
{
	int n = 0;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers && n < PX_MAX_MEMBERS; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		if (peer->node != paxos_shared->node_id && peer->connected && !peer->look.witness)
			members[n++] = (px_job_member){.node = peer->node, .progress_at = paxos_now_us()};
	}
	LWLockRelease(paxos_proposer_lock);
	return n;
}

bool
paxos_parallel_possible(void)
{
	px_job_member members[PX_MAX_MEMBERS];

	return list_members(members) > 0;
}

/* Repeats the request when that is due.  Returns whether the member is worth waiting for. */
static bool
poll_member(px_job_member *member, const PaxosAnnouncement *announced)
{
	px_usec idle_us = (px_usec) paxos_election_timeout_ms * 1000 * IDLE_TIMEOUTS;
	px_job_report report;
	bool reported = member->asked_at != 0 && paxos_job_report(member->node, &report);
	bool ask;
	bool waits = px_job_poll(member, reported ? &report : NULL, paxos_now_us(), idle_us, &ask);

	if (paxos_parallel_apply_required && reported && report.state == PX_JOB_ENDED)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node %d could not apply the transaction", paxos_shown_id(member->node)),
				 errdetail("The transaction has been rolled back."),
				 errhint("The server log of that node has the reason.")));
	if (ask)
		paxos_job_request(member->node, announced);
	return waits && (paxos_parallel_apply_required || paxos_is_fit(member->node));
}

void
paxos_parallel_await(const PaxosAnnouncement *announced)
{
	static uint32 wait_event = 0;
	TimestampTz taken_us = Max(GetCurrentTimestamp() - GetCurrentTransactionStartTimestamp(), 0);
	px_usec deadline = paxos_now_us() + LEAST_WAIT_US + (px_usec) taken_us * SLOWER_BY;
	px_job_member members[PX_MAX_MEMBERS];
	int n = list_members(members);

	for (long round = 0;; round++)
	{
		bool waits = false;

		if (paxos_is_doomed() != PAXOS_NOT_DOOMED)
			paxos_doomed_raise();
		CHECK_FOR_INTERRUPTS();
		for (int i = 0; i < n; i++)
			waits |= poll_member(&members[i], announced);
		if (!waits || (paxos_now_us() >= deadline && !paxos_parallel_apply_required))
			return;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						 Min(1 + round, LONGEST_PAUSE_MS),
						 paxos_wait_event(&wait_event, "PaxosParallelApply"));
		ResetLatch(MyLatch);
	}
}
