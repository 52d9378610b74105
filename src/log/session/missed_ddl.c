/*
 * missed_ddl.c
 *	  Whether a statement was planned without DDL that had already returned (protocol.md § 9.4).
 *
 * Before DDL returns, every other member has confirmed that it has applied it, or the log says that the member has *missed*
 * it.  So a session remembers how far its node had applied the log when a statement was planned.  Once the node has applied
 * all that was acknowledged before the statement began, it knows what it has missed, and the two slots are compared.  DDL
 * that the node has not missed was concurrent with the statement, and outdates nothing.
 *
 * A read has waited for the log anyway.  A write does not wait: its command has the condition that the node has missed
 * nothing since it was sent.  If that fails, the node has caught up by the time it has the result.
 *
 * A member that lags has usually received the announcement of the DDL.  From then on its statements wait, so only those that
 * found no such announcement can be outdated by the time they commit.  A long transaction thus survives an index build that
 * takes longer on its node than on the origin.
 *
 * A change of roles or databases that the root has missed counts as DDL of each further database (roles/further_logs.c).
 * But a crash can lose what the root has confirmed.  So after a start, no further database is up to date before its root has been.
 *
 * State: two slots in this process.  What the node has missed is in PaxosShared.ddl_progress.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/inval.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "session/cells.h"
#include "session/doomed.h"
#include "session/missed_ddl.h"
#include "session/wait.h"

#define NO_PLAN PG_UINT64_MAX

#define ROOT_LOOK_MS 10

bool paxos_session_has_caught_up = false;
void (*paxos_caught_up_hook)(void) = NULL;

/* What had been applied when the statement at hand was planned, and the transaction's first unconfirmed write. */
static px_slot planned_at = NO_PLAN;
static px_slot written_at = NO_PLAN;

/* That statement was planned before the root had been up to date. */
static bool planned_early = false;

/* The client's message in which a write has last found no reason to wait. */
static TimestampTz undoubted_for = 0;

/* As of the last confirmation. */
static Oid confirmed_role = InvalidOid;
static px_slot confirmed_missed = 0;

typedef struct Progress
{
	px_slot applied;
	px_slot announced;
	px_missed missed;
} Progress;

static Progress
look(void)
{
	Progress progress;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	progress = (Progress){paxos_shared->applied, paxos_shared->ddl_progress.announced,
						  paxos_shared->ddl_progress.missed};
	LWLockRelease(paxos_learner_lock);
	return progress;
}

void
paxos_missed_record(px_slot slot, bool announced)
{
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	px_missed_record(&paxos_shared->ddl_progress.missed, slot, announced);
	LWLockRelease(paxos_learner_lock);
}

static inline bool
is_known(const volatile PaxosShared *of)
{
	return of->ddl_progress.missed.is_known;
}

bool
paxos_missed_root_is_known(void)
{
	return likely(is_known(paxos_shared)) || !PaxosIsFurther(paxos_cluster) ||
		   is_known(paxos_shared_of(PAXOS_ROOT));
}

bool
paxos_missed_await_root(px_usec deadline)
{
	while (!paxos_missed_root_is_known())
	{
		if (paxos_now_us() >= deadline)
			return false;
		PAXOS_SLEEP(ROOT_LOOK_MS, "PaxosStart");
	}
	return true;
}

/* The extension's own processes need no roles, and must be able to repair the root. */
static pg_noinline void
catch_up_after_start(void)
{
	px_usec deadline = paxos_statement_timeout_ms == 0
						   ? PG_UINT64_MAX
						   : paxos_now_us() + (px_usec) paxos_statement_timeout_ms * 1000;

	if (!paxos_is_user_session && !paxos_missed_root_is_known())
		return;
	if (!paxos_missed_await_root(deadline))
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("the roles of this node are not up to date"),
						errdetail("They are replicated through database \"%s\".",
								  paxos_cluster_database(PAXOS_ROOT)),
						errhint("Check paxos.alarms there, or connect to another node.")));
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	px_missed_caught_up(&paxos_shared->ddl_progress.missed,
						Min(paxos_queue_defined(), paxos_shared->applied));
	LWLockRelease(paxos_learner_lock);
}

void
paxos_missed_node_is_current(void)
{
	if (unlikely(!is_known(paxos_shared)))
		catch_up_after_start();
	paxos_session_has_caught_up = true;
	if (paxos_caught_up_hook != NULL)
		paxos_caught_up_hook();
}

/* ---- the statement at hand ---- */

/* Within a transaction, PostgreSQL does not look for changes of the catalogs if it has all the locks of a cached plan. */
static void
plan_from(px_slot applied)
{
	planned_at = applied;
	planned_early = !paxos_missed_root_is_known();
	if (IsTransactionState())
		AcceptInvalidationMessages();
}

void
paxos_plan_begin_anew(void)
{
	plan_from(pg_atomic_read_u64(&paxos_queue->applied));
}

void
paxos_plan_begin(void)
{
	if (planned_at == NO_PLAN)
		paxos_plan_begin_anew();
}

void
paxos_plan_forget(void)
{
	planned_at = NO_PLAN;
	planned_early = false;
}

/* SET ROLE does not wait for the log. */
static bool
role_is_in_doubt(const Progress *progress)
{
	return progress->missed.any != confirmed_missed && OidIsValid(GetCurrentRoleId()) &&
		   GetCurrentRoleId() != confirmed_role;
}

bool
paxos_plan_is_in_doubt(px_slot *as_of)
{
	Progress progress = look();

	*as_of = progress.applied;
	return px_missed_doubts(&progress.missed, progress.announced, planned_at) || planned_early ||
		   role_is_in_doubt(&progress);
}

static void
confirm_role(const Progress *progress)
{
	Oid role = GetCurrentRoleId();

	if (role_is_in_doubt(progress) && !PaxosCanBecome(GetSessionUserId(), role))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to set role \"%s\"", GetUserNameFromId(role, false)),
				 errdetail("This node was not up to date when the role was set."),
				 errhint("Use RESET ROLE.")));
	confirmed_role = role;
	confirmed_missed = progress->missed.any;
}

/* A write that had no doubt can wait long after its start, as COPY does to check foreign keys. */
static bool
plan_is_outdated(const px_missed *missed)
{
	if (MyBackendType == B_BACKEND && undoubted_for == GetCurrentStatementStartTimestamp())
		return px_missed_outdates_write(missed, planned_at);
	return px_missed_outdates_plan(missed, planned_at);
}

bool
paxos_plan_confirm(bool after_any_ddl)
{
	Progress progress;
	bool outdated;

	paxos_missed_node_is_current();
	progress = look();
	outdated = planned_early || plan_is_outdated(&progress.missed) ||
			   (after_any_ddl && Min(paxos_queue_defined(), progress.applied) > planned_at);
	if (!px_missed_outdates_write(&progress.missed, written_at))
		written_at = NO_PLAN;
	plan_from(progress.applied);
	confirm_role(&progress);
	return !outdated;
}

/* ---- the transaction ---- */

void
paxos_plan_writes(void)
{
	written_at = Min(written_at, planned_at);
	undoubted_for = GetCurrentStatementStartTimestamp();
}

bool
paxos_writes_are_outdated(void)
{
	Progress progress = look();

	return px_missed_outdates_write(&progress.missed, written_at);
}

px_slot
paxos_writes_as_of(void)
{
	Progress progress;

	if (written_at == NO_PLAN)
		return 0;
	progress = look();
	if (px_missed_outdates_write(&progress.missed, written_at))
		ereport(ERROR, paxos_err_missed_ddl());
	return progress.applied;
}

void
paxos_writes_forget(void)
{
	written_at = NO_PLAN;
}
