/*
 * health.c
 *	  paxos_health(): may a load balancer send writes to this node, or reads; and if not, why.
 *
 * Asked every second, by anybody, in every state that a server can be in.  So it looks at shared
 * memory and at nothing else: no table, no catalog, no other process, and no lock that anybody holds
 * while waiting.
 *
 * *Write* means that a write now would succeed, as far as this node knows: it is a member, a leader
 * takes its commands, and it applies what is decided soon enough to tell the session its outcome.
 * *Read* means that plain reads here show a state that is not too old; the caller says what that is.
 * A node that is not ready because of an election says so at once, though a write would only have to
 * wait for a second: how much patience there is, is up to who asks.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xlog.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

#include "acceptor/log.h"
#include "acceptor/staleness.h"
#include "base/alarm.h"
#include "base/clusters.h"
#include "base/confidential.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "replicated/closed.h"
#include "session/draining.h"
#include "session/fitness.h"
#include "session/wait.h"
#include "tables/damage.h"

PG_FUNCTION_INFO_V1(paxos_health);

/* Why this server takes no part in a cluster; NULL: it does. */
static char *
why_no_member(void)
{
	PaxosMembership membership;
	Oid database_oid;
	char why[PAXOS_ERROR_TEXT];

	if (paxos_shared == NULL)
		return "The library paxos_ext is not in shared_preload_libraries.";
	if (RecoveryInProgress())
		return "This server is a physical standby.";

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	membership = paxos_shared->membership;
	database_oid = paxos_shared->database_oid;
	strlcpy(why, paxos_shared->why_quarantined, sizeof(why));
	LWLockRelease(paxos_identity_lock);

	switch (membership)
	{
		case PAXOS_NO_DATABASE:
			return "The paxos workers of this server have not started yet.";
		case PAXOS_NO_EXTENSION:
		case PAXOS_NO_CLUSTER:
			return "This node is not in a cluster.";
		case PAXOS_FORMING:
			return "The cluster of this node has not been formed completely.";
		case PAXOS_JOINING:
			return "This node is joining its cluster.";
		case PAXOS_REMOVED:
			return "This node has been removed from its cluster.";
		case PAXOS_QUARANTINED:
			return psprintf("This node is quarantined: %s.", why);
		case PAXOS_MEMBER:
			break;
	}
	if (database_oid != MyDatabaseId)
		return psprintf("The node is in %s of this server.", paxos_databases_text());
	if (paxos_witness)
		return "This node is a witness.";
	if (paxos_is_closed())
		return "This node does not have the data yet.";
	if (paxos_is_draining())
		return "This node is draining.";
	if (paxos_alarm_highest(PAXOS_ALARM_DIVERGENCE) != 0)
		return "The rows of this node differ from those of the others.";
	if ((paxos_damage() & PAXOS_DAMAGED_INDEXES) != 0)
		return "The indexes of this node may be out of order.";
	return NULL;
}

/* Why a command would not be taken and recorded now; NULL: it would. */
static char *
why_no_leader(const px_acceptor *a, px_usec now)
{
	bool reached;

	if (pg_atomic_read_u64(&paxos_shared->log_failed_at_us) != 0)
		return "This node cannot write its log: see paxos.alarms.";
	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	reached = paxos_shared->proposer_procno >= 0 && paxos_shared->reaches_leader;
	LWLockRelease(paxos_proposer_lock);
	if (!reached)
		return paxos_why_undecided();
	if (!paxos_leader_heard(a, now))
		return "The leader is not responding.";
	return NULL;
}

/* Why what is decided would not be applied; NULL: it would. */
static char *
why_not_applied(void)
{
	bool works;
	bool stuck;
	char why[PAXOS_ERROR_TEXT];

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	works = paxos_shared->learner_procno >= 0 && paxos_shared->learner_works;
	stuck = paxos_shared->stuck;
	strlcpy(why, paxos_shared->stuck_why, sizeof(why));
	LWLockRelease(paxos_learner_lock);
	if (stuck)
		return psprintf("This node cannot apply the log: %s.", paxos_confidential(why));
	return works ? NULL : "The process \"paxos learner\" is not running.";
}

/* NULL: for ever. */
static px_usec
interval_us(const Interval *i)
{
	double us = (double) i->time + (i->day + i->month * 30.0) * (double) USECS_PER_DAY;

	if (us <= 0)
		return 0;
	return us >= (double) PG_INT64_MAX ? PG_INT64_MAX : (px_usec) us;
}

static Datum
answer(FunctionCallInfo fcinfo, bool can_write, bool can_read, const char *why, px_usec behind)
{
	Datum values[4];
	bool nulls[4] = {false};
	Interval *interval = palloc0(sizeof(Interval));

	interval->time = (int64) behind;
	values[0] = BoolGetDatum(can_write);
	values[1] = BoolGetDatum(can_read);
	values[2] = why != NULL ? CStringGetTextDatum(why) : (Datum) 0;
	nulls[2] = why == NULL;
	values[3] = IntervalPGetDatum(interval);
	nulls[3] = behind == PG_INT64_MAX;
	return paxos_result_row(fcinfo, values, nulls);
}

/* paxos_health(max_staleness interval, OUT can_write, OUT can_read, OUT why, OUT behind) */
Datum
paxos_health(PG_FUNCTION_ARGS)
{
	px_usec limit = PG_ARGISNULL(0) ? PG_INT64_MAX : interval_us(PG_GETARG_INTERVAL_P(0));
	px_usec behind = PG_INT64_MAX;
	px_acceptor a;
	px_usec now;
	px_usec fresh_at;
	char *late = NULL;
	char *why = why_no_member();
	bool in_time;

	if (why != NULL)
		return answer(fcinfo, false, false, why, behind);

	a = paxos_acceptor_look();
	fresh_at = paxos_fresh_at(&a);
	now = paxos_now_us();
	if (fresh_at != 0)
		behind = now - Min(now, fresh_at);

	/* A session would give up before it heard the outcome of its write. */
	in_time = behind != PG_INT64_MAX && (paxos_statement_timeout_ms == 0 ||
										 behind < (px_usec) paxos_statement_timeout_ms * 1000);
	if (behind > limit || !in_time)
		late = behind == PG_INT64_MAX
				   ? "This node has not caught up since it started."
				   : psprintf("This node is " UINT64_FORMAT " s behind.", behind / 1000000);

	why = why_no_leader(&a, now);
	if (why == NULL)
		why = why_not_applied();
	if (why == NULL && !in_time)
		why = late;
	if (why == NULL && paxos_row_locks == PAXOS_LOCKS_CLUSTER)
		why = paxos_why_unfit();
	return answer(fcinfo, why == NULL, behind <= limit, why != NULL ? why : late, behind);
}
