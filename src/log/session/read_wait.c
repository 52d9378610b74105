/*
 * read_wait.c
 *	  A read waits for a read index, or until this node has applied a slot.  The functions are declared in session/wait.h.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/cells.h"
#include "session/doomed.h"
#include "session/missed_ddl.h"
#include "session/own_cell.h"
#include "session/read_lease.h"
#include "session/wait.h"
#include "session/wait_state.h"

static uint32 read_event = 0;

/* Waits until the cell is DONE, and returns its last state.  Any other means that the read was given up. */
static PaxosCellState
await_read(int number, px_usec deadline, bool outlasts_learner)
{
	bool waits = paxos_waits_begin(PAXOS_WAIT_CELL, 0);
	PaxosCellState state;

	while ((state = look(number)) != PAXOS_CELL_DONE)
	{
		if (outlasts_learner && state == PAXOS_CELL_WAIT_APPLIED && deadline != 0 &&
			paxos_now_us() >= deadline && paxos_may_wait_on())
			deadline = deadline_from(paxos_now_us());
		if (is_terminating() || QueryCancelPending || (deadline != 0 && paxos_now_us() >= deadline))
		{
			state = give_up(number);
			break;
		}
		sleep_until(deadline, paxos_wait_event(&read_event, "PaxosReadIndex"));
	}
	paxos_waits_end(waits);
	return state;
}

/* The answer to a read that is DONE; PAXOS_REPLY_RESULT: '*target' is applied here. */
static PaxosReplyKind
take_read(int number, px_slot *target)
{
	PaxosCell *cell = &paxos_queue->cells[number];
	PaxosReplyKind reply = cell->reply;

	*target = cell->target;
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	paxos_cell_release(number);
	LWLockRelease(paxos_queue_lock);
	RESUME_INTERRUPTS();
	return reply;
}

/* A read that is given up has done nothing: an ordinary cancel will do. */
static px_slot
wait_for_read(int number, px_usec deadline)
{
	/* One server would be slow while it builds an index, but it would not fail. */
	PaxosCellState state = await_read(number, deadline, paxos_session_uses_cluster());
	px_slot target;

	if (state != PAXOS_CELL_DONE)
	{
		const char *why;

		RESUME_INTERRUPTS();
		if (!ProcDiePending && paxos_doomed_canceled())
			paxos_doomed_raise();
		CHECK_FOR_INTERRUPTS();
		why = paxos_why_stuck();
		if (state == PAXOS_CELL_WAIT_APPLIED)
			ereport(
				ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("this node did not catch up within %d ms", paxos_statement_timeout_ms),
				 errdetail(
					 "%s",
					 why != NULL
						 ? why
						 : "The read must wait until this node has applied what was acknowledged before it."),
				 errhint(
					 "See paxos.status for the lag of this node, and paxos.statement_timeout.")));
		ereport(
			ERROR,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("linearizable read was not confirmed within %d ms", paxos_statement_timeout_ms),
			 errdetail("%s", paxos_why_undecided()),
			 errhint("See paxos.members for the members that this node can reach, and "
					 "paxos.statement_timeout.  With paxos.read_consistency = local a SELECT reads "
					 "what this node has applied so far.")));
	}

	if (take_read(number, &target) != PAXOS_REPLY_RESULT)
		paxos_raise_no_member("What was acknowledged before the read may be missing here.");
	return target;
}

/* Its cell, with interrupts held off.  The read ends with the read index or with the mark, whichever is applied first. */
static int
begin_read(px_slot mark)
{
	int number = my_cell();

	HOLD_INTERRUPTS();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	paxos_queue->cells[number].generation++;
	paxos_queue->cells[number].mark = mark;
	paxos_cell_move(number, PAXOS_CELL_READ_WANTED);
	pg_memory_barrier();
	if (mark != 0 && pg_atomic_read_u64(&paxos_queue->applied) >= mark)
		paxos_cell_wait_applied(number, mark);
	LWLockRelease(paxos_queue_lock);
	paxos_wake_proposer();
	return number;
}

px_slot
paxos_wait_read_index(void)
{
	px_usec deadline = deadline_from(paxos_now_us());

	paxos_require_member();
	return wait_for_read(begin_read(0), deadline);
}

px_slot
paxos_wait_up_to_date(void)
{
	px_slot mark;
	PaxosLeaseCover cover;

	paxos_require_member();
	cover = paxos_read_lease_use(&mark);
	if (cover != PAXOS_LEASE_COVERS)
		mark = wait_for_read(begin_read(cover == PAXOS_LEASE_PENDING ? mark : 0),
							 deadline_from(paxos_now_us()));
	else if (pg_atomic_read_u64(&paxos_queue->applied) < mark)
		paxos_wait_applied(mark);
	paxos_missed_node_is_current();
	return mark;
}

/* Its cell, with interrupts held off; -1: nothing to wait for. */
static int
begin_wait_applied(px_slot upto)
{
	int number;

	if (pg_atomic_read_u64(&paxos_queue->applied) >= upto)
		return -1;
	number = my_cell();

	HOLD_INTERRUPTS();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	paxos_queue->cells[number].generation++;
	paxos_cell_wait_applied(number, upto);
	LWLockRelease(paxos_queue_lock);
	return number;
}

void
paxos_wait_applied(px_slot upto)
{
	px_usec deadline = deadline_from(paxos_now_us());
	int number;

	paxos_require_member();
	number = begin_wait_applied(upto);
	if (number >= 0)
		(void) wait_for_read(number, deadline);
}

static bool
read_in_time(int number, px_usec deadline)
{
	px_slot target;

	if (await_read(number, deadline, false) == PAXOS_CELL_DONE)
		return take_read(number, &target) == PAXOS_REPLY_RESULT;
	RESUME_INTERRUPTS();
	CHECK_FOR_INTERRUPTS();
	return false;
}

bool
paxos_applied_in_time(px_slot upto, px_usec deadline)
{
	int number;

	paxos_require_member();
	number = begin_wait_applied(upto);
	return number < 0 || read_in_time(number, deadline);
}

bool
paxos_up_to_date_in_time(px_usec deadline)
{
	px_slot mark;
	PaxosLeaseCover cover = paxos_read_lease_use(&mark);
	int number;

	if (cover != PAXOS_LEASE_COVERS)
		return read_in_time(begin_read(cover == PAXOS_LEASE_PENDING ? mark : 0), deadline);
	number = begin_wait_applied(mark);
	return number < 0 || read_in_time(number, deadline);
}

bool
paxos_caught_up_in_time(px_usec deadline)
{
	paxos_require_member();
	return read_in_time(begin_read(0), deadline);
}

bool
paxos_poll_read_index(void)
{
	static uint64 asked = 0; /* the generation of its cell */
	int number = PaxosMyProcNumber();
	PaxosCellState state = look(number);
	px_slot target;

	if (state == PAXOS_CELL_DONE && paxos_queue->cells[number].generation == asked)
	{
		HOLD_INTERRUPTS();
		return take_read(number, &target) == PAXOS_REPLY_RESULT;
	}
	if (state == PAXOS_CELL_FREE || state == PAXOS_CELL_DONE)
	{
		asked = paxos_queue->cells[begin_read(0)].generation;

		/* The caller may lose interest before the answer comes. */
		LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
		paxos_queue->cells[number].abandoned = true;
		LWLockRelease(paxos_queue_lock);
		RESUME_INTERRUPTS();
	}
	return false;
}

bool
paxos_queue_fresh(px_usec since, px_slot *index)
{
	bool fresh;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	*index = paxos_queue->fresh_index;
	fresh = paxos_queue->fresh_at != 0 && paxos_queue->fresh_at >= since;
	LWLockRelease(paxos_queue_lock);
	return fresh;
}

px_slot
paxos_queue_defined(void)
{
	return pg_atomic_read_u64(&paxos_queue->defined);
}
