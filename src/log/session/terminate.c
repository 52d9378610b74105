/*
 * terminate.c
 *	  Ends the wait of a session for a client that does not read, which SIGTERM does not end.
 *
 * The signal has no effect while interrupts are held.  PostgreSQL holds them while it sends an error, which it
 * does before it releases the locks of the transaction.  A session also holds them during its turn.  Any client
 * could thus keep the learner waiting for as long as it likes.
 *
 * So another signal makes the session shut down its own socket.  The write then fails as if the client had gone.  The
 * session completes its abort or commit, and exits.
 *
 * No state.
 */
#include "postgres.h"

#include <signal.h>
#include <sys/socket.h>

#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/wait_event.h"

#include "session/terminate.h"

/* leases/deadline.c uses SIGRTMIN. */
#define DROP_SIGNAL (SIGRTMIN + 1)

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
