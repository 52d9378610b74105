/*
 * terminate.h
 *	  Ends the wait of a session for a client that does not read (session/terminate.c).
 */
#ifndef PAXOS_SESSION_TERMINATE_H
#define PAXOS_SESSION_TERMINATE_H

/* In the postmaster, so that every process inherits the handler. */
extern void paxos_stalled_client_install(void);

/*
 * If that process is waiting to send to its client, its connection is shut down.  Returns whether it was waiting.  Whoever
 * terminates a session that others wait for has to call this, too, until the session has gone.
 */
extern bool paxos_stalled_client_drop(int pid);

#endif /* PAXOS_SESSION_TERMINATE_H */
