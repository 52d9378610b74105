/*
 * failure_report.c
 *	  What this node tells other members about a command that they cannot apply (protocol.md
 *	  § 6.3).  The other end is learner/failure_ask.c.
 *
 * The question is a call of paxos.verified() with a negative table_id:
 *
 *	table_id	-1 - (the index of the command in the slot + 2^32 * SQLSTATE of an order, or 0)
 *
 * The answer is one row: row_count is a px_stance, and digest has three numbers: the SQLSTATE,
 * the index of the command that it is about, and whether this node is overruled.
 *
 * With 2^62 in the place of an order, it asks to interrupt the command, and row_count says whether that is being done.
 *
 * No state.  An order is left in shared memory for the learner, which alone writes records.  The
 * sender repeats it until the answer shows it.
 */
#include "postgres.h"

#include "funcapi.h"
#include "utils/builtins.h"

#include "acceptor/caller.h"
#include "acceptor/failure_record.h"
#include "acceptor/failure_report.h"
#include "acceptor/log.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/running_command.h"

#define ARG_SLOT 3
#define ARG_QUESTION 4

/* An SQLSTATE has 30 bits. */
#define INTERRUPTION (1 << 30)

int64
paxos_failure_question(uint32 command, int ordered_sqlstate)
{
	return -1 - (int64) ((uint64) ordered_sqlstate << 32 | command);
}

int64
paxos_failure_interruption(uint32 command)
{
	return paxos_failure_question(command, INTERRUPTION);
}

bool
paxos_is_failure_question(FunctionCallInfo fcinfo)
{
	return !PG_ARGISNULL(ARG_QUESTION) && PG_GETARG_INT64(ARG_QUESTION) < 0;
}

static void
pass_order_to_learner(px_slot slot, uint32 command, int sqlstate)
{
	PaxosFailureState *state = &paxos_shared->failure;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	state->told_slot = slot;
	state->told_command = command;
	state->told_sqlstate = sqlstate;
	LWLockRelease(paxos_learner_lock);
	paxos_wake_learner();
}

Datum
paxos_answer_failure_question(FunctionCallInfo fcinfo)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	uint64 question = (uint64) (-1 - PG_GETARG_INT64(ARG_QUESTION));
	uint32 command = (uint32) question;
	int ordered_sqlstate = (int) (question >> 32);
	px_failure_status status = {.witness = paxos_witness};
	PaxosFailureRecord record;
	PaxosFailureRecord earlier;
	px_stance stance;
	px_slot slot;
	bool may_vote;
	bool overruled;
	Datum values[3] = {0};
	bool nulls[3] = {false, false, true};

	(void) paxos_peer_check(fcinfo, &may_vote);
	slot = paxos_arg_u64(fcinfo, ARG_SLOT, "slot");
	if (slot == 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("slot must be positive")));
	InitMaterializedSRF(fcinfo, 0);

	/* A node that may have forgotten something does not answer. */
	if (!may_vote)
		return (Datum) 0;

	if (ordered_sqlstate == INTERRUPTION)
	{
		values[0] = Int64GetDatum(paxos_running_interrupt((PaxosCommandPlace){slot, command}));
		nulls[1] = true;
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
		return (Datum) 0;
	}

	/*
	 * The order matters.  A record is written before its slot is applied and deleted after it is
	 * truncated, so a failed command is never reported as applied.
	 */
	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	status.durable = paxos_shared->durable;
	status.applied = paxos_shared->applied;
	status.failing = paxos_shared->failure.failing_slot == slot;
	overruled = paxos_shared->failure.overruled;
	LWLockRelease(paxos_learner_lock);
	paxos_failure_record_read(slot, command, &record, &earlier);
	status.record = record.state;
	status.promised_earlier = earlier.state == PX_RECORD_PROMISED;
	status.truncated = paxos_acceptor_look().truncated;

	if (ordered_sqlstate != 0 && !paxos_witness)
	{
		/* The learner would not hear the order before it has come out of the command. */
		if (status.applied < slot && !px_record_fails(record.state))
			paxos_running_bar((PaxosCommandPlace){slot, command});
		pass_order_to_learner(slot, command, ordered_sqlstate);
	}

	stance = px_failure_stance(&status, slot);
	if (stance == PX_STANCE_EARLIER)
		record = earlier;
	values[0] = Int64GetDatum(stance);
	values[1] =
		CStringGetTextDatum(psprintf("%d %u %d", record.sqlstate, record.command, overruled));
	tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	return (Datum) 0;
}

bool
paxos_failure_suspects(px_node node)
{
	PaxosFailureState *state = &paxos_shared->failure;
	bool found = false;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	for (int i = 0; i < state->n_suspects && !found; i++)
		found = state->suspects[i] == node;
	LWLockRelease(paxos_learner_lock);
	return found;
}
