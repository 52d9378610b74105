/*
 * temporary.c
 *	  Ends the sessions whose temporary objects stop the learner (ddl/apply/temporary_schema.c).
 *
 * A session has paxos.lag_timeout to drop them, from the learner's first attempt on.  A pooled connection would keep them for ever.
 *
 * State: when the present trouble began.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/log_rate.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "ddl/apply/temporary_schema.h"
#include "learner/state.h"
#include "learner/temporary.h"
#include "session/terminate.h"

/* For a session to drop its objects and exit. */
#define EXIT_US UINT64CONST(100000)
#define LOCK_TIMEOUT_MS 100

static px_usec began = 0;

static void
retry_by(px_usec time)
{
	paxos_learner.retry_at = Min(paxos_learner.retry_at, time);
}

static void
end_session(int pid, const ErrorData *error)
{
	static PaxosLogRate said;

	if (paxos_may_log(&said, psprintf("%d", pid)))
		ereport(
			LOG,
			(errmsg(
				 "paxos learner: terminating process %d, whose temporary objects block replication",
				 pid),
			 errdetail("The error is: %s.", error->message)));
	(void) kill(pid, SIGTERM);
	(void) paxos_stalled_client_drop(pid);
}

static void
clear_schemas(const ErrorData *error, px_slot slot)
{
	px_usec due = began + (px_usec) paxos_lag_timeout_ms * 1000;
	ListCell *lc;

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	paxos_applying = true;
	LockTimeout = LOCK_TIMEOUT_MS;
	foreach (lc, paxos_temporary_schemas_behind(error, slot))
	{
		int pid = paxos_temporary_schema_empty(lfirst_oid(lc));

		CommandCounterIncrement();
		if (pid != 0 && paxos_lag_timeout_ms == 0)
			continue;
		if (pid != 0 && paxos_now_us() >= due)
			end_session(pid, error);
		retry_by(Max(paxos_now_us() + EXIT_US, pid != 0 ? due : 0));
	}
	PopActiveSnapshot();
	CommitTransactionCommand();
	paxos_applying = false;
	LockTimeout = 0;
}

void
paxos_learner_clear_temporary(const ErrorData *error, px_slot slot)
{
	if (paxos_learner.attempts == 1)
		began = paxos_now_us();
	PG_TRY();
	{
		clear_schemas(error, slot);
	}
	PG_CATCH();
	{
		static PaxosLogRate said;
		ErrorData *own = paxos_learner_take_error();

		if (paxos_may_log(&said, own->message))
			ereport(LOG, (errmsg("paxos learner: could not remove temporary objects: %s",
								 own->message)));
		FreeErrorData(own);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
}
