/*
 * notifier.c
 *	  The process "paxos notifier", which does the work that must not wait for the learner, or delay it.
 *
 * It delivers notifications (notify/deliver.c), because a session that waits for a dead standby can hold the lock of NOTIFY
 * (notify/commit_lock.c).  If that fails, as with a full queue, it tries once more after a second, and then drops them.
 *
 * It also watches for sessions that block internal tables (session/unblock.c), renews leases while the learner or the keeper is busy
 * (leases/renew_ahead.c), and watches settings and certificates (config/watch.c).  So it waits for any lock only briefly.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/interrupt.h"
#include "storage/latch.h"
#include "tcop/tcopprot.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "base/worker.h"
#include "config/watch.h"
#include "leases/renew_ahead.h"
#include "logical/slot_names.h"
#include "notify/deliver.h"
#include "session/unblock.h"

#define AGAIN_MS 1000

static bool blocked = false; /* the last attempt has run into lock_timeout */

extern PGDLLEXPORT void paxos_notifier_main(Datum arg);

/* Returns false after an error other than lock_timeout.  Only the first error of a series is logged. */
static bool
try_work(bool deliver, bool drop, bool in_trouble)
{
	bool was_blocked = blocked;
	volatile bool good = true;

	blocked = false;
	paxos_deliver_rewind();
	PG_TRY();
	{
		paxos_unblock_internal_tables(was_blocked);

		/* This frees what all listeners have read.  A NOTIFY that finds the queue full does not. */
		if (in_trouble)
			(void) OidFunctionCall0(F_PG_NOTIFICATION_QUEUE_USAGE);
		while (deliver && paxos_deliver_skip_deleted())
		{
			CHECK_FOR_INTERRUPTS();
			paxos_renew_ahead();
			paxos_unblock_internal_tables(false);
		}
		while (deliver && paxos_deliver_batch(drop, paxos_renew_ahead))
		{
			CHECK_FOR_INTERRUPTS();
			paxos_unblock_internal_tables(false);
		}
	}
	PG_CATCH();
	{
		ErrorData *edata;

		MemoryContextSwitchTo(TopMemoryContext);
		edata = CopyErrorData();
		FlushErrorState();
		AbortCurrentTransaction();
		blocked = edata->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
		if (!in_trouble && !blocked)
			ereport(LOG, (errmsg("paxos notifier: %s", edata->message),
						  errdetail("If this persists for a second, notifications from other "
									"nodes are dropped until it ends.")));
		FreeErrorData(edata);
		good = blocked;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
	return good;
}

void
paxos_notifier_main(Datum arg)
{
	uint32 wait_event = 0;
	bool in_trouble = false;
	bool woken = true;
	px_usec retry_at = 0;

	paxos_cluster_use(DatumGetInt32(arg));
	paxos_worker_begin(SignalHandlerForConfigReload, die, paxos_learner_lock,
					   &paxos_shared->notifier_procno);

	/* The lock of NOTIFY must not be held during a flush. */
	SetConfigOption("synchronous_commit", "off", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("lock_timeout", CppAsString2(PAXOS_UNBLOCK_INTERVAL_MS), PGC_SUSET,
					PGC_S_OVERRIDE);

	/* The table is nearly always empty when the plan is made, and any role can fill it. */
	SetConfigOption("enable_seqscan", "off", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("enable_bitmapscan", "off", PGC_SUSET, PGC_S_OVERRIDE);

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->notifier_seen = true;
	LWLockRelease(paxos_learner_lock);

	for (;;)
	{
		int events;

		paxos_worker_heed();
		paxos_renew_ahead();
		paxos_config_watch();
		paxos_slot_names_watch();
		if (woken || blocked || (in_trouble && paxos_now_us() >= retry_at))
		{
			bool was_in_trouble = in_trouble;

			in_trouble = !try_work(true, false, was_in_trouble);
			if (in_trouble && was_in_trouble)
				(void) try_work(true, true, true);
			retry_at = paxos_now_us() + (px_usec) AGAIN_MS * 1000;
		}
		else
			(void) try_work(false, false, false);
		(void) pgstat_report_stat(false);
		events = WaitLatch(MyLatch, WL_LATCH_SET | WL_EXIT_ON_PM_DEATH | WL_TIMEOUT,
						   blocked ? 0 : PAXOS_UNBLOCK_INTERVAL_MS,
						   paxos_wait_event(&wait_event, "PaxosNotifierMain"));
		woken = (events & WL_LATCH_SET) != 0;
		if (woken)
			ResetLatch(MyLatch);
	}
}
