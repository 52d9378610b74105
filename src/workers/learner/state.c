/*
 * state.c
 *	  What the learner knows of itself, its way back to that after an error, and when it tries again.
 *
 * An error of the surroundings leaves no trace: the transaction is rolled back, and whatever was
 * cached from inside it is forgotten.  A slot that could not be applied is tried again with
 * back-off; from an attempt on that is an alarm.
 */
#include "postgres.h"

#include "access/xact.h"
#include "mb/pg_wchar.h"
#include "storage/proc.h"
#include "utils/memutils.h"

#include "apply/execute.h"
#include "base/alarm.h"
#include "base/error.h"
#include "base/log_rate.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "learner/state.h"
#include "parallel_apply/leader.h"
#include "prepared/apply.h"
#include "replicated/parts.h"
#include "replicated/request.h"
#include "replicated/window.h"
#include "session/running_command.h"

#define RETRY_FIRST_US UINT64CONST(10000)
#define RETRY_LAST_US UINT64CONST(10000000)
#define ATTEMPTS_IN_A_SECOND 7

PaxosLearner paxos_learner;

static px_usec attempts_us = 0; /* present back-off */
static PaxosLogRate said;       /* of the slot that it cannot apply */
static bool alarmed = false;

/* Leave whatever transaction is open, and everything cached from inside it. */
void
paxos_learner_clean_up(void)
{
	paxos_applying = paxos_applying_ahead = false;
	LockTimeout = 0;
	pg_atomic_write_u32(&paxos_shared->retrying_pid, 0);
	pg_atomic_write_u32(&paxos_shared->loading_pid, 0);
	LWLockReleaseAll();
	if (paxos_running_leave())
		paxos_parallel_end_all(); /* one of them may have the interrupted command */
	AbortCurrentTransaction();
	paxos_execute_abort();
	paxos_request_reset();
	paxos_window_reset();
	paxos_part_reset();
	paxos_prepared_reset();
	MemoryContextSwitchTo(TopMemoryContext);
	MemoryContextReset(paxos_learner.batch_cxt);
	MemoryContextReset(paxos_learner.value_cxt);
}

/* The error that was caught, to be freed, and nothing of what it interrupted. */
ErrorData *
paxos_learner_take_error(void)
{
	ErrorData *edata;

	MemoryContextSwitchTo(TopMemoryContext);
	edata = CopyErrorData();
	FlushErrorState();
	paxos_learner_clean_up();
	if (paxos_learner.attempts >= ATTEMPTS_IN_A_SECOND && paxos_error_of_lock_table(edata))
		pg_atomic_write_u32(&paxos_shared->lacks_lock_space, 1);
	return edata;
}

void
paxos_learner_back_off(void)
{
	/* A full disk makes other work fail during the pause, which must not prolong it. */
	if (paxos_learner.retry_at > paxos_now_us())
		return;
	attempts_us = attempts_us == 0 ? RETRY_FIRST_US : Min(attempts_us * 2, RETRY_LAST_US);
	paxos_learner.retry_at = paxos_now_us() + attempts_us;
}

bool
paxos_learner_stuck(px_slot slot, const char *why)
{
	char clipped[PAXOS_ERROR_TEXT] = {0};

	if (paxos_now_us() < paxos_learner.quiet_until)
		return false;
	strlcpy(clipped, why, pg_mbcliplen(why, (int) strlen(why), sizeof(clipped) - 1) + 1);
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->stuck = true;
	strlcpy(paxos_shared->stuck_why, clipped, sizeof(paxos_shared->stuck_why));
	paxos_shared->stuck_slot = slot;
	LWLockRelease(paxos_learner_lock);
	paxos_alarm_raise(PAXOS_ALARM_STUCK, slot, why);
	paxos_wake_proposer();
	alarmed = true;
	return true;
}

/*
 * The slot could not be applied, for a reason of the surroundings.  It is retried until it
 * succeeds or the members decide otherwise (learner/failure.c): nothing else may be applied before
 * it, and skipping it here alone would make this node another database.
 */
void
paxos_learner_trouble(px_slot slot, const char *why)
{
	paxos_learner.attempts++;
	paxos_learner_back_off();
	pg_atomic_fetch_add_u64(&paxos_shared->n_apply_retries, 1);

	if (paxos_learner.attempts >= PAXOS_STUCK_AFTER && paxos_learner_stuck(slot, why) &&
		paxos_may_log(&said, why))
		ereport(
			LOG,
			(errmsg("paxos learner: cannot apply slot " UINT64_FORMAT ": %s", slot, why),
			 errdetail("Attempt %d; the next follows in %d ms.  This node applies no later entries "
					   "until it succeeds.",
					   paxos_learner.attempts, (int) (attempts_us / 1000))));
}

void
paxos_learner_forget_trouble(void)
{
	if (alarmed)
		paxos_alarm_clear_range(PAXOS_ALARM_STUCK, 0, PG_INT64_MAX);
	alarmed = false;
	paxos_learner.attempts = 0;
	memset(&said, 0, sizeof(said));
	attempts_us = 0;
	paxos_learner.retry_at = 0;
}

void
paxos_learner_trouble_is_over(void)
{
	if (alarmed && paxos_learner.attempts >= PAXOS_STUCK_AFTER)
		ereport(LOG,
				(errmsg("paxos learner: slot " UINT64_FORMAT " has been applied after %d attempts",
						paxos_learner.committed.applied, paxos_learner.attempts + 1)));
	paxos_learner_forget_trouble();
}
