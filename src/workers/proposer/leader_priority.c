/*
 * leader_priority.c
 *	  Leadership for the member that is to have it: paxos.leader_priority, and an equal share for each
 *	  server.
 *
 * A write at the leader takes one hop less than elsewhere, so the leader is best where the writers
 * are.  Elections do not look at that: whoever is quick enough wins, and the cluster goes on at once.
 * Afterwards a member with a priority asks the leader, in the process "paxos keeper", to hand over
 * (protocol.md § 3.6) if the leader's own priority is lower.  So nothing depends on it, and no member has
 * to know of another's priority.
 *
 * A member asks only when it has applied what was acknowledged before, so nobody waits for it then.
 * One that soon loses leadership again asks later each time: it may be the one with the fault.
 *
 * A server with several clusters also asks, with equal priorities, where the leader's server leads at
 * least two databases more than this one.  Each such step makes the shares more equal, so it comes to an
 * end.  That two clusters of a server do not take over at once for one and the same difference, they ask
 * one after the other.
 *
 * State: when to ask again; in shared memory, that a cluster of this server asks.  A crash forgets it, and
 * the first interval begins anew.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/lwlock.h"
#include "utils/memutils.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/clusters.h"
#include "base/database_settings.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "net/connection.h"
#include "net/login.h"
#include "proposer/leader_priority.h"
#include "session/fitness.h"
#include "session/wait.h"

#define SECOND UINT64CONST(1000000)

/* Who leads is looked at this often; so often it is asked, if its priority may have changed. */
#define LOOK_US (2 * SECOND)
#define ASK_AGAIN_US (60 * SECOND)

/* Who has led for so long does it well.  Else it waits, twice as long each time. */
#define WELL_US (60 * SECOND)
#define FIRST_PAUSE_US (2 * SECOND)
#define LONGEST_PAUSE_US (600 * SECOND)

#define ANSWER_MS 2000

/* So long one cluster of this server waits for another that has been promised leadership. */
#define PERMIT_US (5 * SECOND)

/* A difference that no server reaches: only the priority counts. */
#define NO_SHARE (2 * PAXOS_MAX_CLUSTERS)

static px_usec due = 0;
static px_usec led_since = 0; /* 0: it does not lead */
static px_usec pause_us = FIRST_PAUSE_US;
static px_node asked = 0;      /* it leads, and has been asked; 0: nobody */
static int asked_leading = 0;  /* and so many databases were led here then */
static int asked_priority = 0; /* by a member with this priority */

int
paxos_databases_led(void)
{
	int n = 0;

	/* without the locks: a look that comes too early is followed by others */
	for (int i = 0; i < paxos_n_clusters; i++)
	{
		volatile PaxosShared *shared = paxos_shared_of(i);
		px_role role = shared->role;

		if (shared->proposer_procno >= 0 && (role == PX_RECOVERING || role == PX_LEADER))
			n++;
	}
	return n;
}

const char *
paxos_show_databases_led(void)
{
	return psprintf("%d", paxos_shared != NULL ? paxos_databases_led() : 0);
}

/* One cluster of this server at a time. */
static bool
take_permit(px_usec now)
{
	uint64 until = pg_atomic_read_u64(&paxos_shared_of(0)->spreading_until);

	return until <= now && pg_atomic_compare_exchange_u64(&paxos_shared_of(0)->spreading_until,
														  &until, now + PERMIT_US);
}

/* False: it was not asked, or has not answered.  'agrees': it hands over. */
static bool
ask(px_node leader, int leading, volatile bool *agrees)
{
	static const char *const question =
		"SELECT CASE WHEN p < $4::int OR p = $4::int AND"
		" coalesce(pg_catalog.current_setting('paxos.databases_led', true), '0')::int > $5::int + 1"
		" THEN paxos.transfer($1::uuid, $2::int, $3::int, $3::int) ELSE false END"
		" FROM (SELECT coalesce(pg_catalog.current_setting('paxos.leader_priority', true), '0')::int)"
		" s(p)";
	PaxosMember member;
	char *cluster;
	char *version;
	char *self;
	char *error = NULL;
	PaxosConn *conn;
	const char *answer;

	if (!paxos_node_member(leader, &member) ||
		!paxos_caught_up_in_time(paxos_now_us() + LOOK_US / 2))
		return false;

	/* paxos_conn_open() would wait for a slow login, and the keeper has more urgent work. */
	conn = paxos_conn_connect(member.conninfo, PAXOS_NODE_APPLICATION "node",
							  paxos_connect_timeout_ms, &error);
	if (paxos_conn_wait(&conn, 1, paxos_now_us() + (px_usec) PAXOS_LOGIN_PATIENCE_MS * 1000) < 0 ||
		!paxos_conn_connected(conn, &error))
		return false;
	(void) paxos_caller_arguments(&cluster, &version, &self);
	{
		const char *params[] = {cluster, version, self, psprintf("%d", paxos_leader_priority()),
								psprintf("%d", leading)};

		answer = paxos_conn_ask_once(conn, question, 5, params, ANSWER_MS);
	}
	*agrees = answer != NULL && answer[0] == 't';
	return answer != NULL;
}

/* What goes wrong is no more than a member that does not lead. */
static bool
try_asking(px_node leader, int leading, volatile bool *agrees)
{
	volatile bool answered = false;

	StartTransactionCommand();
	PG_TRY();
	{
		answered = ask(leader, leading, agrees);
		CommitTransactionCommand();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(TopMemoryContext);
		FlushErrorState();
		AbortCurrentTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
	return answered;
}

px_usec
paxos_prefer(void)
{
	px_usec now = paxos_now_us();
	px_node self;
	px_node leader;
	bool voter;
	bool shares = paxos_n_clusters > 1 && !paxos_witness;
	int leading = shares ? paxos_databases_led() : NO_SHARE;
	int priority = paxos_leader_priority();
	volatile bool agrees = false;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	self = paxos_shared->node_id;
	voter = px_config_is_voter(&paxos_shared->config, self);
	LWLockRelease(paxos_identity_lock);
	if (PaxosIsFurther(paxos_cluster))
	{
		/* Priorities change with the root's leader, which has been chosen with all this patience. */
		pause_us = FIRST_PAUSE_US / 2;
		asked = 0;
		if (priority == 0)
			return now + LOOK_US;
	}
	if ((priority == 0 && !shares) || !paxos_member_here())
		return 0;
	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	leader = paxos_shared->leader;
	LWLockRelease(paxos_proposer_lock);

	if (leader == self)
	{
		if (led_since == 0)
			led_since = now;
		if (now >= led_since + WELL_US)
			pause_us = FIRST_PAUSE_US;
		return now + LOOK_US;
	}
	if (led_since != 0)
	{
		if (now < led_since + WELL_US)
			pause_us = Min(2 * pause_us, LONGEST_PAUSE_US);
		led_since = 0;
		due = now + pause_us;
	}
	if (due == 0)
		due = now + pause_us;
	if (leader == 0 || !voter || paxos_grade(self) != PX_FIT || now < due ||
		(leader == asked && leading >= asked_leading && priority <= asked_priority &&
		 now < due + ASK_AGAIN_US) ||
		(shares && !take_permit(now)))
		return now + LOOK_US;

	/* who has not answered, or was not asked because this node is behind, is asked soon */
	asked = try_asking(leader, leading, &agrees) ? leader : 0;
	asked_leading = leading;
	asked_priority = priority;
	if (shares && !agrees)
		pg_atomic_write_u64(&paxos_shared_of(0)->spreading_until, 0);
	due = paxos_now_us();
	if (agrees)
	{
		ereport(LOG,
				(errmsg("paxos keeper: node %u hands leadership over to this node", leader),
				 shares
					 ? errdetail("Its paxos.leader_priority is lower than %d, or its server leads "
								 "more databases than this one.",
								 priority)
					 : errdetail("Its paxos.leader_priority is lower than %d.", priority)));
		asked = 0;
		due += Max(pause_us, 2 * (px_usec) paxos_election_timeout_ms * 1000);
	}
	return paxos_now_us() + LOOK_US;
}
