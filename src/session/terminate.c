/*
 * terminate.c
 *	  Ends the waits of a session that SIGTERM does not end: for a client that does not read, and for a lock.
 *
 * The signal has no effect while interrupts are held.  PostgreSQL holds them while it sends an error, which it
 * does before it releases the locks of the transaction.  A session also holds them during its turn.  Any client
 * could thus keep the learner waiting for as long as it likes.
 *
 * So another signal makes the session shut down its own socket.  The write then fails as if the client had gone.  The
 * session completes its abort or commit, and exits.
 *
 * Interrupts are also held while an exiting session drops its temporary objects, for which it takes locks.  That wait
 * is ended as a deadlock would end it.  The objects remain, as after a crash.  Many short waits count as one long one.
 *
 * State: when this process has begun to terminate each session.
 */
#include "postgres.h"

#include <signal.h>
#include <sys/socket.h>

#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

#include "session/terminate.h"

/* keeper/deadline.c uses SIGRTMIN. */
#define DROP_SIGNAL (SIGRTMIN + 1)

#define PATIENCE_MS 1000

/* Longer than the learner pauses between two attempts. */
#define FORGET_MS 30000

typedef struct Terminated
{
	int pid;
	TimestampTz first;
	TimestampTz last;
} Terminated;

static List *terminated = NIL; /* in TopMemoryContext */

static bool
waits_to_send(const volatile PGPROC *proc)
{
	return proc != NULL && proc->wait_event_info == WAIT_EVENT_CLIENT_WRITE;
}

/* Runs in a signal handler.  The client may have resumed reading since the signal was sent. */
static void
shut_down_socket(SIGNAL_ARGS)
{
	int saved_errno = errno;

	if (MyProcPort != NULL && waits_to_send(MyProc))
		(void) shutdown(MyProcPort->sock, SHUT_RDWR);
	errno = saved_errno;
}

void
paxos_stalled_client_install(void)
{
	struct sigaction action = {.sa_handler = shut_down_socket, .sa_flags = SA_RESTART};

	sigemptyset(&action.sa_mask);
	if (sigaction(DROP_SIGNAL, &action, NULL) != 0)
		elog(ERROR, "could not install a signal handler: %m");
}

bool
paxos_stalled_client_drop(int pid)
{
	return waits_to_send(BackendPidGetProc(pid)) && kill(pid, DROP_SIGNAL) == 0;
}

static void
end_lock_wait(PGPROC *proc, int pid)
{
	for (int i = 0; i < NUM_LOCK_PARTITIONS; i++)
		LWLockAcquire(LockHashPartitionLockByIndex(i), LW_EXCLUSIVE);
	if (proc->pid == pid && proc->waitStatus == PROC_WAIT_STATUS_WAITING &&
		proc->wait_event_info == (PG_WAIT_LOCK | proc->waitLock->tag.locktag_type))
	{
		RemoveFromWaitQueue(proc, LockTagHashCode(&proc->waitLock->tag));
		SetLatch(&proc->procLatch);
	}
	for (int i = NUM_LOCK_PARTITIONS - 1; i >= 0; i--)
		LWLockRelease(LockHashPartitionLockByIndex(i));
}

static PaxosTermination
note_termination(int pid)
{
	TimestampTz now = GetCurrentTimestamp();
	MemoryContext caller;
	Terminated *entry;
	ListCell *lc;

	foreach (lc, terminated)
	{
		entry = lfirst(lc);
		if (TimestampDifferenceExceeds(entry->last, now, FORGET_MS))
		{
			terminated = foreach_delete_current (terminated, lc);
			pfree(entry);
		}
		else if (entry->pid == pid)
		{
			entry->last = now;
			return TimestampDifferenceExceeds(entry->first, now, PATIENCE_MS)
					   ? PAXOS_TERMINATION_OVERDUE
					   : PAXOS_TERMINATION_PENDING;
		}
	}
	caller = MemoryContextSwitchTo(TopMemoryContext);
	entry = palloc(sizeof(Terminated));
	*entry = (Terminated){pid, now, now};
	terminated = lappend(terminated, entry);
	MemoryContextSwitchTo(caller);
	return PAXOS_TERMINATION_NEW;
}

PaxosTermination
paxos_terminate_waits(int pid)
{
	PaxosTermination state = note_termination(pid);
	PGPROC *proc = BackendPidGetProc(pid);
	TimestampTz since = proc != NULL ? (TimestampTz) pg_atomic_read_u64(&proc->waitStart) : 0;

	if (!paxos_stalled_client_drop(pid) && since != 0 &&
		(state == PAXOS_TERMINATION_OVERDUE ||
		 TimestampDifferenceExceeds(since, GetCurrentTimestamp(), PATIENCE_MS)))
		end_lock_wait(proc, pid);
	return state;
}
