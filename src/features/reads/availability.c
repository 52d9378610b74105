/*
 * availability.c
 *	  Whether this node can serve clients, as far as that can be found out quickly.
 *
 * Some waits come before it is known whether the client wants a consensus table: at login, and before a
 * statement is parsed.  They should hide an election or a moment of lag from applications, but must not
 * hinder monitoring and repair on a node that is in real trouble.  So they end with a grace period, which
 * counts from the last moment at which the node was up to date (acceptor/staleness.c), not from the start
 * of the wait.  After it the node is unavailable, and nobody waits until it has caught up by itself.
 *
 * State: whether the login of this process has waited.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#include "acceptor/log.h"
#include "acceptor/staleness.h"
#include "base/idle_node.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "ddl/origin/propagate.h"
#include "net/connection.h"
#include "reads/availability.h"
#include "session/fitness.h"
#include "session/missed_ddl.h"
#include "session/wait.h"

/* An election begins within two election timeouts; the third is for carrying it out. */
#define GRACE_ELECTION_TIMEOUTS 3

#define START_POLL_MS 10

bool
paxos_serves_client(void)
{
	return MyBackendType == B_BACKEND && !IsBinaryUpgrade && !RecoveryInProgress() &&
		   paxos_in_cluster_database() && !paxos_client_is_node();
}

/* Without the lock, because every request asks. */
bool
paxos_looks_available(void)
{
	return !paxos_witness && *(volatile Oid *) &paxos_shared->database_oid == MyDatabaseId &&
		   *(volatile PaxosMembership *) &paxos_shared->membership == PAXOS_MEMBER &&
		   !paxos_ddl_may_be_missing() && paxos_missed_root_is_known();
}

/* A node that has not been up to date since the server started counts from that start. */
static px_usec
end_of_grace(void)
{
	px_usec grace = (px_usec) paxos_election_timeout_ms * 1000 * GRACE_ELECTION_TIMEOUTS;
	px_acceptor acceptor = paxos_acceptor_look();
	px_usec since = paxos_fresh_at(&acceptor);
	px_rating own = paxos_rating(paxos_shared->node_id);

	if (since == 0)
	{
		px_usec now = paxos_now_us();
		px_usec uptime = (px_usec) Max(GetCurrentTimestamp() - PgStartTime, 0);

		since = now - Min(now, uptime);
	}
	if (!px_is_fit(own.grade) && !*(volatile bool *) &paxos_shared->reaches_leader)
		since = Min(since, own.since);
	return since + grace;
}

/* During authentication, this process can be working for the root although its client wants another database. */
static PaxosMembership
membership(void)
{
	return OidIsValid(MyDatabaseId) ? paxos_membership_here()
									: *(volatile PaxosMembership *) &paxos_shared->membership;
}

static bool
catch_up(void)
{
	px_usec deadline = end_of_grace();

	while (!paxos_witness && membership() == PAXOS_NO_DATABASE && paxos_now_us() < deadline)
	{
		PAXOS_SLEEP(START_POLL_MS, "PaxosStart");
	}
	if (paxos_witness || membership() != PAXOS_MEMBER || paxos_now_us() >= deadline)
		return false;
	paxos_use_note();
	if (!paxos_up_to_date_in_time(deadline) || !paxos_missed_await_root(deadline))
		return false;
	paxos_missed_node_is_current();
	return true;
}

bool
paxos_try_catch_up(void)
{
	return paxos_in_cluster_database() && catch_up();
}

bool
paxos_try_catch_up_for_login(void)
{
	static bool has_caught_up = false;

	return has_caught_up = has_caught_up || catch_up();
}

/* By what the members have last said.  A witness applies nothing that takes time. */
static bool
is_overtaken(void)
{
	px_slot applied = paxos_applied_here();
	bool overtaken = paxos_ddl_is_announced();

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		overtaken |= !peer->look.witness && peer->applied > applied;
	}
	LWLockRelease(paxos_proposer_lock);
	return overtaken;
}

bool
paxos_all_are_as_late(void)
{
	px_acceptor acceptor = paxos_acceptor_look();

	return !paxos_witness && membership() == PAXOS_MEMBER && paxos_missed_root_is_known() &&
		   paxos_leader_heard(&acceptor, paxos_now_us()) &&
		   acceptor.chosen > paxos_applied_here() && !is_overtaken();
}

bool
paxos_try_become_fit(void)
{
	if (paxos_row_locks != PAXOS_LOCKS_CLUSTER)
		return true;
	paxos_fitness_want();
	return paxos_fitness_await((px_usec) paxos_election_timeout_ms * 1000 *
							   GRACE_ELECTION_TIMEOUTS);
}
