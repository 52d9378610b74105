/*
 * fail_command.c
 *	  paxos_fail_command(): an operator decides that the command at which this node is stuck has
 *	  failed, without waiting for the promise of every member (protocol.md § 6.3).
 *
 * The learner asks the members, judges the order and records it (learner/failure.c), so that the
 * slot cannot be applied in between.  The caller leaves the order in shared memory, and waits for
 * the answer.  If the learner is in the command, the caller interrupts it (session/running_command.c).
 */
#include "postgres.h"

#include "access/xact.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "utils/wait_event.h"

#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "net/node_ids.h"
#include "session/running_command.h"
#include "session/wait.h"

#define LOOK_MS 10

/* A learner that is in a command has so long to come out. */
#define INTERRUPT_US UINT64CONST(10000000)

PG_FUNCTION_INFO_V1(paxos_fail_command);

static void
place_order(px_slot slot)
{
	PaxosFailureState *state = &paxos_shared->failure;
	int other;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	other = state->order_pid;
	if (other == 0)
	{
		state->order_pid = MyProcPid;
		state->order_number++;
		state->order_slot = slot;
		state->order_result = PX_ORDER_PENDING;
		state->order_node = 0;
	}
	LWLockRelease(paxos_learner_lock);
	if (other != 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_IN_USE),
						errmsg("process %d is already calling paxos_fail_command()", other)));
	paxos_wake_learner();
}

static void
withdraw_order(int code, Datum arg)
{
	PaxosFailureState *state = &paxos_shared->failure;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	if (state->order_pid == MyProcPid)
	{
		state->order_pid = 0;
		state->order_slot = 0;
	}
	LWLockRelease(paxos_learner_lock);
}

/* Earlier commands than the one that fails are only being run again on the way to it. */
static bool
interrupts_learner(px_slot slot, const PaxosFailureState *state)
{
	return paxos_running_interrupt(
		(PaxosCommandPlace){slot, state->failing_slot == slot ? state->failing_command : 0});
}

static bool
stays_in_other_slot(px_slot slot)
{
	px_usec since_us;
	px_slot running = paxos_running_command(&since_us).slot;

	return running != 0 && running != slot && paxos_now_us() >= since_us + INTERRUPT_US / 2;
}

static void
raise_not_interrupted(px_node node)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("the command cannot be interrupted on node %d", paxos_shown_id(node)),
			 errhint("Restart that server with \"pg_ctl restart -m immediate\", and call this "
					 "function again.  The server does not begin the command again.")));
}

static void
await_answer(px_slot slot, PaxosFailureState *answer)
{
	px_node awaited = 0;
	px_usec deadline = 0;

	for (;;)
	{
		bool works;
		px_node interrupted;

		LWLockAcquire(paxos_learner_lock, LW_SHARED);
		*answer = paxos_shared->failure;
		works = paxos_shared->learner_works;
		LWLockRelease(paxos_learner_lock);
		if (answer->order_slot == 0)
			return;
		if (works && stays_in_other_slot(slot))
		{
			answer->order_result = PX_ORDER_NOT_STUCK;
			return;
		}
		interrupted = interrupts_learner(slot, answer) ? paxos_shared->node_id : 0;
		if (answer->order_node != 0)
			interrupted = answer->order_node;
		if (interrupted != awaited)
			deadline = paxos_now_us() + INTERRUPT_US;
		awaited = interrupted;
		if (awaited != 0 && paxos_now_us() >= deadline)
		{
			if (answer->order_result == PX_ORDER_PENDING)
				raise_not_interrupted(awaited);
			return;
		}
		if (!works && awaited == 0)
			ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
							errmsg("the process \"paxos learner\" of this node is not running")));
		paxos_require_member();
		paxos_sleep(LOOK_MS, PG_WAIT_EXTENSION);
	}
}

static void
raise_refusal(px_slot slot, px_order_result result, px_node node)
{
	switch (result)
	{
		case PX_ORDER_TAKEN:
			break;
		case PX_ORDER_NOT_STUCK:
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("this node is not stuck at a command of slot " UINT64_FORMAT, slot),
					 errhint("See the columns slot and detail in paxos.alarms.")));
			break;
		case PX_ORDER_APPLIED:
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("cannot fail a command that node %d has applied", paxos_shown_id(node)),
					 errhint("Fix the cause on this node, or call paxos_resync() here.")));
			break;
		case PX_ORDER_PENDING:
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("node %d has not reported a failure at slot " UINT64_FORMAT,
								   paxos_shown_id(node), slot),
							errdetail("It is still working."),
							errhint("Wait for that node, or stop it.")));
			break;
		case PX_ORDER_WRITE_SET:
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("cannot fail a transaction that node %d may have committed",
								   paxos_shown_id(node)),
							errhint("Bring that node back if it is down, or fix the cause on one "
									"member.  The others can load a snapshot from it.")));
			break;
		case PX_ORDER_NO_MAJORITY:
			ereport(ERROR,
					(errcode(ERRCODE_CANNOT_CONNECT_NOW),
					 errmsg("cannot fail a command without a majority of the voters"),
					 errdetail("The members that do not answer may have applied it."),
					 errhint("See paxos.members for the members that this node can reach.")));
			break;
	}
}

Datum
paxos_fail_command(PG_FUNCTION_ARGS)
{
	PaxosFailureState answer;
	px_slot slot;

	paxos_require_member();
	if (IsTransactionBlock() || IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("%s cannot run inside a transaction block", "paxos_fail_command()"),
						errdetail("Its effects cannot be rolled back.")));
	if (PG_ARGISNULL(0))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("slot must not be null"),
						errhint("stuck_slot in paxos.status is null unless the node is stuck.")));
	if (PG_GETARG_INT64(0) <= 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("slot must be positive")));
	slot = (px_slot) PG_GETARG_INT64(0);

	ereport(LOG, (errmsg("paxos: role \"%s\" asks to fail the command at which slot " UINT64_FORMAT
						 " is stuck",
						 GetUserNameFromId(GetUserId(), false), slot)));
	PG_ENSURE_ERROR_CLEANUP(withdraw_order, 0);
	{
		place_order(slot);
		await_answer(slot, &answer);
	}
	PG_END_ENSURE_ERROR_CLEANUP(withdraw_order, 0);
	withdraw_order(0, 0);
	raise_refusal(slot, answer.order_result, answer.order_node);

	/* So that the caller's next write is not refused.  Another command of the slot may fail, too. */
	(void) paxos_applied_in_time(slot, paxos_now_us() + (px_usec) paxos_connect_timeout_ms * 1000);
	PG_RETURN_VOID();
}
