/*
 * own_cell.h
 *	  A session's cell of the queue, for wait.c and read_wait.c.  The functions are inline, because every statement calls them.
 */
#ifndef PAXOS_SESSION_OWN_CELL_H
#define PAXOS_SESSION_OWN_CELL_H

#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/procsignal.h"
#include "tcop/tcopprot.h"
#include "utils/timeout.h"

#include "base/compat.h"
#include "base/early_exit.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/cells.h"

/* libpq/libpq.h, where this stands, wants the headers of GSSAPI installed. */
extern bool pq_check_connection(void);

extern bool
	paxos_part_ahead; /* a part of a write set is in the cell, and its answer has not been taken */

extern bool paxos_may_wait_on(void);
extern char *paxos_why_stuck(void);
extern void paxos_raise_no_member(const char *what) pg_attribute_noreturn();

/* Frees this session's cell, which an error can have left in use, and returns its number. */
static inline int
my_cell(void)
{
	int number = PaxosMyProcNumber();

	paxos_queue_attach();
	if (number < 0 || number >= paxos_queue->n_cells)
		elog(ERROR, "process number %d has no cell in the paxos queue", number);
	paxos_part_ahead = false;
	if (paxos_queue->cells[number].state != PAXOS_CELL_FREE)
	{
		LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
		paxos_cell_release(number);
		LWLockRelease(paxos_queue_lock);
	}
	return number;
}

/* A process that is exiting ignores further requests, so nothing could end its wait. */
static inline bool
is_terminating(void)
{
	return ProcDiePending || ClientConnectionLost || proc_exit_inprogress;
}

/* Until the latch is set, or the deadline (0: none).  The caller holds interrupts, and checks them itself. */
static inline void
sleep_until(px_usec deadline, uint32 wait_event)
{
	long timeout_ms = -1;
	int events = WL_LATCH_SET | WL_POSTMASTER_DEATH;

	if (deadline != 0)
	{
		px_usec now = paxos_now_us();

		timeout_ms = now >= deadline ? 0 : (long) ((deadline - now + 999) / 1000);
		events |= WL_TIMEOUT;
	}
	events = WaitLatch(MyLatch, events, timeout_ms, wait_event);

	/* A nested exit would skip the remaining callbacks of the first. */
	if ((events & WL_POSTMASTER_DEATH) != 0 && !proc_exit_inprogress)
		paxos_exit_without_postmaster();
	ResetLatch(MyLatch);

	/* DROP DATABASE, among others, waits until every process has absorbed its barrier. */
	if (ProcSignalBarrierPending)
		ProcessProcSignalBarrier();

	/* A wait without a timeout must notice that the client has gone. */
	if (CheckClientConnectionPending)
	{
		CheckClientConnectionPending = false;
		if (client_connection_check_interval > 0)
		{
			if (pq_check_connection())
				enable_timeout_after(CLIENT_CONNECTION_CHECK_TIMEOUT,
									 client_connection_check_interval);
			else
				ClientConnectionLost = InterruptPending = true;
		}
	}
}

static inline PaxosCellState
look(int number)
{
	PaxosCellState state;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	state = paxos_queue->cells[number].state;
	LWLockRelease(paxos_queue_lock);
	return state;
}

/* Releases the cell, unless it has an answer after all (DONE or TURN).  Returns the state that it was in. */
static inline PaxosCellState
give_up(int number)
{
	PaxosCellState state;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	state = paxos_queue->cells[number].state;
	if (state != PAXOS_CELL_DONE && state != PAXOS_CELL_TURN)
		paxos_cell_release(number);
	LWLockRelease(paxos_queue_lock);
	return state;
}

static inline px_usec
deadline_from(px_usec start)
{
	return paxos_statement_timeout_ms == 0 ? 0
										   : start + (px_usec) paxos_statement_timeout_ms * 1000;
}

#endif /* PAXOS_SESSION_OWN_CELL_H */
